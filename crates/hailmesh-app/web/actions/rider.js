// A rider's ride, from the request to the stars.
import { act, pause, saveMe } from "../actions.js";
import { backend } from "../backend.js";
import { askNode, isRefusal } from "../client.js";
import { isListed, isOpen, isOrderOpen } from "../ride-states.js";
import { remember, remembered } from "../settings.js";
import { assign, isDriver, set, setTrip, state, subscribe, trip, updateRide } from "../store.js";
import { bookingOf } from "./booked-ride.js";
import { laterNotices } from "./notices.js";
import { asideOf, keepRequested, lastRequested, openAside, sendLabels, showOrder } from "./own-ride.js";
import { goTo, plannedTrip, renewPickup, settle } from "./places.js";
import { needs, sure } from "./quotes.js";
import { NO_RIDE_PARTS, refreshSoon } from "./refresh.js";
import { endHail, hailed } from "./sticker.js";
import { plannedRoute, waypoint } from "./stops.js";
import { savedPlace } from "./town.js";

/** @import { Money, OrderJson, Point, QuoteJson, RideJson, RideRequestJson } from "../schema.js" */
/** @import { Place } from "../store.js" */

/** How long an order searches, at first and after each car that it loses. */
export const SEARCH_MS = 600_000;
/** How long a street hail waits for its one driver. */
const HAIL_SEARCH_MS = 60_000;
const OTHER_CAR_INTERVAL_MS = 2_000;
const MAX_PICKUP_MS = 7_200_000;
/** So many destinations are kept. */
const MAX_RECENT_PLACES = 8;

/**
 * What the rider has seen and chosen.
 * @typedef {object} WantedCar
 * @property {Money | null} fare the most to pay; without it the node takes no car that costs far more than usual
 * @property {string} [driver] the one to ask first
 * @property {number} [farMs] the drive of a car beyond the usual limit, which the rider accepts
 * @property {boolean} [taximeter] whether the screen has shown the fare as an estimate
 */

/**
 * Asks for a ride between the places of the store.
 * @param {WantedCar} car
 */
export async function requestRide({ fare: shown, driver, farMs, taximeter }) {
  const [{ from, to }, hail] = [state, hailed()];
  if (!from || !to) return;
  if (backend.isInBrowser) navigator.storage?.persist?.();
  const [{ via, to: end }, { passenger }] = [plannedRoute(from, to), trip];
  // A hail is no personal order, so a limit would let the node sign a taximeter's sum without the rider.
  const fare = hail && taximeter ? null : shown;
  /** @type {RideRequestJson} */
  const body = {
    ...{ from: sure(from), to: sure(end), via, ...needs(), ...contact() },
    ...{ max_fare: fare?.amount, currency: fare?.currency, driver: hail ? undefined : driver },
    pickup_within_ms: farMs && pickupLimit(farMs),
    allow_taximeter: taximeter,
    // A passenger is told a plate.
    change_car: !hail && !passenger && !["favourite", driver].includes(trip.choice),
  };
  const [key, plan] = [crypto.randomUUID(), plannedTrip()];
  const order = hail ? null : await placeOrder(key, body);
  const ride = hail ? await hailDriver(key, body, hail.key) : order?.ride;
  keepRequested({
    ...{ id: ride?.ride_id ?? "", orderKey: order?.order_key, to, pickup: waypoint(from).label, drop: end.label },
    ...{ passengerPhone: passenger?.phone, kind: trip.kind, hailedAt: hail?.at },
    ...{ trip: order ? body : undefined, limit: fare, plan },
  });
  trip.showsOptions = false;
  // An event may have brought a later state of both already.
  if (state.order?.order_key !== order?.order_key) showOrder(order);
  if (ride && state.ride?.ride_id !== ride.ride_id) assign({ ride });
  if (ride) await sendLabels(ride);
  await keepRecent(to);
}

/** @param {number} farMs */
const pickupLimit = farMs => Math.min(farMs + SEARCH_MS, MAX_PICKUP_MS);

/**
 * Replaces the searching order by one that takes a dearer or a farther car, or one with a taximeter.
 * @param {WantedCar & { fare: Money }} car
 */
export const widenSearch = car => act(() => reorder(car, null));

/**
 * Gives the agreed car up, and orders the one that the rider has seen.
 * @type {(ride: RideJson, car: QuoteJson) => Promise<void>}
 */
export const takeOtherCar = (ride, car) => act(() => reorder(car, ride));

