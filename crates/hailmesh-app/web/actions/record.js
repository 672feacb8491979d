// What the node knows of one ride, also of an old one.
import { openSubpage, problemOf } from "../actions.js";
import { now } from "../backend.js";
import { askNode } from "../client.js";
import { metres } from "../distance.js";
import { isOpen } from "../ride-states.js";
import { assign, redraw, state } from "../store.js";
import { bookedRevisions } from "./booked-ride.js";
import { riderFollows } from "./desk.js";
import { endUnsigned } from "./driver.js";
import { refresh, refreshSoon } from "./refresh.js";
import { positionText, readStreet } from "./town.js";
import { usePayment } from "./unpaid.js";

/** @import { CorrectedPaymentJson, ItineraryJson, MessagesJson, Money, PaymentJson, Point, ReceivedJson, RideDetailsJson, RideJson, SayJson } from "../schema.js" */

/**
 * @typedef {object} RideRecord
 * @property {RideJson} ride
 * @property {MessagesJson} messages
 * @property {PaymentJson} payment
 * @property {RideDetailsJson} details
 * @property {ItineraryJson} itinerary
 * @property {string} from
 * @property {string} to
 */

/** @typedef {{ kind: "payment" | "refund", isCorrection?: boolean }} PaymentStep what a driver records */

/** So many rides of the history are read at a time. */
const HISTORY_PAGE_SIZE = 20;
/** A ride that began so long ago is not read again while its page is open, unless a sum is open. */
const SETTLED_RIDE_AGE_MS = 48 * 3_600_000;
/** No event tells that the other phone has got what was signed. */
const DELIVERY_POLL_INTERVAL_MS = 3_000;

/** A ride's destination is a place that the rider has named if it lies so near. */
const SAME_PLACE_M = 5;

/** The ride of the open page. It is read again after each event of the node. */
export const opened = { id: "", asOf: "", turn: 0, record: /** @type {RideRecord | null} */ (null), problem: "" };

/** @type {(page: string, rideId: string, payment?: PaymentStep) => void} */
export function openRidePage(page, rideId, payment) {
  // What was read at an earlier visit may offer buttons that no longer fit the ride.
  if (!opened.asOf.startsWith(`${rideId} ${ridesAsOf()} `)) opened.record = null;
  opened.asOf = "";
  openSubpage(page, { rideId, payment, depth: stepsBack() });
}

/**
 * @param {string} rideId
 * @param {boolean} tookPlace what the correction says of the ride
 * @param {string} [car] the agreement with one of the ride's other cars
 */
export function openCorrection(rideId, tookPlace, car) {
  opened.asOf = "";
  openSubpage("correct", { rideId, tookPlace, car, depth: stepsBack() });
}

/** A form that is opened from the list of problems returns past that list. */
const stepsBack = () => (state.page === "problem" ? 2 : 1);

/** Returns from a form that has been sent to where its user had found something wrong. */
export const leaveRidePages = () => history.go(-(history.state?.depth ?? 1));

/** Changes whenever any ride may have. */
export const ridesAsOf = () => `${state.market?.as_of_event} ${bookedRevisions()}`;

/** @returns {RideRecord | null} the ride of the open page; null until it is read */
export function openRecord() {
  const id = history.state?.rideId ?? state.ride?.ride_id ?? "";
  const poll = opened.record?.details.undelivered ? Math.floor(now() / DELIVERY_POLL_INTERVAL_MS) : "";
  const asOf = `${id} ${ridesAsOf()} ${poll}`;
  if (id !== opened.id) Object.assign(opened, { id, record: null, problem: "" });
  if (id && asOf !== opened.asOf) {
    opened.asOf = asOf;
    readOpened(id);
  }
  return opened.record;
}

/**
 * Whether a driver's messages and bills reach only the co-op's desk, as in the ride of a caller.
 * @param {RideJson | null} ride the present one, or that of the open page
 */
