// What the node tells its user: notices, and turns of a ride that need attention.
import { now } from "../backend.js";
import { isCarHere, isDenied, isOpen, isUnderWay } from "../ride-states.js";
import { fromNode, t } from "../say.js";
import { isDriver, set, state } from "../store.js";
import { alertUser } from "./alerts.js";
import { bookedTimeAhead } from "./departure.js";
import { driverOf } from "./drivers.js";
import { holds, isAboutRide, isBookingShown, isDeskNews } from "./notice-causes.js";
import { unansweredDoubt } from "./which-car.js";

/** @import { Message, RideJson } from "../schema.js" */

/** So many notices are shown, the latest. */
const MAX_NOTICES = 3;

/** How long the loss of a ride stays above the driver's next one. */
const LOSS_DISPLAY_MS = 30_000;

/** The notices that alert the user with their own text. */
const URGENT_CODES =
  /^(change_(accepted|declined)|estimate_(changed|kept)|car_(changed|standing)|correction_|no_ride_asked|sum_missing|boarding_taken_back|ride_overdue|earlier_code)/;

/** @type {WeakMap<Message, number>} when each notice came */
const heardAt = new WeakMap();

/** @param {Message} notice */
export function hearNotice(notice) {
  const isMessage = notice.code === "new_message";
  if (isMessage) alertUser(t("You have a new message"));
  else if (notice.code === "all_declined") alertUser(t("No driver has taken the ride yet"));
  else if (/^(change|estimate)_asked/.test(notice.code)) alertUser(t("The rider asks for a change"));
  else if (isDeskNews(notice) || URGENT_CODES.test(notice.code)) alertUser(fromNode(notice));
  else if (document.hidden) alertUser(t("Hailmesh has news for you"));
  // The screens of a ride show its messages. One about an earlier ride has only this notice.
  if (isMessage && [state.ride, state.nextRide].some(one => one?.name === notice.args.ride)) return;
  const earlier = shownNotices().filter(one => identity(one) !== identity(notice));
  const isOnItsPage = isBookingShown(notice) && !document.hidden;
  heardAt.set(notice, now());
  set({ notices: (isOnItsPage ? earlier : [...earlier, notice]).slice(-MAX_NOTICES) });
}

/**
 * News of a booking replaces its earlier news, and so does that of a ride's correction.
 * @param {Message} notice
 */
const identity = ({ code, args }) =>
  args.booking ?? (code.startsWith("correct") ? `correction ${args.ride}` : JSON.stringify([code, args]));

export const shownNotices = () => state.notices.filter(notice => holds(notice, now() - (heardAt.get(notice) ?? now())));

/** The notices that still matter once the ride on the screen is left behind. */
export const laterNotices = () => state.notices.filter(notice => !isAboutRide(notice));

/** The ride that was last read, whether it had been agreed, and what its user has been alerted to. */
let last = { id: "", wasAgreed: false, told: new Set() };

/** The ride that this driver has lost last, why, and when it learned of that. */
let loss = { id: "", why: "", at: 0 };

const notWon = () => t("You did not get that ride: the rider has another car, or has stopped asking.");

/**
 * The driver has said yes to a request that had just gone.
 * @param {string} id
 */
export function noteLateYes(id) {
  loss = { id, why: notWon(), at: now() };
}

/**
 * Why a driver who wanted a ride does not drive it.
 * @param {RideJson} ride
 * @returns {string} empty unless the rider has left the driver
 */
export function whyLost(ride) {
  if (isOpen(ride) || ride.cancelled_by === "driver") return "";
  const had = (/** @type {string} */ stage) => ride.history.some(one => one.state === stage);
  if (ride.history.at(-1)?.message?.code === "lost_to_nearer_car") return t("A nearer car has taken the rider.");
  if (isDenied(ride)) return t("The rider says that somebody else was in your car.");
  if (had("firm")) return ride.cancelled_by === "rider" ? t("The rider has cancelled.") : "";
  // A yes of the node alone is no concern of its driver.
  return (had("held") && state.profile?.accept === "ask") || loss.id === ride.ride_id ? notWon() : "";
}

/**
 * A bill, or a driver who has left. A hidden page that still answers gets no push for them.
 * @param {RideJson} ride
 * @returns {[string, string] | null}
 */
function riderEnding({ total, state: stage, history, cancelled_by: by }) {
  if (total) return [`bill ${total.amount}`, document.hidden ? t("Your bill is ready") : ""];
  const isLeft = ["cancelled", "void", "no_show"].includes(stage) && by !== "rider";
  const at = isLeft ? history.length : history.findLastIndex(one => one.state === "requested");
  const cars = history.slice(0, Math.max(at, 0)).filter(one => one.state === "firm").length;
  return cars ? [`left ${cars}`, document.hidden ? t("Your driver has cancelled. Open Hailmesh.") : ""] : null;
}

/**
 * What in a ride needs its user's attention, by a name and in words.
 * @param {RideJson} ride
 * @returns {[string, string] | null}
 */
function attention(ride) {
  const isAtPickup = isUnderWay(ride) && state.details?.at_pickup && !bookedTimeAhead();
  if (isUnderWay(ride) && driverOf(ride)?.revoked) return ["revoked", t("Your driver is no longer a member.")];
  const doubt = unansweredDoubt(ride);
  // A change of car has a notice of its own.
  if (doubt && doubt !== "changed") return [`${doubt} ${ride.agreement}`, t("Which car are you in?")];
  if (!isDriver() && isCarHere(ride, state.messages) && !bookedTimeAhead()) return ["arrived", t("Your car is here")];
  if (!isDriver()) return isAtPickup ? ["pickup", t("Your car is at the pickup")] : riderEnding(ride);
  if (ride.state === "requested" && ride.wanted) return ["called", t("Someone wants a ride")];
  if (isAtPickup && last.told.has("called")) return ["pickup", t("You are at the pickup.")];
  // A driver who is not asked first learns of a ride when it is agreed.
  if (isUnderWay(ride)) return ["called", t("You have a new ride")];
  return last.wasAgreed && whyLost(ride) ? ["lost", whyLost(ride)] : null;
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
  const why = isDriver() && whyLost(ride);
  if (why && loss.id !== ride.ride_id) loss = { id: ride.ride_id, why, at: now() };
  if (text && isNews && !last.told.has(what)) alertUser(text);
  last.told.add(what);
}

/**
 * Why the driver has lost the ride whose place this open one has just taken.
 * @param {RideJson} ride
 */
export const lossBefore = ride => (ride.ride_id !== loss.id && now() - loss.at < LOSS_DISPLAY_MS ? loss.why : "");
