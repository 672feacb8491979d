// A booked ride is agreed long before its time. Its driver leaves only when the drive requires it.
import { now } from "../backend.js";
import { t } from "../say.js";
import { remember, remembered } from "../settings.js";
import { isDriver, redraw, state } from "../store.js";
import { alertUser } from "./alerts.js";
import { route } from "./route.js";

/** A driver plans to be at the pickup so long before the booked time. */
const SPARE_MS = 120_000;
/** The drive of a car that has no position. */
const UNKNOWN_DRIVE_MS = 600_000;

/** Whether the driver had still to wait at the last look. */
let wasWaiting = false;

/** @returns {number} the booked time of the present ride, until its car is due; else 0 */
export function bookedTimeAhead() {
  const at = Date.parse(state.itinerary?.pickup_at ?? "");
  return ["firm", "en_route", "arrived"].includes(state.ride?.state ?? "") && at - SPARE_MS > now() ? at : 0;
}

/** @returns {number} when the driver has to leave, while that is still to come; else 0 */
export function departureAhead() {
  const [{ ride, from }, at] = [state, bookedTimeAhead()];
  if (!at || !ride || !isDriver() || ride.state === "arrived" || remembered("departed") === ride.ride_id) return 0;
  const driveMs = from ? (route(from, ride.pickup, { moving: true }).timeMs ?? 0) : UNKNOWN_DRIVE_MS;
  const leaveAt = at - SPARE_MS - driveMs * (state.market?.pace ?? 1);
  return leaveAt > now() ? leaveAt : 0;
}

/** Guidance begins, and goes on even if the car gains time. */
export function depart() {
  wasWaiting = false;
  remember("departed", state.ride?.ride_id);
  redraw();
}

/** Call it every second. */
export function watchDeparture() {
  const { ride, itinerary } = state;
  if (!isDriver() || ride?.state !== "en_route" || !itinerary?.pickup_at) wasWaiting = false;
  else if (departureAhead()) wasWaiting = true;
  else if (remembered("departed") !== ride.ride_id) {
    if (wasWaiting) alertUser(t("Leave now"));
    depart();
  }
}
