// Follows a vehicle along its route: what comes next, when to say it, and when a new route is needed.
import { bearing, metres } from "../distance.js";
import { Course } from "./course.js";

/** @import { Point } from "../schema.js" */
/** @import { Manoeuvre, Projection, Step } from "./course.js" */

/**
 * @typedef {Point & { at: number, accuracy: number, speed: number | null, heading: number | null }} Fix as browsers give it; `at` is in ms
 * @typedef {{ next: Manoeuvre, inM: number, following: Manoeuvre | null }} Outlook `following` comes right after `next`
 */

/** A slower vehicle counts as standing, and its heading is noise. */
export const MIN_MOVING_M_PER_S = 2;
const MAX_SPEED_M_PER_S = 40;
/** A fix is beside the route if it is farther away than this, and than twice its accuracy. */
const MIN_TOLERANCE_M = 25;
/** So many such fixes in a row are a wrong turn, and so are fewer that last this long. */
const OFF_ROUTE_FIXES = 3;
const OFF_ROUTE_MS = 3_000;
/** A longer move between two fixes may have had turns, and tells no heading. */
const MAX_STRAIGHT_MOVE_M = 150;
/** In the choice of a segment: what a degree of heading weighs, and a metre of unexpected progress. */
const METRES_PER_DEGREE_OFF = 0.15;
const PROGRESS_WEIGHT = 0.1;
/** A manoeuvre stays the next one for this far beyond it, so that noise does not end it early. */
const PASSED_M = 15;
/** A fix within this angle of the last direction of a route is beyond its end. */
const AHEAD_DEGREES = 45;
/** A manoeuvre this soon after another is announced with it. */
const FOLLOWING_M = 80;
/** A manoeuvre is announced when it becomes the next one, and at these times before it, but at least this far. */
const WARNINGS = [
  { seconds: 20, metres: 200 },
  { seconds: 6, metres: 50 },
];

export class Guide {
  /** @type {Course | null} */
  course = null;
  /** @type {Fix | null} */
  fix = null;
  /** @type {number | null} where the vehicle last headed */
  heading = null;
  /** @type {Point | null} where that was measured */
  #headedAt = null;
  /** @type {Point | null} where the vehicle was when its route came */
  #origin = null;
  /** @type {{ fix: Fix, on: Projection, farthestM: number } | null} the last fix on the route */
  #matched = null;
  /** The fixes beside the route since then. */
  #misses = { count: 0, since: 0 };
  /** Whether the last fix came farther than a vehicle can. The next one tells whether it was right. */
  #hasJumped = false;
  #announced = { atM: -1, stage: 0 };

