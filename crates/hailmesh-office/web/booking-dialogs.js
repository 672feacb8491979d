// What a clerk confirms or types for one booking. A refresh leaves a dialog alone.

import { Refusal, ask } from "./api.js";
import { callForm } from "./call-form.js";
import { act, balanceOf, estimate, fareOf, route, stateName, sumMark, sumOf } from "./desk-api.js";
import { action, alertLine, box, button, dialog, el, field, form, knownFacts, sentence, typed } from "./parts.js";
import { placeField } from "./place-field.js";
import { townTime } from "./town-time.js";
import { minorUnits, t } from "./words.js";

/** @import { Booking, DeskSummary } from "./desk-api.js" */
/** @import { Child, Shell } from "./parts.js" */

/** @param {Shell} shell @param {{ title: string, label: string, style?: string, work: () => Promise<unknown> }} what @param {Child[]} children */
function formDialog(shell, { title, work, ...submit }, ...children) {
  dialog(title, close => {
    const send = () => work().then(close).then(shell.refresh);
    return form({ ...submit, beside: button(t("Close"), "quiet", close), send }, el("h2", {}, title), ...children);
  });
}

/** The desk refuses if the fee is higher than the one shown. @param {() => Booking} newest @param {Shell} shell */
export function cancelDialog(newest, shell) {
  const cost = el("p", { class: "done", tabindex: "-1", autofocus: "" });
  let fee = 0;
  function showFee() {
    fee = newest().ride.cancel_fee ?? 0;
    cost.textContent = fee
      ? t("The passenger will owe a fee of {sum}.", { sum: sumOf(newest(), fee) })
      : t("Cancelling is free.");
  }
  showFee();
  const work = () => act(newest(), "cancel", { fee }).finally(() => shell.refresh().then(showFee));
  formDialog(
    shell,
    { title: t("Cancel this booking?"), label: t("Cancel booking"), style: "grave", work },
    typed(route(newest().order)),
    cost,
  );
}

/** @param {Booking} booking @param {Shell} shell */
export function messageDialog(booking, shell) {
  const text = el("input", { required: "", autocomplete: "off" });
  const work = () => act(booking, "say", { text: text.value });
  formDialog(shell, { title: t("Write to the driver"), label: t("Send"), work }, field(t("Message"), text));
}

/** @param {Booking} booking @param {Shell} shell */
export function textDialog(booking, shell) {
  const { car, fare, order, ride } = booking;
  const lines = [
    `${shell.name()}: ${stateName(booking)}`,
    `${townTime(booking.pickup_at)} · ${route(order)}`,
    car && `${t("Vehicle")}: ${[car.plate, car.colour, car.model].filter(Boolean).join(", ")}`,
    `${t("Fare")}: ${fare === null ? estimate(booking.quote) : fareOf(booking, fare)}`,
    `${t("Boarding code")}: ${booking.boarding_code}`,
    ride.live_link,
  ];
  const text = lines.filter(Boolean).join("\n");
  const work = () => navigator.clipboard.writeText(text);
  const sms =
    order.phone &&
    el(
      "a",
      { class: "button", href: `sms:${order.phone.replace(/[^+\d]/g, "")}?body=${encodeURIComponent(text)}` },
      t("Send as SMS"),
    );
  formDialog(
    shell,
    { title: t("Text to pass on"), label: t("Copy"), work },
    el("p", { class: "words", dir: "auto" }, text),
    sms,
  );
}

/** The desk signs only the total that is shown. @param {Booking} booking @param {Shell} shell */
export function changeDialog(booking, shell) {
  const [to, quoted] = [
    placeField(t("Destination"), quote, () => booking.order.to),
    el("p", { class: "done", role: "status" }),
  ];
  /** @type {number | undefined} */
  let total;
  async function quote() {
    const place = to.place();
    [total, quoted.textContent] = [undefined, ""];
    try {
      const sum = place && (await (await ask("POST", ["desk", "bookings", booking.id, "quote"], place)).json()).total;
      if (place && place === to.place())
        [total, quoted.textContent] = [sum, t("The whole ride then costs {sum}.", { sum: sumOf(booking, sum) })];
    } catch (error) {
      quoted.textContent = sentence(error);
    }
  }
  async function work() {
    if (total === undefined) throw new Error(t("Choose a place from the list."));
    await act(booking, "change", { to: to.place(), total }).catch(async error => {
      await quote();
      throw error;
    });
  }
  to.input.addEventListener("keydown", event => event.key === "Enter" && total === undefined && event.preventDefault());
  formDialog(shell, { title: t("Change destination"), label: t("Ask the driver"), work }, to.element, quoted);
}

