// A rider's bookings, and how each stands.
import { openPage } from "../actions.js";
import { marksOf } from "../actions/desk.js";
import { money } from "../money.js";
import { heading } from "../parts.js";
import { balanceWords } from "../ride/balance.js";
import { waypointName } from "../ride/stops.js";
import { priceFigure } from "../ride/price.js";
import { fromNode, t } from "../say.js";
import { toStart } from "../shell/bar.js";
import { desk, state, trip } from "../store.js";
import { h } from "../view.js";
import { deskObstacle } from "./form.js";
import { bookingCard, bookingRow } from "./pieces.js";

/** @import { BookingJson } from "../schema.js" */
/** @import { Screen } from "../screen.js" */

/**
 * @param {BookingJson} booking
 * @returns {string[]} a title, and what it means
 */
export function bookingStanding({ state: stage, cancelling, refusal, news, asked_by_coop: asked }) {
  if (asked) return [t("The co-op corrects this ride"), t("It asks you to agree to {price}.", { price: money(asked) })];
  if (cancelling)
    return [t("Not cancelled yet"), t("The co-op has not confirmed it. Keep this page open, or telephone.")];
  return (
    /** @type {Partial<Record<typeof stage, string[]>>} */ ({
      unsent: [t("Not sent yet"), t("The co-op has not confirmed it. Keep this page open, or telephone.")],
      refused: [t("Not booked"), fromNode(refusal)],
      noted: [
        t("Noted, no driver yet"),
        t("Drivers can promise it now. If none does, a car is sought shortly before the time."),
      ],
      promised: [
        t("A driver has promised"),
        t("The driver confirms shortly before the time, even if your phone is off."),
      ],
      searching: [t("Looking for cars…"), t("No driver has taken the ride yet")],
      firm: [t("Your driver has confirmed")],
      arrived: [t("Your driver is here")],
      in_progress: [t("On the way")],
      completed: [t("The ride has ended")],
      cancelled: [t("Cancelled")],
    })[stage] ?? [t("The booking has failed"), fromNode(refusal ?? news.at(-1))]
  );
}

/** @param {BookingJson} booking */
const hasFailed = booking => ["failed", "refused"].includes(booking.state);

/** @param {BookingJson} booking */
export const needsAttention = booking =>
  hasFailed(booking) || booking.cancelling || booking.state === "unsent" || Boolean(booking.asked_by_coop);

/**
 * @param {BookingJson} booking
 * @returns {string} empty for a booking that has cost nothing
 */
export const bookingBalance = ({ balance, fare }) =>
  balance?.sum || fare?.amount ? balanceWords(balance, "rider") : "";

/** @param {BookingJson} booking */
function row(booking) {
  const isSilent = !booking.over && Boolean(booking.desk_silent_since);
  const names = [...booking.via, booking.to].map(waypointName);
  return bookingRow(booking, {
    lines: [
      t("To {name}", { name: names.join(" · ") }),
      bookingBalance(booking),
      isSilent ? t("The co-op does not answer now, so this may be out of date.") : "",
    ],
    status: bookingStanding(booking)[0],
    isWarning: isSilent || needsAttention(booking),
    price: booking.fare && priceFigure({ ...booking, taximeter: booking.taximeter && !booking.over }),
  });
}

/** The next one, each question of the co-op, and each failure until its rider has opened it. */
export function nextBookings() {
  const unseen = desk.bookings.filter(
    one => (one.over && one.asked_by_coop) || (hasFailed(one) && !marksOf(one.booking_id).isSeen),
  );
  const shown = [...unseen, ...desk.bookings.filter(one => !one.over).filter((one, at) => !at || needsAttention(one))];
  return shown.length > 0 && h("ul", { class: "list upcoming", "aria-label": t("Bookings") }, shown.map(row));
}

function begin() {
  trip.isLater = true;
  openPage("");
}

/** @returns {Screen} */
export const bookingsScreen = () => ({
  bar: toStart(),
  page: [
    heading("bookings", t("Bookings")),
    h(
      "div",
      { class: "stack" },
      deskObstacle() ?? (!state.ride && h("button", { class: "main", onclick: begin }, t("Book a ride for later"))),
    ),
    bookingCard(t("Upcoming"), desk.bookings.filter(one => !one.over).map(row)),
    bookingCard(t("Ended"), desk.bookings.filter(one => one.over).map(row)),
  ],
});
