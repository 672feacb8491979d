// How the driver is paid: the sum in cash, the bank's code for the rider to scan, and Received.
import { act } from "../actions.js";
import { confirmPayment } from "../actions/record.js";
import { refresh } from "../actions/refresh.js";
import { collect, unpaidRides } from "../actions/unpaid.js";
import { money } from "../money.js";
import { isListed, isOpen } from "../ride-states.js";
import { t } from "../say.js";
import { state } from "../store.js";
import { h } from "../view.js";
import { payeeLines, qrCode } from "./bank.js";
import { passengerName } from "./parties.js";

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
  const [newest, ...older] = unpaidRides();
  if (!newest) return null;
  const text = t("{price} to collect", { price: money(newest.due) });
  const more = older.length > 0 && t("{n, plural, one {# more fare} other {# more fares}}", { n: older.length });
  return strip("unpaid", newest.ride, text, () => collect(newest.ride.ride_id), more);
}

/**
 * For a passenger who hands over a bill's whole sum, while the phone that has to agree to its toll sleeps.
 * @type {(ride: RideJson, disabled: boolean) => unknown}
 */
export function tollInCash(ride, disabled) {
  const { total } = ride;
  if (!total) return null;
  const onclick = () => act(() => confirmPayment(ride, { method: "cash", amount: total.amount }));
  return h("button", { disabled, onclick }, t("Received {price} in cash, with the toll", { price: money(total) }));
}

/**
 * An open ride ends with its payment.
 * @type {(ride: RideJson, details: RideDetailsJson | null) => boolean}
 */
export const takesPayment = (ride, details) => isListed(details, isOpen(ride) ? "end" : "paid");

/** @type {(ride: RideJson, payment: PaymentJson, details: RideDetailsJson | null, disabled?: boolean) => unknown} */
export function collectPanel(ride, { total, tip, due, cash, payee, paid }, details, disabled = state.busy) {
  if (paid || !due?.amount || !takesPayment(ride, details)) return null;
  const inCash = cash?.amount ? cash : due;
  /**
   * The amount is the one on the screen: a tip may arrive while the driver taps.
   * @type {(method: PaidJson["method"], sum: Money, name: string, text: string, ...more: unknown[]) => unknown}
   */
  const way = (method, sum, name, text, ...more) => {
    const onclick = () => act(() => confirmPayment(ride, { method, amount: sum.amount }));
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
  const rounded = inCash.amount < due.amount && h("small", null, t("Rounded down from {sum}.", { sum: money(due) }));
  // The line is there without a tip too, so that no button moves under the driver's finger.
  const fare = money(total ?? due);
  const isSigned = total && !details?.correction?.proposed;
  const parts = tip?.amount ? t("{fare} and a tip of {tip}", { fare, tip: money(tip) }) : t("Total: {fare}", { fare });
  const waiting =
    details?.bill?.waiting.amount && t("Of that, {price} is for waiting.", { price: money(details.bill.waiting) });
  const remark = details?.correction?.signed ? t("That sum was corrected.") : waiting || null;
  return h(
    "div",
    { class: "collect" },
    h(
      "p",
      { role: "status" },
      h("b", null, isSigned ? parts : t("You claim {price}, not agreed by the rider.", { price: money(due) })),
      isSigned && remark && h("small", null, " ", remark),
    ),
    way("cash", inCash, t("In cash"), t("Received in cash"), rounded),
    code && way("transfer", due, t("By transfer"), t("Received by transfer"), code),
    !total && (ride.total?.amount ?? 0) > due.amount && tollInCash(ride, disabled),
    h("small", null, t("Confirm only once you have the money.")),
    payee && h("small", null, t("Look in your bank's app first: Hailmesh cannot see your account.")),
  );
}
