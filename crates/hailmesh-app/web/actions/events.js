// Follows the node's events, and connects again when they end.
import { endSession, pause } from "../actions.js";
import { events } from "../api.js";
import { isRefusal } from "../client.js";
import { isOpen, isOrderOpen } from "../ride-states.js";
import { assign, isDriver, set, state } from "../store.js";
import { hearCodeRefusal } from "./boarding.js";
import { isToldByRide } from "./booked-ride.js";
import { rereadCoop } from "./coop.js";
import { awaitsDesk, readOwnBookings } from "./desk.js";
import { hearNotice } from "./notices.js";
import { refresh, refreshSoon } from "./refresh.js";
import { findUnread } from "./unread.js";
import { UNSETTLED_CODES, findUnsettled } from "./unsettled.js";

/** @import { EventJson, LaggedJson } from "../schema.js" */

const RECONNECT_DELAY_MS = 1_000;
/** The events after which the store is read again. */
const REFRESH_EVENTS = [
  "ride",
  "asked",
  "fare_disputed",
  "seen",
  "boarding_refused",
  "offer_published",
  "offer_withdrawn",
  "notice",
];
/** The events after which a member's standing may have changed. */
const COOP_EVENTS = ["notice", "problem", "offer_withdrawn"];
/** After a phone has slept, its connection may be dead without a word. */
const WAKE_EVENTS = ["visibilitychange", "online"];

/** @type {number | null} */
let lastEventId = null;

/**
 * @param {EventJson | LaggedJson} event
 * @param {number} asOf events up to this one came while the page did not listen: the store holds all but the notices
 */
function handle(event, asOf) {
  // Events were missed.
  if (!("type" in event)) return refreshSoon();
  lastEventId = event.id;
  if (event.type === "notice" && !isToldByRide(event)) hearNotice(event);
  if (event.type === "notice" && "booking" in event.args) readOwnBookings();
  if (event.type === "notice" && event.code === "new_message") findUnread();
  if (event.type === "notice" && UNSETTLED_CODES.includes(event.code)) findUnsettled();
  if (event.type === "boarding_refused" && event.message) hearCodeRefusal(event.message);
  if (event.id <= asOf) return;
  if (COOP_EVENTS.includes(event.type)) rereadCoop();
  if (REFRESH_EVENTS.includes(event.type)) refreshSoon();
  if (event.type === "notice" && event.code.startsWith("heading_")) refreshSoon();
  if (event.type === "peers" && state.node) assign({ node: { ...state.node, peers: event.peers } });
  // The last peer has gone, or the first is back.
  if (event.type === "peers" && event.peers <= 1) refreshSoon();
}

/** A browser has six connections to a node, so that a hidden tab with nothing to tell keeps none. */
const isIdle = () =>
  document.hidden && state.node && !isDriver() && !isOpen(state.ride) && !isOrderOpen(state.order) && !awaitsDesk();
const visibilityChange = () => new Promise(done => addEventListener("visibilitychange", done, { once: true }));

/** It ends when this browser is signed out. */
export async function followEvents() {
  for (;;) {
    const stream = new AbortController();
    const wake = () => stream.abort();
    for (const type of WAKE_EVENTS) addEventListener(type, wake);
    try {
      await refresh();
      set({ gone: false });
      readOwnBookings();
      findUnread();
      findUnsettled();
      let asOf = state.market?.as_of_event ?? 0;
      lastEventId ??= asOf;
      await events(lastEventId, stream.signal, event => {
        // After a gap the node may be in another run, whose ids can be lower.
        if (!("type" in event)) asOf = 0;
        handle(event, asOf);
      });
    } catch (error) {
      if (isRefusal(error, "unauthorised")) return endSession();
    } finally {
      for (const type of WAKE_EVENTS) removeEventListener(type, wake);
    }
    if (stream.signal.aborted) {
      while (isIdle()) await visibilityChange();
      continue;
    }
    set({ gone: true });
    await pause(RECONNECT_DELAY_MS);
  }
}
