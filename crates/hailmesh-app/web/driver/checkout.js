// The checkout: a ride's sum, toll and total, their correction and the payment, on one screen.
import { isPaid, movementsOf, toRefund } from "../account.js";
import { act, openPage } from "../actions.js";
import { isCutOff } from "../actions/connection.js";
import { endUnsigned, sendBill } from "../actions/driver.js";
import { metresShortOf } from "../actions/guidance.js";
import { whyLost } from "../actions/notices.js";
import { putOffBill } from "../actions/plan.js";
import { isDeskRide, openRidePage } from "../actions/record.js";
import { refresh } from "../actions/refresh.js";
import { collect } from "../actions/unpaid.js";
import { money } from "../money.js";
import { heading } from "../parts.js";
import { isBillDeclined, isListed, isOpen, isUnderWay } from "../ride-states.js";
import { accountWords, how, movementRows, tipNote } from "../ride/balance.js";
import { collectPanel, refundPanel, tollInCash } from "../ride/collect.js";
import { correctionPanel, presentEnding } from "../ride/correction.js";
import { contactRow, unread } from "../ride/messages.js";
import { passengerName } from "../ride/parties.js";
import { problemButton } from "../ride/problem.js";
import { ratingForm } from "../ride/stars.js";
import { t } from "../say.js";
import { state } from "../store.js";
import { h } from "../view.js";
import { lateCodeForm } from "./code-form.js";
import { ownCar } from "./on-map.js";
import { cancelButton, declinedBill, driveOn, endAlone, place, riderTroubles } from "./pieces.js";
import { requestStrip } from "./request.js";
import { isOff } from "./tap-guard.js";
import { closeKeypad, entryForm, isAtBooth, isTyping, mayLeaveKeypad, sumButtons } from "./checkout-entry.js";

/** @import { RideJson } from "../schema.js" */
/** @import { Screen } from "../screen.js" */
/** @import { CheckoutRide } from "./checkout-entry.js" */

/**
 * @param {CheckoutRide} record
 * @returns {Screen}
 */
export function checkoutScreen(record) {
  const { ride, payment, details } = record;
  const isPresent = state.ride?.ride_id === ride.ride_id;
  const next = isPresent ? state.nextRide : state.ride;
  const request = next?.state === "requested" ? next : null;
  const typing = isTyping(record);
  // A request appears below the checkout's buttons and moves none of them, so it does not start their tap guard again.
  const moment = [typing, ride.total, details?.correction?.asked, payment?.rest, payment?.account?.balance];
  const disabled = isOff(`checkout ${ride.ride_id} ${JSON.stringify(moment)}`);
  const hasUnread = isPresent && state.messages && unread(ride, state.messages) > 0;
  const title = titleOf(record);
  return {
    mayBeAboard: true,
    things: { cars: ownCar() },
    onback: typing && mayLeaveKeypad(record) ? closeKeypad : undefined,
    role: { class: "sheet checkout" },
    sheet: [
      h("div", { class: "stack" }, isOpen(ride) && riderTroubles(ride)),
      h(
        "div",
        { class: "row ends titled" },
        h("div", { class: "wide" }, heading(title, title), h("small", { dir: "auto" }, passengerName(ride))),
        wayOut(record, next, disabled),
      ),
      typing
        ? entryForm(record, disabled)
        : h(
            "div",
            { key: "billed", class: "stack" },
            correctionPanel(ride, details, disabled),
            hasUnread && contactRow(ride),
            sumButtons(record, disabled),
            isPaid(payment) ? paidPart(record, next, disabled) : unpaidPart(record, next, disabled),
            !isOpen(ride) && problemButton(ride, "quiet"),
          ),
      request?.wanted ? requestStrip(request, request.wanted) : lossNote(next),
    ],
    more: [
      isPresent && !hasUnread && contactRow(ride),
      !isPaid(payment) && ratingForm(ride, details),
      isOpen(ride) && [lateCodeForm(ride), h("div", { class: "buttons" }, endAlone(ride), cancelButton(ride))],
      isOpen(ride) && problemButton(ride),
      !payment?.payee &&
        h("button", { class: "quiet", onclick: () => openPage("payee") }, t("Add your bank's code for later rides")),
    ],
  };
}

/**
 * The agreed fare is owed without a further signature; a toll is not.
 * @param {CheckoutRide} record
 */
const awaitsSignature = record => isOpen(record.ride) && (!record.payment || presentEnding(record.ride).toll > 0);

/** @param {CheckoutRide} record */
function titleOf(record) {
  const { ride, payment } = record;
  if (isBillDeclined(ride)) return declinedBill(ride);
  if (isAtBooth(record)) return t("Add a toll or an extra");
  if (isTyping(record)) {
    if (ride.total || ride.cost || ride.claimed) return t("Correct the sum");
    return ride.taximeter ? t("What does the taximeter show?") : t("What does this ride cost?");
  }
  if (payment?.paid) return accountWords(payment.account, ride.role);
  if (ride.total && awaitsSignature(record)) return t("You asked for {price}", { price: money(ride.total) });
  return isOpen(ride) || ride.state === "completed" ? t("Collect the fare") : t("Collect the fee");
}

