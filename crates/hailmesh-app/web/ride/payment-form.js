// The page on which a driver corrects the record of a payment.
import { act } from "../actions.js";
import { correctPayment, openRecord } from "../actions/record.js";
import { isOff } from "../driver/tap-guard.js";
import { money, readMoney } from "../money.js";
import { heading } from "../parts.js";
import { isListed } from "../ride-states.js";
import { t } from "../say.js";
import { leavePage } from "../shell/bar.js";
import { redraw, state } from "../store.js";
import { h } from "../view.js";
import { passengerName } from "./parties.js";
import { priceOf, priceWords } from "./price.js";
import { noRecord, sumField } from "./record.js";

/** @import { Money, PaidJson, ReceivedJson, RideJson } from "../schema.js" */
/** @import { Screen } from "../screen.js" */

/** A payment of more than so many times the ride's cost, or of so many times less, may be a typing error. */
const UNUSUAL_FACTOR = 2;

/** @type {{ visit: unknown, method: PaidJson["method"], sum: Money, cost: Money } | null} what is asked about again */
let doubt = null;

/** @returns {Screen} */
export function paymentScreen() {
  const record = openRecord();
  const title = heading("payment", t("Correct the payment"));
  if (!record) return { bar: leavePage(), page: [title, noRecord()] };
  const { ride, details, payment } = record;
  const { paid } = payment;
  return {
    bar: leavePage(),
    page: [
      title,
      h(
        "p",
        null,
        h("b", { class: "below", dir: "auto" }, passengerName(ride)),
        " ",
        priceWords(priceOf(ride)).line,
        " ",
        paid && h("span", { class: "below" }, t("You have confirmed {sum}.", { sum: money(paid.amount) })),
      ),
      paid && isListed(details, "correct-payment", false)
        ? form(ride, paid)
        : h("p", { role: "status" }, t("You cannot correct this ride now.")),
    ],
  };
}

/** @type {(ride: RideJson, body: ReceivedJson) => Promise<void>} */
async function send(ride, body) {
  await correctPayment(ride, body);
  history.back();
}

/** @type {(ride: RideJson, method: PaidJson["method"], sum: Money) => Promise<void>} */
async function sendIfUsual(ride, method, sum) {
  const [{ sum: cost }, { amount }] = [priceOf(ride), sum];
  const isUnusual = cost && amount && Math.max(amount / cost.amount, cost.amount / amount) > UNUSUAL_FACTOR;
  if (isUnusual) doubt = { visit: history.state, method, sum, cost };
  else await send(ride, { method, amount });
}

/** @type {(ride: RideJson, paid: PaidJson) => unknown} */
function form(ride, { amount: { currency }, method: before }) {
  /** @param {SubmitEvent & { target: HTMLFormElement }} event */
  const onsubmit = event => {
    event.preventDefault();
    const typed = String(new FormData(event.target).get("amount"));
    const method = event.submitter?.getAttribute("value") === "transfer" ? "transfer" : "cash";
    act(async () => sendIfUsual(ride, method, { amount: await readMoney(typed, currency), currency }));
  };
  const unpaid = () => act(() => send(ride, { method: before, amount: 0 }));
  return h(
    "form",
    { key: `payment ${ride.ride_id}`, class: "stack", onsubmit, oninput: retype },
    sumField("amount", t("Received, with any tip"), currency, { required: true }),
    question(ride) ?? [
      h("button", { value: "cash", disabled: state.busy }, t("Received in cash")),
      h("button", { value: "transfer", disabled: state.busy }, t("Received by transfer")),
      h("button", { type: "button", disabled: state.busy, onclick: unpaid }, t("I have not been paid")),
    ],
  );
}

function retype() {
  doubt = null;
  redraw();
}

/** @param {RideJson} ride */
function question(ride) {
  if (!doubt || doubt.visit !== history.state) return null;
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
