// How the driver is paid: the sum in cash, the bank's code for the rider to scan, and Received.
import { act, openPage } from "../actions.js";
import { confirmPayment } from "../actions/record.js";
import { money } from "../money.js";
import { heading } from "../parts.js";
import { t } from "../say.js";
import { remember, remembered } from "../settings.js";
import { redraw, state } from "../store.js";
import { h } from "../view.js";
import { payeeLines, qrCode } from "./bank.js";
import { contactRow, unread } from "./messages.js";

/** @import { Money, PaidJson, PaymentJson, RideJson } from "../schema.js" */

/**
 * The driver's screen after a ride; null when there is nothing to collect, or the driver does it later.
 * @param {RideJson} ride
 */
export function collectScreen(ride) {
  const { payment } = state;
  if (!payment?.due?.amount || payment.paid) return null;
  if (remembered("collect-later") === ride.ride_id) return null;
  const later = () => {
    remember("collect-later", ride.ride_id);
    redraw();
  };
  const title = heading("collect", ride.state === "completed" ? t("Collect the fare") : t("Collect the fee"));
  const addCode = () => openPage("payee");
  return {
    page: [
      h("div", { class: "row ends" }, title, h("button", { onclick: later }, t("Later"))),
      state.messages && unread(ride, state.messages) > 0 && contactRow(ride),
      collectPanel(ride, payment),
      !payment.payee && h("button", { class: "quiet", onclick: addCode }, t("Add your bank's code for later rides")),
    ],
  };
}

/** @type {(ride: RideJson, payment: PaymentJson) => unknown} */
export function collectPanel(ride, { total, tip, due, cash, payee, paid }) {
  if (paid || !due?.amount) return null;
  const inCash = cash?.amount ? cash : due;
  /**
   * The amount is the one on the screen: a tip may arrive while the driver taps.
   * @type {(method: PaidJson["method"], sum: Money, text: string) => unknown}
   */
  const received = (method, { amount }, text) => {
    const onclick = () => act(() => confirmPayment(ride, { method, amount }));
    return h("button", { class: "main", disabled: state.busy, onclick }, text);
  };
  // The line is there without a tip too, so that no button moves under the driver's finger.
  const fare = money(total ?? due);
  const parts = tip?.amount ? t("{fare} and a tip of {tip}", { fare, tip: money(tip) }) : t("Fare: {fare}", { fare });
  return h(
    "div",
    { class: "collect" },
    h(
      "p",
      { role: "status" },
      h("b", null, total ? parts : t("You claim {price}, not agreed by the rider.", { price: money(due) })),
    ),
    h("small", null, t("Confirm only once you have the money. You cannot undo it.")),
    h(
      "section",
      { class: "card", "aria-label": t("In cash") },
      h("p", { class: "row ends" }, h("b", null, t("In cash")), " ", h("span", { class: "big" }, money(inCash))),
      inCash.amount < due.amount && h("small", null, t("Rounded down from {sum}.", { sum: money(due) })),
      received("cash", inCash, t("Received in cash")),
    ),
    payee &&
      h(
        "section",
        { class: "card", "aria-label": t("By transfer") },
        h("p", { class: "row ends" }, h("b", null, t("By transfer")), " ", h("span", { class: "big" }, money(due))),
        qrCode(payee),
        payeeLines(payee),
        !payee.has_amount && h("small", null, t("The rider has to type the amount.")),
        received("transfer", due, t("Received by transfer")),
        h("small", null, t("Look in your bank's app first: Hailmesh cannot see your account.")),
      ),
  );
}
