// The page on which a driver corrects the record of a payment, or records another sum than the one that is due.
import { act } from "../actions.js";
import { confirmPayment, correctPayment, leaveRidePages, openRecord } from "../actions/record.js";
import { isOff } from "../driver/tap-guard.js";
import { money } from "../money.js";
import { heading } from "../parts.js";
import { isListed } from "../ride-states.js";
import { t } from "../say.js";
import { leavePage } from "../shell/bar.js";
import { redraw, state } from "../store.js";
import { h } from "../view.js";
import { keypad, newEntry, onSubmit, sumField } from "./keypad.js";
import { passengerName } from "./parties.js";
import { priceOf } from "./price.js";
import { noRecord } from "./record.js";

/** @import { Money, PaidJson, PaymentJson, ReceivedJson, RideJson } from "../schema.js" */
/** @import { Screen } from "../screen.js" */

/** A payment of more than so many times the ride's cost, or of so many times less, may be a typing error. */
const UNUSUAL_FACTOR = 2;

/** What is typed on this visit of the page, and the payment about which the driver is asked again. */
let draft = {
  visit: /** @type {unknown} */ (null),
  entry: newEntry("", {}, ""),
  doubt: /** @type {{ method: PaidJson["method"], sum: Money, cost: Money } | null} */ (null),
};

/** @returns {Screen} */
export function paymentScreen() {
  const record = openRecord();
  const title = heading("payment", record?.payment.paid ? t("Correct the payment") : t("Record a payment"));
  if (!record) return { bar: leavePage(), page: [title, noRecord()] };
  const { ride, details, payment } = record;
  const { paid } = payment;
  return {
    bar: leavePage(),
    page: [
      h(
        "div",
        { class: "titled" },
        title,
        h(
          "p",
          null,
          h("bdi", null, passengerName(ride)),
          paid && ` · ${t("You have confirmed {sum}.", { sum: money(paid.amount) })}`,
        ),
      ),
      isListed(details, paid ? "correct-payment" : "paid", false)
        ? form(ride, payment)
        : h("p", { role: "status" }, t("You cannot correct this ride now.")),
    ],
  };
}

/** @type {(ride: RideJson, body: ReceivedJson) => Promise<void>} */
async function send(ride, body) {
  await (openRecord()?.payment.paid ? correctPayment : confirmPayment)(ride, body);
  leaveRidePages();
}

/** @type {(ride: RideJson, method: PaidJson["method"], sum: Money) => Promise<void>} */
async function sendIfUsual(ride, method, sum) {
  const [{ sum: cost }, { amount }] = [priceOf(ride), sum];
  const isUnusual = cost?.amount && amount && Math.max(amount / cost.amount, cost.amount / amount) > UNUSUAL_FACTOR;
  if (isUnusual) draft.doubt = { method, sum, cost };
  else await send(ride, { method, amount });
}

/** @type {(ride: RideJson, payment: PaymentJson) => unknown} */
function form(ride, { paid, due }) {
  const { amount, currency } = paid?.amount ?? due ?? { amount: 0, currency: ride.fare?.currency ?? "" };
  if (draft.visit !== history.state)
    draft = { visit: history.state, entry: newEntry(currency, { amount }, "amount"), doubt: null };
  const { entry } = draft;
  const sum = { amount: entry.amounts.amount, currency };
  if (draft.doubt?.sum.amount !== sum.amount) draft.doubt = null;
  const onsubmit = onSubmit(button =>
    act(() => sendIfUsual(ride, button?.getAttribute("value") === "transfer" ? "transfer" : "cash", sum)),
  );
  const unpaid = () => act(() => send(ride, { method: paid?.method ?? "cash", amount: 0 }));
  const disabled = state.busy || !sum.amount;
  return h(
    "form",
    { key: `payment ${ride.ride_id}`, class: "stack till", onsubmit },
    h("div", { class: "sum-tiles" }, sumField(entry, "amount", t("Received, with any tip"))),
    question(ride) ?? [
      keypad(entry),
      h(
        "div",
        { class: "pair" },
        h("button", { value: "cash", disabled }, t("Received in cash")),
        h("button", { value: "transfer", disabled }, t("Received by transfer")),
      ),
      paid && h("button", { type: "button", disabled: state.busy, onclick: unpaid }, t("I have not been paid")),
    ],
  );
}

function retype() {
  draft.doubt = null;
  draft.entry.isUntouched = true;
  redraw();
}

/** @param {RideJson} ride */
function question(ride) {
  const { doubt } = draft;
  if (!doubt) return null;
  const { method, sum, cost } = doubt;
  const title = t("Is this sum right?");
  const onclick = () => act(() => send(ride, { method, amount: sum.amount }));
  const disabled = isOff(`unusual payment ${ride.ride_id} ${sum.amount}`);
  return h(
    "div",
    { key: "unusual", class: "stack", role: "alertdialog", "aria-label": title },
    h("p", { class: "caution" }, h("b", null, title), " ", t("The ride costs {price}.", { price: money(cost) })),
    h("button", { type: "button", onclick: retype }, t("Correct it")),
    h("button", { type: "button", disabled, onclick }, t("Yes, I have received {sum}", { sum: money(sum) })),
  );
}
