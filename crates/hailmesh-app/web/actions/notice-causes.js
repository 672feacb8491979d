// A notice of the node is shown only while its cause lasts.
import { isListed, isOpen, isSearching, isUnderWay, objections } from "../ride-states.js";
import { isDriver, state } from "../store.js";
import { hasWrongPassenger } from "./plan.js";

/** @import { Message } from "../schema.js" */

/** @typedef {Record<string, ((ageMs: number, args: Message["args"]) => unknown) | undefined>} Causes by code */

const CHANGE_NOTICE_DISPLAY_MS = 8_000;
const ANSWER_NOTICE_DISPLAY_MS = 30_000;

/** A notice may come so long before the page has read the state that it is about. */
const READING_DELAY_MAX_MS = 5_000;

/** @param {number} ageMs */
const afterHeading = ageMs => !state.heading || ageMs < READING_DELAY_MAX_MS;
const never = () => false;
const duringSearch = () => isSearching(state.ride);
const duringRide = () => isUnderWay(state.ride);
/** @param {number} ageMs */
const afterChange = ageMs => isDriver() && duringRide() && ageMs < CHANGE_NOTICE_DISPLAY_MS;
const beforeBoarding = () => isOpen(state.ride) && state.ride?.state !== "in_progress";
/** @type {(ageMs: number, args: Message["args"]) => boolean} */
const forItsTime = (ageMs, args) => ageMs < Number(args.time_ms);

/**
 * Notices about an ended ride, which is often not the one on the screen.
 * @type {Causes}
 */
const SETTLEMENT_NOTICE_CAUSES = {
  // A row above the screens leads to these until they are answered.
  correction_asked: never,
  no_ride_asked: never,
  sum_missing: never,

  correction_withdrawn: ageMs => ageMs < ANSWER_NOTICE_DISPLAY_MS,
};

/**
 * Notices about the ride on the screen, and their causes. Others that name it last as long as it is shown.
 * @type {Causes}
 */
const RIDE_NOTICE_CAUSES = {
  // The screens say these themselves.
  all_declined: never,
  boarding_unconfirmed: never,
  car_changed: never,
  car_standing: never,
  out_of_reach: never,
  requests_refused: never,
  change_asked: never,
  change_declined: never,
  estimate_asked: never,
  estimate_kept: never,
  change_runs_into_promise: never,
  driver_revoked: never,
  driver_revoked_on_board: never,
  ride_overdue: never,

  change_accepted: afterChange,
  estimate_changed: afterChange,
  stops_unsupported: () => duringRide() && state.itinerary?.passed !== state.itinerary?.stops,
  link_congested: duringSearch,
  cars_silent: duringSearch,
  left_silent_driver_searching: duringSearch,
  fare_high: beforeBoarding,
  boarding_locked: beforeBoarding,
  boarding_confirmed: () => duringRide() && state.details?.on_riders_word,
  boarding_taken_back: () => duringRide() && !state.details?.on_riders_word,
  earlier_code: () => duringRide() && isListed(state.details, "confirm-boarding"),
  arrived_elsewhere: () => state.ride?.state === "arrived" && !state.ride.cancel_fee?.amount,
  arrival_too_far: () => beforeBoarding() && state.details?.pickup_away_m,
  left_other_vehicle: () => !["in_progress", "completed"].includes(state.ride?.state ?? ""),
  ended_unsigned: forItsTime,
  wrong_passenger: () => !hasWrongPassenger(),
  // It names a button of the ride's own screen.
  completed_early: () => !state.page,
  cancelled_aboard: duringRide,
  distance_unknown: duringRide,
  misstated_billed: duringRide,
  underpriced: duringRide,
  // The checkout says that a bill was declined.
  disputed: () => objections(state.ride).length,
};

/** @type {Causes} */
const OTHER_NOTICE_CAUSES = {
  // They answer a step of the user.
  booking_noted: never,
  promise_confirmed: never,
  promise_kept: never,
  promise_withdrawn: never,

  // A driver's home screen has a row for it.
  new_message: () => !isDriver() || isOpen(state.ride),
  promise_due: () => state.market?.state === "offline",
  riders_refused: forItsTime,
  at_home: () => state.market?.state === "free" && !state.market.offer,
  heading_reached: afterHeading,
  heading_expired: afterHeading,
  heading_offline: () => state.market?.state === "offline",
};

const GOOD_NEWS_CODES = /^(booking_(promised|firm|arrived|completed|confirmed)|corrected|boarding_confirmed)$/;

/** @param {Message} notice one that asks nothing of its user, and so goes away by itself */
export const isGoodNews = ({ code }) => GOOD_NEWS_CODES.test(code);

/** @param {Message} notice */
export const isDeskNews = ({ code, args }) => "booking" in args && OTHER_NOTICE_CAUSES[code] !== never;

/** @param {Message} notice one that the page of its booking says itself */
export const isBookingShown = ({ code, args }) =>
  "booking" in args && args.booking === history.state?.bookingId && !/_(reminder|due|too_late)$/.test(code);

/**
 * Whether a notice is about the ride on the screen. That of a search has no name, and a ride changes its name
 * with its car.
 * @param {Message} notice
 */
export const isAboutRide = ({ code, args }) =>
  ("ride" in args && args.ride === state.ride?.name) || (code !== "disputed" && code in RIDE_NOTICE_CAUSES);

/**
 * @param {Message} notice
 * @param {number} ageMs
 */
export function holds(notice, ageMs) {
  if (isBookingShown(notice)) return false;
  const causes = isAboutRide(notice) ? RIDE_NOTICE_CAUSES : OTHER_NOTICE_CAUSES;
  const cause = SETTLEMENT_NOTICE_CAUSES[notice.code] ?? causes[notice.code];
  if (isGoodNews(notice) && ageMs >= ANSWER_NOTICE_DISPLAY_MS) return false;
  return !cause || Boolean(cause(ageMs, notice.args));
}
