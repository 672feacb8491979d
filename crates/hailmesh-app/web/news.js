// What the node tells its user: notices, errors, and turns of a ride that need attention.
import { alert } from "./alerts.js";
import { call } from "./api.js";
import { now } from "./backend.js";
import { isCutOff } from "./connection.js";
import { driverOf } from "./coop/driver.js";
import { explained } from "./from-node.js";
import { isDriver, isOpen, isUnderWay, set, state } from "./main.js";
import { holds, isAboutRide } from "./notices.js";
import { t } from "./say.js";
import { h } from "./view.js";

/** So many notices are shown, the latest. */
const NOTICES = 3;
/** How long a cancellation stays above the driver's next ride, ms. */
const CANCELLATION_TIME = 30_000;
const MESSAGE = /^(.*): a new message from the (?:rider|driver)$/;

/** When each notice came. */
const heardAt = new Map();

/** @param {string} text a notice of the node */
export function hearNotice(text) {
  const [isMessage, name] = text.match(MESSAGE) ?? [];
  if (isMessage) alert(t("You have a new message"));
  else if (document.hidden) alert(t("Hailmesh has news for you"));
  // The screens of a ride show its messages. One about an earlier ride has only this notice.
  if (isMessage && name === state.ride?.name) return;
  const earlier = shownNotices().filter(one => one !== text);
  for (const old of heardAt.keys()) if (!earlier.includes(old)) heardAt.delete(old);
  heardAt.set(text, now());
  set({ notices: [...earlier, text].slice(-NOTICES) });
}

const shownNotices = () => state.notices.filter(text => holds(text, now() - heardAt.get(text)));

/** The notices that still matter once the ride on the screen is left behind. */
export const laterNotices = () => state.notices.filter(text => !isAboutRide(text));

/** The ride that was last read, whether it had been agreed, and what its user has been alerted to. */
let last = { id: "", wasAgreed: false, told: new Set() };

/** The agreed ride that its rider has cancelled last, and when this driver learned of that. */
let cancellation = { id: "", at: 0 };

/** @typedef {import("./coop/driver.js").Ride & { state: string, wanted?: unknown, cancelled_by?: string | null }} Ride */

/**
 * What in a ride needs its user's attention, by a name and in words.
 * @param {Ride} ride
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
 * @param {Ride | null} ride
 * @param {boolean} isNews false for what a page finds when it opens
 */
export function announce(ride, isNews) {
  if (!ride) return;
  if (ride.ride_id !== last.id) last = { id: ride.ride_id, wasAgreed: false, told: new Set() };
  last.wasAgreed ||= isUnderWay(ride);
  const [what, text] = attention(ride) ?? [];
  if (what === "cancelled" && !last.told.has(what)) cancellation = { id: ride.ride_id, at: now() };
  if (text && isNews && !last.told.has(what)) alert(text);
  last.told.add(what);
}

/**
 * The messages, the payment and the details of a ride. What cannot be read now stays as it was.
 * @param {{ ride_id: string, agreement?: unknown } | null} ride
 */
export async function notesOf(ride) {
  if (!ride) return { messages: null, payment: null, details: null };
  /** @param {"messages" | "payment" | "details"} what */
  const read = what =>
    call("GET", `/v1/rides/${ride.ride_id}/${what}`).catch(() =>
      state.ride?.ride_id === ride.ride_id ? state[what] : null,
    );
  const agreed = ride.agreement ? [read("messages"), read("payment")] : [];
  const [details, messages = null, payment = null] = await Promise.all([read("details"), ...agreed]);
  return { messages, payment, details };
}

/**
 * @param {{ text: string, english: string }} said
 * @param {Record<string, string>} props
 */
const paragraph = ({ text, english }, props) =>
  h("p", props, text, english && h("small", { class: "english", lang: "en", dir: "ltr" }, english));

/**
 * What is wrong now, and what follows from it.
 * @returns {string[][]}
 */
function warnings() {
  const { ride, details } = state;
  const isAboard = ride?.state === "in_progress";
  const found = [];
  if (isCutOff()) found.push([t("You are offline."), t("Check your internet. The app goes on as soon as it is back.")]);
  else if (isUnderWay(ride) && details?.out_of_reach) {
    found.push([t("The other side has been out of reach for a while."), isAboard ? "" : t("You can cancel without blame.")]);
  }
  if (isUnderWay(ride) && driverOf(ride)?.revoked) {
    const advice = isAboard ? t("You can ask to get out where it is safe.") : t("Do not get in. Cancelling is free.");
    found.push([t("Your driver is no longer a member."), advice]);
  }
  // The home screen says it itself, but another request may take its place at once.
  if (isOpen(ride) && ride.ride_id !== cancellation.id && now() - cancellation.at < CANCELLATION_TIME) {
    found.push([t("The rider has cancelled."), t("This is another ride.")]);
  }
  return found;
}

/** The warnings, the notices and the error, above every screen. */
export const news = () =>
  h(
    "div",
    { key: "alerts", class: "alerts" },
    warnings().map(([what, next]) => h("p", { key: what, class: "notices", role: "status" }, what, " ", next)),
    shownNotices().length > 0 &&
      h(
        "div",
        { key: "notices", class: "notices row ends", role: "status", "aria-label": t("Hailmesh has news for you") },
        h("div", null, shownNotices().map(text => paragraph(explained(text), { class: "said" }))),
        h("button", { class: "chip", onclick: () => set({ notices: [] }) }, t("Close")),
      ),
    state.error && paragraph(explained(state.error), { class: "alert", role: "alert" }),
  );
