// How far it still is, by the node's own map.
import { call } from "../api.js";
import { now } from "../backend.js";
import { show } from "../main.js";
import { metres } from "../rider/trip.js";
import { hour, span, t, way } from "../say.js";
import { known } from "./known.js";

/** Least time between two questions to the node, ms. */
const ASK = 5_000;
/** A car this near has no way left to tell of, m. */
const THERE = 40;
/** Time for a metre of the straight line where the map has no route, as the rider reckons it, ms. */
const PACE = 180;

/** @type {{ from: string, to: string, at: number, found: { dist_m: number | null, time_ms: number | null } | null }} */
let last = { from: "", to: "", at: 0, found: null };

/**
 * @param {import("./known.js").Point | null} goal
 * @returns {string} empty without a position. The minutes go down only when the car moves.
 */
export function arrival(goal) {
  const car = known().from;
  if (!car || !goal) return "";
  const [from, to] = [car, goal].map(({ lat, lon }) => `${lat.toFixed(5)},${lon.toFixed(5)}`);
  if (to !== last.to || (from !== last.from && now() - last.at >= ASK)) {
    const asked = { from, to, at: now(), found: to === last.to ? last.found : null };
    last = asked;
    call("GET", `/v1/route?from=${from}&to=${to}&moving=true`).then(
      found => {
        asked.found = found;
        show();
      },
      () => (asked.from = ""),
    );
  }
  const straight = metres(car, goal);
  if (straight < THERE) return "";
  const [far, ms] = [last.found?.dist_m ?? straight, last.found?.time_ms ?? straight * PACE];
  return t("{way} · {time} · there at {hour}", { way: way(far), time: span(ms), hour: hour(now() + ms) });
}