export function isDeskRide(ride) {
  const known = [state, opened.record].find(one => one?.ride?.ride_id === ride?.ride_id);
  return ride?.role === "driver" && Boolean(known?.itinerary?.pickup_at) && !riderFollows(ride.agreement);
}

/** @param {string} id */
async function readOpened(id) {
  const turn = ++opened.turn;
  const read = await readRecord(id).then(
    record => ({ record, problem: "" }),
    error => ({ problem: problemOf(error) }),
  );
  if (turn !== opened.turn || id !== opened.id) return;
  Object.assign(opened, read);
  redraw();
}

/**
 * @param {string} id
 * @returns {Promise<RideRecord>}
 */
async function readRecord(id) {
  const [ride, messages, payment, details, itinerary] = await Promise.all([
    askNode("GET /v1/rides/{id}", { id }),
    askNode("GET /v1/rides/{id}/messages", { id }),
    askNode("GET /v1/rides/{id}/payment", { id }),
    askNode("GET /v1/rides/{id}/details", { id }),
    askNode("GET /v1/rides/{id}/itinerary", { id }),
  ]);
  const drop = messages.drop || itinerary.to?.label || chosenName(ride);
  const [from, to] = await Promise.all([placeName(messages.pickup, ride.pickup), placeName(drop, ride.drop)]);
  return { ride, messages, payment, details, itinerary, from, to };
}

/**
 * A ride has the name of its destination only from boarding on, while the rider's recent places have it from the order on.
 * @param {RideJson} ride
 */
const chosenName = ({ role, drop }) =>
  role === "rider" && drop ? state.me.recent.find(place => metres(place, drop) < SAME_PLACE_M)?.name : undefined;

/**
 * The rider's own name of a place, or else its street, or else its position.
 * @param {string | null | undefined} label
 * @param {Point | null | undefined} point
 */
async function placeName(label, point) {
  if (label || !point) return label ?? "";
  return (await readStreet(point).catch(() => null)) ?? positionText(point);
}

/**
 * @param {string} start the `next` of the page before; empty for the newest rides
 * @param {RideRecord[]} shown what was read before
 */
export async function readHistory(start, shown) {
  /** @type {Set<string>} */
  const ids = new Set();
  let next = start;
  // A search that found no driver is no ride, so that a page of the node may hold none.
  do {
    const page = await askNode("GET /v1/rides", {
      query: { limit: HISTORY_PAGE_SIZE - ids.size, before: next || null, booked: bookedRevisions() ? true : null },
    });
    for (const ride of page.items) if (ride.agreement) ids.add(ride.ride_id);
    next = page.next ?? "";
  } while (next && ids.size < HISTORY_PAGE_SIZE);
  const settled = shown.filter(
    ({ ride }) => !isOpen(ride) && !ride.balance?.sum && ride.created_ms < now() - SETTLED_RIDE_AGE_MS,
  );
  const records = [...ids].map(id => settled.find(one => one.ride.ride_id === id) ?? readRecord(id));
  return { next, records: await Promise.all(records) };
}

/** @type {(ride: RideJson, body: SayJson) => Promise<void>} */
export async function sendMessage({ ride_id: id }, body) {
  showEverywhere(id, { messages: await askNode("POST /v1/rides/{id}/messages", { id, body }) });
}

/** @type {(ride: RideJson, amount: number, sure?: boolean) => Promise<void>} */
export async function giveTip({ ride_id: id }, amount, sure) {
  showEverywhere(id, { payment: await askNode("POST /v1/rides/{id}/tip", { id, query: { sure }, body: { amount } }) });
}

/**
 * Signs that the driver has received or given back a further sum.
 * @param {{ ride: RideJson, payment: PaymentJson | null }} shown what the driver has seen, so that no retry counts twice
 * @param {Pick<PaymentStep, "kind"> & Pick<ReceivedJson, "method" | "amount">} movement
 * @param {boolean} [sure]
 */
