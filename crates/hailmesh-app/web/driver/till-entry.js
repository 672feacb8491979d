// The sums of the till, and the keypad that makes a bill or a correction of them.
import { act } from "../actions.js";
import { sendBill, sendTaximeterBill } from "../actions/driver.js";
import { proposeCorrection } from "../actions/record.js";
import { refresh } from "../actions/refresh.js";
import { owesSum } from "../actions/unsettled.js";
import { figure, money } from "../money.js";
import { icon } from "../parts.js";
import { isBillDeclined, isListed, isOpen } from "../ride-states.js";
import { costsUser, presentEnding } from "../ride/correction.js";
import { keypad, newEntry, onSubmit, sumField } from "../ride/keypad.js";
import { fromNode, t } from "../say.js";
import { redraw } from "../store.js";
import { h } from "../view.js";

/** @import { Entry } from "../ride/keypad.js" */
/** @import { Message, PaymentJson, RideDetailsJson, RideJson } from "../schema.js" */

/** @typedef {{ ride: RideJson, payment: PaymentJson | null, details: RideDetailsJson | null }} TillRide */

/**
 * @typedef {object} Draft
 * @property {string} basis the ride and the bill that it changes
 * @property {Entry} entry
 * @property {boolean} isShown
 * @property {Message | null} doubt why the node asks about the taximeter's sum again
 */

/** @type {Draft} a toll that is typed at the booth outlasts the rest of the drive */
let draft = { basis: "", entry: newEntry("", {}, ""), isShown: false, doubt: null };

/**
 * Each new bill, refusal or correction begins a new draft with its sums.
 * @param {TillRide} record
 */
function draftOf(record) {
  const { ride } = record;
  const { sum, toll, currency } = presentEnding(record);
  const basis = `${ride.ride_id} ${sum} ${toll} ${isBillDeclined(ride)}`;
  const first = ride.taximeter || !isOpen(ride) ? "sum" : "toll";
  if (draft.basis !== basis)
    draft = { basis, entry: newEntry(currency, { sum, toll }, first), isShown: false, doubt: null };
  return draft;
}

/** @type {(record: TillRide, field: "sum" | "toll") => void} */
export function openKeypad(record, field) {
  Object.assign(draftOf(record), { isShown: true, doubt: null });
  Object.assign(draft.entry, { active: field, isUntouched: true });
  redraw();
}

export function closeKeypad() {
  Object.assign(draft, { isShown: false, doubt: null });
  redraw();
}

/**
 * A declined bill and a ride without a sum leave nothing else to show.
 * @param {TillRide} record
 */
export const mayLeaveKeypad = ({ ride, details }) => !isBillDeclined(ride) && !(details && owesSum({ ride, details }));

/** @param {TillRide} record */
export const isTyping = record => !mayLeaveKeypad(record) || draftOf(record).isShown;

/** @param {TillRide} record */
export const typedToll = record => draftOf(record).entry.amounts.toll;

/** @param {RideJson} ride */
const isFee = ride => !isOpen(ride) && ride.state !== "completed";

/** @param {RideJson} ride */
const sumLabel = ride => (isFee(ride) ? t("Fee") : ride.taximeter ? t("Taximeter") : t("Fare"));

/** @type {(label: string, text: string) => unknown} */
const fixedSum = (label, text) => h("p", { class: "sum-tile" }, h("small", null, label), " ", h("b", null, text));

/**
 * The sum and the toll as they stand. A tap on either opens the keypad.
 * @type {(record: TillRide, disabled: boolean) => unknown}
 */
