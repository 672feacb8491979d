// The sums of the checkout, and the keypad that makes a bill or a correction of them.
import { sendBill } from "../actions/driver.js";
import { proposeCorrection } from "../actions/record.js";
import { refresh } from "../actions/refresh.js";
import { keepToll, keptToll } from "../actions/tolls.js";
import { billTotal, correctionTotal } from "../actions/totals.js";
import { owesSum } from "../actions/unsettled.js";
import { actOnSum } from "../actions/unusual.js";
import { figure, money } from "../money.js";
import { icon } from "../parts.js";
import { isBillDeclined, isListed, isOpen } from "../ride-states.js";
import { presentEnding } from "../ride/correction.js";
import { keypad, newEntry, onSubmit, sumField, totalNote } from "../ride/keypad.js";
import { t } from "../say.js";
import { redraw } from "../store.js";
import { h } from "../view.js";

/** @import { Entry } from "../ride/keypad.js" */
/** @import { PaymentJson, RideDetailsJson, RideJson } from "../schema.js" */

/** @typedef {{ ride: RideJson, payment: PaymentJson | null, details: RideDetailsJson | null }} CheckoutRide */

/**
 * @typedef {object} Draft
 * @property {string} basis the ride and the bill that it changes
 * @property {Entry} entry
 * @property {boolean} isShown
 * @property {boolean} isAtBooth whether only a toll is typed, and the ride goes on
 */

/** @type {Draft} */
let draft = { basis: "", entry: newEntry("", {}, ""), isShown: false, isAtBooth: false };

/**
 * Each new bill, refusal or correction begins a new draft with its sums. The first has the toll of the booth.
 * @param {CheckoutRide} record
 */
function draftOf({ ride }) {
  const [id, { sum, toll, currency }] = [ride.ride_id, presentEnding(ride)];
  const basis = `${id} ${sum} ${toll} ${isBillDeclined(ride)}`;
  if (draft.basis === basis) return draft;
  const isUnbilled = !ride.total && !isFee(ride);
  const amounts = { sum, toll: toll || (isUnbilled ? keptToll(id) : 0) };
  const entry = newEntry(currency, amounts, ride.taximeter || !isOpen(ride) ? "sum" : "toll");
  if (isUnbilled) entry.onchange = () => keepToll(id, amounts.toll);
  return (draft = { basis, entry, isShown: false, isAtBooth: false });
}

/** @type {(record: CheckoutRide, field: "sum" | "toll") => void} */
export function openKeypad(record, field) {
  const isAtBooth = field === "toll" && isOpen(record.ride) && !record.ride.total;
  Object.assign(draftOf(record), { isShown: true, isAtBooth });
  Object.assign(draft.entry, { active: field, isUntouched: true });
  redraw();
}

export function closeKeypad() {
  Object.assign(draft, { isShown: false, isAtBooth: false });
  redraw();
}

/** @param {CheckoutRide} record */
export const isAtBooth = record => draftOf(record).isAtBooth && isOpen(record.ride);

/**
 * A declined bill and a ride without a sum leave nothing else to show.
 * @param {CheckoutRide} record
 */
export const mayLeaveKeypad = ({ ride, details }) => !isBillDeclined(ride) && !(details && owesSum({ ride, details }));

/** @param {CheckoutRide} record */
export const isTyping = record => !mayLeaveKeypad(record) || draftOf(record).isShown;

/** @param {CheckoutRide} record */
export const typedToll = record => draftOf(record).entry.amounts.toll;

/** @param {RideJson} ride */
const isFee = ride => !isOpen(ride) && ride.state !== "completed";

/** @param {RideJson} ride */
const sumLabel = ride => (isFee(ride) ? t("Fee") : ride.taximeter ? t("Taximeter") : t("Fare"));

/** @type {(label: string, text: string) => unknown} */
const fixedSum = (label, text) => h("p", { class: "sum-tile" }, h("small", null, label), " ", h("b", null, text));

/**
 * The sum and the toll as they stand. A tap on either opens the keypad.
 * @type {(record: CheckoutRide, disabled: boolean) => unknown}
 */
