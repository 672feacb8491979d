// Which ride a driver's checkout shows. The checkout stays until the driver leaves it, or the car moves.
import { isPaid, leftToPay, movementsOf, toRefund } from "../account.js";
import { act, openPage } from "../actions.js";
import { now } from "../backend.js";
import { askNode } from "../client.js";
import { metres } from "../distance.js";
import { isOpen, isUnderWay } from "../ride-states.js";
import { remember, remembered } from "../settings.js";
import { assign, isDriver, state, subscribe } from "../store.js";
import { putOffBill } from "./plan.js";
import { isRequest } from "./requests.js";
import { unpaidRide } from "./unpaid.js";
import { owesSum } from "./unsettled.js";

/** @import { Point, RideJson } from "../schema.js" */
/** @import { BilledRide } from "../store.js" */

/** A car that is so far from where its checkout opened has moved. The app takes no fix that may err by more. */
const DEPARTURE_RADIUS_M = 100;
/** How long the checkout of a car that stands shows a paid ride. */
const PAID_DISPLAY_MS = 600_000;

/** @returns {BilledRide | undefined} the ended ride in the checkout */
export function checkoutRide() {
  const id = remembered("collecting");
  return state.checkout && state.checkout.ride.ride_id === id ? state.checkout : unpaidRide(id);
}

/**
 * @param {string} id
 * @returns {Promise<BilledRide | null>} null for an open ride, and for one that has nothing to settle
 */
async function readBilled(id) {
  const ride = await askNode("GET /v1/rides/{id}", { id });
  if (isOpen(ride) || !ride.agreement) return null;
  const [payment, details] = await Promise.all([
    askNode("GET /v1/rides/{id}/payment", { id }),
    askNode("GET /v1/rides/{id}/details", { id }),
  ]);
  const last = movementsOf(payment).at(-1);
  const isRecent = last && now() - Date.parse(last.at) < PAID_DISPLAY_MS;
  const isShown = leftToPay(payment) || toRefund(payment) || owesSum({ ride, details }) || isRecent;
  return isShown ? { ride, payment, details } : null;
}

/** @returns {Promise<() => void>} puts what was read into the store, unless the driver has acted since */
export async function readCheckout() {
  const id = remembered("collecting");
  const checkout = id ? await readBilled(id).catch(() => state.checkout) : null;
  return () => {
    if (id === remembered("collecting")) assign({ checkout });
  };
}

/** @param {{ ride: RideJson }} subject an ended ride */
export const showInCheckout = ({ ride: { ride_id: id } }) =>
  act(async () => {
    assign({ checkout: await readBilled(id) });
    remember("collecting", id);
    openPage("");
  });

/** The ride in the checkout, and where the car stood when the checkout began to show it. */
let opening = { id: "", at: /** @type {Point | null} */ (null) };

/**
 * A car that is billed early and drives on to the destination has not left its passenger.
 * @type {(ride: RideJson, isSettled: boolean) => boolean}
 */
function hasMoved({ ride_id: id, drop }, isSettled) {
  const { from } = state;
  if (opening.id !== id || !opening.at) opening = { id, at: from };
  if (!from || !opening.at || metres(opening.at, from) < DEPARTURE_RADIUS_M) return false;
  if (!isSettled && drop && metres(from, drop) < metres(opening.at, drop)) opening.at = from;
  return opening.at !== from;
}

function closeWhenLeft() {
  const { ride, nextRide } = state;
  const ended = checkoutRide();
  if (ended) {
    const isSettled = isPaid(ended.payment);
    if (hasMoved(ended.ride, isSettled) || (isSettled && isRequest(ride))) remember("collecting", null);
  } else if (ride?.state === "in_progress" && ride.total) {
    if (hasMoved(ride, false) && isUnderWay(nextRide)) putOffBill(ride.ride_id);
  } else opening = { id: "", at: null };
}

subscribe(() => isDriver() && closeWhenLeft());
