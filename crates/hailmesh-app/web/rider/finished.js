// The rider is there: paying, the stars, the receipt.
import { act } from "../actions.js";
import { rateRide } from "../actions/record.js";
import { endTrip } from "../actions/rider.js";
import { money } from "../money.js";
import { heading } from "../parts.js";
import { isListed } from "../ride-states.js";
import { denyButton } from "../ride/claim.js";
import { undeliveredNote } from "../ride/correction.js";
import { contactRow, unread } from "../ride/messages.js";
import { carName } from "../ride/parties.js";
import { payPanel } from "../ride/pay.js";
import { billLines, priceOf, priceWords } from "../ride/price.js";
import { disputeNote, problemButton } from "../ride/problem.js";
import { openReceipt } from "../ride/record.js";
import { isSumAsked, settlement } from "../ride/settlement.js";
import { starField } from "../ride/stars.js";
import { t } from "../say.js";
import { setTrip, state, trip } from "../store.js";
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
  const price = priceOf(ride);
  const shown = payment?.paid?.amount ?? (price.basis === "estimate" ? undefined : (payment?.due ?? undefined));
  const { own, others } = settlement(ride, payment, details);
  // A ride is rated once, so that the stars go out when the user has chosen.
  const done = () =>
    act(async () => {
      const { stars } = trip;
      trip.stars = 0;
      if (stars) await rateRide(ride, stars);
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
          h("span", { class: "lead" }, lead(ride, payment), " "),
          h("span", { class: "big" }, shown ? money(shown) : priceWords(price).figure),
        ),
        h("small", null, h("bdi", { class: "unbroken" }, carName(ride.vehicle)), " · ", signed(ride, payment, shown)),
        billLines(ride, details),
      ),
      h("div", { class: "stack" }, own, others, payPanel(ride, state, shown)),
      isListed(details, "rate") &&
        starField(trip.stars, stars => setTrip({ stars }), t("The driver gets your stars when you press Done.")),
      h(
        "div",
        { class: "stack" },
        messages && unread(ride, messages) > 0 && contactRow(ride),
        denyButton(ride, details),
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
 * A rider who has ended the ride alone may have paid already.
 * @type {(ride: PricedRide, payment: PaymentJson | null) => string}
 */
function lead(ride, payment) {
  if (payment?.paid) return t("Paid");
  if (ride.cost) return t("You are there. Pay the driver");
  return priceOf(ride).basis === "agreed" ? t("Agreed price") : t("The ride has ended");
}

/**
 * @param {PricedRide} ride
 * @param {PaymentJson | null} payment
 * @param {Money | undefined} shown with a tip, or rounded for cash
 */
function signed(ride, payment, shown) {
  const price = priceOf(ride);
  if (price.basis === "estimate" && !payment?.paid) return t("The driver has yet to send the taximeter's sum.");
  if (!ride.cost && !payment?.paid)
    return t("If you have paid, nothing is left to do. The driver's receipt comes later.");
  // A paid claim of just the agreed fare leaves nothing in dispute.
  const isPaidFare =
    payment?.paid && price.basis === "claim" && !ride.taximeter && price.sum?.amount === ride.fare.amount;
  if (isPaidFare) return priceWords({ ...price, basis: "agreed" }).line;
  const isPlain = !ride.taximeter && price.sum?.amount === shown?.amount;
  const isExplained = isPlain || billLines(ride, state.details);
  return ride.cost && price.basis === "agreed" && isExplained ? t("Agreed by both of you") : priceWords(price).line;
}
