// The fares and fees that a driver has yet to collect or to give back. They outlast their ride on the screen.
import { leftToPay, toRefund } from "../account.js";
import { askNode } from "../client.js";
import { isOpen } from "../ride-states.js";
import { remember } from "../settings.js";
import { assign, redraw, state } from "../store.js";

/** @import { PaymentJson, RideSummary } from "../schema.js" */
/** @import { BilledRide } from "../store.js" */

/** @param {PaymentJson} payment */
const hasOpenSum = payment => Boolean(leftToPay(payment) ?? toRefund(payment));

/** @param {string | null | undefined} rideId */
export const unpaidRide = rideId => state.unpaid.find(one => one.ride.ride_id === rideId);

/** @param {string | null} rideId the ride for the checkout; null closes the checkout */
export function collect(rideId) {
  remember("collecting", rideId);
  redraw();
}

let paymentChanges = 0;

/** Changes with each payment that the user records, so that a reading from before it can be told. */
export const paymentTurn = () => paymentChanges;

/** @type {(rideId: string, payment: PaymentJson) => void} takes the node's answer to a step of the user */
export function usePayment(rideId, payment) {
  paymentChanges += 1;
  /** @param {BilledRide} billed */
  const updated = billed => (billed.ride.ride_id === rideId ? { ...billed, payment } : billed);
  const unpaid = state.unpaid.map(updated).filter(one => hasOpenSum(one.payment));
  assign({ unpaid, checkout: state.checkout && updated(state.checkout) });
}

/**
 * What cannot be read now stays as it was.
 * @returns {Promise<BilledRide[]>} newest first
 */
export async function readUnpaid() {
  const lists = ["paid", "refund"].map(action => askNode("GET /v1/rides", { query: { action } }));
  const pages = await Promise.all(lists).catch(() => null);
  if (!pages) return state.unpaid;
  const rides = pages.flatMap(page => page.items).filter(ride => ride.balance?.sum);
  // Ids sort by time.
  rides.sort((a, b) => (a.ride_id < b.ride_id ? 1 : -1));
  const read = await Promise.all(rides.map(ride => readBilled(ride).catch(() => unpaidRide(ride.ride_id))));
  return read.flatMap(one => (one && hasOpenSum(one.payment) ? one : []));
}

/** @param {RideSummary} ride */
const sumsOf = ({ balance, cost, claimed }) => JSON.stringify([balance, cost, claimed]);

/**
 * @param {RideSummary} listed
 * @returns {Promise<BilledRide>}
 */
async function readBilled(listed) {
  const id = listed.ride_id;
  const known = unpaidRide(id);
  // During a ride the store is read every few seconds.
  if (known && isOpen(state.ride) && sumsOf(known.ride) === sumsOf(listed)) return known;
  const ride = await askNode("GET /v1/rides/{id}", { id });
  const [payment, details] = await Promise.all([
    askNode("GET /v1/rides/{id}/payment", { id }),
    askNode("GET /v1/rides/{id}/details", { id }),
  ]);
  return { ride, payment, details };
}
