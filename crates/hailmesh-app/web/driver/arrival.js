// How far it still is, by the node's own map.
import { route } from "../actions/route.js";
import { now } from "../backend.js";
import { metres } from "../distance.js";
import { hour, span, t, way } from "../say.js";
import { state } from "../store.js";

/** @import { Point } from "../schema.js" */

/** A car this near has no way left to tell of. */
const ARRIVAL_RADIUS_M = 40;

/**
 * @param {Point | null | undefined} goal
 * @returns {string} empty without a position. The minutes go down only when the car moves.
 */
export function arrival(goal) {
  const car = state.from;
  if (!car || !goal) return "";
  const [straight, { distM, timeMs }] = [metres(car, goal), route(car, goal, { moving: true })];
  if (straight < ARRIVAL_RADIUS_M || timeMs === null) return "";
  const values = { way: way(distM ?? straight), time: span(timeMs), hour: hour(now() + timeMs) };
  return t("{way} · {time} · there at {hour}", values);
}
