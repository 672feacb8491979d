// The route that the map draws. The node finds it on its own map.
import { call } from "./api.js";

/** @typedef {{ lat: number, lon: number }} Point */

/**
 * The last route that was asked for. While the car moves on, its line stands until the next one comes.
 * @type {{ from: string, to: string, line: Point[] | null, timeMs: number | null }}
 */
let last = { from: "", to: "", line: null, timeMs: null };

/**
 * @param {Point | null | undefined} from
 * @param {Point | null | undefined} to
 * @param {{ moving: boolean, changed: () => void }} how whether a car is under way; what to call with the route
 * @returns {{ line: Point[], isRoute: boolean, timeMs: number | null }} the route and its time, or the straight line
 */
export function route(from, to, { moving, changed }) {
  if (!from || !to) return { line: [], isRoute: false, timeMs: null };
  const ends = { from: written(from), to: written(to) };
  if (ends.from !== last.from || ends.to !== last.to) {
    const asked = { ...(moving && ends.to === last.to ? last : { line: null, timeMs: null }), ...ends };
    last = asked;
    call("GET", `/v1/route?from=${ends.from}&to=${ends.to}&moving=${moving}`).then(
      (/** @type {{ line: Point[], time_ms: number | null, fallback: string | null }} */ found) => {
        asked.line = found.fallback ? null : found.line;
        asked.timeMs = found.time_ms;
        if (last === asked) changed();
      },
      // The straight line serves until an end changes.
      () => {},
    );
  }
  return { line: last.line ?? [from, to], isRoute: last.line !== null, timeMs: last.timeMs };
}

/** @param {Point} point */
const written = ({ lat, lon }) => `${lat.toFixed(5)},${lon.toFixed(5)}`;

/** Forgets the route, as when the map is new. */
export function forgetRoute() {
  last = { from: "", to: "", line: null, timeMs: null };
}
