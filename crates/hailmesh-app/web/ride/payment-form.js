// The page on which a driver records a payment or a refund of any sum, or corrects the record of either.
import { leftToPay, movementsOf, toRefund } from "../account.js";
import { correctPayment, leaveRidePages, openRecord, recordMovement } from "../actions/record.js";
import { actOnSum } from "../actions/unusual.js";
import { money } from "../money.js";
import { heading } from "../parts.js";
import { isListed } from "../ride-states.js";
import { t } from "../say.js";
import { leavePage } from "../shell/bar.js";
import { state } from "../store.js";
import { h } from "../view.js";
import { balanceWords, movementName } from "./balance.js";
import { keypad, newEntry, onSubmit, sumField } from "./keypad.js";
import { passengerName } from "./parties.js";
import { noRecord } from "./record.js";

/** @import { PaymentStep, RideRecord } from "../actions/record.js" */
/** @import { PaidJson, PaymentJson } from "../schema.js" */
/** @import { Screen } from "../screen.js" */

const METHODS = /** @type {PaidJson["method"][]} */ (["cash", "transfer", "card", "account"]);

/** What is typed on this visit of the page. `shown` stays as the visit has found it, so that no retry counts twice. */
let draft = {
  visit: /** @type {unknown} */ (null),
  entry: newEntry("", {}, ""),
  shown: /** @type {PaymentJson | null} */ (null),
};

/** @param {PaymentStep} step */
function titleOf({ kind, isCorrection }) {
  if (kind === "refund") return isCorrection ? t("Correct the refund") : t("Record a refund");
  return isCorrection ? t("Correct the payment") : t("Record a payment");
}

/** @type {(payment: PaymentJson, step: PaymentStep) => import("../schema.js").Money | null | undefined} */
const recorded = ({ account }, { kind }) => (kind === "refund" ? account?.refunded : account?.paid);

/** @returns {Screen} */
export function paymentScreen() {
  const record = openRecord();
  /** @type {PaymentStep} */
  const step = history.state?.payment ?? { kind: "payment" };
  const title = heading("payment", titleOf(step));
  if (!record) return { bar: leavePage(), page: [title, noRecord()] };
  const { ride, details, payment } = record;
  const before = step.isCorrection && recorded(payment, step);
  const standing = before
    ? t("You have confirmed {sum}.", { sum: money(before) })
    : balanceWords(payment.account?.balance, ride.role);
  const action = step.isCorrection ? "correct-payment" : step.kind === "refund" ? "refund" : "paid";
  return {
    bar: leavePage(),
    page: [
      h(
        "div",
        { class: "titled" },
        title,
        h("p", null, h("bdi", null, passengerName(ride)), standing && ` · ${standing}`),
      ),
      isListed(details, action, false)
        ? form(record, step)
        : h("p", { role: "status" }, t("You cannot correct this ride now.")),
    ],
  };
}

/** @type {(record: RideRecord, step: PaymentStep) => unknown} */
function form({ ride, payment }, step) {
  const { kind, isCorrection } = step;
  const isRefund = kind === "refund";
  if (draft.visit !== history.state) {
    const sum = isCorrection ? recorded(payment, step) : isRefund ? toRefund(payment) : leftToPay(payment);
    const entry = newEntry(ride.fare?.currency ?? "", { amount: sum?.amount ?? 0 }, "amount");
    draft = { visit: history.state, entry, shown: payment };
  }
  const { entry, shown } = draft;
  /** @type {(name: string | null | undefined, amount: number) => Promise<void>} */
  const send = (name, amount) =>
    actOnSum(async sure => {
      const method = METHODS.find(one => one === name) ?? "cash";
      entry.isUntouched = true;
      if (isCorrection) await correctPayment(ride, { method, [isRefund ? "refunded" : "amount"]: amount }, sure);
      else await recordMovement({ ride, payment: shown }, { kind, method, amount }, sure);
      leaveRidePages();
    });
  const onsubmit = onSubmit(button => send(button?.getAttribute("value"), entry.amounts.amount));
  const undo = () => send(movementsOf(payment).findLast(one => one.kind === kind)?.method, 0);
  const disabled = state.busy || !entry.amounts.amount;
  const [further, inAll, nothing] = isRefund
    ? [t("Given back now"), t("Given back in all"), t("I have given nothing back")]
    : [t("Received, with any tip"), t("Received in all, with any tip"), t("I have not been paid")];
  return h(
    "form",
    { key: `payment ${ride.ride_id}`, class: "stack checkout", onsubmit },
    h("div", { class: "sum-tiles" }, sumField(entry, "amount", isCorrection ? inAll : further)),
    keypad(entry),
    h(
      "div",
      { class: "pair" },
      METHODS.map(method => h("button", { value: method, disabled }, movementName({ kind, method }))),
    ),
    isCorrection && h("button", { type: "button", disabled: state.busy, onclick: undo }, nothing),
  );
}
