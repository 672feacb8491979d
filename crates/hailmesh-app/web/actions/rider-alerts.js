// Sees to it that a rider learns of the car: by Web Push, or else by a screen that stays on until boarding.
import { askNode } from "../client.js";
import { isOpen, isUnderWay } from "../ride-states.js";
import { t } from "../say.js";
import { redraw, state, subscribe } from "../store.js";
import { bookingOf } from "./booked-ride.js";
import { isBike } from "./own-ride.js";
import { followWish, pushStatus } from "./push.js";

/** How often the site is asked whether the driver has confirmed the token, and how often after that. */
const INTERVAL_MS = { unconfirmed: 3_000, confirmed: 30_000 };
/** A page that runs moves its timer before this time is over. */
const MIN_TIMER_MS = 30_000;

/** @type {WakeLockSentinel | null} */
let lock = null;
let isRequesting = false;
/** Safari grants a lock only in a tap. */
let isDenied = false;

/** @returns {import("./push.js").Wish | null} */
function wish() {
  const { ride } = state;
  if (!ride || !isOpen(ride) || bookingOf(ride)) return null;
  const texts = {
    arrived: isBike(ride) ? t("Your motorbike is here") : t("Your car is here"),
    message: t("You have a new message"),
    cancelled: t("Your driver has cancelled. Open Hailmesh."),
    bill: t("Your bill is ready"),
    timer: t("Your driver is due. Open Hailmesh."),
  };
  // Subscribing takes some seconds, for which the search leaves time.
  if (!isUnderWay(ride)) return { purpose: "search", texts, intervalMs: Infinity };
  const isUnconfirmed = pushStatus() !== "ready" && ride.state !== "in_progress";
  return {
    purpose: String(ride.agreement),
    texts,
    intervalMs: isUnconfirmed ? INTERVAL_MS.unconfirmed : INTERVAL_MS.confirmed,
    // Until the driver's node has confirmed the token, it may cause no pushes.
    timerMs: isUnconfirmed && ride.state !== "arrived" ? Math.max(ride.eta_ms ?? 0, MIN_TIMER_MS) : undefined,
    handOver: token =>
      askNode("PUT /v1/rides/{id}/push-token", { id: ride.ride_id, body: { site: location.origin, token } }),
  };
}

/** Until the driver is on its way, the node has to run (P8.17). */
export const mayLockPhone = () => pushStatus() === "ready" && isUnderWay(state.ride) && state.ride?.state !== "firm";

export const isScreenKeptOn = () => lock?.released === false;

/** Browsers end it whenever the page is hidden. Call it in the tap that asks for a ride. */
export async function keepScreenOn() {
  if (isRequesting || isScreenKeptOn() || document.hidden) return;
  isRequesting = true;
  lock = (await navigator.wakeLock?.request("screen").catch(() => null)) ?? null;
  [isRequesting, isDenied] = [false, !lock];
  redraw();
}

function adjustScreen() {
  const { ride, busy } = state;
  // The booker of a passenger is not there to wake its phone for the code and the bill.
  const isNeeded = state.itinerary?.for_passenger || (ride?.state !== "in_progress" && !mayLockPhone());
  if (isOpen(ride) && isNeeded && !bookingOf(ride)?.pushes) {
    if (!isDenied) keepScreenOn();
  } else if (!busy && isScreenKeptOn()) lock?.release().catch(() => {});
}

export function watchRiderAlerts() {
  followWish(wish);
  subscribe(adjustScreen);
  for (const type of ["click", "visibilitychange"]) {
    addEventListener(type, () => {
      isDenied = false;
      adjustScreen();
    });
  }
}
