// Follows what this node has at the co-op's desk: a rider's bookings, or a member's promises and what is open.
import { problemOf } from "../actions.js";
import { backend, now } from "../backend.js";
import { askNode } from "../client.js";
import { isOpen, isUnderWay } from "../ride-states.js";
import { t } from "../say.js";
import { remember, remembered } from "../settings.js";
import { desk, isDriver, mayDrive, redraw, state, subscribe } from "../store.js";
import { deskRules, isKnownZone } from "../town-time.js";
import { alertUser } from "./alerts.js";
import { bookingOf, hasCar } from "./booked-ride.js";
import { watchDeparture } from "./departure.js";
import { followDeskPush } from "./desk-push.js";

/** @import { BookingJson, PromiseJson } from "../schema.js" */

/** Each reading makes the node ask the desk, so only the pages of bookings poll this often. */
const POLL_INTERVAL_MS = 3_000;
/** How often a driver reads the open bookings: on their pages, between rides, and while offline. */
const BOARD_INTERVAL_MS = { shown: 10_000, online: 20_000, offline: 60_000 };
/** For so long after its pickup, the end of a booked ride may still belong on the screen. */
const RECENT_MS = 3 * 3_600_000;
/** Of so many bookings this browser remembers something. */
const MAX_MARKS = 50;

/** @param {PromiseJson} promise */
export const isUnsettled = promise => ["pending", "promised", "withdrawing", "unknown"].includes(promise.state);

/** Whether the desk may have news for this user. */
export const awaitsDesk = () => desk.bookings.some(one => !one.over) || desk.promises.some(isUnsettled);

/** @typedef {{ isSeen?: boolean, told?: string }} Marks `isSeen` is about its end */

/** @type {(id: string) => Marks} */
export const marksOf = id => remembered(`bookings-${state.node?.role}`)?.[id] ?? {};

/** @type {(id: string, marks: Marks) => void} */
export function markBooking(id, marks) {
  const name = `bookings-${state.node?.role}`;
  const all = Object.entries({ ...remembered(name), [id]: { ...marksOf(id), ...marks } });
  remember(name, Object.fromEntries(all.slice(-MAX_MARKS)));
}

/** @param {{ time_zone?: string | null, offsets?: typeof deskRules.offsets }} answer */
export function useTimeZone({ time_zone: zone, offsets = [] }) {
  if (zone) Object.assign(deskRules, { zone, offsets });
  if (zone && zone !== desk.timeZone && isKnownZone(zone)) desk.timeZone = zone;
}

/** Readings are numbered, so that a slow one does not replace a later one. */
const readings = { begun: 0, shown: 0 };

/** What cannot be read now stays as it was. */
export async function readOwnBookings() {
  if (!state.coop) return;
  const turn = (readings.begun += 1);
  const own = await askNode(isDriver() ? "GET /v1/promises" : "GET /v1/bookings").catch(() => null);
  if (!own || turn < readings.shown) return;
  readings.shown = turn;
  const isSilent = "desk_silent_since" in own && Boolean(own.desk_silent_since);
  Object.assign(desk, { [isDriver() ? "promises" : "bookings"]: own.items, isSilent, isRead: true });
  useTimeZone(own);
  redraw();
}

let boardReadAt = -Infinity;
/** @type {Set<string> | null} the open bookings that this page has listed */
let listed = null;

/**
 * @param {string | null | undefined} agreement of a driver with the desk
 * @returns {boolean | undefined} whether its rider reads messages and bills, if the desk has said
 */
export const riderFollows = agreement => remembered("followed")?.[agreement ?? ""];

/** @param {NonNullable<typeof desk.board>} board */
function noteBoard({ items, followed = {} }) {
  const all = Object.entries({ ...remembered("followed"), ...followed });
  if (Object.keys(followed).length) remember("followed", Object.fromEntries(all.slice(-MAX_MARKS)));
  if (desk.skips.length) return;
  const isNew = items.some(one => !one.obstacle && listed?.has(one.booking_id) === false);
  if (isNew && !isOpen(state.ride)) alertUser(t("A new booking is open"));
  listed = new Set([...items, ...desk.promises].map(one => one.booking_id));
}

/** The desk learns of a confirmed ride a moment after its driver. */
function readerIntervalMs() {
  const { ride, itinerary } = state;
  if (!isUnderWay(ride) || !itinerary?.pickup_at || riderFollows(ride?.agreement) !== undefined) return Infinity;
  return ride?.state === "in_progress" ? BOARD_INTERVAL_MS.online : POLL_INTERVAL_MS;
}

export async function readBoard() {
  const { skips } = desk;
  boardReadAt = performance.now();
  const read = await askNode("GET /v1/open-bookings", { query: { skip: skips.at(-1) } }).then(
    board => ({ board, problem: "" }),
    error => ({ problem: problemOf(error) }),
  );
  if (skips === desk.skips) Object.assign(desk, read);
  if (skips === desk.skips && "board" in read) noteBoard(read.board);
  useTimeZone(desk.board ?? {});
  redraw();
}

let polledAt = -Infinity;

/**
 * A ride that has ended while the phone slept comes a moment after the news of its end.
 * @param {BookingJson} booking
 */
const awaitsRide = booking =>
  hasCar(booking) || (booking.has_receipt && !booking.ride_id && now() - Date.parse(booking.pickup_at) < RECENT_MS);

function boardIntervalMs() {
  if (!document.hidden && state.page.startsWith("booking")) return BOARD_INTERVAL_MS.shown;
  if (isOpen(state.ride)) return readerIntervalMs();
  if (state.market?.state !== "offline") return BOARD_INTERVAL_MS.online;
  return document.hidden ? Infinity : BOARD_INTERVAL_MS.offline;
}

function poll() {
  if (!state.coop) return;
  const isAboutRide = desk.bookings.some(one => one.ride_id && one.ride_id === history.state?.rideId);
  const isShown = !document.hidden && (state.page.startsWith("booking") || isAboutRide || !desk.isRead);
  const isDue = isShown && performance.now() - polledAt >= POLL_INTERVAL_MS;
  if (isDue) polledAt = performance.now();
  if (isDue || desk.bookings.some(awaitsRide) || bookingOf(state.ride)) readOwnBookings();
  if (isDriver() && mayDrive() && performance.now() - boardReadAt > boardIntervalMs()) readBoard();
}

export function followDesk() {
  let { page } = state;
  subscribe(() => {
    if (page === state.page) return;
    page = state.page;
    if (page === "bookings") boardReadAt = -Infinity;
    polledAt = -Infinity;
    poll();
  });
  backend.everySecond(poll);
  backend.everySecond(watchDeparture);
  poll();
  followDeskPush(() => (desk.isRead ? awaitsDesk() : null));
}
