// The route that the map draws, and its time. The node finds it on its own map.
import { askNode } from "../client.js";
import { redraw, state } from "../store.js";

/** @import { Answers, Point } from "../schema.js" */

const RETRY_DELAY_MS = 3_000;

/**
 * The last route that was asked for. While the car moves on, it stands until the next one comes.
 * @type {{ from: string, to: string, via?: string, found: Answers["GET /v1/route"] | null }}
 */
let last = { from: "", to: "", found: null };

/**
 * @param {Point | null | undefined} from
 * @param {Point | null | undefined} to
 * @param {{ moving: boolean, via?: Point[] }} how whether a car is under way, and its stops
 * @returns {{ line: Point[], isRoute: boolean, timeMs: number | null }} the route or the straight
 * line; no time until the node has answered
 */
export function route(from, to, { moving, via = [] }) {
  if (!from || !to) return { line: [], isRoute: false, timeMs: null };
  const ends = { from: rounded(from), to: rounded(to), via: via.map(rounded).join(";") || undefined };
  const isSameGoal = ends.to === last.to && ends.via === last.via;
  if (ends.from !== last.from || !isSameGoal) {
    const asked = { ...ends, found: moving && isSameGoal ? last.found : null };
    last = asked;
    askNode("GET /v1/route", { query: { ...ends, moving } }).then(
      found => {
        asked.found = found;
        if (last === asked) redraw();
        // Its roads could not be downloaded.
        if (state.town && found.fallback === "no_map") setTimeout(() => (asked.from = ""), RETRY_DELAY_MS);
      },
      // The straight line serves until an end changes.
      () => {},
    );
  }
  const { found } = last;
  const line = found && !found.fallback ? found.line : null;
  return {
    line: line ?? [from, ...via, to],
    isRoute: line !== null,
    timeMs: found?.estimate_ms ?? null,
  };
}

/** @param {Point} point */
const rounded = ({ lat, lon }) => `${lat.toFixed(5)},${lon.toFixed(5)}`;

/** Forgets the route, as when the map is new. */
export function forgetRoute() {
  last = { from: "", to: "", found: null };
}
