// Follows what this node has at the co-op's desk: a rider's bookings, or a member's promises and what is open.
import { problemOf } from "../actions.js";
import { askNode } from "../client.js";
import { isOpen } from "../ride-states.js";
import { remember, remembered } from "../settings.js";
import { desk, isDriver, mayDrive, redraw, state, subscribe } from "../store.js";
import { deskRules, isKnownZone } from "../town-time.js";
import { followDeskPush } from "./desk-push.js";

/** @import { BookingJson, PromiseJson } from "../schema.js" */

/** Each reading makes the node ask the desk, so only the pages of bookings poll this often. */
const POLL_INTERVAL_MS = 3_000;
/** How often a driver reads the open bookings: on their pages, and between rides. */
const BOARD_INTERVAL_MS = { shown: 10_000, hidden: 300_000 };
/** Of so many bookings this browser remembers something. */
const MAX_MARKS = 50;

/** @param {PromiseJson} promise */
export const isUnsettled = promise => ["pending", "promised", "withdrawing", "unknown"].includes(promise.state);

/** Whether the desk may have news for this user. */
export const awaitsDesk = () => desk.bookings.some(one => !one.over) || desk.promises.some(isUnsettled);

/** @param {BookingJson} booking */
export const hasCar = booking => ["firm", "arrived", "in_progress"].includes(booking.state);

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

export async function readBoard() {
  const { skips } = desk;
  boardReadAt = performance.now();
  const read = await askNode("GET /v1/open-bookings", { query: { skip: skips.at(-1) } }).then(
    board => ({ board, problem: "" }),
    error => ({ problem: problemOf(error) }),
  );
  if (skips === desk.skips) Object.assign(desk, read);
  useTimeZone(desk.board ?? {});
  redraw();
}

function poll() {
  if (document.hidden || !state.coop) return;
  const isShown = state.page.startsWith("booking");
  if (isShown || !desk.isRead || desk.bookings.some(hasCar)) readOwnBookings();
  const isDue = performance.now() - boardReadAt >= BOARD_INTERVAL_MS[isShown ? "shown" : "hidden"];
  if (isDue && isDriver() && mayDrive() && (isShown || !isOpen(state.ride))) readBoard();
}

export function followDesk() {
  let { page } = state;
  subscribe(() => {
    if (page === state.page) return;
    page = state.page;
    if (page === "bookings") boardReadAt = -Infinity;
    poll();
  });
  setInterval(poll, POLL_INTERVAL_MS);
  poll();
  followDeskPush(() => (desk.isRead ? awaitsDesk() : null));
}