/**
 * Lets a dearer car replace the agreed one, which stays until the other has agreed. An amount of 0 takes that back.
 * @type {(ride: RideJson, fare: Money) => Promise<void>}
 */
export const allowFare = ({ ride_id: id, agreement }, fare) =>
  act(async () => {
    const ride = await askNode("POST /v1/rides/{id}/allow-fare", { id, body: fare });
    remember("allowedFare", { agreement, fare });
    const details = await askNode("GET /v1/rides/{id}/details", { id });
    if (state.ride?.ride_id === id) assign({ details });
    updateRide(ride);
  });

/**
 * What this browser has allowed for a car in place of the agreed one.
 * @param {RideJson} ride
 * @returns {Money | null}
 */
export function allowedFare({ agreement }) {
  const allowed = remembered("allowedFare");
  return allowed && allowed.agreement === agreement ? allowed.fare : null;
}

/**
 * Replaces the order, unless it has found a car that the rider has not seen.
 * @param {WantedCar & { fare: Money }} car
 * @param {RideJson | null} agreed the ride whose car the rider gives up
 */
async function reorder({ fare, driver, farMs, taximeter }, agreed) {
  const requested = lastRequested();
  if (!requested?.trip) return;
  const before = requested.limit;
  const limit = before?.currency === fare.currency && before.amount > fare.amount ? before : fare;
  const body = { ...requested.trip, max_fare: limit.amount, currency: limit.currency, allow_taximeter: taximeter };
  if (farMs) body.pickup_within_ms = pickupLimit(farMs);
  // The first order may have named a car that the rider has left since.
  body.driver = driver ?? (await carsFor(body)).find(car => car.fare.amount === fare.amount)?.driver;
  const id = requested.orderKey;
  const { ride: present } = await askNode("GET /v1/orders/{order_key}", { id });
  const hasCar = present?.agreement && isOpen(present) && present.state !== "requested";
  if (hasCar && present.agreement !== agreed?.agreement) return refreshSoon();
  // One call ends both car and order: an order that has only lost its car asks the next one at once.
  await askNode("POST /v1/orders/{order_key}/cancel", { id, query: { leave: Boolean(agreed) } });
  const order = await placeOrder(crypto.randomUUID(), body);
  keepRequested({ ...requested, id: order.ride?.ride_id ?? "", orderKey: order.order_key, trip: body, limit });
  showOrder(order);
  assign({ ride: order.ride ?? null });
  if (order.ride) await sendLabels(order.ride);
  refreshSoon();
}

/**
 * The cars that an order would ask, the best first.
 * @param {RideRequestJson} trip
 * @param {boolean} [probe] whether the node connects to the best cars, so that an order is agreed sooner
 */
async function carsFor({ from, to, via, class: kind, seats, features, pickup_within_ms, allow_taximeter }, probe) {
  const body = { from, to, via, class: kind, seats, features, pickup_within_ms, allow_taximeter };
  return (await askNode("POST /v1/quotes", { query: { probe }, body })).items;
}

/**
 * Only an order looks for another car.
 * @param {RideJson} ride
 */
export const mayLeave = ride =>
  isListed(state.details, "leave", !ride.cancel_fee?.amount) && isOrderOpen(state.order) && !bookingOf(ride);

/** @param {RideJson} ride */
async function findOtherCar(ride) {
  const ordered =
    lastRequested()?.trip ?? (ride.pickup && { from: sure(ride.pickup), to: ride.drop && sure(ride.drop) });
  const cars = ordered ? await carsFor(ordered, true) : [];
  return cars.find(car => car.driver !== ride.counterparty) ?? null;
}

/**
 * Cars come and go while the rider decides.
 * @param {RideJson} ride
 */
async function followOtherCars(ride) {
  const { aside } = trip;
  const isShown = () => trip.aside === aside && state.ride && asideOf(state.ride);
  while (isShown()) {
    await pause(OTHER_CAR_INTERVAL_MS);
    const otherCar = await findOtherCar(ride).catch(() => trip.otherCar);
    if (isShown()) setTrip({ otherCar });
  }
}

/**
 * Shows which car the rider could have in place of the agreed one.
 * @param {RideJson} ride
 */
export const lookForAnother = ride =>
  act(async () => {
    // A node that has a car listens for others only from the first quote on.
    trip.otherCar = (await findOtherCar(ride)) ?? (await pause(OTHER_CAR_INTERVAL_MS).then(() => findOtherCar(ride)));
    openAside(ride, "another");
    followOtherCars(ride);
  });

