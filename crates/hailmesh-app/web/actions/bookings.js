// What riders and members do at the co-op's desk: book and cancel, promise and withdraw.
import { act, download, openSubpage, problemOf, saveMe } from "../actions.js";
import { askNode } from "../client.js";
import { redraw, state, trip } from "../store.js";
import { markBooking, readBoard, readOwnBookings, useTimeZone } from "./desk.js";
import { needs } from "./quotes.js";
import { contact, endTrip, keepRecent } from "./rider.js";
import { keepStorage } from "./shift.js";
import { plannedRoute, waypoint } from "./stops.js";

/** @import { BookingJson, DeskJson } from "../schema.js" */

const RETRY_DELAY_MS = 5_000;

const terms = { known: /** @type {DeskJson | null} */ (null), problem: "", dueAt: 0 };

/** On which terms the desk takes bookings, or why it takes none. */
export function deskTerms() {
  if (performance.now() >= terms.dueAt) {
    terms.dueAt = Infinity;
    askNode("GET /v1/desk")
      .then(
        known => useTimeZone((terms.known = known)),
        error => Object.assign(terms, { problem: problemOf(error), dueAt: performance.now() + RETRY_DELAY_MS }),
      )
      .then(redraw);
  }
  return terms;
}

/** An order whose answer was lost keeps its key, so that a second tap books no second ride. */
let unanswered = { order: "", key: "" };

/** @param {number} at the pickup, ms since 1970 */
export async function book(at) {
  const { from, to } = state;
  if (!from || !to) return;
  keepStorage();
  const places = { from: waypoint(from), ...plannedRoute(from, to) };
  const body = {
    pickup_at: new Date(at).toISOString(),
    follows: true,
    allow_next_ride: state.preferences.next_ride ?? false,
    allow_taximeter: trip.quotes?.coop_fare?.taximeter,
    ...places,
    ...needs(),
    ...contact(),
    ...(trip.passenger ? {} : trip.booker),
  };
  const order = JSON.stringify(body);
  if (order !== unanswered.order) unanswered = { order, key: crypto.randomUUID() };
  const booking = await askNode("POST /v1/bookings", { body, headers: { "idempotency-key": unanswered.key } });
  unanswered = { order: "", key: "" };
  await readOwnBookings();
  openSubpage("booking", { bookingId: booking.booking_id });
  // After a refusal, Back leads to the form as it was.
  if (booking.state === "refused") return;
  if (!trip.passenger && trip.booker) await saveMe({ name: trip.booker.name.trim(), phone: trip.booker.phone.trim() });
  endTrip();
  await keepRecent(to);
}

/**
 * Cancels for no more than the fee that the screen has shown.
 * @param {BookingJson} booking
 */
export const cancelBooking = ({ booking_id: id, cancel_fee: fee }) =>
  askNode("POST /v1/bookings/{booking_id}/cancel", { id, query: { fee: fee?.amount ?? 0 } }).finally(readOwnBookings);

/** @param {BookingJson} booking */
export const saveBookingReceipt = ({ booking_id: id }) =>
  act(() => download(`/v1/bookings/${id}/receipt`, `booking-${id.slice(0, 8)}.receipt`));

/**
 * @param {string} id of a booking
 * @param {boolean} isPromised false to withdraw
 */
export async function setPromise(id, isPromised) {
  markBooking(id, { isSeen: false });
  await askNode(isPromised ? "PUT /v1/promises/{booking_id}" : "DELETE /v1/promises/{booking_id}", { id }).finally(
    readOwnBookings,
  );
  readBoard();
}
