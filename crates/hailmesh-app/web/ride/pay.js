// How the rider pays: cash or the driver's bank code, a tip, and the driver's word on what has changed hands.
import { leftToPay, movementsOf, toRefund } from "../account.js";
import { act } from "../actions.js";
import { confirmRefund, giveTip } from "../actions/record.js";
import { actOnSum } from "../actions/unusual.js";
import { isOff } from "../driver/tap-guard.js";
import { money, readMoney } from "../money.js";
import { isListed } from "../ride-states.js";
import { t } from "../say.js";
import { redraw, set } from "../store.js";
import { h } from "../view.js";
import { how, tipNote } from "./balance.js";
import { payeeLines } from "./bank.js";
import { roundingWords } from "./keypad.js";

/** @import { Money, MovementJson, PayeeJson, PaymentJson, RideJson } from "../schema.js" */

/** The least tip that is offered, as a part of the fare. */
const MIN_TIP_FRACTION = 0.05;

/** The ride whose tip is being typed, and what was copied last. */
const panel = { typingFor: "", copied: "" };

/**
 * @param {RideJson} ride
 * @param {Pick<import("../store.js").State, "payment" | "details">} parts of that ride
 * @param {Money} [shown] the sum that the screen names already
 */
export function payPanel(ride, { payment, details }, shown) {
  const content = payment && [
    refundButton(ride, { payment, details }),
    confirmation(payment),
    ways(ride, payment, isListed(details, "tip"), shown),
  ];
  return h("div", { key: "pay", class: "pay" }, content);
}

/** @param {PaymentJson} payment */
function confirmation(payment) {
  const movements = movementsOf(payment);
  if (!movements.length) return null;
  /** @param {MovementJson} movement */
  const sentence = ({ kind, sum, method, signers }) => {
    const args = { sum: money(sum), ...how(method) };
    if (kind !== "refund") return t("The driver has confirmed {sum} {how}.", args);
    return signers === "both"
      ? t("You have got {sum} back {how}.", args)
      : t("The driver says that you got {sum} back {how}.", args);
  };
  const isByBank = movements.some(one => one.method === "transfer" || one.method === "card");
  return h(
    "p",
    { class: "confirmed", role: "status" },
    movements.map(one => [h("b", { class: "below" }, sentence(one)), " "]),
    tipNote(payment.account),
    isByBank && h("small", null, t("That is the driver's word, not the bank's.")),
  );
}

/** @type {(ride: RideJson, parts: Pick<import("../store.js").State, "payment" | "details">) => unknown} */
export function refundButton(ride, { payment, details }) {
  const total = payment?.account?.refunded;
  if (!total || !isListed(details, "confirm-refund", false)) return null;
  const [disabled, onclick] = [
    isOff(`refund ${ride.ride_id} ${total.amount}`),
    () => act(() => confirmRefund(ride, total)),
  ];
  return h("button", { key: "refund", disabled, onclick }, t("I have got {sum} back", { sum: money(total) }));
}

/**
 * A rider may leave the driver what is to be given back.
 * @type {(ride: RideJson, payment: PaymentJson, mayTip: boolean) => unknown}
 */
export function leaveRefundButton(ride, payment, mayTip) {
  const sum = toRefund(payment);
  if (!sum || !mayTip) return null;
  const disabled = isOff(`leave refund ${ride.ride_id} ${sum.amount}`);
  // A new tip replaces the earlier one.
  const onclick = () => actOnSum(sure => giveTip(ride, (payment.tip?.amount ?? 0) + sum.amount, sure));
  return h("button", { key: "leave refund", disabled, onclick }, t("Leave {sum} as a tip", { sum: money(sum) }));
}

/** @type {(ride: RideJson, payment: PaymentJson, mayTip: boolean, shown?: Money) => unknown} */
function ways(ride, payment, mayTip, shown) {
  const [{ total, rest_in_cash: cash, payee, supported }, due] = [payment, leftToPay(payment)];
  const tipRow = total && supported && mayTip && ride.state === "completed" && tips(ride, total, payment);
  if (!due) return toRefund(payment) && h("div", { class: "stack" }, leaveRefundButton(ride, payment, mayTip), tipRow);
  const inCash = cash?.amount ? cash : due;
  const isNamed = shown && money(inCash) === money(shown);
  const rounding = roundingWords(inCash, due);
  return [
    h("div", null, tipRow),
    !isNamed && h("div", { class: "way" }, sumLine(t("In cash"), inCash), rounding && h("small", null, rounding)),
    payee &&
      h(
        "div",
        { class: "way" },
        isNamed ? h("b", null, t("In cash, or by transfer")) : sumLine(t("By transfer"), due),
        transfer(payee),
      ),
    !shown && h("small", null, t("You pay the driver directly. Hailmesh touches no money.")),
  ];
}

