// How the driver is paid: the sum in cash, the bank's code for the rider to scan, and Received. And the refund.
import { leftToPay, movementsOf, toRefund } from "../account.js";
import { act } from "../actions.js";
import { openRidePage, recordMovement } from "../actions/record.js";
import { refresh } from "../actions/refresh.js";
import { collect } from "../actions/unpaid.js";
import { actOnSum } from "../actions/unusual.js";
import { money } from "../money.js";
import { isListed, isOpen } from "../ride-states.js";
import { t } from "../say.js";
import { state } from "../store.js";
import { h } from "../view.js";
import { movementName, movementRows } from "./balance.js";
import { payeeLines, qrCode } from "./bank.js";
import { roundingWords } from "./keypad.js";
import { passengerName } from "./parties.js";
import { priceOf, priceWords } from "./price.js";

/** @import { Money, PaidJson, PaymentJson, RideDetailsJson, RideJson } from "../schema.js" */

/** What the driver has put off, as one strip: a bill without an answer, or else the newest fare. */
export const unpaidRow = () => waitingBillRow() ?? fareRow();

/** @type {(key: string, ride: RideJson, text: string, onclick: () => unknown, more?: string | false) => unknown} */
const strip = (key, ride, text, onclick, more) =>
  h(
    "button",
    { key, class: "unpaid", onclick },
    text,
    h("small", { class: "below" }, h("bdi", null, passengerName(ride)), more && ` · ${more}`),
  );

function waitingBillRow() {
  const bill = state.waitingBill;
  if (!bill?.total) return null;
  const onclick = () =>
    act(async () => {
      collect(bill.ride_id);
      await refresh();
    });
  const text = t("Your bill of {price} waits for an answer", { price: money(bill.total) });
  return strip("waiting bill", bill, text, onclick);
}

/** Fares are never added up, since each is collected from another person. */
function fareRow() {
  const [newest, ...older] = state.unpaid;
  const sum = newest && (toRefund(newest.payment) ?? leftToPay(newest.payment));
  if (!sum) return null;
  const price = money(sum);
  const text = toRefund(newest.payment) ? t("{price} to give back", { price }) : t("{price} to collect", { price });
  const more = older.length > 0 && t("{n, plural, one {# more fare} other {# more fares}}", { n: older.length });
  return strip("unpaid", newest.ride, text, () => collect(newest.ride.ride_id), more);
}

/**
 * The sum is the one on the screen: a tip may arrive while the driver taps.
 * @type {(shown: Parameters<typeof recordMovement>[0], kind: "payment" | "refund", method: PaidJson["method"], sum: Money) => unknown}
 */
const record = (shown, kind, method, { amount }) =>
  actOnSum(sure => recordMovement(shown, { kind, method, amount }, sure));

/** @type {(ride: RideJson, kind: "payment" | "refund", disabled: boolean) => unknown} */
const otherWayButton = (ride, kind, disabled) =>
  h("button", { disabled, onclick: () => openRidePage("payment", ride.ride_id, { kind }) }, t("Another sum or method"));

/**
 * For a passenger who hands over a bill's whole sum, while the phone that has to agree to its toll sleeps.
 * @type {(ride: RideJson, total: Money | null | undefined, disabled: boolean) => unknown}
 */
export function tollInCash(ride, total, disabled) {
  if (!total) return null;
  const onclick = () => record({ ride, payment: null }, "payment", "cash", total);
  return h("button", { disabled, onclick }, t("Received {price} in cash, with the toll", { price: money(total) }));
}

/**
 * An open ride ends with its payment.
 * @type {(ride: RideJson, details: RideDetailsJson | null) => boolean}
 */
export const takesPayment = (ride, details) => isListed(details, isOpen(ride) ? "end" : "paid");

/** @type {(ride: RideJson, payment: PaymentJson, details: RideDetailsJson | null, disabled?: boolean) => unknown} */
export function collectPanel(ride, payment, details, disabled = state.busy) {
  const [{ total, tip, rest_in_cash: cash, payee }, due] = [payment, leftToPay(payment)];
  if (!due || !takesPayment(ride, details)) return null;
  const inCash = cash?.amount ? cash : due;
  /** @type {(method: PaidJson["method"], sum: Money, name: string, ...more: unknown[]) => unknown} */
  const way = (method, sum, name, ...more) => {
    const text = movementName({ kind: "payment", method });
    const onclick = () => record({ ride, payment }, "payment", method, sum);
    return h(
      "section",
      { key: method, class: "card", "aria-label": name },
      h(
        "div",
        { class: payee ? "drive-received" : "stack" },
        h("p", null, h("b", null, name), " ", h("span", { class: "big" }, money(sum))),
        h("button", { class: method === "cash" && !details?.correction?.asked && "main", disabled, onclick }, text),
      ),
      more,
    );
  };
  const code = payee && [
    qrCode(payee),
    payeeLines(payee),
    !payee.has_amount && h("small", null, t("The rider has to type the amount.")),
  ];
  const rounded = roundingWords(inCash, due);
  // The line is there without a tip too, so that no button moves under the driver's finger.
  const fare = money(total ?? due);
  const claim = ride.claimed?.amount ? ride.claimed : !total && due;
  const parts = tip?.amount ? t("{fare} and a tip of {tip}", { fare, tip: money(tip) }) : t("Total: {fare}", { fare });
  const waiting =
    details?.bill?.waiting.amount && t("Of that, {price} is for waiting.", { price: money(details.bill.waiting) });
  const tollBill = details?.bill_with_extra ?? (!total && details?.unsigned_bill);
  const remark = details?.correction?.signed ? t("That sum was corrected.") : waiting || null;
  return h(
    "div",
    { class: "collect" },
    h(
      "p",
      { role: "status" },
      h("b", null, claim ? t("You claim {price}, not agreed by the rider.", { price: money(claim) }) : parts),
      !claim && remark && h("small", null, " ", remark),
    ),
    h("div", null, movementRows(movementsOf(payment))),
    way("cash", inCash, t("In cash"), rounded && h("small", null, rounded)),
    code && way("transfer", due, t("By transfer"), code),
    !payment.paid &&
      !tip?.amount &&
      tollBill &&
      tollBill.extra.amount > 0 &&
      tollInCash(ride, tollBill.total, disabled),
    isListed(details, "paid", false) && otherWayButton(ride, "payment", disabled),
    h("small", null, t("Confirm only once you have the money.")),
    payee && h("small", null, t("Look in your bank's app first: Hailmesh cannot see your account.")),
  );
}

/** @type {(ride: RideJson, payment: PaymentJson, details: RideDetailsJson | null, disabled: boolean) => unknown} */
export function refundPanel(ride, payment, details, disabled) {
  const sum = toRefund(payment);
  if (!sum) return null;
  const cost = payment.total ?? ride.cost;
  const standing = cost ? t("The ride costs {price}.", { price: money(cost) }) : priceWords(priceOf(ride)).line;
  const onclick = () => record({ ride, payment }, "refund", "cash", sum);
  return h(
    "div",
    { class: "collect" },
    h("p", { role: "status" }, h("b", null, standing)),
    h("div", null, movementRows(movementsOf(payment))),
    isListed(details, "refund", false) && [
      h("button", { class: "large", disabled, onclick }, t("I have given back {sum} in cash", { sum: money(sum) })),
      otherWayButton(ride, "refund", disabled),
    ],
  );
}
