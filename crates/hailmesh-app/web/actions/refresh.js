// Reads what the node knows into the store.
import { isPaid } from "../account.js";
import { openPage } from "../actions.js";
import { backend, now } from "../backend.js";
import { askNode, isRefusal } from "../client.js";
import { endOf, isOpen, isOrderOpen, isSearching } from "../ride-states.js";
import { remember, remembered } from "../settings.js";
import { assign, isDriver, pendingChange, redraw, state, subscribe } from "../store.js";
import { announceBooked, bookedRevisions, bookedRideId, followBookedRides, isHidden } from "./booked-ride.js";
import { readOwnBookings } from "./desk.js";
import { readDriver } from "./drivers.js";
import { showNextRide } from "./next-ride.js";
import { announce, laterNotices } from "./notices.js";
import { readOrder, showOrder } from "./own-ride.js";
import { billChoice, readPlan } from "./plan.js";
import { isRequest, noteRequestGone } from "./requests.js";
import { readCheckout, checkoutRide } from "./checkout.js";
import { useTown } from "./town.js";
import { paymentTurn, readUnpaid } from "./unpaid.js";
import { readRefundsDue, readUnsettled } from "./unsettled.js";

/** @import { CoopJson, RideJson } from "../schema.js" */
/** @import { State } from "../store.js" */

/** @typedef {Pick<State, "messages" | "payment" | "details" | "itinerary">} RideParts */

export const NO_RIDE_PARTS = { messages: null, payment: null, details: null, itinerary: null };

/** An ended ride is shown until its user has seen it, at most this long. */
const ENDED_RIDE_DISPLAY_MS = 600_000;
/** A page that opens looks for an unseen end among rides that began within this time: the life of a letter. */
const RECENT_RIDE_AGE_MS = 7 * 24 * 3_600_000;
const ORDER_POLL_INTERVAL_MS = 2_000;

export async function refresh() {
  const { ride: before, order: orderBefore, itinerary } = state;
  const [choiceBefore, paymentBefore] = [billChoice(), paymentTurn()];
  const node = await askNode("GET /v1/node");
  // It may have been made since.
  if (!state.town && !backend.isInBrowser) useTown(await askNode("GET /v1/map"));
  const market = await askNode("GET /v1/state");
  const wasKnown = state.node !== null;
  // A node joins a co-op only at its start.
  if (!wasKnown || state.gone) await readCoop();
  if (!wasKnown || state.gone) assign({ preferences: await askNode("GET /v1/preferences") });
  // The event of a first peer that came between the two answers counts as known.
  assign({ node: { ...node, peers: market.peers }, market });
  if (!wasKnown && !isDriver()) await readOwnBookings();
  const order = isDriver() ? null : await readOrder().catch(() => orderBefore);
  const ordered = [order, orderBefore].some(isOrderOpen) ? order?.ride : null;
  const { plan, shownId, nextId, billId } = isDriver() ? await readPlan() : { plan: [] };
  const open = isDriver() ? shownId : (ordered ?? market.rides.at(0))?.ride_id;
  const [next, waitingBill] = await Promise.all([nextId, billId].map(id => (id ? readRide(id) : null)));
  const nextParts = isOpen(next) ? await readParts(next) : null;
  const id = open ?? state.ride?.ride_id ?? bookedRideId() ?? (isDriver() ? null : await unseenRideId());
  const ride = id ? await readRide(id) : null;
  const former = before && isOpen(before) && id !== before.ride_id ? await readRide(before.ride_id) : null;
  const shown = ride && (isOpen(ride) || shownSince(ride) > now() - ENDED_RIDE_DISPLAY_MS) ? ride : null;
  const [parts, sums] = await Promise.all([readParts(shown), isDriver() ? readSums() : {}, readDriver(shown)]);
  const useCheckout = isDriver() ? await readCheckout() : null;
  await readUnsettled([former, parts.details?.lacks_sum && shown].flatMap(one => (one ? one.ride_id : [])));
  // What was read may be older than a press of the user, and must not take the screen back.
  const isSameRide = state.ride === before && state.order === orderBefore && state.itinerary === itinerary;
  if (isSameRide && billChoice() === choiceBefore && paymentTurn() === paymentBefore) {
    showOrder(order);
    watchOrder(shown, parts);
    assign({ ...sums, plan, nextParts, waitingBill });
    useCheckout?.();
    // A rider who has just cancelled is not there to pay.
    const due = checkoutRide()?.ride;
    if (due?.cancelled_by && due.ride_id === before?.ride_id && isOpen(before)) remember("collecting", null);
    announce(former, wasKnown);
    showNextRide(next, wasKnown);
    if (isHidden(shown, parts)) showRide(null, NO_RIDE_PARTS, wasKnown);
    else showRide(shown, parts, wasKnown);
  } else refreshSoon();
  if (isDriver()) {
    assign({ hours: (await askNode("GET /v1/hours")).items });
    const [{ profile }, start] = await Promise.all([askNode("GET /v1/offer"), askNode("GET /v1/offer/start")]);
    assign({ profile: profile ?? null, hidesStart: start.hidden });
    const [{ items, taximeter }, { heading }] = await Promise.all([
      askNode("GET /v1/offer/periods"),
      askNode("GET /v1/offer/heading"),
    ]);
    assign({ periods: items, hasTaximeter: Boolean(taximeter), heading: heading ?? null });
  } else if (!isOpen(state.ride)) await readRefundsDue();
}

