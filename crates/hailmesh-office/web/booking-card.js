// One booking: what a clerk reads out, and what a clerk can do with it.

import {
  cancelDialog,
  changeDialog,
  correctionDialog,
  editDialog,
  eraseDialog,
  messageDialog,
  textDialog,
} from "./booking-dialogs.js";
import {
  act,
  balanceOf,
  estimate,
  fareOf,
  isFirm,
  isOver,
  lastWarning,
  refusalOfCorrection,
  route,
  shortId,
  stateName,
  sumMark,
  sumOf,
  waitsForClerk,
  wording,
} from "./desk-api.js";
import { action, alertLine, box, button, draw, el, knownFacts, plate, save, typed } from "./parts.js";
import { townTime } from "./town-time.js";
import { fromOffice, span, t } from "./words.js";

/** @import { Booking, DeskSummary } from "./desk-api.js" */
/** @import { Child, Shell } from "./parts.js" */

/** Each part is drawn by itself, so that a car that moves takes the focus from no button. @param {Booking} booking @param {Shell} shell @param {DeskSummary} summary */
export function bookingCard(booking, shell, summary) {
  const heading = el("h2", { tabindex: "-1", "aria-live": "polite" });
  const [warning, large, details, arrival, talk, alert] = [
    box("warning stack"),
    box("read-out"),
    box("stack"),
    el("p"),
    box("stack"),
    alertLine(),
  ];
  /** @type {[HTMLElement, () => unknown][]} */
  const buttons = [
    [button(t("Text to pass on"), "", () => textDialog(booking, shell)), () => !isOver(booking)],
    [button(t("Write to the driver"), "", () => messageDialog(booking, shell)), () => isFirm(booking)],
    [button(t("Change destination"), "", () => changeDialog(booking, shell)), () => booking.can_change],
    [
      button(t("Edit booking"), "", () => editDialog(booking, summary, shell)),
      () => !isOver(booking) && !isFirm(booking),
    ],
    [
      button(t("Correct the ride"), "", () => correctionDialog(booking, shell)),
      () => booking.settlement?.can_correct ?? booking.bill,
    ],
    [button(t("Erase the caller"), "stop", () => eraseDialog(booking, shell)), () => isOver(booking)],
    [button(t("Save receipt"), "", () => saveReceipt(booking)), () => booking.ride.receipt],
    [
      button(t("Cancel booking"), "stop", () => cancelDialog(() => booking, shell)),
      () => !isOver(booking) && booking.state !== "in_progress" && !booking.is_cancelling,
    ],
  ];

  /** @param {string} label @param {string} name @param {object} [more] */
  const deciding = (label, name, more) =>
    action(label, "", alert, async () => {
      await act(booking, name, more);
      heading.focus();
      await shell.refresh();
    });

  /** @param {Booking} newest */
  function show(newest) {
    booking = newest;
    const { state, ride, messages, bill, car, fare, settlement } = booking;
    draw(heading, stateName(booking), () => [stateName(booking)]);
    draw(
      warning,
      [
        waitsForClerk(booking),
        booking.news_count,
        booking.alerts,
        booking.remarks,
        booking.is_ride_lost,
        booking.new_quote,
        bill,
        messages,
        settlement,
      ],
      () => attention(booking, deciding),
    );
    draw(large, [state, car, fare, booking.quote, settlement, booking.is_ride_lost], () => [readOut(booking)]);
    draw(
      details,
      [
        state,
        car,
        booking.order,
        booking.change,
        waitsForClerk(booking),
        ride.driver_name,
        ride.driver_phone,
        settlement,
      ],
      () => particulars(booking),
    );
    draw(talk, messages, () =>
      messages.map(one => el("p", {}, el("b", {}, one.own ? t("Desk") : t("Driver"), ": "), typed(wording(one)))),
    );
    arrival.hidden = state !== "firm" || ride.eta_ms === null;
    arrival.textContent = t("The car is about {time} away.", { time: span(Math.max(ride.eta_ms ?? 0, 60_000)) });
    for (const [one, isShown] of buttons) one.hidden = !isShown();
  }

  show(booking);
  const element = el(
    "article",
    { class: "card" },
    heading,
    warning,
    alert,
    large,
    arrival,
    details,
    talk,
    box("row", ...buttons.map(([one]) => one)),
  );
  const places = () => [booking.order.from, ...booking.order.via, booking.order.to];
  return { element, id: booking.id, show, places, focus: () => heading.focus() };
}

