// Guides a driver to the pickup, to each stop and to the destination. It goes on behind every page of the app.
import { askNode, pointParameter } from "../client.js";
import { metres } from "../distance.js";
import { Guide, MIN_MOVING_M_PER_S } from "../guidance/guide.js";
import { goalPassed, sentence } from "../guidance/instructions.js";
import { ownVoice, speak, stopSpeaking, unlockVoice } from "../guidance/voice.js";
import { isBillDeclined } from "../ride-states.js";
import { span, t } from "../say.js";
import { isDriver, redraw, state, subscribe } from "../store.js";
import { departureAhead } from "./departure.js";
import { fix } from "./position.js";
import { nextPlace, passStops, stopsAhead, timeStop } from "./stops.js";

/** @import { Point } from "../schema.js" */

const RETRY_DELAY_MS = 3_000;
/** After so long without a fix, a moving vehicle is no longer where it was. */
const MAX_FIX_AGE_MS = 10_000;
/** A car with less to drive has arrived. */
const ARRIVAL_RADIUS_M = 25;
/** One that stands this near to its goal, for this long, may have come as near as it can. */
const PARKING_RADIUS_M = 150;
const MIN_STOP_MS = 3_000;
/** A car that drives on so far from where it reached a stop has left it. */
const DEPARTURE_RADIUS_M = 50;
/** For so long the details of a ride stay open although the car moves. */
const DETAILS_MS = 10_000;
/** For so long the screen says that the car has passed its goal. */
const PASSED_NOTE_MS = 10_000;

const guide = new Guide();

/** @param {string} goal as a parameter; empty for none */
const legTo = goal => ({
  goal,
  town: state.town,
  isAsking: false,
  lastSaid: "",
  /** Where the car was when it reached a stop. */
  reachedAt: /** @type {Point | null} */ (null),
  /** When the car drove past its goal. */
  passedAt: -Infinity,
  /** A move after this time counts as driving. */
  detailsUntil: performance.now(),
  /** When to ask, even if the vehicle has not moved. */
  dueAt: 0,
  /** The node's estimate, for where there is no route. */
  timeMs: /** @type {number | null} */ (null),
});
let leg = legTo("");
/** @type {Point | null} */
let lastPlace = null;
let movedAt = -Infinity;

/** @returns {import("../guidance/instructions.js").GoalKind} */
function goalKind() {
  if (state.ride?.state !== "in_progress") return "pickup";
  return stopsAhead().length ? "stop" : "destination";
}

function currentGoal() {
  if (departureAhead()) return null;
  const { ride, from } = state;
  // "I am here" cannot be taken back.
  if (ride?.state === "arrived" && ride.pickup && from && metres(from, ride.pickup) > PARKING_RADIUS_M)
    return ride.pickup;
  if (ride?.state === "in_progress") return ride.total && !isBillDeclined(ride) ? null : nextPlace();
  return ride?.state === "firm" || ride?.state === "en_route" ? ride.pickup : null;
}

function update() {
  if (!isDriver()) return;
  const [goal, now, { from }] = [currentGoal(), performance.now(), state];
  const parameter = goal ? pointParameter(goal) : "";
  if (parameter !== leg.goal || state.town !== leg.town) {
    if (leg.goal) stopSpeaking();
    leg = legTo(parameter);
    guide.setRoute([]);
  }
  if (from && from !== lastPlace) {
    lastPlace = from;
    guide.move({ ...from, ...fix, at: now });
    if ((fix.speed ?? 0) >= MIN_MOVING_M_PER_S) movedAt = now;
  }
  timeStop(leg.reachedAt !== null);
  if (!goal || !from || leg.isAsking) return;
  if (goalKind() === "stop") watchDeparture(from, goal);
  if (leg.reachedAt) return;
  const isOffRoute = leg.dueAt === Infinity && guide.needsRoute(now);
  if (isOffRoute && goalKind() !== "stop" && guide.hasPassed(goal)) {
    [leg.passedAt, leg.lastSaid] = [now, goalPassed(goalKind())];
    speak(leg.lastSaid, true);
  }
  if (isOffRoute || now >= leg.dueAt) return void findRoute(from);
  const due = ownVoice() && guide.takeAnnouncement();
  if (!due) return;
  const text = sentence(due, goalKind());
  // A new route may begin like the one before.
  if (text === leg.lastSaid && !due.isNow) return;
  // The entry of a small roundabout, or that the goal was passed, is still being said.
  const waits = due.next.maneuver.type === "exit roundabout" || leg.lastSaid === goalPassed(goalKind());
  leg.lastSaid = text;
  speak(text, due.isNow && !waits);
}

