// A ride's receipt for people to read and print, and the signed file that proves it.
import { isClaimOpen, leftToPay, movementsOf, toRefund } from "../account.js";
import { act, download } from "../actions.js";
import { saveProof } from "../actions/proof.js";
import { openRecord } from "../actions/record.js";
import { showInCheckout } from "../actions/checkout.js";
import { afterRide } from "../coop/choices.js";
import { money } from "../money.js";
import { heading } from "../parts.js";
import { isListed, isOpen } from "../ride-states.js";
import { looksOf } from "../safety/share.js";
import { date, fromNode, hour, span, t, way } from "../say.js";
import { leavePage } from "../shell/bar.js";
import { state } from "../store.js";
import { h } from "../view.js";
import { accountWords, movementName } from "./balance.js";
import { takesPayment } from "./collect.js";
import { correctionNote, undeliveredNote } from "./correction.js";
import { contactRow } from "./messages.js";
import { leaveRefundButton, payPanel, refundButton } from "./pay.js";
import { priceOf, unknownEnding } from "./price.js";
import { problemButton } from "./problem.js";
import { noRecord } from "./record.js";
import { isSumAsked, settlement } from "./settlement.js";
import { ratingForm } from "./stars.js";
import { waypointName } from "./stops.js";

/** @import { RideRecord } from "../actions/record.js" */
/** @import { Money, PaymentJson, RideDetailsJson, RideJson } from "../schema.js" */

/**
 * @param {RideJson} ride
 * @returns {string} how the ride stands; empty for a completed one
 */
export function outcome(ride) {
  if (ride.state === "completed") return "";
  if (isOpen(ride)) return t("Under way");
  if (ride.state === "unknown") return t("Ending unknown");
  if (ride.cancelled_by === "rider") return t("Cancelled by the rider");
  if (ride.cancelled_by === "driver") return t("Cancelled by the driver");
  if (ride.corrected) return t("Did not take place");
  return ride.state === "no_show" ? t("Did not meet") : t("Not completed");
}

/**
 * A booked ride is agreed long before it begins.
 * @param {RideRecord} record
 * @returns {number} ms since 1970
 */
export const timeOf = ({ ride, itinerary }) => Date.parse(itinerary.pickup_at ?? "") || ride.created_ms;

export function receiptScreen() {
  const record = openRecord();
  const title = heading("receipt", t("Receipt"));
  if (!record) return { bar: leavePage(), page: [title, noRecord()] };
  const { ride, messages, payment, details, itinerary } = record;
  const isUnpaid = Boolean(leftToPay(payment));
  const mayCollect = ride.role === "driver" && isUnpaid && takesPayment(ride, details);
  const mayRefund = Boolean(toRefund(payment)) && isListed(details, "refund", false);
  const driver = !isOpen(ride) && afterRide(ride);
  const { own, others } = settlement(ride, payment, details, true);
  const hasNextStep = isSumAsked(ride, payment, details) || mayCollect || mayRefund;
  const saveChange = () => download(`/v1/rides/${ride.ride_id}/change-proof`, `${ride.name ?? "ride"}.receipt.change`);
  const mayTalk = messages.items.length > 0 || (messages.supported && messages.left > 0);
  return {
    bar: leavePage(),
    page: [
      title,
      h(
        "div",
        { class: "stack unprinted" },
        own,
        others,
        correctionNote(details),
        undeliveredNote(details),
        mayTalk && contactRow(ride, messages),
        mayCollect && h("button", { key: "collect", onclick: () => showInCheckout(record) }, t("Collect the fare")),
        mayRefund && h("button", { key: "refund", onclick: () => showInCheckout(record) }, t("Give money back")),
        !isUnpaid && refundButton(ride, record),
        leaveRefundButton(ride, payment, isListed(details, "tip", false)),
        isUnpaid &&
          ride.role === "rider" &&
          h("details", { key: "pay" }, h("summary", null, t("How to pay")), payPanel(ride, record)),
        !isOpen(ride) && problemButton(ride),
      ),
      paper(record),
      h("div", { class: "stack unprinted" }, ratingForm(ride, details)),
      driver && h("div", { key: "driver", class: "card unprinted" }, driver),
      h(
        "div",
        { class: "stack unprinted" },
        h("button", { class: !hasNextStep && "main", onclick: () => print() }, t("Print or save as PDF")),
        ride.has_receipt && [
          h("button", { disabled: state.busy, onclick: () => saveProof(record) }, t("Save receipt as proof")),
          h("small", null, t("The saved file holds the signatures, and is your proof. A printout is not.")),
        ],
        // The proof has the change too. This file goes beside a receipt that was saved alone.
        itinerary.has_proof && h("button", { class: "quiet", onclick: () => act(saveChange) }, t("Save change file")),
      ),
    ],
  };
}

