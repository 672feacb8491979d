// The fares and fees that a driver has yet to collect. They outlast their ride on the screen.
import { now } from "../backend.js";
import { askNode } from "../client.js";
import { isOpen } from "../ride-states.js";
import { remember } from "../settings.js";
import { redraw, state } from "../store.js";

/** @import { EarningsJson } from "../schema.js" */
/** @import { UnpaidRide } from "../store.js" */

/** A node signs no payment for an older ride (P26.3). */
const MAX_UNPAID_AGE_MS = 24 * 3_600_000;

/** @type {Set<string>} only this driver can correct a payment, so these rides are not read again */
const paidIds = new Set();

/** @param {string} rideId */
export const notePaid = rideId => void paidIds.add(rideId);

/** @param {string} rideId */
export const forgetPaid = rideId => void paidIds.delete(rideId);

/** @param {string} rideId */
export const isKnownPaid = rideId => paidIds.has(rideId);

/** Newest first. */
export const unpaidRides = () => state.unpaid.filter(one => !paidIds.has(one.ride.ride_id));

/** @param {string | null | undefined} rideId */
export const unpaidRide = rideId => unpaidRides().find(one => one.ride.ride_id === rideId);

/** @param {string | null} rideId the ride for the till; null closes the till */
export function collect(rideId) {
  remember("collecting", rideId);
  redraw();
}

/**
 * What cannot be read now stays as it was.
 * @param {EarningsJson | null} earnings
 * @returns {Promise<UnpaidRide[]>}
 */
export async function readUnpaid(earnings) {
  const ids = (earnings?.rides ?? [])
    .filter(one => one.created_ms > now() - MAX_UNPAID_AGE_MS && !paidIds.has(one.ride_id))
    .filter(one => one.total.amount + one.claimed.amount > 0)
    .map(one => one.ride_id);
  const read = await Promise.all(ids.map(id => readIfUnpaid(id).catch(() => unpaidRide(id))));
  return read.flatMap(one => one ?? []);
}

/**
 * @param {string} id
 * @returns {Promise<UnpaidRide | undefined>}
 */
async function readIfUnpaid(id) {
  const known = unpaidRide(id);
  // During a ride the store is read every few seconds.
  if (known && isOpen(state.ride)) return known;
  const payment = await askNode("GET /v1/rides/{id}/payment", { id });
  if (payment.paid) return notePaid(id);
  const { due } = payment;
  if (!due?.amount) return undefined;
  const [ride, details] = await Promise.all([
    askNode("GET /v1/rides/{id}", { id }),
    askNode("GET /v1/rides/{id}/details", { id }),
  ]);
  return { ride, payment, details, due };
}
