// What the node tells its user: notices, and turns of a ride that need attention.
import { now } from "../backend.js";
import { isUnderWay } from "../ride-states.js";
import { t } from "../say.js";
import { isDriver, set, state } from "../store.js";
import { alertUser } from "./alerts.js";
import { driverOf } from "./drivers.js";
import { holds, isAboutRide } from "./notice-causes.js";

/** @import { Message, RideJson } from "../schema.js" */

/** So many notices are shown, the latest. */
const MAX_NOTICES = 3;

/** How long a cancellation stays above the driver's next ride. */
const CANCELLATION_DISPLAY_MS = 30_000;

/** @type {WeakMap<Message, number>} when each notice came */
const heardAt = new WeakMap();

/** @param {Message} notice */
export function hearNotice(notice) {
  const isMessage = notice.code === "new_message";
  if (isMessage) alertUser(t("You have a new message"));
  else if (document.hidden) alertUser(t("Hailmesh has news for you"));
  // The screens of a ride show its messages. One about an earlier ride has only this notice.
  if (isMessage && notice.args.ride === state.ride?.name) return;
  const earlier = shownNotices().filter(one => identity(one) !== identity(notice));
  heardAt.set(notice, now());
  set({ notices: [...earlier, notice].slice(-MAX_NOTICES) });
}

/** @param {Message} notice */
const identity = ({ code, args }) => JSON.stringify([code, args]);

export const shownNotices = () => state.notices.filter(notice => holds(notice, now() - (heardAt.get(notice) ?? now())));

/** The notices that still matter once the ride on the screen is left behind. */
export const laterNotices = () => state.notices.filter(notice => !isAboutRide(notice));

/** The ride that was last read, whether it had been agreed, and what its user has been alerted to. */
let last = { id: "", wasAgreed: false, told: new Set() };

/** The agreed ride that its rider has cancelled last, and when this driver learned of that. */
let cancellation = { id: "", at: 0 };

/**
 * What in a ride needs its user's attention, by a name and in words.
 * @param {RideJson} ride
 * @returns {[string, string] | null}
 */
function attention(ride) {
  if (isUnderWay(ride) && driverOf(ride)?.revoked) return ["revoked", t("Your driver is no longer a member.")];
  if (!isDriver()) return ride.state === "arrived" ? ["arrived", t("Your car is here")] : null;
  if (ride.state === "requested" && ride.wanted) return ["called", t("Someone wants a ride")];
  // A driver who is not asked first learns of a ride when it is agreed.
  if (isUnderWay(ride)) return ["called", t("You have a new ride")];
  return last.wasAgreed && ride.cancelled_by === "rider" ? ["cancelled", t("The rider has cancelled.")] : null;
}

/**
 * Alerts once for each thing. It goes by the ride as it is, since a phone misses events while it reconnects.
 * @param {RideJson | null} ride
 * @param {boolean} isNews false for what a page finds when it opens
 */
export function announce(ride, isNews) {
  if (!ride) return;
  if (ride.ride_id !== last.id) last = { id: ride.ride_id, wasAgreed: false, told: new Set() };
  last.wasAgreed ||= isUnderWay(ride);
  const [what, text] = attention(ride) ?? [];
  if (what === "cancelled" && !last.told.has(what)) cancellation = { id: ride.ride_id, at: now() };
  if (text && isNews && !last.told.has(what)) alertUser(text);
  last.told.add(what);
}

/**
 * Whether this open ride has just taken the place of one that its rider cancelled.
 * @param {RideJson} ride
 */
export const followsCancellation = ride =>
  ride.ride_id !== cancellation.id && now() - cancellation.at < CANCELLATION_DISPLAY_MS;