/** @type {(name: string, sum: Money) => unknown} */
const sumLine = (name, sum) =>
  h("p", { class: "row ends" }, h("b", null, name), " ", h("span", { class: "price" }, money(sum)));

/** @param {PayeeJson} payee */
function transfer(payee) {
  const { scheme, account, code, link, qr, has_amount: hasAmount } = payee;
  // Banks' apps take a Pix code as text; in the other schemes people paste the account.
  const isAccount = account && (!qr.length || ["promptpay", "upi", "sepa"].includes(scheme));
  const text = isAccount ? account : code;
  const name = panel.copied === text ? t("Copied") : isAccount ? t("Copy account") : t("Copy code");
  const scan = hasAmount
    ? t("Scan the code on the driver's phone with your bank's app.")
    : t("Scan the code on the driver's phone with your bank's app, and type the amount.");
  const how = qr.length ? scan : t("Copy the account into your bank's app, and type the amount.");
  return [
    h("div", { class: "row ends" }, payeeLines(payee), h("button", { onclick: () => copy(text) }, name)),
    link?.startsWith("upi://pay?") && h("a", { class: "button", href: link }, t("Open my payment app")),
    h("small", null, how),
  ];
}

/** @param {string} text */
async function copy(text) {
  try {
    await navigator.clipboard.writeText(text);
    panel.copied = text;
    redraw();
  } catch {
    set({ error: t("This browser does not allow copying. Scan the code on the driver's phone.") });
  }
}

/**
 * Three sums of the row 1, 2, 5, 10, …, in which the coins and notes of most currencies come.
 * @param {number} fare minor units
 * @param {number} coin the smallest one, minor units
 * @returns {number[]} minor units
 */
function tipSteps(fare, coin) {
  const least = Math.max(coin, fare * MIN_TIP_FRACTION);
  const power = 10 ** Math.floor(Math.log10(least));
  const row = [1, 2, 5, 10, 20, 50].map(step => step * power).filter(sum => sum >= least);
  return [...new Set(row.map(sum => sum - (sum % coin)))].slice(0, 3);
}

/** @type {(ride: RideJson, total: Money, payment: PaymentJson) => unknown} */
function tips(ride, { amount: fare, currency }, payment) {
  const tip = payment.tip?.amount ?? 0;
  /** @param {() => Promise<number> | number} read */
  const give = read =>
    actOnSum(async sure => {
      await giveTip(ride, await read(), sure);
      panel.typingFor = "";
    });
  /** @param {number} amount */
  const step = amount => {
    const onclick = () => amount === tip || give(() => amount);
    return h("button", { "aria-pressed": String(amount === tip), onclick }, money({ amount, currency }));
  };
  const isTyping = panel.typingFor === ride.ride_id;
  const toggleTyping = () => {
    panel.typingFor = isTyping ? "" : ride.ride_id;
    redraw();
  };
  /** @param {SubmitEvent & { target: HTMLFormElement }} event */
  const onsubmit = event => {
    event.preventDefault();
    const typed = String(new FormData(event.target).get("tip"));
    give(() => readMoney(typed, currency));
  };
  const label = t("Tip in {currency}", { currency });
  const field = { name: "tip", inputmode: "decimal", autocomplete: "off", required: true, focus: true };
  return h(
    "div",
    { class: "tips", role: "group", "aria-label": t("Tip") },
    h(
      "div",
      { class: "row ends" },
      h("b", null, tip ? t("With your tip of {sum}", { sum: money({ amount: tip, currency }) }) : t("Add a tip?")),
      tip > 0 && h("button", { class: "quiet", onclick: () => give(() => 0) }, t("No tip")),
    ),
    h(
      "div",
      { class: "buttons" },
      tipSteps(fare, payment.cash_step ?? 1).map(step),
      h("button", { "aria-expanded": String(isTyping), onclick: toggleTyping }, t("Other")),
    ),
    isTyping &&
      h(
        "form",
        { class: "inline", onsubmit },
        h("input", { ...field, "aria-label": label, placeholder: label }),
        h("button", null, t("Add tip")),
      ),
  );
}
