// The rider is there: paying, the stars, the receipt.
import { isPaid, leftToPay, toRefund } from "../account.js";
import { act } from "../actions.js";
import { rateRide } from "../actions/record.js";
import { endTrip } from "../actions/rider.js";
import { money } from "../money.js";
import { heading } from "../parts.js";
import { isListed } from "../ride-states.js";
import { denyButton } from "../ride/claim.js";
import { correctionNote, undeliveredNote } from "../ride/correction.js";
import { contactRow, unread } from "../ride/messages.js";
import { carName } from "../ride/parties.js";
import { payPanel } from "../ride/pay.js";
import { billLines, priceOf, priceWords } from "../ride/price.js";
import { disputeNote, problemButton } from "../ride/problem.js";
import { openReceipt } from "../ride/record.js";
import { isSumAsked, settlement } from "../ride/settlement.js";
import { chooseStars, chosenStars, starField } from "../ride/stars.js";
import { t } from "../say.js";
import { state } from "../store.js";
import { h } from "../view.js";

/** @import { PricedRide } from "../ride-states.js" */
/** @import { Money, PaymentJson } from "../schema.js" */
/** @import { Screen } from "../screen.js" */

/**
 * @param {PricedRide} ride
 * @returns {Screen}
 */
export function finishedScreen(ride) {
  const { pickup, drop } = ride;
  const { busy, payment, messages, details } = state;
  const [lead, shown] = headline(ride, payment);
  const { own, others } = settlement(ride, payment, details);
  // A ride is rated once, so that the stars go out when the user has chosen.
  const done = () =>
    act(async () => {
      const stars = chosenStars(ride);
      chooseStars(ride, 0);
      if (stars && isListed(details, "rate")) await rateRide(ride, stars);
      endTrip();
    });
  return {
    mayBeAboard: true,
    role: { class: "sheet tall" },
    things: { pins: [pickup, drop && { ...drop, square: true }].filter(Boolean) },
    scene: "finished",
    points: drop ? [drop] : [],
    sheet: [
      h(
        "div",
        null,
        heading(
          "receipt",
          h("span", { class: "lead" }, lead, " "),
          h("span", { class: "big" }, shown ? money(shown) : priceWords(priceOf(ride)).figure),
        ),
        h("small", null, h("bdi", { class: "unbroken" }, carName(ride.vehicle)), " · ", signed(ride, payment)),
        billLines(ride, details),
      ),
      h("div", { class: "stack" }, own, others, payPanel(ride, state, shown ?? undefined)),
      isListed(details, "rate") && starField(ride, t("The driver gets your stars when you press Done.")),
      h(
        "div",
        { class: "stack" },
        messages && unread(ride, messages) > 0 && contactRow(ride),
        denyButton(ride, details),
        correctionNote(details),
        undeliveredNote(details),
        disputeNote(ride),
      ),
      h(
        "div",
        { class: "row wrap rider-foot" },
        h("button", { class: !isSumAsked(ride, payment, details) && "main", disabled: busy, onclick: done }, t("Done")),
        h("button", { class: "quiet", onclick: () => openReceipt(ride.ride_id) }, t("Receipt")),
        problemButton(ride, "quiet"),
      ),
    ],
  };
}

/**
 * The balance. A rider who has ended the ride alone may have paid already.
 * @type {(ride: PricedRide, payment: PaymentJson | null) => [string, (Money | null)?]} without a sum, the price is shown
 */
function headline(ride, payment) {
  const [{ basis }, account, left] = [priceOf(ride), payment?.account, leftToPay(payment)];
  if (toRefund(payment)) return [t("The driver owes you"), toRefund(payment)];
  if (isPaid(payment)) return account?.refunded ? [t("Settled")] : [t("Paid"), account?.paid];
  if (payment?.paid) return left ? [t("Left to pay"), left] : [t("The ride has ended")];
  if (account?.balance.state === "settled") return [t("Settled")];
  if (ride.cost && state.itinerary?.for_passenger) return [t("The passenger is there. Pay the driver"), left];
  if (ride.cost) return [t("You are there. Pay the driver"), left];
  return [basis === "agreed" ? t("Agreed price") : t("The ride has ended"), basis === "estimate" ? null : left];
}

/**
 * What the ride costs, and who has signed that.
 * @type {(ride: PricedRide, payment: PaymentJson | null) => string}
 */
function signed(ride, payment) {
  const [price, account] = [priceOf(ride), payment?.account];
  if (price.basis === "estimate" && !payment?.paid) return t("The driver has yet to send the taximeter's sum.");
  if (!ride.cost && !payment?.paid)
    return t("If you have paid, nothing is left to do. The driver's receipt comes later.");
  // A paid claim within the agreed fare leaves nothing in dispute.
  if (isPaid(payment) && price.basis === "claim" && !ride.taximeter && !account?.excess)
    return priceWords({ ...price, basis: "agreed", sum: ride.fare }).line;
  if (account?.owed?.signers === "rider") return t("You have signed {price}", { price: money(account.owed.total) });
  // The headline has the signed sum only until a payment or a tip changes it.
  const isSignedSum = account?.owed?.signers === "both" && !payment?.paid && !payment?.tip;
  const isExplained = !ride.taximeter || billLines(ride, state.details);
  return isSignedSum && price.basis === "agreed" && isExplained ? t("Agreed by both of you") : priceWords(price).line;
}
