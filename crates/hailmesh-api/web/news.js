// What the node tells its user: notices, errors, and turns of a ride that need attention.
import { alert } from "./alerts.js";
import { call } from "./api.js";
import { explained } from "./from-node.js";
import { isDriver, isUnderWay, set, state } from "./main.js";
import { t } from "./say.js";
import { h } from "./view.js";

/** So many notices are shown, the latest. */
const NOTICES = 3;
const MESSAGE = /^(.*): a new message from the (?:rider|driver)$/;

/** @param {string} text a notice of the node */
export function hearNotice(text) {
  const [isMessage, name] = text.match(MESSAGE) ?? [];
  if (isMessage) alert(t("You have a new message"));
  else if (document.hidden) alert(t("Hailmesh has news for you"));
  // The screens of a ride show its messages. One about an earlier ride has only this notice.
  if (isMessage && name === state.ride?.name) return;
  set({ notices: [...state.notices.filter(one => one !== text), text].slice(-NOTICES) });
}

/** The notices that still matter once the ride on the screen is left behind. */
export const laterNotices = () => state.notices.filter(text => !text.startsWith(`${state.ride?.name}: `));

/** The ride that was last read, whether it had been agreed, and what its user has been alerted to. */
let last = { id: "", wasAgreed: false, told: new Set() };

/** @typedef {{ ride_id: string, state: string, wanted?: unknown, cancelled_by?: string | null }} Ride */

/**
 * What in a ride needs its user's attention, by a name and in words.
 * @param {Ride} ride
 * @returns {[string, string] | null}
 */
function attention(ride) {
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
  if (text && isNews && !last.told.has(what)) alert(text);
  last.told.add(what);
}

/**
 * The messages and the payment of a ride. What cannot be read now stays as it was.
 * @param {{ ride_id: string, agreement?: unknown } | null} ride
 */
export async function notesOf(ride) {
  if (!ride?.agreement) return { messages: null, payment: null };
  /** @param {"messages" | "payment"} what */
  const read = what =>
    call("GET", `/v1/rides/${ride.ride_id}/${what}`).catch(() =>
      state.ride?.ride_id === ride.ride_id ? state[what] : null,
    );
  const [messages, payment] = await Promise.all([read("messages"), read("payment")]);
  return { messages, payment };
}

/**
 * @param {{ text: string, english: string }} said
 * @param {Record<string, string>} props
 */
const paragraph = ({ text, english }, props) =>
  h("p", props, text, english && h("small", { class: "english", lang: "en", dir: "ltr" }, english));

/** The notices and the error, above every screen. */
export const news = () =>
  h(
    "div",
    { key: "alerts", class: "alerts" },
    state.notices.length > 0 &&
      h(
        "div",
        { key: "notices", class: "notices row ends", role: "status", "aria-label": t("Hailmesh has news for you") },
        h("div", null, state.notices.map(text => paragraph(explained(text), { class: "said" }))),
        h("button", { class: "chip", onclick: () => set({ notices: [] }) }, t("Close")),
      ),
    state.error && paragraph(explained(state.error), { class: "alert", role: "alert" }),
  );
