// Distances within a town, for what the app shows or filters by itself.

/** @import { Point } from "./schema.js" */

const METRES_PER_DEGREE = 111_195;

/** @type {(from: Point, to: Point) => [number, number]} metres east and north */
export const offset = (from, to) => [
  (to.lon - from.lon) * Math.cos((from.lat * Math.PI) / 180) * METRES_PER_DEGREE,
  (to.lat - from.lat) * METRES_PER_DEGREE,
];

/** @type {(from: Point, to: Point) => number} by the straight line */
export const metres = (from, to) => Math.hypot(...offset(from, to));

/** @type {(from: Point, to: Point) => number} degrees clockwise from north */
export const bearing = (from, to) => ((Math.atan2(...offset(from, to)) * 180) / Math.PI + 360) % 360;
