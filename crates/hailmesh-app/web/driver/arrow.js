// The sign of a manoeuvre.
import { h } from "../view.js";

/** @import { Step } from "../guidance/course.js" */

/** By the first word of a modifier: to the right, or for traffic that keeps right. */
const ARROWS = new Map([
  ["straight", "M12 22V3M6 9l6-6 6 6"],
  ["slight", "M8 22v-8L18 4M10 4h8v8"],
  ["sharp", "M6 22V4l13 13M19 9v8h-8"],
  ["uturn", "M19 22V9a5.500 5.500 0 0 0-11 0v9M3 13l5 5 5-5"],
]);
const TURN = "M6 22V13a4 4 0 0 1 4-4h11M15 3l6 6-6 6";
const ROUNDABOUT = "M12 23v-4a8.500 8.500 0 1 0-8.300-6.500M1 9.500l2.700 3.500 3-3";
/** The types that have a sign of their own. */
const SIGNS = new Map([
  ["roundabout", ROUNDABOUT],
  ["exit roundabout", ARROWS.get("slight")],
  ["arrive", "M6 22V3h13l-3 5 3 5H6"],
]);

/** @param {Step} step */
export function arrow({ maneuver: { type, modifier, exit }, driving_side: side }) {
  const isMirrored = (type.endsWith("roundabout") || modifier === "uturn" ? side : modifier)?.endsWith("left");
  const d = exit ? ROUNDABOUT : (SIGNS.get(type) ?? ARROWS.get(modifier?.split(" ")[0] ?? "") ?? TURN);
  return h(
    "svg",
    { class: "icon", viewBox: "0 0 24 24", "aria-hidden": "true" },
    h("path", { d, transform: isMirrored && "matrix(-1 0 0 1 24 0)" }),
    exit && h("text", { x: 12, y: 14.5 }, exit),
  );
}
