// One booking of a rider, until the screens of its ride take over.
import { hasCar } from "../actions/booked-ride.js";
import { cancelBooking, saveBookingReceipt } from "../actions/bookings.js";
import { markBooking, marksOf } from "../actions/desk.js";
import { route } from "../actions/route.js";
import { callCoop, plateOf } from "../coop/pieces.js";
import { money } from "../money.js";
import { heading } from "../parts.js";
import { isUnderWay } from "../ride-states.js";
import { callLink } from "../ride/phone.js";
import { openReceipt } from "../ride/record.js";
import { routePins, stopList, waypointName } from "../ride/stops.js";
import { boardingCode, longCodeButton } from "../rider/boarding-code.js";
import { passOnButton, passOnSheet, passengerText } from "../rider/passenger.js";
import { coopPrice, priceRow } from "../rider/pieces.js";
import { emergencyButton } from "../safety/emergency.js";
import { dialled } from "../safety/number.js";
import { looksOf, preview, sendButtons } from "../safety/share.js";
import { priceOf, priceWords } from "../ride/price.js";
import { fromNode, t } from "../say.js";
import { leavePage } from "../shell/bar.js";
import { erasureWarning } from "../shell/storage.js";
import { desk, state } from "../store.js";
import { h } from "../view.js";
import { bookingBalance, bookingStanding, needsAttention } from "./list.js";
import { confirmation, noBooking, openStep, openedAmong, pickupTime, reminderNote, silentNote } from "./pieces.js";

/** @import { BookingJson } from "../schema.js" */
/** @import { Screen } from "../screen.js" */

/** News that the state of a booking does not tell. */
const SETBACKS = [
  "booking_unpromised",
  "booking_driver_withdrew",
  "booking_driver_silent",
  "booking_late",
  "booking_alert",
  "booking_overdue",
];

/** @returns {Screen} */
export function bookingScreen() {
  const booking = openedAmong(desk.bookings);
  if (!booking) return noBooking();
  const { booking_id: id, from, via, to, over } = booking;
  if (over && !document.hidden && !marksOf(id).isSeen) markBooking(id, { isSeen: true });
  const pins = [from, ...routePins(via, to)];
  return {
    bar: [leavePage(), hasCar(booking) && !isUnderWay(state.ride) && emergencyButton()],
    things: { pins, ...route(from, to, { moving: false, via }) },
    scene: `booking ${id} ${booking.state}`,
    points: pins,
    sheet: sheetOf(booking),
  };
}

/** @param {BookingJson} booking */
const isBeforeBoarding = booking => !booking.over && booking.state !== "in_progress";

/** @param {BookingJson} booking */
function sheetOf(booking) {
  const { step } = history.state;
  if (step === "save" && isBeforeBoarding(booking)) return saving(booking);
  if (step === "cancel" && isBeforeBoarding(booking)) return cancelling(booking);
  return step === "passenger" && isBeforeBoarding(booking) ? passingOn(booking) : overview(booking);
}