/** @param {RideJson | null} next */
function lossNote(next) {
  const isLost = next && next.history.some(one => one.state === "firm") && whyLost(next);
  return Boolean(isLost) && h("p", { class: "drive-warning", role: "status" }, t("Your next ride is cancelled"));
}

/** @type {(record: CheckoutRide, next: RideJson | null, disabled: boolean) => unknown} */
function wayOut(record, next, disabled) {
  const { ride, payment } = record;
  if (isBillDeclined(ride)) return driveOn(ride);
  if (isTyping(record) && mayLeaveKeypad(record)) return h("button", { key: "back", onclick: closeKeypad }, t("Back"));
  if (isPaid(payment) || awaitsSignature(record)) return null;
  return h("button", { key: "later", disabled, onclick: () => act(() => leave(ride, next)) }, t("Later"));
}

/**
 * An open bill waits in the background if there is a next rider. Otherwise its ride ends, so that the car is free.
 * @type {(ride: RideJson, next: RideJson | null) => Promise<void>}
 */
async function leave(ride, next) {
  if (!isOpen(ride)) return collect(null);
  if (isUnderWay(next)) putOffBill(ride.ride_id);
  else await endUnsigned(ride);
  await refresh();
  collect(null);
}

/** @type {(record: CheckoutRide, next: RideJson | null, disabled: boolean) => unknown} */
function unpaidPart(record, next, disabled) {
  const { ride, payment, details } = record;
  if (!payment || awaitsSignature(record)) return tollPart(record, next, disabled);
  const billed = isOpen(ride) ? { ...payment, total: ride.total, due: ride.total, rest: ride.total } : payment;
  // The node ends a ride some minutes after an unsigned bill, even if the rider is still on board.
  const isEarly = (isOpen(ride) || ride.state === "completed") && !ride.cost && metresShortOf(ride.drop) > 0;
  return [
    toRefund(payment) ? refundPanel(ride, payment, details, disabled) : collectPanel(ride, billed, details, disabled),
    correctPaymentButton(record, disabled),
    isOpen(ride) && h("small", { role: "status" }, t("The rider has not agreed yet. You need not wait for that.")),
    isUnderWay(next) && h("p", { class: "confirmed", role: "status" }, t("You have a new ride")),
    driveOn(ride),
    isEarly && place(ride.drop, state.ride?.ride_id === ride.ride_id ? state.messages?.drop : null),
  ];
}

/** @type {(record: CheckoutRide, next: RideJson | null, disabled: boolean) => unknown} */
function tollPart(record, next, disabled) {
  const { ride, details } = record;
  const { toll, currency } = presentEnding(ride);
  const [isDesk, price] = [isDeskRide(ride), money({ amount: toll, currency })];
  const waiting = isDesk ? t("Waiting for the co-op's desk to agree…") : t("Waiting for the rider to agree…");
  const why = isDesk
    ? t("The desk has to agree to the toll of {price}. The passenger cannot.", { price })
    : t("The toll of {price} needs a tap on the rider’s phone.", { price });
  return [
    h("p", { role: "status" }, h("b", { class: "below" }, isCutOff() ? t("Waiting for a connection…") : waiting)),
    toll > 0 && h("small", null, why),
    ride.silent && isListed(details, "end") && tollInCash(ride, ride.total, disabled),
    toll > 0 &&
      isListed(details, "complete") &&
      h("button", { disabled, onclick: () => act(() => sendBill(ride, 0)) }, t("Send the bill without the toll")),
    driveOn(ride),
    isUnderWay(next) &&
      h("button", { disabled, onclick: () => act(() => leave(ride, next)) }, t("Go to the next rider")),
  ];
}

/** @type {(record: CheckoutRide, next: RideJson | null, disabled: boolean) => unknown} */
function paidPart(record, next, disabled) {
  const { ride, payment, details } = record;
  const movements = movementsOf(payment);
  const [{ method, sum }] = movements;
  const done = { class: details?.correction?.asked ? "large" : "main", disabled, onclick: () => collect(null) };
  return [
    h(
      "div",
      { class: "confirmed", role: "status" },
      movements.length > 1
        ? movementRows(movements)
        : [t("Paid {how}", how(method)), " ", h("span", { class: "big" }, money(sum))],
      tipNote(payment?.account),
    ),
    correctPaymentButton(record, disabled),
    ratingForm(ride, details),
    h("button", done, isUnderWay(next) ? t("Go to the next rider") : t("Done")),
  ];
}

/** @type {(record: CheckoutRide, disabled: boolean) => unknown} */
function correctPaymentButton({ ride, details }, disabled) {
  const onclick = () => openRidePage("payment", ride.ride_id, { kind: "payment", isCorrection: true });
  return isListed(details, "correct-payment", false) && h("button", { disabled, onclick }, t("Correct the payment"));
}