/** @param {Booking} booking @param {(label: string, name: string, more?: object) => HTMLElement} deciding @returns {Child[]} */
function attention(booking, deciding) {
  const { bill, messages, news_count, alert_count: alerts, new_quote: newQuote } = booking;
  const [warning, last] = [lastWarning(booking), messages.at(-1)];
  const { asked, proposed, by_clerk: byClerk, riders_answer: answer } = booking.settlement ?? {};
  const withPassenger = answer === "awaited" ? byClerk : undefined;
  const sum = sumOf(booking, bill?.total ?? 0);
  const lines = [
    waitsForClerk(booking) && warning && `${warning} ${t("Tell the passenger how the booking stands now.")}`,
    ...[...(waitsForClerk(booking) ? booking.alerts : []), ...booking.remarks].map(fromOffice),
    booking.is_ride_lost && fromOffice({ code: "desk_ride_lost", args: {}, text: "" }),
    newQuote && `${t("New quote")}: ${estimate(newQuote)}`,
    waitsForClerk(booking) && last?.own === false && `${t("Driver")}: ${wording(last)}`,
    waitsForClerk(booking) && refusalOfCorrection(booking),
    bill && t("The driver asks for {sum}. Ask the passenger before you agree.", { sum }),
    ...(bill?.objections.map(fromOffice) ?? []),
    asked &&
      (asked.took_place
        ? t("The driver says that the ride took place.")
        : t("The driver says that there was no ride.")),
    asked?.is_of_earlier_car && t("This is the driver of a car that the desk had given up."),
    proposed && t("The driver has not answered the correction to {sum} yet.", { sum: sumOf(booking, proposed.total) }),
    withPassenger &&
      t("The passenger is asked in the app about the correction to {sum}, and has not answered yet.", {
        sum: sumOf(booking, withPassenger.total),
      }),
  ];
  const isWaiting = bill && (!isOver(booking) || booking.settlement?.is_waiting);
  // One action withdraws a correction that is with the passenger, or else declines a bill, or else withdraws the rest.
  const canWithdraw = withPassenger || (proposed && !isWaiting);
  return [
    ...lines.map(line => line && el("p", {}, line)),
    (waitsForClerk(booking) || bill || newQuote || canWithdraw) &&
      box(
        "row",
        newQuote && deciding(t("The passenger agrees"), "requote", { max_fare: newQuote.max_fare }),
        bill && deciding(t("Agree to {sum}", { sum }), "accept_bill", { total: bill.total }),
        canWithdraw && deciding(t("Withdraw the correction"), "decline_bill"),
        isWaiting
          ? !canWithdraw && deciding(t("Decline the bill"), "decline_bill")
          : waitsForClerk(booking) &&
              deciding(booking.is_unconfirmed ? t("Confirm: a car is needed") : t("Acknowledge"), "acknowledge", {
                news_count,
                alerts,
                messages: messages.length,
              }),
      ),
  ];
}

/** @param {Booking} booking */
function readOut(booking) {
  const { car, fare, quote, state, boarding_code: code } = booking;
  const withoutFare = booking.is_ride_lost ? t("Unknown") : t("Nothing to pay");
  const open = isOver(booking) ? withoutFare : estimate(quote);
  const [mark, balance] = [sumMark(booking), balanceOf(booking)];
  return knownFacts([
    [t("Plate"), car && plate(car)],
    [
      isOver(booking) && state !== "completed" && fare ? t("Fee") : t("Fare"),
      el(
        "span",
        {},
        fare === null ? el("small", {}, open) : fareOf(booking, fare),
        mark && el("small", {}, ` ${mark}`),
      ),
    ],
    [t("Balance"), balance && el("small", {}, balance)],
    [t("Boarding code"), !isOver(booking) && state !== "in_progress" && `${code.slice(0, 3)} ${code.slice(3)}`],
  ]);
}

/** @param {Booking} booking @returns {Child[]} */
function particulars(booking) {
  const { order, ride, car } = booking;
  const change = {
    pending: t("The driver has not answered the change yet."),
    accepted: t("The driver has accepted the change."),
    declined: t("The driver has declined the change."),
  }[booking.change ?? ""];
  const refusal = !waitsForClerk(booking) && refusalOfCorrection(booking);
  return [
    refusal && el("p", {}, refusal),
    booking.state === "failed" && !waitsForClerk(booking) && el("p", {}, lastWarning(booking)),
    el("p", {}, el("b", {}, townTime(booking.pickup_at)), " · ", typed(route(order))),
    booking.stops_unsupported &&
      el(
        "p",
        { class: "warning" },
        t("The driver's app is too old to show stops. They are in the fare: the passenger must name them."),
      ),
    change && el("p", { class: "done" }, change),
    knownFacts([
      [t("Passenger"), joined(order.name, order.phone)],
      [t("Driver"), joined(ride.driver_name, ride.driver_phone)],
      [t("Vehicle"), joined(car?.colour, car?.model)],
      [t("Note for the driver"), joined(order.note)],
      [t("Booked"), booking.is_call ? t("By telephone") : t("In the app")],
      [t("Booking"), shortId(booking)],
    ]),
  ];
}

/** @param {(string | null | undefined)[]} texts */
const joined = (...texts) => texts.some(Boolean) && typed(texts.filter(Boolean).join(", "));

/** The names are those under which `hailmesh verify` finds the files beside the receipt. @param {Booking} booking */
function saveReceipt(booking) {
  const { receipt, correction, payment } = booking.ride;
  const files = { receipt, "receipt.correction": correction, "receipt.payment": payment };
  for (const [ending, file] of Object.entries(files)) {
    if (!file) continue;
    save(`booking-${shortId(booking)}.${ending}`, new Blob([Uint8Array.from(atob(file), one => one.charCodeAt(0))]));
  }
}
