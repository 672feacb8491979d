// What the rider's screens say differently in a booked ride.
import { bookingOf, leaveBookedRide } from "../actions/booked-ride.js";
import { bookedTimeAhead } from "../actions/departure.js";
import { now } from "../backend.js";
import { callCoop } from "../coop/pieces.js";
import { t, townTime } from "../say.js";
import { desk } from "../store.js";
import { h } from "../view.js";
import { reminderNote, silentNote } from "./pieces.js";

/** @import { RideJson } from "../schema.js" */

/**
 * @param {RideJson} ride
 * @returns {string} empty unless the booked time is still to come
 */
export function earlyTitle(ride) {
  const at = bookedTimeAhead();
  if (!at) return "";
  if (ride.state === "arrived") return t("Your driver is early. Come by {time}", { time: townTime(at, desk.timeZone) });
  const soonest = now() + (ride.seen_at ? (ride.eta_ms ?? 0) : 0);
  return t("Comes at {time}", { time: townTime(Math.max(at, soonest), desk.timeZone) });
}

/** @param {RideJson} ride */
export const isDeskSilent = ride => Boolean(bookingOf(ride)?.desk_silent_since);

/** @param {RideJson} ride */
function leaveButton(ride) {
  const booking = bookingOf(ride);
  return booking && h("button", { class: "quiet", onclick: () => leaveBookedRide(booking) }, t("Ask for another ride"));
}

/** @param {RideJson} ride */
export const deskSilence = ride => [silentNote(), callCoop(), leaveButton(ride)];

/**
 * Takes the place of the advice for a phone that has the ride itself.
 * @param {RideJson} ride
 */
export function bookedAdvice(ride) {
  const booking = bookingOf(ride);
  return booking && [reminderNote(booking.pushes), !isDeskSilent(ride) && leaveButton(ride)];
}
