// What the desk tells the staff page, and the words for it. Times are milliseconds, sums are minor units.

import { ask } from "./api.js";
import { balanceName } from "./balance.js";
import { money, t } from "./words.js";

/** @typedef {{ lat: number, lon: number, label: string }} Place */
/** @typedef {{ currency: string, usual_fare: number, max_fare: number, dist_m: number, period?: string, is_by_taximeter?: boolean }} Quote */

/**
 * @typedef {object} DeskSummary
 * @property {number} now
 * @property {string | null} time_zone None if coop.toml names no valid one.
 * @property {{ from_ms: number, offset_s: number }[]} offsets That zone by the desk's rules.
 * @property {string[]} classes
 * @property {string[]} taximeter_classes Those whose cars charge by their taximeters.
 * @property {number} waiting Bookings that need a clerk.
 * @property {string | null} problem
 * @property {import("./words.js").Message | null} zone_misfit Why the desk refuses times of day.
 */

/**
 * @typedef {object} Order
 * @property {number | null} pickup_at
 * @property {Place} from
 * @property {Place[]} via
 * @property {Place} to
 * @property {string} class
 * @property {number} seats
 * @property {string} name
 * @property {string} phone
 * @property {string} note
 * @property {boolean} [allows_taximeter]
 */

/**
 * @typedef {object} Ride
 * @property {string | null} driver_name
 * @property {string | null} driver_phone
 * @property {number | null} eta_ms
 * @property {Place | null} car_at
 * @property {number | null} cancel_fee
 * @property {string | null} live_link
 * @property {string | null} receipt Base64.
 * @property {string} [correction] The correction file that belongs beside the receipt, in Base64.
 * @property {string} [payment] The payment file, likewise.
 */

/** @typedef {{ total: number, extras: number, took_place: boolean, is_of_earlier_car: boolean }} ProposedEnding */

/**
 * How an ended booking stands with its driver.
 * @typedef {object} Settlement
 * @property {"agreed" | "correction" | "discount" | "estimate" | "claim"} basis What the booking's fare means.
 * @property {ProposedEnding | null} asked The driver's claim or correction.
 * @property {boolean} is_waiting Whether nobody has answered that yet.
 * @property {ProposedEnding | null} proposed The desk's correction.
 * @property {ProposedEnding} [declined] The desk's last correction, if the driver has refused it.
 * @property {ProposedEnding} [by_clerk] The last ending that a clerk has proposed or accepted.
 * @property {"awaited" | "declined"} [riders_answer] How a passenger with the app stands to that, if it is a higher sum.
 * @property {import("./balance.js").Balance} [balance]
 * @property {boolean} [has_payment]
 * @property {boolean} can_correct
 */

/**
 * @typedef {object} Booking
 * @property {string} id
 * @property {string} state
 * @property {number} pickup_at
 * @property {Quote} quote
 * @property {string} boarding_code
 * @property {{ plate: string, model: string, colour: string } | null} car
 * @property {number | null} fare
 * @property {Settlement} [settlement]
 * @property {string[]} news
 * @property {number} news_count
 * @property {boolean} is_cancelling
 * @property {Order} order
 * @property {boolean} is_call
 * @property {boolean} needs_clerk
 * @property {import("./words.js").Message[]} alerts
 * @property {number} alert_count
 * @property {boolean} is_unconfirmed
 * @property {boolean} is_ride_lost Whether the desk was restored without the ended ride.
 * @property {Quote | null} new_quote
 * @property {import("./words.js").Message[]} remarks
 * @property {Ride} ride
 * @property {{ total: number, objections: import("./words.js").Message[] } | null} bill
 * @property {{ own: boolean, phrase: string | null, text: string }[]} messages
 * @property {boolean} stops_unsupported
 * @property {boolean} can_change
 * @property {string | null} change The state of the last change of destination.
 */

/** @param {Booking} booking @param {string} action @param {object} [more] */
export const act = ({ id }, action, more) => ask("POST", ["desk", "bookings", id], { action, ...more });

/** The start of the id, by which the office's warnings and its log name a booking. @param {Booking} booking */
export const shortId = ({ id }) => id.slice(0, 8);

/** @param {Booking} booking */
export const isOver = ({ state }) => ["completed", "cancelled", "failed"].includes(state);

/** Whether a driver is bound to it. @param {Booking} booking */
export const isFirm = ({ state }) => ["firm", "arrived", "in_progress"].includes(state);