/** @param {BookingJson} booking */
function overview(booking) {
  const { booking_id: id, state: stage, vehicle, ride_id: rideId, live_link: link, over } = booking;
  const [[title, meaning], last, marks] = [bookingStanding(booking), booking.news.at(-1), marksOf(id)];
  const isAwaited = isBeforeBoarding(booking) && !booking.cancelling;
  const hasCode = isAwaited && Boolean(booking.boarding_code);
  const isSilent = !over && Boolean(booking.desk_silent_since);
  const erasure = hasCode && erasureWarning(Date.parse(booking.pickup_at));
  const driver = [booking.driver_name, looksOf(vehicle)].filter(Boolean).join(" · ");
  return [
    h(
      "div",
      { class: "lines" },
      heading(`booking ${stage}`, h("span", { class: "lead" }, pickupTime(booking.pickup_at), " "), title),
      meaning && h("p", { class: needsAttention(booking) ? "caution" : "soft" }, meaning),
      isSilent && !needsAttention(booking) && silentNote(),
      last &&
        (isAwaited || (!over && last.code === "booking_alert")) &&
        SETBACKS.includes(last.code) &&
        h("p", { class: "caution", role: "status" }, fromNode(last)),
    ),
    h(
      "div",
      { class: "stack" },
      vehicle &&
        h("div", { class: "vehicle" }, h("b", null, h("bdi", null, driver || t("Plate"))), plateOf(vehicle.plate)),
      price(booking),
      bookingBalance(booking) && h("p", { class: "balance", role: "status" }, bookingBalance(booking)),
      rideId &&
        booking.asked_by_coop &&
        h("button", { onclick: () => openReceipt(rideId) }, t("Answer the correction")),
      hasCode &&
        h(
          "div",
          { class: "lines" },
          boardingCode(id, booking),
          (stage === "arrived" || isSilent) && longCodeButton(id, booking),
        ),
      erasure && [erasure, h("button", { onclick: () => openStep("save") }, t("Save the code"))],
      hasCode && booking.for_passenger && passOnButton(marks.told, detailsOf(booking), () => openStep("passenger")),
    ),
    places(booking),
    h(
      "div",
      { class: "stack" },
      hasCar(booking) && callLink({ phone: booking.driver_phone }),
      over && rideId && h("button", { onclick: () => openReceipt(rideId) }, t("Receipt")),
      booking.has_receipt &&
        !rideId &&
        h("button", { disabled: state.busy, onclick: () => saveBookingReceipt(booking) }, t("Save receipt")),
      hasCar(booking) &&
        link?.startsWith("http") &&
        h("a", { href: link, target: "_blank", rel: "noreferrer" }, t("Follow the car")),
      stage === "in_progress" && !rideId && h("small", null, t("To change the route, telephone the co-op.")),
      callCoop(),
      hasCode && reminderNote(booking.pushes),
      isAwaited && h("button", { class: "stop", onclick: () => openStep("cancel") }, t("Cancel booking")),
    ),
  ];
}

/** @param {BookingJson} booking */
function price(booking) {
  const { state: stage, over, fare, usual_fare: usual, max_fare: most, taximeter } = booking;
  const { figure, remark } = priceWords(priceOf({ ...booking, taximeter: taximeter && !over }));
  if (fare)
    return priceRow(
      over && stage !== "completed" ? t("Fee") : t("Fare"),
      remark || (booking.balance ? "" : t("You pay the driver.")),
      figure,
    );
  if (over) return stage === "cancelled" && h("p", null, t("It costs nothing."));
  return usual && most && coopPrice({ usual, most, taximeter });
}

/** @param {BookingJson} booking */
const places = ({ from, via, to, name, phone, note }) =>
  h(
    "div",
    { class: "drive-ride" },
    h("p", null, t("From {name}", { name: waypointName(from) })),
    stopList(via),
    h("p", null, t("To {name}", { name: waypointName(to) })),
    h("small", { dir: "auto" }, [name, phone, note].filter(Boolean).join(" · ")),
  );

/** @param {BookingJson} booking */
function cancelling(booking) {
  const price = booking.cancel_fee?.amount && money(booking.cancel_fee);
  const [cost, yes] = price
    ? [t("Cancelling now costs {price}", { price }), t("Cancel and pay {price}", { price })]
    : [t("Cancelling is free now"), t("Yes, cancel")];
  const outcome = booking.desk_silent_since
    ? t("The co-op does not answer now. The booking stands until it does.")
    : cost;
  return confirmation([t("Cancel this booking?"), outcome, yes, t("Keep the booking")], () => cancelBooking(booking));
}

/**
 * What a passenger must be told again when it changes.
 * @param {BookingJson} booking
 */
const detailsOf = booking => JSON.stringify([booking.vehicle?.plate, booking.fare?.amount, Boolean(booking.live_link)]);

/** @param {BookingJson} booking */
function bookingText(booking) {
  const { name = "", office_number: number } = state.coop ?? {};
  const opening = [
    t("Your ride: {time}", { time: pickupTime(booking.pickup_at) }),
    bookingStanding(booking)[0],
    t("Pickup: {name}", { name: waypointName(booking.from) }),
    number ? t("Call {coop}: {number}", { coop: name, number }) : "",
  ];
  return passengerText(booking, opening, booking.live_link);
}

/** @param {BookingJson} booking */
function saving(booking) {
  const text = bookingText(booking);
  return [heading("save", t("Save the code")), preview(text), sendButtons(text, dialled(state.me.phone))];
}

/** @param {BookingJson} booking */
function passingOn(booking) {
  const onsend = () => markBooking(booking.booking_id, { told: detailsOf(booking) });
  return passOnSheet(bookingText(booking), booking.phone, onsend);
}
