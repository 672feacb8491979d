// What a rider has requested: the labels of its places, and what covers its screen.
import { askNode, isRefusal } from "../client.js";
import { remember, remembered } from "../settings.js";
import { assign, setTrip, state, trip } from "../store.js";
import { bookingOf } from "./booked-ride.js";
import { marksOf } from "./desk.js";

/** @import { Money, OrderJson, RideJson, RideRequestJson } from "../schema.js" */
/** @import { Place } from "../store.js" */

/** @param {RideJson} ride */
const moment = ride => `${ride.ride_id} ${ride.state === "firm" ? "en_route" : ride.state}`;

/**
 * @param {RideJson} ride
 * @param {typeof trip.aside.name} name
 */
export const openAside = (ride, name) => setTrip({ aside: { name, during: moment(ride) } });

/**
 * News of the ride, such as a car that has come, closes it.
 * @param {RideJson} ride
 */
export const asideOf = ride => (trip.aside.during === moment(ride) ? trip.aside.name : "");

/**
 * @typedef {Pick<typeof trip, "stops" | "isReturn" | "passenger" | "note" | "seats"> & { from: Place | null }} Plan
 *   the rider's choices. It has no pickup if that follows the rider's position.
 */

/**
 * @typedef {object} Requested what outlasts a reload
 * @property {string} id the ride, or the latest one of the order
 * @property {string} [orderKey]
 * @property {RideRequestJson} [trip] what the order has asked for
 * @property {Money | null} [limit]
 * @property {Place} [to]
 * @property {Plan} [plan]
 * @property {string} pickup
 * @property {string} drop
 * @property {string} kind
 * @property {number} [hailedAt] when the sticker of a street hail was scanned
 * @property {string | null} [compared] the agreement whose car and driver the rider has recognised
 * @property {string} [passengerPhone]
 * @property {string | null} [told] the agreement whose details were passed on to the passenger
 */

/** @param {Requested | null} requested */
export const keepRequested = requested => remember("booked", requested);

/** @returns {Requested | null} */
export const lastRequested = () => remembered("booked");

/**
 * The user's open order, or else the last one of this browser.
 * @returns {Promise<OrderJson | null>}
 */
export async function readOrder() {
  const open = (await askNode("GET /v1/orders")).items.find(order => order.personal);
  const id = state.order?.order_key ?? lastRequested()?.orderKey;
  if (open || !id) return open ?? null;
  return askNode("GET /v1/orders/{order_key}", { id }).catch(error =>
    isRefusal(error, "not_found") ? null : Promise.reject(error),
  );
}

/**
 * Puts an order into the store. Each of its rides has the labels of the first.
 * @param {OrderJson | null} order
 */
export function showOrder(order) {
  const requested = lastRequested();
  if (order?.ride && requested?.orderKey === order.order_key) keepRequested({ ...requested, id: order.ride.ride_id });
  assign({ order });
}

/**
 * @param {RideJson} ride
 * @returns {Requested | null}
 */
export function requestedAs(ride) {
  const requested = lastRequested();
  if (requested?.id === ride.ride_id) return requested;
  const booking = bookingOf(ride);
  if (!booking) return null;
  const { from, to, phone: passengerPhone } = booking;
  const { told } = marksOf(booking.booking_id);
  return {
    id: ride.ride_id,
    pickup: from.label ?? "",
    drop: to.label ?? "",
    kind: booking.class,
    passengerPhone,
    told,
  };
}

/** @param {RideJson} ride */
export const isBike = ride => requestedAs(ride)?.kind === "two-wheeler";

/**
 * The rider's names of both places; empty where there is none.
 * @param {RideJson} ride
 */
export function labelsOf(ride) {
  const [requested, { messages, itinerary }] = [requestedAs(ride), state];
  const drop = itinerary?.has_proof ? itinerary.to?.label : requested?.drop || messages?.drop;
  return { pickup: requested?.pickup || messages?.pickup || "", drop: drop || "" };
}

/** The agreement and the state in which this page has repeated the labels last. */
let repeatedFor = "";

/** @param {RideJson} ride */
export async function sendLabels(ride) {
  const requested = requestedAs(ride);
  if (!requested || bookingOf(ride)) return;
  // The ride goes on without them, and `repeatLabels` tries again.
  const body = { pickup: requested.pickup, drop: requested.drop };
  await askNode("PUT /v1/rides/{id}/places", { id: ride.ride_id, body }).catch(() => {});
}

/**
 * A node that has started again, or has missed the first call, lacks the labels. It keeps the destination's only
 * from boarding on.
 * @param {RideJson} ride
 */
export function repeatLabels(ride) {
  const { messages } = state;
  const now = `${ride.agreement} ${ride.state}`;
  if (!messages || messages.drop || state.itinerary?.has_proof || repeatedFor === now) return;
  repeatedFor = now;
  sendLabels(ride);
}
