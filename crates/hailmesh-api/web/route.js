// The route that the map draws. The node finds it on its own map.
import { call } from "./api.js";

/** @typedef {{ lat: number, lon: number }} Point */

/**
 * The last route that was asked for. While the car moves on, its line stands until the next one comes.
 * @type {{ from: string, to: string, line: Point[] | null }}
 */
let last = { from: "", to: "", line: null };

/**
 * @param {Point | null | undefined} from
 * @param {Point | null | undefined} to
 * @param {{ moving: boolean, changed: () => void }} how whether a car is under way, and what to call once the route is known
 * @returns {{ line: Point[], isRoute: boolean }} the route, or the straight line while there is none
 */
export function route(from, to, { moving, changed }) {
  if (!from || !to) return { line: [], isRoute: false };
  const ends = { from: `${from.lat.toFixed(5)},${from.lon.toFixed(5)}`, to: `${to.lat.toFixed(5)},${to.lon.toFixed(5)}` };
  if (ends.from !== last.from || ends.to !== last.to) {
    const asked = { ...ends, line: moving && ends.to === last.to ? last.line : null };
    last = asked;
    call("GET", `/v1/route?from=${ends.from}&to=${ends.to}&moving=${moving}`).then(
      (/** @type {{ line: Point[], fallback: string | null }} */ found) => {
        asked.line = found.fallback ? null : found.line;
        if (last === asked) changed();
      },
      // The straight line serves until an end changes.
      () => {},
    );
  }
  return { line: last.line ?? [from, to], isRoute: last.line !== null };
}

/** Forgets the route, as when the map is new. */
export function forgetRoute() {
  last = { from: "", to: "", line: null };
}
