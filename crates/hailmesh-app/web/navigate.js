// Hands a place to the app that a person navigates with.
import { icon } from "./parts.js";
import { t } from "./say.js";
import { h } from "./view.js";

/** @import { Point } from "./schema.js" */

/**
 * Only Android opens `geo:`, with the app that its user prefers. An iPad calls itself a Macintosh.
 * @param {Point} point
 */
function linkTo({ lat, lon }) {
  const at = `${lat.toFixed(6)},${lon.toFixed(6)}`;
  if (/Android/.test(navigator.userAgent)) return { href: `geo:${at}?q=${at}` };
  const href = /iPhone|iPad|Macintosh/.test(navigator.userAgent)
    ? `https://maps.apple.com/?daddr=${at}&dirflg=d`
    : `https://www.openstreetmap.org/directions?route=%3B${at}`;
  // In this tab it would end a node that runs in the browser.
  return { href, target: "_blank", rel: "noreferrer" };
}

/** @param {Point | null | undefined} point */
export const navigate = point => point && h("a", { class: "button", ...linkTo(point) }, icon("go"), t("Navigate"));