export async function recordMovement({ ride, payment: shown }, { kind, method, amount }, sure) {
  const id = ride.ride_id;
  const after = (kind === "refund" ? shown?.account?.refunded : shown?.account?.paid)?.amount ?? 0;
  // A node signs a payment only after the end.
  if (isOpen(ride)) await endUnsigned(ride);
  const given = { id, query: { sure }, body: { method, amount, after } };
  const payment = await askNode(kind === "refund" ? "POST /v1/rides/{id}/refund" : "POST /v1/rides/{id}/paid", given);
  if (isOpen(ride)) await refresh();
  showEverywhere(id, { payment });
}

/** @type {(ride: RideJson, body: CorrectedPaymentJson, sure?: boolean) => Promise<void>} zero takes the record back */
export async function correctPayment({ ride_id: id }, body, sure) {
  showEverywhere(id, { payment: await askNode("POST /v1/rides/{id}/correct-payment", { id, query: { sure }, body }) });
}

/** @type {(ride: RideJson, total: Money) => Promise<void>} all that the rider has got back */
export async function confirmRefund({ ride_id: id }, { amount: total }) {
  showEverywhere(id, { payment: await askNode("POST /v1/rides/{id}/confirm-refund", { id, query: { total } }) });
}

/**
 * @param {RideJson} ride
 * @param {{ total: number, extra: number, took_place: boolean, sure?: boolean }} ending the sums are minor units
 * @param {string} [car] the agreement with one of the ride's other cars
 */
export function proposeCorrection(ride, ending, car) {
  assign({ notices: state.notices.filter(notice => notice.code !== "correction_declined") });
  return settle(ride, "correct", { ...ending, car });
}

/** @type {(ride: RideJson, sum: Money, car?: string) => Promise<void>} to a claim or a correction */
export const agreeToSum = (ride, { amount }, car) => settle(ride, "accept", { total: amount, car });

/** @type {(ride: RideJson, car?: string) => Promise<void>} refuses the other side's, or else withdraws the user's own */
export const declineCorrection = (ride, car) => settle(ride, "decline", { car });

/** @type {(ride: Pick<RideJson, "ride_id">, car?: string) => Promise<void>} */
export const confirmBoarding = (ride, car) => settle(ride, "confirm-boarding", { car });

/** @type {(ride: RideJson, car?: string) => Promise<void>} */
export const denyBoarding = (ride, car) => settle(ride, "deny-boarding", { car });

/** @type {(ride: RideJson, how: "end" | "end-as-agreed") => Promise<void>} */
export const endRide = (ride, how) => settle(ride, how, {});

/** @type {(ride: RideJson, text: string) => Promise<void>} */
export const disputeRide = (ride, text) => settle(ride, "dispute", {}, { text });

/** @type {(ride: RideJson, stars: number) => Promise<void>} */
export const rateRide = (ride, stars) => settle(ride, "rate", {}, { stars });

/**
 * @param {Pick<RideJson, "ride_id">} ride
 * @param {"correct" | "accept" | "decline" | "confirm-boarding" | "deny-boarding" | "end" | "end-as-agreed"
 *   | "dispute" | "rate"} action
 * @param {import("../client.js").Arguments["query"]} query
 * @param {import("../client.js").Arguments["body"]} [body]
 */
async function settle({ ride_id: id }, action, query, body) {
  await askNode(`POST /v1/rides/{id}/${action}`, { id, query, body });
  showEverywhere(id, {});
}

/** @type {(order: import("../schema.js").OrderJson) => Promise<void>} */
export async function endOrder({ order_key: id }) {
  await askNode("POST /v1/orders/{order_key}/cancel", { id });
}

/**
 * @param {string} id of a ride
 * @param {Partial<Pick<RideRecord, "messages" | "payment">>} change
 */
function showEverywhere(id, change) {
  if (state.ride?.ride_id === id) assign(change);
  if (change.payment) usePayment(id, change.payment);
  if (opened.id === id && opened.record) Object.assign(opened.record, change);
  // A reading that is under way may be older than this answer.
  opened.asOf = "";
  refreshSoon();
}
