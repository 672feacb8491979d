// What the screens of bookings share.
import { act, openSubpage } from "../actions.js";
import { prepareAlerts } from "../actions/alerts.js";
import { canDeskPush, hasDeskPush } from "../actions/desk-push.js";
import { isOff } from "../driver/tap-guard.js";
import { translate } from "../language.js";
import { heading } from "../parts.js";
import { whyNoNotifications } from "../rider/lock-note.js";
import { t, townTime } from "../say.js";
import { leavePage } from "../shell/bar.js";
import { assign, desk, state } from "../store.js";
import { h } from "../view.js";

/** @import { Screen } from "../screen.js" */

/** @param {string} bookingId */
function openBooking(bookingId) {
  assign({ notices: state.notices.filter(notice => notice.args.booking !== bookingId) });
  openSubpage("booking", { bookingId });
}

/**
 * A step has its own entry in the browser's history, so that Back leaves it.
 * @param {"cancel" | "passenger" | "save"} step
 */
export const openStep = step => openSubpage("booking", { ...history.state, step });

/**
 * @template {{ booking_id: string }} Booking
 * @param {Booking[]} bookings
 */
export const openedAmong = bookings => bookings.find(one => one.booking_id === history.state?.bookingId);

/** @returns {Screen} */
export const noBooking = () => ({
  bar: leavePage(),
  sheet: h("p", { role: "status" }, desk.isRead ? translate("booking_unknown") : t("Loading…")),
});

/** @param {string} at */
export const pickupTime = at => townTime(Date.parse(at), desk.timeZone, true);

/**
 * A line of a list, which opens its booking.
 * @param {{ booking_id: string, pickup_at: string }} booking
 * @param {{ lines: string[], status?: string, isWarning?: boolean, price?: string | null }} shown
 */
export const bookingRow = ({ booking_id: id, pickup_at: at }, { lines, status, isWarning, price }) =>
  h(
    "li",
    { key: id },
    h(
      "button",
      { class: "item", onclick: () => openBooking(id) },
      h(
        "span",
        { class: "wide" },
        h("b", null, pickupTime(at)),
        lines.filter(Boolean).map(line => [" ", h("small", null, line)]),
        status && [" ", h("span", { class: isWarning ? "standing warning" : "standing" }, status)],
      ),
      price && [" ", h("b", null, price)],
    ),
  );

/** @type {(title: string, rows: unknown[]) => unknown} */
export const bookingCard = (title, rows) =>
  rows.length > 0 && h("section", { class: "card rides" }, h("h2", null, title), h("ul", { class: "list" }, rows));

/**
 * Asks before a booking or a promise is given up.
 * @param {string[]} words the question, what follows from a yes, and the two answers
 * @param {() => Promise<unknown>} giveUp
 */
export function confirmation([title, outcome, yes, no], giveUp) {
  const leave = () => history.state?.step && history.back();
  const onclick = () => act(() => giveUp().then(leave));
  return [
    heading("cancel", title),
    h("p", null, outcome),
    h("button", { class: "stop edged", disabled: isOff(yes), onclick }, yes),
    h("button", { class: "main", onclick: leave }, no),
  ];
}

export const silentNote = () =>
  h("p", { class: "caution", role: "status" }, t("The co-op does not answer now, so this may be out of date."));

/** @param {boolean} isPushed whether the desk has the subscription */
export function reminderNote(isPushed) {
  if (isPushed && hasDeskPush())
    return h("small", null, t("This phone notifies you of news, also while it is locked."));
  const mayAsk = canDeskPush() && Notification.permission === "default";
  return [
    h("small", null, t("News and reminders reach you only while this page is open."), " ", whyNoNotifications()),
    mayAsk && h("button", { onclick: prepareAlerts }, t("Notify me")),
  ];
}
