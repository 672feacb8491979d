// What a driver offers, bills and is paid to.
import { act, pause } from "../actions.js";
import { Refused } from "../api.js";
import { askNode, isRefusal } from "../client.js";
import { isBillDeclined } from "../ride-states.js";
import { remember } from "../settings.js";
import { assign, state, updateRide } from "../store.js";
import { rereadCoop } from "./coop.js";
import { sendNewestFix } from "./position.js";
import { refresh } from "./refresh.js";
import { keepToll } from "./tolls.js";

/** @import { DriverCardJson, Message, ProfileJson, RideJson } from "../schema.js" */

const BILL_POLL_INTERVAL_MS = 1_000;
/** The refusals of prices that the driver can confirm. The app has no rule of its own for them. */
const DOUBT_CODES = ["unusual_prices", "low_prices", "free_rides", "unknown_currency"];

/**
 * A driver who is offline stays so.
 * @param {ProfileJson} change
 * @param {true} [sure] confirms prices that the node doubts
 */
export async function changeOffer(change, sure) {
  assign({ profile: await askNode("PUT /v1/offer", { query: { online: false, sure }, body: change }) });
  if (change.tariff) assign({ notices: (await askNode("GET /v1/offer")).capped_fees ?? [] });
  assign({ market: await askNode("GET /v1/state") });
  await rereadCoop();
}

/**
 * @param {ProfileJson} change
 * @returns {Promise<Message | null>} why the node wants the prices confirmed; null if the offer has changed
 */
export async function changeOfferUnlessDoubted(change) {
  try {
    await changeOffer(change);
    return null;
  } catch (error) {
    if (error instanceof Refused && DOUBT_CODES.includes(error.said.code)) return error.said;
    throw error;
  }
}

/** @param {boolean} hidden whether offers name only a coarse cell where the shift begins */
export async function setHidesStart(hidden) {
  assign({ hidesStart: (await askNode("PUT /v1/offer/start", { body: { hidden } })).hidden });
}

/**
 * Waiting counts only if the node knows that the car is at the pickup.
 * @param {RideJson} ride
 */
export const reportArrival = ({ ride_id: id }) =>
  act(async () => {
    await sendNewestFix();
    updateRide(await askNode("POST /v1/rides/{id}/arrive", { id }));
  });

/**
 * @param {RideJson} ride
 * @param {number} extra tolls and agreed additions, minor units
 * @param {{ meter?: number, sure?: boolean }} [query] without a taximeter's sum, a further bill has that of the last one
 */
export async function sendBill({ ride_id: id }, extra, query) {
  remember("collecting", id);
  remember("put-off", null);
  const billed = () => [state.ride, state.waitingBill].find(one => one?.ride_id === id) ?? null;
  const openBill = () => (isBillDeclined(billed()) ? undefined : billed()?.total?.amount);
  const before = openBill();
  const answer = askNode("POST /v1/rides/{id}/complete", { id, query, body: { extra } });
  // The answer waits some seconds for the rider's signature. The driver goes on once the node shows the bill.
  for (let isSent = false; !isSent; isSent ||= !billed() || openBill() !== before) {
    isSent = Boolean(await Promise.race([answer, pause(BILL_POLL_INTERVAL_MS)]));
    await refresh();
  }
  keepToll(id, 0);
}

/**
 * Frees the driver from a billed ride whose rider has not signed yet. The rider can still agree to the sum (P9.10).
 * @param {RideJson} ride
 */
export async function endUnsigned({ ride_id: id }) {
  try {
    await askNode("POST /v1/rides/{id}/end", { id });
  } catch (error) {
    // The signature has just come.
    if (!isRefusal(error, "wrong_state")) throw error;
  }
}

export const readPayee = () => askNode("GET /v1/payee");

/** @param {DriverCardJson} change */
export const savePayee = change => askNode("PUT /v1/payee", { body: change });
