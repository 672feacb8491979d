// A rider's ride, from the request to the stars.
import { act, saveMe } from "../actions.js";
import { backend } from "../backend.js";
import { askNode, isRefusal } from "../client.js";
import { assign, set, state, trip } from "../store.js";
import { keepBooked, openAside, sendLabels } from "./booking.js";
import { laterNotices } from "./notices.js";
import { needs, sure } from "./quotes.js";
import { endHail, hailed } from "./sticker.js";
import { savedPlace } from "./town.js";

/** @import { Money, Point, RideJson, RideRequestJson } from "../schema.js" */
/** @import { Place } from "../store.js" */

/** How long the node searches. */
export const SEARCH_MS = 600_000;
/** The same for a street hail, which asks one driver. */
const HAIL_SEARCH_MS = 60_000;
/** So many destinations are kept. */
const MAX_RECENT_PLACES = 8;

/**
 * Asks for a ride between the places of the store.
 * @param {Money | null} fare the most to pay; without it the node takes no car that costs far more than usual
 * @param {string} [driver] the one to ask first
 */
export async function requestRide(fare, driver) {
  const [{ from, to, me }, hail] = [state, hailed()];
  if (!from || !to) return;
  if (backend.isInBrowser) navigator.storage?.persist?.();
  /** @type {RideRequestJson} */
  const body = {
    ...{ from: sure(from), to: sure(to), ...needs(), name: me.name, phone: me.phone, note: trip.note.trim() },
    ...{ max_fare: fare?.amount, currency: fare?.currency, driver: hail ? undefined : driver },
    patience_ms: hail ? HAIL_SEARCH_MS : SEARCH_MS,
    change_car: !hail && !["favourite", driver].includes(trip.choice),
  };
  const headers = { "idempotency-key": crypto.randomUUID() };
  const ride = await askNode("POST /v1/rides", { query: { hail: hail?.key }, body, headers });
  keepBooked({ id: ride.ride_id, pickup: labelOf(from), drop: labelOf(to), kind: trip.kind, hailedAt: hail?.at });
  Object.assign(trip, { limit: fare, stars: 0, showsOptions: false });
  // An event may have brought a later state of it already.
  if (state.ride?.ride_id !== ride.ride_id) assign({ ride });
  await sendLabels(ride);
  const latest = savedPlace(to, "");
  const recent = [latest, ...me.recent.filter(one => one.name !== latest.name)];
  await saveMe({ recent: recent.slice(0, MAX_RECENT_PLACES) });
}

/**
 * @param {Place} place
 * @returns {string} its name, unless that says nothing to another person
 */
const labelOf = ({ name, isUnnamed }) => (isUnnamed ? "" : name);

/**
 * Cancels for no more than the fee that the screen has shown.
 * @param {RideJson} ride
 */
export const cancelRide = ({ ride_id: id, cancel_fee: fee }) =>
  act(async () => {
    try {
      assign({ ride: await askNode("POST /v1/rides/{id}/cancel", { id, query: { fee: fee?.amount ?? 0 } }) });
    } catch (error) {
      if (!isRefusal(error, "fee_due")) throw error;
      // It has just begun to cost something: the user has to see what.
      const ride = await askNode("GET /v1/rides/{id}", { id });
      assign({ ride });
      openAside(ride, "cancel");
    }
  });

/** @param {Point | null} at what the driver sees of the rider; none to end that */
export const sharePosition = at =>
  at ? askNode("PUT /v1/position", { body: { ...at, sure: true, share: true } }) : askNode("DELETE /v1/position");

/** @param {RideJson} ride */
export async function rereadRide({ ride_id: id }) {
  assign({ ride: await askNode("GET /v1/rides/{id}", { id }) });
}

/** @type {(ride: RideJson, stars: number) => Promise<unknown>} */
export const rateRide = ({ ride_id: id }, stars) => askNode("POST /v1/rides/{id}/rate", { id, body: { stars } });

/** The rider has seen how the ride ended. */
export function closeRide() {
  keepBooked(null);
  if (state.ride) saveMe({ seen: state.ride.ride_id }).catch(() => {});
  set({ notices: laterNotices(), ride: null, messages: null, payment: null, details: null, to: null, error: "" });
}

/** As {@link closeRide}; the next ride begins with no options of this one. */
export function endTrip() {
  endHail(state.ride);
  Object.assign(trip, { note: "", seats: 1, stars: 0, limit: null });
  closeRide();
}
