// Distances within a town, for what the app shows or filters by itself.

/** @import { Point } from "./schema.js" */

const METRES_PER_DEGREE = 111_195;

/**
 * @param {Point} from
 * @param {Point} to
 * @returns {number} by the straight line
 */
export function metres(from, to) {
  const east = (to.lon - from.lon) * Math.cos((from.lat * Math.PI) / 180);
  return Math.hypot(to.lat - from.lat, east) * METRES_PER_DEGREE;
}