export function sumButtons(record, disabled) {
  const { ride, details } = record;
  const ending = presentEnding(record);
  const [mayBill, mayCorrect] = ["complete", "correct"].map(action => isListed(details, action, false));
  /** @type {(field: "sum" | "toll", label: string, purpose: string, mayChange: boolean) => unknown} */
  const tile = (field, label, purpose, mayChange) => {
    const text = money({ amount: ending[field], currency: ending.currency });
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

/**
 * @typedef {object} Total
 * @property {number} typed the sum and the toll, minor units
 * @property {number} rounded down to the smallest coin, as the node does it (P9.9)
 * @property {boolean} isBill false for a correction
 * @property {boolean} isExact false if the node may add waiting or a metered fare
 */

/**
 * @param {TillRide} record
 * @returns {Total}
 */
function totalOf(record) {
  const { ride, payment, details } = record;
  const { sum, toll } = draft.entry.amounts;
  const isFirstFixedBill = isOpen(ride) && !ride.total && !ride.taximeter;
  const typed = (isFirstFixedBill ? ((details?.metered_fare ?? ride.fare)?.amount ?? 0) : sum) + toll;
  const keepsFare = Boolean(ride.taximeter) || sum === presentEnding(record).sum;
  return {
    typed,
    rounded: typed - (typed % (payment?.cash_step ?? 1)) || typed,
    isBill: isOpen(ride) && isListed(details, "complete") && keepsFare,
    isExact: !isFirstFixedBill || !(details?.metered || hasPaidWaiting(ride)),
  };
}

/** @param {RideJson} ride */
function hasPaidWaiting({ history, tariff }) {
  const [arrived, boarded] = ["arrived", "in_progress"].map(stage => history.find(one => one.state === stage)?.at);
  return Boolean(tariff?.wait_per_min && Date.parse(boarded ?? "") - Date.parse(arrived ?? "") > tariff.wait_free_ms);
}

/** @type {(record: TillRide, isSure: boolean) => Promise<void>} */
const send = (record, isSure) =>
  act(async () => {
    const [{ ride }, sent, { rounded, isBill }] = [record, draft, totalOf(record)];
    const { sum, toll } = sent.entry.amounts;
    sent.doubt = null;
    if (!isBill) {
      await proposeCorrection(ride, { total: rounded, extra: Math.min(toll, rounded), took_place: !isFee(ride) });
      await refresh();
    } else if (ride.taximeter) sent.doubt = await sendTaximeterBill(ride, toll, { meter: sum, sure: isSure });
    else await sendBill(ride, toll);
    sent.isShown = Boolean(sent.doubt);
  });

/** @type {(record: TillRide, disabled: boolean) => unknown} */
export function entryForm(record, disabled) {
  const { ride, details } = record;
  const { entry, doubt } = draftOf(record);
  const { currency } = entry;
  const total = totalOf(record);
  const before = presentEnding(record);
  const mayChangeSum = ride.taximeter || isListed(details, "correct", false);
  const rounding = total.rounded < total.typed && money({ amount: total.typed, currency });
  const isSame = entry.amounts.sum === before.sum && entry.amounts.toll === before.toll;
  const isIncomplete =
    (ride.taximeter && !isFee(ride) && !entry.amounts.sum) || (!total.isBill && isSame && mayLeaveKeypad(record));
  const isCostly = !total.isBill && costsUser(ride, before.sum + before.toll, total.rounded);
  return h(
    "form",
    { key: "entry", class: "stack", onsubmit: onSubmit(() => send(record, false)) },
    h(
      "div",
      { class: "sum-tiles" },
      mayChangeSum
        ? sumField(entry, "sum", sumLabel(ride))
        : fixedSum(sumLabel(ride), figure({ amount: total.typed - entry.amounts.toll, currency })),
      !isFee(ride) && sumField(entry, "toll", t("Toll or extra")),
    ),
    h("small", null, ride.estimate && t("Estimate: {price}", { price: money(ride.estimate) })),
    doubt
      ? doubtPanel(record, doubt)
      : [
          keypad(entry),
          h(
            "div",
            { class: "drive-foot" },
            h("button", { class: !isCostly && "main", disabled: disabled || isIncomplete }, sendText(total, currency)),
            // It comes and goes below the keys, which must not move.
            h("small", { role: "status" }, rounding && t("Rounded down from {sum}.", { sum: rounding })),
          ),
        ],
  );
}

/** @type {(total: Total, currency: string) => string} */
function sendText({ rounded, isBill, isExact }, currency) {
  const price = money({ amount: rounded, currency });
  if (!isBill) return t("Propose {price}", { price });
  return isExact ? t("Send the bill: {price}", { price }) : t("Send the bill: at least {price}", { price });
}

/** @type {(record: TillRide, doubt: Message) => unknown} */
function doubtPanel(record, doubt) {
  const title = t("Is this sum right?");
  return h(
    "div",
    { key: "unusual", class: "stack", role: "alertdialog", "aria-label": title },
    h("p", { class: "caution" }, h("b", null, title), " ", fromNode(doubt)),
    h("button", { type: "button", class: "main", onclick: () => openKeypad(record, "sum") }, t("Correct it")),
    h("button", { type: "button", onclick: () => send(record, true) }, t("Yes, send the bill")),
  );
}