/** @type {(from: Point, goal: Point) => number} */
const metresLeft = (from, goal) => (guide.course ? guide.course.lengthM - guide.doneM : metres(from, goal));

/**
 * The node notices later that a stop is behind the car, and until then the route would lead back to it.
 * @type {(from: Point, stop: Point) => void}
 */
function watchDeparture(from, stop) {
  if (metresLeft(from, stop) < ARRIVAL_RADIUS_M) leg.reachedAt ??= from;
  if (!leg.reachedAt || metres(leg.reachedAt, from) < DEPARTURE_RADIUS_M + 2 * fix.accuracy) return;
  const left = Object.assign(leg, { isAsking: true });
  passStops((state.itinerary?.passed ?? 0) + 1)
    .catch(() => {})
    .then(() => Object.assign(left, { isAsking: false, reachedAt: null }));
}

/** @param {Point} from */
async function findRoute(from) {
  const asked = leg;
  const vehicle = { class: state.profile?.class, heading: guide.heading && Math.round(guide.heading), moving: true };
  const query = { from: pointParameter(from), to: asked.goal, ...vehicle, steps: true };
  asked.isAsking = true;
  const found = await askNode("GET /v1/route", { query }).catch(() => null);
  if (asked !== leg) return;
  // Its roads could not be downloaded. The old route still shows the way back.
  const hasFailed = !found || (state.town !== null && found.fallback === "no_map");
  [leg.isAsking, leg.dueAt] = [false, hasFailed ? performance.now() + RETRY_DELAY_MS : Infinity];
  leg.timeMs = found?.estimate_ms ?? null;
  if (!hasFailed) guide.setRoute(found.steps ?? []);
  redraw();
}

/** What the driver's screens show; null without a goal or a position. Without a route it has no `outlook`. */
export function guidance() {
  update();
  const [goal, now, { course, doneM, position, outlook }] = [currentGoal(), performance.now(), guide];
  if (!goal || !position) return null;
  const leftM = metresLeft(position, goal);
  const isParked = now - movedAt > MIN_STOP_MS && metres(position, goal) < PARKING_RADIUS_M;
  const hasArrived = leftM < ARRIVAL_RADIUS_M || leg.reachedAt !== null;
  const byMapMs = course?.msFrom(doneM) ?? leg.timeMs;
  // The rider is told the time to the pickup at the node's pace, so the driver sees that time too.
  const pace = goalKind() === "pickup" ? (state.market?.pace ?? 1) : 1;
  return {
    position,
    outlook,
    line: course?.lineFrom(doneM) ?? [position, goal],
    leftM,
    hasArrived,
    hasPassed: now - leg.passedAt < PASSED_NOTE_MS,
    leftMs: byMapMs === null ? null : byMapMs * pace,
    goalKind: goalKind(),
    isOffRoute: guide.needsRoute(now),
    isFixOld: guide.fix?.at === movedAt && now - movedAt > MAX_FIX_AGE_MS,
    isDriving: course !== null && movedAt > leg.detailsUntil && !hasArrived && !isParked,
  };
}

/**
 * @param {Point | null | undefined} goal
 * @returns {number} metres to a goal that the car has clearly not reached; else 0, as without a position
 */
export function metresShortOf(goal) {
  const away = goal && state.from ? metres(state.from, goal) : 0;
  // The nearest road may be far from the goal.
  const isAtRoadEnd = goal === currentGoal() && guidance()?.hasArrived;
  return away > PARKING_RADIUS_M && !isAtRoadEnd ? away : 0;
}

export function showDetails() {
  leg.detailsUntil = performance.now() + DETAILS_MS;
  redraw();
}

let wasStanding = false;

/** A driver who looks at the road hears that the rider may take another car. */
function warnOfStandstill() {
  const ms = isDriver() && state.details?.standstill_ms;
  if (ms && !wasStanding) speak(standstillWarning(ms), false);
  wasStanding = Boolean(ms);
}

/** @param {number} ms */
export const standstillWarning = ms =>
  t("You have stood for {time}. Your rider may take another car.", { time: span(ms) });

subscribe(update);
subscribe(warnOfStandstill);
addEventListener("click", () => isDriver() && unlockVoice());
