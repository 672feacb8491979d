// What a driver's page does while it is in front: it tells the position and keeps the screen on.
import { call } from "./api.js";
import { backend } from "./backend.js";
import { set, state } from "./main.js";

/** Least time between two positions, ms. */
const MOVE = 5_000;
let isFollowing = false;

/** The browser asks its user the first time. */
export function followPosition() {
  if (isFollowing) return;
  isFollowing = true;
  let told = 0;
  navigator.geolocation.watchPosition(({ coords }) => {
    if (Date.now() - told < MOVE) return;
    told = Date.now();
    const from = { lat: coords.latitude, lon: coords.longitude };
    Object.assign(state, { from });
    call("PUT", "/v1/position", { ...from, sure: true }).catch(() => {});
  });
}

/** The screen stays on, so that a request is seen. Browsers end this whenever the page is hidden. */
async function stayAwake() {
  if (!document.hidden) await navigator.wakeLock?.request("screen").catch(() => {});
}

/** Whether the driver has gone online in this page. */
let isOnDuty = false;
/** The last change of the offer; they must reach the node in order. */
let turn = Promise.resolve();

/** @param {boolean} isOnline */
function offer(isOnline) {
  turn = turn.catch(() => {}).then(async () => {
    await (isOnline ? call("PUT", "/v1/offer?online=true", {}) : call("DELETE", "/v1/offer"));
    set({ market: await call("GET", "/v1/state") });
  });
  return turn;
}

export async function goOnline() {
  followPosition();
  stayAwake();
  await offer(true);
  isOnDuty = true;
}

export async function goOffline() {
  isOnDuty = false;
  await offer(false);
}

export function beginShift() {
  stayAwake();
  addEventListener("visibilitychange", () => {
    stayAwake();
    // A hidden page soon sleeps, and its node with it: riders must not ask a car that cannot answer.
    if (backend.isInBrowser && isOnDuty) offer(!document.hidden).catch(() => {});
  });
}
