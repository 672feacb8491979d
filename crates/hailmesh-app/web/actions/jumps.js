// A phone now and then reports a place where it cannot be.
import { now } from "../backend.js";
import { metres } from "../distance.js";
import { state } from "../store.js";
import { nextPlace } from "./stops.js";

/** @import { Point } from "../schema.js" */

/** @typedef {Point & { at: number }} Fix */

/** No vehicle is faster, metres a millisecond: 180 km/h. */
const MAX_SPEED_M_PER_MS = 0.05;
/** Two good fixes of one place may differ by this. */
const FIX_TOLERANCE_M = 300;
/** Fixes that stay beyond a jump for so long are right, and the one before it was wrong. */
const JUMP_CONFIRMATION_MS = 10_000;

/** The last fix that counted, and the first and the last beyond a jump from it. */
const fixes = { good: /** @type {Fix | null} */ (null), beyond: /** @type {[Fix, Fix] | null} */ (null) };

/** @type {(before: Fix, next: Fix) => boolean} */
const follows = (before, next) =>
  metres(before, next) <= FIX_TOLERANCE_M + Math.abs(next.at - before.at) * MAX_SPEED_M_PER_MS;

/**
 * Whether the next fix of a phone that is followed counts.
 * @param {Point} point
 */
export function isPlausible(point) {
  const next = { ...point, at: now() };
  const first = fixes.beyond && follows(fixes.beyond[1], next) ? fixes.beyond[0] : next;
  // A wrong fix hardly lands where the ride leads.
  const goal = state.ride?.state === "in_progress" ? nextPlace() : state.ride?.pickup;
  const isAtGoal = goal ? metres(goal, next) <= FIX_TOLERANCE_M : false;
  const counts = !fixes.good || isAtGoal || follows(fixes.good, next) || next.at - first.at >= JUMP_CONFIRMATION_MS;
  Object.assign(fixes, counts ? { good: next, beyond: null } : { beyond: [first, next] });
  return counts;
}