/** @type {(name: string, value: unknown, kind?: string) => unknown} */
const line = (name, value, kind) =>
  value ? h("div", { class: kind }, h("dt", null, name), " ", h("dd", null, h("bdi", null, value))) : null;

/** @param {RideRecord} record */
function paper(record) {
  const { ride, payment, details, itinerary, from, to } = record;
  const { vehicle } = ride;
  const stops = [...(itinerary.earlier_stops ?? []), ...itinerary.via];
  const declined = details.declined_bills ?? details.settled;
  const objections = (ride.disputes ?? [])
    .filter(one => one.text && !(declined.length && one.message?.code === "bill_declined"))
    .map(one =>
      line(one.by === "rider" ? t("The rider says") : t("The driver says"), fromNode(one.message ?? one.text)),
    );
  const refusals = [
    ...declined.map(bill => t("A bill of {price} was declined.", { price: money(bill) })),
    ...(details.settled.length ? [t("That is settled.")] : []),
  ];
  return h(
    "article",
    { class: "card paper", "aria-label": t("Receipt") },
    h("div", null, h("h2", null, h("bdi", null, state.coop?.name ?? "Hailmesh")), h("p", null, outcome(ride))),
    h(
      "dl",
      null,
      line(t("Date"), `${date(timeOf(record))}, ${hour(timeOf(record))}`),
      line(t("From"), from),
      line(t("Stops"), stops.map(waypointName).join(" · ") || itinerary.stops),
      line(t("To"), to),
      line(t("Distance"), details.dist_m && way(details.dist_m)),
      line(t("Duration"), typeof details.duration_ms === "number" && span(details.duration_ms)),
      line(t("Tariff"), ride.period),
      line(t("Vehicle"), looksOf(vehicle)),
      line(t("Plate"), vehicle?.plate),
      line(t("Reference"), ride.name),
    ),
    h("dl", null, sums(ride, payment, details)),
    h("p", { class: "balance", role: "status" }, accountWords(payment.account, ride.role)),
    h("p", { class: "soft" }, signers(ride, payment, details), " ", howPaid(payment)),
    hasUnsignedParts(details) && h("p", { class: "soft" }, t("The parts of the bill are the driver's word.")),
    itinerary.has_proof && h("p", { class: "soft" }, t("Both agreed to a change of the route on the way.")),
    refusals.length > 0 && h("p", { class: "soft" }, refusals.join(" ")),
    objections.length > 0 && h("dl", null, objections),
    h(
      "dl",
      { class: "keys" },
      line(t("Agreement"), ride.agreement),
      line(ride.role === "driver" ? t("The rider's key") : t("The driver's key"), ride.counterparty),
    ),
  );
}

/** @type {(ride: RideJson, payment: PaymentJson, details: RideDetailsJson) => unknown} */
function sums(ride, payment, details) {
  const { cost, estimate } = ride;
  const { tip, payee, account } = payment;
  const movements = movementsOf(payment);
  const isLowered = priceOf(ride).basis === "discount";
  const replacement = isLowered ? account?.owed : details.correction?.signed;
  const isTransferred = movements.some(one => one.kind === "payment" && one.method === "transfer");
  return [
    line(t("Estimate"), estimate && money(estimate)),
    replacement ? correctedParts(replacement, account?.owed?.fare, isLowered) : billedParts(ride, details),
    line(t("Total"), cost && money(cost), "total"),
    line(t("Tip, on top"), tip?.amount && money(tip)),
    claimLines(ride, payment, details),
    movements.map(one => line(movementName(one), money(one.sum))),
    isTransferred && line(t("Payee"), [payee?.name, payee?.account].filter(Boolean).join(" · ")),
  ];
}

/**
 * A correction or a lower sum replaces the agreed price, and the bill with all its parts.
 * @type {(ending: { took_place: boolean, extras: Money }, fare: Money | undefined, isLowered: boolean) => unknown}
 */
function correctedParts({ took_place: tookPlace, extras }, fare, isLowered) {
  const corrected = tookPlace ? t("Corrected fare") : t("Corrected fee");
  return [
    line(isLowered ? t("Lowered by the driver") : corrected, fare && money(fare)),
    line(t("Toll or extra"), extras.amount && money(extras)),
  ];
}