  /** @param {Step[]} steps empty for no route */
  setRoute(steps) {
    this.course = steps.length ? new Course(steps) : null;
    [this.#origin, this.#matched, this.#announced] = [this.fix, null, { atM: -1, stage: 0 }];
    this.#misses.count = 0;
    if (this.fix) this.#match(this.fix);
  }

  /** @param {Fix} fix */
  move(fix) {
    const from = this.#headedAt ?? fix;
    this.#headedAt = this.fix = fix;
    if (Number.isFinite(fix.heading) && !isStanding(fix)) this.heading = fix.heading;
    else if (metres(from, fix) > MAX_STRAIGHT_MOVE_M) this.heading = null;
    else if (metres(from, fix) > toleranceM(fix) && !isStanding(fix)) this.heading = bearing(from, fix);
    else this.#headedAt = from;
    this.#match(fix);
  }

  /** @param {Fix} fix */
  #match(fix) {
    if (!this.course) return;
    const { fix: last = fix, farthestM = 0 } = this.#matched ?? {};
    const [movedM, slackM] = [metres(last, fix), 2 * toleranceM(fix)];
    const isSettled = this.#matched && !this.#misses.count && !this.#hasJumped;
    if (isSettled && isStanding(last) && isStanding(fix) && movedM < slackM) return;
    const drivableM = ((fix.at - last.at) / 1_000) * MAX_SPEED_M_PER_S;
    const reachM = Math.max(2 * movedM, drivableM) + slackM;
    this.#hasJumped = movedM > Math.max(drivableM, slackM);
    const cost = (/** @type {Projection} */ { awayM, heading, atM }) =>
      awayM +
      degreesBetween(this.heading ?? heading, heading) * METRES_PER_DEGREE_OFF +
      Math.abs(atM - this.doneM - movedM) * PROGRESS_WEIGHT;
    const [on] = this.course
      .project(fix, farthestM - toleranceM(fix), this.#matched ? this.doneM + reachM : Infinity)
      .filter(one => one.awayM <= toleranceM(fix))
      .sort((a, b) => cost(a) - cost(b));
    // Progress counts once two fixes have made it.
    if (on) this.#matched = { fix, on, farthestM: Math.max(farthestM, Math.min(on.atM, this.doneM)) };
    const { count, since } = this.#misses;
    this.#misses = { count: on ? 0 : count + 1, since: count ? since : fix.at };
  }

  get doneM() {
    return this.#matched?.on.atM ?? 0;
  }

  /** Where to draw the vehicle: on its route, unless it is beside that. */
  get position() {
    if (this.#matched && !this.#misses.count) return this.#matched.on;
    return this.fix && { ...this.fix, heading: this.heading ?? NaN };
  }

  /**
   * A vehicle that stays where its route was found, as in a yard, would only get the same one again.
   * @param {number} now
   */
  needsRoute(now) {
    const { count, since } = this.#misses;
    const isOff = !this.course || count >= OFF_ROUTE_FIXES || (count > 0 && now - since >= OFF_ROUTE_MS);
    return isOff && this.fix !== null && metres(this.#origin ?? this.fix, this.fix) > toleranceM(this.fix);
  }

  /**
   * Whether a vehicle that needs a new route has left the old one by its end, and not to come nearer to the goal.
   * @param {Point} goal
   */
  hasPassed(goal) {
    const { course, fix } = this;
    if (!course || !fix || !this.#matched || this.outlook?.next.maneuver.type !== "arrive") return false;
    const [end] = course.project(fix, course.lengthM, course.lengthM);
    const isAhead = degreesBetween(bearing(end, fix), end.heading) < AHEAD_DEGREES;
    return (isAhead || course.lengthM - this.doneM < PASSED_M) && metres(fix, goal) > metres(end, goal);
  }

  /** @returns {Outlook | null} */
  get outlook() {
    if (!this.course) return null;
    const all = this.course.manoeuvres;
    const gapAfter = (/** @type {number} */ index) => (all[index + 1]?.atM ?? Infinity) - all[index].atM;
    const index = all.findIndex((one, at) => this.doneM < one.atM + Math.min(PASSED_M, gapAfter(at) / 2));
    // The exit belongs to its roundabout.
    const end = all[index + 1]?.maneuver.type === "exit roundabout" ? index + 1 : index;
    const following = gapAfter(end) < FOLLOWING_M ? all[end + 1] : null;
    return { next: all[index], inM: Math.max(0, all[index].atM - this.doneM), following };
  }

  /** @returns {(Outlook & { isNow: boolean }) | null} what is due to be said; each thing once */
  takeAnnouncement() {
    const { outlook } = this;
    if (!outlook || this.#hasJumped || (this.#matched && this.#misses.count)) return null;
    const limits = WARNINGS.map(one => Math.max(one.metres, one.seconds * (this.fix?.speed ?? 0)));
    const [{ atM }, last] = [outlook.next, this.#announced];
    const stage = limits.filter(limitM => outlook.inM <= limitM).length;
    if (atM < last.atM || (atM === last.atM && stage <= last.stage)) return null;
    // The first warning would follow at once.
    this.#announced = { atM, stage: outlook.inM < 2 * limits[0] ? Math.max(stage, 1) : stage };
    return { ...outlook, isNow: stage === WARNINGS.length };
  }
}

/** @type {(one: number, other: number) => number} of two headings */
const degreesBetween = (one, other) => Math.abs(((one - other + 540) % 360) - 180);

/** @param {Fix} fix */
const toleranceM = fix => Math.max(MIN_TOLERANCE_M, 2 * fix.accuracy);

/** @param {Fix} fix */
const isStanding = fix => fix.speed !== null && fix.speed < MIN_MOVING_M_PER_S;