/** @param {Booking} booking @param {number} amount */
export const sumOf = ({ quote }, amount) => money({ amount, currency: quote.currency });

/** @param {Quote} quote */
export function estimate({ usual_fare: amount, max_fare: most, currency, period, is_by_taximeter: isByTaximeter }) {
  const usual = money({ amount, currency });
  const words = isByTaximeter
    ? t("About {usual}, by the taximeter", { usual })
    : t("About {usual}, at most {most}, plus waiting", { usual, most: money({ amount: most, currency }) });
  return words + (period ? ` (${period})` : "");
}

/** The fare of a booking that has a car or has ended. @param {Booking} booking @param {number} fare */
export const fareOf = (booking, fare) =>
  booking.settlement?.basis === "estimate"
    ? t("About {sum}", { sum: sumOf(booking, fare) })
    : booking.quote.is_by_taximeter && !isOver(booking)
      ? t("About {usual}, by the taximeter", { usual: sumOf(booking, fare) })
      : sumOf(booking, fare);

/** The word for a sum that is not simply agreed. @param {Booking} booking */
export function sumMark({ settlement }) {
  if (!settlement || settlement.basis === "agreed") return undefined;
  if (settlement.basis === "discount") return t("Lowered by the driver");
  return settlement.basis === "correction" ? t("Corrected") : t("Unsigned");
}

/** Who owes whom. A booking without a fare is not called paid after its refund. @param {Booking} booking */
export const balanceOf = ({ fare, settlement }) =>
  balanceName(settlement?.balance, Boolean(fare && settlement?.has_payment));

/** Who has refused the desk's last correction, unless a newer one is under way. @param {Booking} booking */
export function refusalOfCorrection(booking) {
  const { by_clerk: byClerk, declined, proposed, riders_answer: answer } = booking.settlement ?? {};
  if (byClerk && answer === "declined")
    return t("The passenger has declined the correction to {sum}.", { sum: sumOf(booking, byClerk.total) });
  if (!declined || proposed || answer) return undefined;
  return t("The driver has declined the correction to {sum}.", { sum: sumOf(booking, declined.total) });
}

/** @param {Order} order */
export const route = ({ from, via, to }) =>
  [from, ...via, to].map(({ label, lat, lon }) => label || `${lat.toFixed(4)}, ${lon.toFixed(4)}`).join(" → ");

/** @param {Booking} booking */
export const waitsForClerk = booking => booking.needs_clerk || booking.is_unconfirmed;

/** @param {Booking} booking */
export const stateName = ({ state, is_cancelling: isCancelling, is_unconfirmed: isUnconfirmed }) =>
  ({
    restored: t("Restored, not confirmed"),
    cancelling: t("Cancelling"),
    noted: t("Noted, no driver yet"),
    promised: t("Promised, not confirmed yet"),
    searching: t("Looking for a car"),
    firm: t("Confirmed, the car is coming"),
    arrived: t("The car is there"),
    in_progress: t("On board"),
    completed: t("Completed"),
    cancelled: t("Cancelled"),
    failed: t("Failed"),
  })[isCancelling ? "cancelling" : isUnconfirmed ? "restored" : state] ?? state;

/** The last thing that has gone wrong, if any. @param {Booking} booking */
export function lastWarning({ news }) {
  /** @type {Record<string, string | undefined>} */
  const warnings = {
    unpromised: t("An hour before the pickup, no member had promised this ride."),
    driver_withdrew: t("A driver has withdrawn."),
    driver_silent: t("A driver has not answered, or has not come."),
    late: t("No car was there on time."),
    no_car: t("No car was found, and the search has ended."),
    desk_off: t("The desk was off when this ride was due."),
    no_show: t("The driver says that the passenger did not come."),
    contact_lost: t("Contact with the car is lost. Ask the driver what happened."),
  };
  return news
    .slice(Math.max(news.lastIndexOf("noted"), news.lastIndexOf("completed")) + 1)
    .map(one => warnings[one])
    .filter(Boolean)
    .at(-1);
}

/** @param {Booking["messages"][number]} message */
export const wording = ({ phrase, text }) =>
  ({
    "on-my-way": t("I am on my way"),
    "i-am-here": t("I am here"),
    "where-are-you": t("Where are you?"),
    "two-minutes": t("Two minutes, please"),
    "running-late": t("I am running late"),
    "cannot-find-you": t("I cannot find you"),
    "please-call": t("Please call me"),
    "thank-you": t("Thank you"),
    "left-something": t("Something was left in the vehicle"),
  })[phrase ?? ""] ?? text;