/** @type {(ride: RideJson, details: RideDetailsJson) => unknown} */
function billedParts({ state: stage, fare, cost, taximeter }, details) {
  const bill = details.bill ?? details.unsigned_bill;
  const isItemized = bill && (taximeter || hasParts(bill));
  const isPlainFare = stage === "completed" && cost && bill && !isItemized;
  // The total follows, so items that add up to it need no sum of their own.
  const needsName = cost?.amount && !(isItemized && details.bill);
  return [
    line(t("Taximeter"), taximeter && bill && money(bill.ride)),
    line(t("Agreed price"), !taximeter && fare && !isPlainFare && money(bill?.ride ?? fare)),
    line(t("Waiting"), bill?.waiting.amount && money(bill.waiting)),
    line(t("Toll or extra"), bill?.extra.amount && money(bill.extra)),
    line(t("Discount"), bill?.discount.amount && `−${money(bill.discount)}`),
    needsName ? line(stage === "completed" ? t("Fare") : t("Fee"), money(cost)) : null,
  ];
}

/**
 * What only the driver has signed. Once that is paid, it is listed unless the lines above it name the same sum.
 * @type {(ride: RideJson, payment: PaymentJson, details: RideDetailsJson) => unknown}
 */
function claimLines(ride, payment, details) {
  const { claimed, fare, taximeter } = ride;
  if (!claimed?.amount) return null;
  const isUnpaid = isClaimOpen(ride, payment);
  if (!isUnpaid && (details.unsigned_bill || (!taximeter && claimed.amount === fare?.amount))) return null;
  const extras = payment.account?.proposals.find(sum => sum.signers === "driver")?.extras;
  return [
    line(isUnpaid ? t("Claimed, not agreed") : t("Sum by the driver's word"), money(claimed)),
    line(t("Toll or extra in that sum"), extras?.amount && money(extras)),
  ];
}

/** @param {import("../schema.js").BillJson} bill */
const hasParts = ({ waiting, extra, discount }) => [waiting, extra, discount].some(part => part.amount);

/** @param {RideDetailsJson} details */
const hasUnsignedParts = ({ unsigned_bill: bill, correction }) =>
  Boolean(bill && !correction?.signed && hasParts(bill));

/** @type {(ride: RideJson, payment: PaymentJson, details: RideDetailsJson) => string} */
function signers(ride, payment, { correction }) {
  const [{ state: stage, cost, claimed, taximeter }, owed] = [ride, payment.account?.owed];
  if (stage === "unknown") return unknownEnding();
  if (owed?.basis === "discount") return t("The rider has signed a higher sum, and the driver has lowered it.");
  if (correction?.signed?.by_coop) return t("The co-op and the driver have both signed a correction of this ride.");
  if (correction?.signed) return t("Rider and driver have both signed a correction of this ride.");
  if (claimed?.amount && (isClaimOpen(ride, payment) || cost?.amount))
    return t("Only the driver has signed the claim. The rider has not agreed to it.");
  if (taximeter && !cost?.amount) return t("Rider and driver signed the estimate, but no bill.");
  const isRidersWord = stage === "completed" && owed?.signers === "rider";
  if (isRidersWord || (!cost && (payment.paid || stage === "completed")))
    return t("Rider and driver signed the agreed price, but no final bill.");
  if (!cost?.amount) return t("Rider and driver signed the agreed price. Nothing is due.");
  return stage === "completed" ? t("Rider and driver have both signed the fare.") : t("The rider has signed the fee.");
}

/** @param {PaymentJson} payment */
function howPaid(payment) {
  const { paid } = payment;
  if (!paid) return leftToPay(payment) ? t("The driver has not confirmed a payment.") : "";
  const at = Date.parse(paid.at);
  const when = { date: date(at), time: hour(at) };
  const refunds = movementsOf(payment).filter(one => one.kind === "refund");
  return [
    ["transfer", "card"].includes(paid.method)
      ? t("The driver confirmed the payment on {date} at {time}. That is the driver's word, not the bank's.", when)
      : t("The driver confirmed the payment on {date} at {time}.", when),
    ...refunds.map(({ signers: signedBy, sum }) =>
      signedBy === "both"
        ? t("The rider has confirmed the refund of {sum}.", { sum: money(sum) })
        : t("The refund of {sum} is only the driver's word.", { sum: money(sum) }),
    ),
  ].join(" ");
}