/**
 * An unusual sum is confirmed by a button of its own, so that a second Enter confirms nothing.
 * @param {Booking} booking @param {Shell} shell
 */
export function correctionDialog(booking, shell) {
  const { currency } = booking.quote;
  const total = el("input", { required: "", inputmode: "decimal", autocomplete: "off" });
  const extras = el("input", { inputmode: "decimal", autocomplete: "off" });
  const outcome = el(
    "select",
    {},
    el("option", { value: "ride" }, t("The ride took place")),
    el("option", { value: "fee" }, t("There was no ride")),
  );
  outcome.value = ["in_progress", "completed"].includes(booking.state) ? "ride" : "fee";
  const question = el("div", { class: "warning stack", role: "alert" });
  for (const input of [total, extras, outcome]) input.addEventListener("input", () => question.replaceChildren());

  /** @param {() => void} close */
  async function send(close) {
    const correction = {
      total: minorUnits(total.value, currency),
      extras: extras.value.trim() ? minorUnits(extras.value, currency) : null,
      took_place: outcome.value === "ride",
    };
    /** @param {boolean} sure */
    const propose = sure =>
      act(booking, "correct", { ...correction, sure })
        .then(close)
        .then(shell.refresh);
    question.replaceChildren();
    try {
      await propose(false);
    } catch (error) {
      if (!(error instanceof Refusal && error.code === "sum_unusual")) throw error;
      const [alert, yes] = [alertLine(), t("Yes, {sum} is right", { sum: sumOf(booking, correction.total) })];
      question.replaceChildren(
        el("p", {}, error.message),
        box(
          "row",
          action(yes, "", alert, () => propose(true)),
        ),
        alert,
      );
      total.focus();
      total.select();
      question.scrollIntoView({ block: "nearest" });
    }
  }

  const title = t("Correct the ride");
  dialog(title, close =>
    form(
      { label: t("Propose the correction"), beside: button(t("Close"), "quiet", close), send: () => send(close) },
      el("h2", {}, title),
      presentSums(booking),
      field(t("Total in {currency}", { currency }), total),
      question,
      field(t("Tolls and other extras in that total, if they change"), extras),
      field(t("What happened"), outcome),
      el(
        "small",
        {},
        booking.is_call
          ? t("The correction counts once the driver agrees.")
          : t(
              "The correction counts once the driver agrees. A passenger who follows the ride in the app is first asked about a higher sum.",
            ),
      ),
    ),
  );
}

/** @param {Booking} booking */
function presentSums(booking) {
  const { bill, fare } = booking;
  const sum = fare === null ? t("Nothing to pay") : fareOf(booking, fare);
  const mark = sumMark(booking);
  return knownFacts([
    [t("Present sum"), el("span", {}, sum, mark && el("small", {}, ` ${mark}`))],
    [t("The driver asks for"), bill && sumOf(booking, bill.total)],
    [t("Balance"), balanceOf(booking)],
  ]);
}

/** @param {Booking} booking @param {DeskSummary} summary @param {Shell} shell */
export function editDialog(booking, summary, shell) {
  dialog(t("Edit booking"), close =>
    callForm(summary, { booked: () => shell.refresh().then(close), clear: close, showPlaces() {} }, booking),
  );
}

/** @param {Booking} booking @param {Shell} shell */
export function eraseDialog(booking, shell) {
  const { phone } = booking.order;
  async function work() {
    const { erased, similar } = await (await ask("POST", ["desk", "erase"], { text: phone })).json();
    if (erased === 0) await act(booking, "erase");
    const done = t("The caller is erased, with {n, plural, one {# booking} other {# bookings}}.", { n: erased || 1 });
    const rest = t(
      "These bookings have a similar number, and are not erased: {bookings}. Erase those of the same caller too.",
      {
        bookings: similar.join(", "),
      },
    );
    await shell.done(similar.length > 0 ? `${done} ${rest}` : done);
  }
  const outcome = t("This erases the booking, and all others with its phone number. It cannot be undone.");
  formDialog(
    shell,
    { title: t("Erase the caller"), label: t("Erase the caller"), style: "grave", work },
    el("p", { tabindex: "-1", autofocus: "" }, outcome),
  );
}
