// A driver's plan: which ride has the screen, which comes next, and which bill waits in the background.
import { askNode } from "../client.js";
import { isOpen } from "../ride-states.js";
import { remember, remembered } from "../settings.js";
import { state } from "../store.js";

/** @import { PlannedRideJson } from "../schema.js" */

/**
 * @typedef {object} Arrangement
 * @property {PlannedRideJson[]} plan
 * @property {string} [shownId]
 * @property {string} [nextId]
 * @property {string} [billId]
 */

/** @returns {Promise<Arrangement>} */
export async function readPlan() {
  const plan = (await askNode("GET /v1/plan")).items;
  const bill = plan.findLast(one => one.step === "await_signature");
  const rides = plan.filter(one => isOpen(one) && one !== bill);
  const isBillInFront = bill && isOpen(bill) && (!wasPutOff(bill.ride_id) || remembered("collecting") === bill.ride_id);
  const [shown, next] = isBillInFront ? [bill, ...rides] : rides;
  // A next ride that has just ended stays, so that its driver reads why.
  const nextId = shown?.state === "in_progress" ? (next ?? state.nextRide)?.ride_id : undefined;
  // If the driver has left a bill for the next ride, that ride gets the screen even if it has ended meanwhile.
  const hasGoneOn = state.ride && wasPutOff(state.ride.ride_id);
  const shownId = (shown ?? (hasGoneOn ? state.nextRide : null))?.ride_id;
  return {
    plan,
    shownId,
    nextId: nextId === shownId ? undefined : nextId,
    billId: isBillInFront ? undefined : bill?.ride_id,
  };
}

/** @param {string} rideId */
export function putOffBill(rideId) {
  remember("put-off", rideId);
  remember("collecting", null);
}

/**
 * Whether the driver has gone on from this ride's bill to the next rider.
 * @param {string} rideId
 */
export const wasPutOff = rideId => remembered("put-off") === rideId;

/** Changes whenever the driver turns to a bill or leaves one. A plan that was read before that is out of date. */
export const billChoice = () => JSON.stringify([remembered("collecting"), remembered("put-off")]);

/** Whether a wrong passenger may still be in the car. The node passes on no request until the driver says otherwise. */
export const hasWrongPassenger = () => state.plan.some(one => one.step === "let_out");

/** @param {string} id */
export const cancelNextRide = id => askNode("POST /v1/rides/{id}/cancel", { id });