/** @type {(key: string, trip: RideRequestJson) => Promise<OrderJson>} */
const placeOrder = (id, trip) =>
  askNode("PUT /v1/orders/{order_key}", { id, body: { trip, deadline_ms: SEARCH_MS, personal: true } });

/**
 * A street hail is no order, since no other car may come.
 * @type {(key: string, trip: RideRequestJson, driver: string) => Promise<RideJson>}
 */
const hailDriver = (key, trip, hail) =>
  askNode("POST /v1/rides", {
    query: { hail },
    body: { ...trip, patience_ms: HAIL_SEARCH_MS },
    headers: { "idempotency-key": key },
  });

/** @param {Place} to */
export async function keepRecent(to) {
  const latest = savedPlace(to, "");
  const recent = [latest, ...state.me.recent.filter(one => one.name !== latest.name)];
  await saveMe({ recent: recent.slice(0, MAX_RECENT_PLACES) });
}

/** What the driver learns of the person who rides. */
export function contact() {
  const { name, phone } = trip.passenger ?? state.me;
  return { name: name.trim(), phone, note: trip.note.trim(), for_passenger: Boolean(trip.passenger) };
}

/**
 * Cancels for no more than the fee that the screen has shown.
 * @param {RideJson} ride
 */
export const cancelRide = ({ ride_id: id, cancel_fee: fee }) =>
  act(async () => {
    try {
      updateRide(await askNode("POST /v1/rides/{id}/cancel", { id, query: { fee: fee?.amount ?? 0 } }));
    } catch (error) {
      if (!isRefusal(error, "fee_due")) throw error;
      // It has just begun to cost something: the user has to see what.
      const ride = await askNode("GET /v1/rides/{id}", { id });
      updateRide(ride);
      openAside(ride, "cancel");
    }
  });

/** Ends the search, also between two rides of its order. */
export function stopSearch() {
  const { order, ride } = state;
  if (!isOrderOpen(order)) return ride && cancelRide(ride);
  return act(async () => {
    const ended = await askNode("POST /v1/orders/{order_key}/cancel", { id: order?.order_key });
    if (state.order?.order_key === ended.order_key) showOrder(ended);
    if (ended.ride) updateRide(ended.ride);
    refreshSoon();
  });
}

/** @param {Point | null} at what the driver sees of the rider; none to end that */
export const sharePosition = at =>
  at ? askNode("PUT /v1/position", { body: { ...at, sure: true, share: true } }) : askNode("DELETE /v1/position");

/** @param {RideJson} ride */
export async function rereadRide({ ride_id: id }) {
  updateRide(await askNode("GET /v1/rides/{id}", { id }));
}

/** Whether the screen has shown an agreed ride that its rider has not closed. */
let isRideShown = false;

/** The rider has seen how the ride ended. */
export function closeRide() {
  isRideShown = false;
  if (state.ride?.state === "completed") assign({ from: null });
  keepRequested(null);
  Object.assign(trip, { seeks: "to", picking: "", query: "", found: [] });
  if (state.ride) {
    // The page may close before the node has stored this.
    remember("seen", state.ride.ride_id);
    saveMe({ seen: state.ride.ride_id }).catch(() => {});
  }
  set({ notices: laterNotices(), order: null, ride: null, ...NO_RIDE_PARTS, to: null, error: "" });
  renewPickup();
}

/**
 * Closes the ride, and shows the cars for the same trip. A reload may have forgotten all but what was requested.
 * @param {Place | null} [to]
 */
export function lookAgain(to) {
  const { from, ...options } = lastRequested()?.plan ?? {};
  closeRide();
  Object.assign(trip, options);
  // The prices need no answer to the new position.
  if (from) settle("from", from).catch(() => {});
  if (to) goTo(to);
}

/** As {@link closeRide}; the next ride begins with no options of this one. */
export function endTrip() {
  endHail(state.ride);
  Object.assign(trip, { note: "", seats: 1, stops: [], isReturn: false, passenger: null });
  Object.assign(trip, { isLater: false, when: null, booker: null, showsOptions: false });
  closeRide();
}

/** A ride leaves the screen by itself some minutes after its end. Its places must not become those of the next. */
function endLapsedTrip() {
  if (state.ride) isRideShown = Boolean(state.ride.agreement);
  else if (isOrderOpen(state.order)) isRideShown = false;
  else if (isRideShown) {
    assign({ from: null });
    endTrip();
  }
}

subscribe(() => {
  if (!isDriver()) endLapsedTrip();
});