let orderTimer = 0;

/**
 * What a search waits for changes without an event, and so do an order between two rides and a delivery.
 * @param {RideJson | null} ride
 * @param {RideParts} parts
 */
function watchOrder(ride, { details }) {
  clearTimeout(orderTimer);
  const isDelivering = details?.undelivered && !isDriver();
  if (isOpen(ride) ? isSearching(ride) && !isDriver() : isOrderOpen(state.order) || isDelivering)
    orderTimer = setTimeout(refreshSoon, ORDER_POLL_INTERVAL_MS);
}

async function unseenRideId() {
  const [newest] = (await askNode("GET /v1/rides", { query: { limit: 1, booked: bookedRevisions() ? true : null } }))
    .items;
  const isRecent = newest?.agreement && newest.created_ms > now() - RECENT_RIDE_AGE_MS;
  if (!isRecent || [state.me.seen, remembered("seen")].includes(newest.ride_id)) return null;
  // An order may have ended with a later search, which a node forgets as it stops. Ids sort by time.
  const isReplaced = newest.state === "cancelled" && newest.ride_id < state.me.seen;
  return isReplaced ? null : newest.ride_id;
}

/**
 * A node that starts again has forgotten a search that had bound no driver.
 * @param {string} id
 */
const readRide = id =>
  askNode("GET /v1/rides/{id}", { id }).catch(error =>
    isRefusal(error, "unknown_ride") ? null : Promise.reject(error),
  );

/**
 * Since when the end of a ride is on the screen. That of a rider may have come while the page was hidden.
 * @param {RideJson} ride
 * @returns {number}
 */
function shownSince(ride) {
  if (isDriver() || !ride.agreement) return endOf(ride);
  const shown = remembered("shownEnd");
  if (shown?.id === ride.ride_id) return Math.max(shown.at, endOf(ride));
  if (!document.hidden) remember("shownEnd", { id: ride.ride_id, at: now() });
  return now();
}

/**
 * What cannot be read now stays as it was.
 * @param {RideJson | null} ride
 * @returns {Promise<RideParts>}
 */
