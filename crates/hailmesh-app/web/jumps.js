// A phone now and then reports a place where it cannot be.
import { now } from "./backend.js";
import { state } from "./main.js";
import { metres } from "./rider/trip.js";

/**
 * @typedef {{ lat: number, lon: number }} Point
 * @typedef {Point & { at: number }} Fix
 */

/** No vehicle is faster, metres a millisecond: 180 km/h. */
const SPEED_MAX = 0.05;
/** Two good fixes of one place may differ by this, m. */
const FIX_ERROR = 300;
/** Fixes that stay beyond a jump for so long are right, and the one before it was wrong, ms. */
const CONFIRM_TIME = 10_000;

/** The last fix that counted, and the first and the last beyond a jump from it. */
const fixes = { good: /** @type {Fix | null} */ (null), beyond: /** @type {[Fix, Fix] | null} */ (null) };

/** @type {(before: Fix, next: Fix) => boolean} */
const follows = (before, next) => metres(before, next) <= FIX_ERROR + Math.abs(next.at - before.at) * SPEED_MAX;

/**
 * Whether the next fix of a phone that is followed counts.
 * @param {Point} point
 */
export function isPlausible(point) {
  const next = { ...point, at: now() };
  const first = fixes.beyond && follows(fixes.beyond[1], next) ? fixes.beyond[0] : next;
  // A wrong fix hardly lands where the ride leads.
  const goal = state.ride?.state === "in_progress" ? state.ride.drop : state.ride?.pickup;
  const isAtGoal = Boolean(goal) && metres(goal, next) <= FIX_ERROR;
  const counts = !fixes.good || isAtGoal || follows(fixes.good, next) || next.at - first.at >= CONFIRM_TIME;
  Object.assign(fixes, counts ? { good: next, beyond: null } : { beyond: [first, next] });
  return counts;
}