export function sumButtons(record, disabled) {
  const { ride, details } = record;
  const ending = presentEnding(ride);
  const [mayBill, mayCorrect] = ["complete", "correct"].map(action => isListed(details, action, false));
  /** @type {(field: "sum" | "toll", label: string, purpose: string, mayChange: boolean) => unknown} */
  const tile = (field, label, purpose, mayChange) => {
    const text = ending.total ? money({ amount: ending[field], currency: ending.currency }) : "–";
    if (!mayChange) return fixedSum(label, text);
    const onclick = () => openKeypad(record, field);
    const props = { class: "sum-tile", "aria-label": `${purpose}: ${label} ${text}`, disabled, onclick };
    return h("button", props, h("small", null, label), h("b", null, text), icon("edit"));
  };
  return h(
    "div",
    { key: "sums", class: "sum-tiles" },
    tile("sum", sumLabel(ride), t("Correct the sum"), mayCorrect || (mayBill && Boolean(ride.taximeter))),
    !isFee(ride) && tile("toll", t("Toll or extra"), t("Correct the toll"), mayCorrect || mayBill),
  );
}

/** @type {(record: CheckoutRide, disabled: boolean) => unknown} */
export function entryForm(record, disabled) {
  const { ride, details } = record;
  const { entry } = draftOf(record);
  if (isAtBooth(record)) return boothForm(entry);
  const [{ currency }, { sum, toll }, before] = [entry, entry.amounts, presentEnding(ride)];
  const isBill = isOpen(ride) && isListed(details, "complete") && (Boolean(ride.taximeter) || sum === before.sum);
  const meter = ride.taximeter ? sum : undefined;
  const lacksReading = meter === 0 && !isFee(ride);
  const preview =
    isBill && !lacksReading
      ? billTotal(ride, { meter, extra: toll })
      : correctionTotal({ currency, fare: sum, extra: toll });
  const total = preview.sums?.total;
  const isSame = sum === before.sum && toll === before.toll;
  const isIncomplete = !total || lacksReading || (!isBill && isSame && mayLeaveKeypad(record));
  const send = () => total && sendEntry(record, isBill, total.amount);
  const price = total ? money(total) : "…";
  return h(
    "form",
    { key: "entry", class: "stack", onsubmit: onSubmit(send) },
    h(
      "div",
      { class: "sum-tiles" },
      ride.taximeter || isListed(details, "correct", false)
        ? sumField(entry, "sum", sumLabel(ride))
        : fixedSum(sumLabel(ride), figure({ amount: sum, currency })),
      !isFee(ride) && sumField(entry, "toll", t("Toll or extra")),
    ),
    h("small", null, ride.estimate && t("Estimate: {price}", { price: money(ride.estimate) })),
    keypad(entry),
    h(
      "div",
      { class: "drive-foot" },
      // A correction may cost the driver money, so its button is not the prominent one.
      h(
        "button",
        { class: isBill ? "main" : "large", disabled: disabled || isIncomplete },
        isBill ? t("Send the bill: {price}", { price }) : t("Propose {price}", { price }),
      ),
      totalNote(preview),
    ),
  );
}

/** @type {(record: CheckoutRide, isBill: boolean, total: number) => Promise<void>} the total is that of the node */
function sendEntry({ ride }, isBill, total) {
  const [sent, { sum, toll }] = [draft, draft.entry.amounts];
  sent.entry.isUntouched = true;
  return actOnSum(async sure => {
    if (isBill) await sendBill(ride, toll, { meter: ride.taximeter ? sum : undefined, sure });
    else {
      await proposeCorrection(ride, { total, extra: toll, took_place: !isFee(ride), sure });
      keepToll(ride.ride_id, 0);
      await refresh();
    }
    sent.isShown = false;
  });
}

/**
 * Keeping a toll sends nothing, so it need not wait for the node.
 * @param {Entry} entry
 */
const boothForm = entry =>
  h(
    "form",
    { key: "booth", class: "stack", onsubmit: onSubmit(closeKeypad) },
    h("div", { class: "sum-tiles" }, sumField(entry, "toll", t("Toll or extra"))),
    h("small", null, t("It is added to the bill when you finish the ride.")),
    keypad(entry),
    h("div", { class: "drive-foot" }, h("button", { class: "main" }, t("Keep it for the bill"))),
  );