async function readParts(ride) {
  if (!ride) return NO_RIDE_PARTS;
  const id = ride.ride_id;
  const last = () => (state.ride?.ride_id === id ? state : NO_RIDE_PARTS);
  const [messages, payment, details, itinerary] = await Promise.all([
    ride.agreement ? askNode("GET /v1/rides/{id}/messages", { id }).catch(() => last().messages) : null,
    ride.agreement ? askNode("GET /v1/rides/{id}/payment", { id }).catch(() => last().payment) : null,
    askNode("GET /v1/rides/{id}/details", { id }).catch(() => last().details),
    askNode("GET /v1/rides/{id}/itinerary", { id }).catch(() => last().itinerary),
  ]);
  return { messages, payment, details, itinerary };
}

/**
 * @param {RideJson | null} ride
 * @param {RideParts} parts
 * @param {boolean} isNews false for what a page finds when it opens
 */
function showRide(ride, parts, isNews) {
  const isAnother = ride?.ride_id !== state.ride?.ride_id;
  const wasRequest = isRequest(state.ride);
  if (wasRequest && (isAnother || ride?.state === "expired")) noteRequestGone();
  if (state.ride && isAnother) assign({ notices: laterNotices() });
  const asked = pendingChange()?.number;
  const before = isAnother ? NO_RIDE_PARTS : { ...state };
  assign({ ride, ...parts });
  announceBooked(before);
  // However this ride ends, its fare comes before the next request.
  const hasMet = ride?.state === "arrived" || ride?.state === "in_progress";
  const isCheckoutFree = !checkoutRide() || isPaid(checkoutRide()?.payment);
  if (isDriver() && hasMet && isCheckoutFree) remember("collecting", ride.ride_id);
  const isNewChange = (pendingChange()?.number ?? asked) !== asked;
  announce(ride, isNews);
  // A driver must not miss a ride or a change behind another page.
  if (isNews && isDriver() && isOpen(ride) && (isAnother || isNewChange) && state.page !== "emergency") {
    openPage("", state.error);
  } else if (wasRequest) redraw();
}

/** A driver's sums are read with the ride, so that no request is drawn before the last fare is known. */
async function readSums() {
  const [earnings, unpaid] = await Promise.all([readEarnings().catch(() => state.earnings), readUnpaid()]);
  return { earnings, unpaid };
}

/** With a period for each of the last seven days on this phone's clock. */
function readEarnings() {
  const today = new Date(now());
  const [from, ...later] = [6, 5, 4, 3, 2, 1, 0].map(back =>
    new Date(today.getFullYear(), today.getMonth(), today.getDate() - back).toISOString(),
  );
  return askNode("GET /v1/earnings", { query: { from, split: later.join(",") } });
}

/** @type {Promise<void> | null} */
let running = null;
let isAnotherDue = false;

/** One refresh at a time; a further call makes another one follow. */
export function refreshSoon() {
  isAnotherDue = running !== null;
  running ??= refresh()
    .catch(() => {})
    .finally(() => {
      running = null;
      redraw();
      if (isAnotherDue) refreshSoon();
    });
}

subscribe(() => followBookedRides() && refreshSoon());

/** When the co-op was read last, and how many answers the user has caused: a reading from before one is older. */
export const coopReading = { at: 0, turn: 0 };

/** What cannot be read now stays as it was. */
export async function readCoop() {
  const { turn } = coopReading;
  coopReading.at = now();
  try {
    const coop = await askNode("GET /v1/coop");
    if (turn === coopReading.turn) useCoop(coop);
  } catch (error) {
    if (isRefusal(error, "not_found")) useCoop(null);
  }
}

/** @param {CoopJson | null} coop */
export function useCoop(coop) {
  const [before, after] = [state.coop?.member, coop?.member];
  assign({ coop, application: after?.application ?? (after?.declined ? state.application : null) });
  if (!before || !after) return;
  const isSame = JSON.stringify([before.state, before.vehicle]) === JSON.stringify([after.state, after.vehicle]);
  // With an approval the node changes its offer.
  if (!isSame || before.flaw?.name !== after.flaw?.name) refreshSoon();
}
