// A sum that only the driver has signed, and the rider's agreement to it after the end of the ride.
import { isClaimOpen } from "../account.js";
import { act } from "../actions.js";
import { agreeToSum, confirmBoarding, denyBoarding, endOrder } from "../actions/record.js";
import { endTrip } from "../actions/rider.js";
import { money } from "../money.js";
import { isListed } from "../ride-states.js";
import { fromNode, t } from "../say.js";
import { redraw, state } from "../store.js";
import { h } from "../view.js";
import { aboutCar, carChange, carLine, carName } from "./parties.js";
import { estimateNote, excessWords } from "./price.js";

/** @import { PaymentJson, RideDetailsJson, RideJson } from "../schema.js" */

/**
 * Whether a rider can still sign a claim, perhaps after it has confirmed the car. A stored copy without actions names
 * a sum to pay once it is too late for that.
 * @type {(ride: RideJson, payment: PaymentJson | null, details: RideDetailsJson | null) => boolean}
 */
export const mayAgree = (ride, payment, details) =>
  Boolean(ride.role === "rider" && payment && isClaimOpen(ride, payment)) &&
  isListed(details, isCarInDoubt(details) ? "confirm-boarding" : "accept", !payment?.due);

/** @param {RideDetailsJson | null} details */
const isCarInDoubt = details => details?.objections.some(objection => objection.code === "bill_other_car");

/**
 * What the driver claims and why, with Agree while that is possible.
 * @param {RideJson} ride
 * @param {PaymentJson | null} payment
 * @param {RideDetailsJson | null} details
 * @param {boolean} disabled the second step comes where the first was, so a double tap must not take both
 */
export function claimPanel(ride, payment, details, disabled) {
  const { claimed, fare } = ride;
  if (!claimed || !fare || ride.role !== "rider" || !isClaimOpen(ride, payment)) return null;
  const isNoShow = ride.state === "no_show";
  const isByTaximeter = ride.taximeter && ride.state === "completed";
  const agreed = ride.state === "completed" ? fare : isNoShow && details?.no_show_fee;
  const excess = excessWords(ride);
  const isWithinFare = ride.state === "completed" && !isByTaximeter && ride.account && !excess;
  const sum =
    isWithinFare && !isCarInDoubt(details)
      ? t("The driver asks {price}", { price: money(claimed) })
      : t("The driver claims {price}. You have not agreed to that.", { price: money(claimed) });
  const terms =
    agreed &&
    (isNoShow
      ? t("Agreed fee: {price}", { price: money(agreed) })
      : t("Agreed price: {price}", { price: money(agreed) }));
  const isInDoubt = isCarInDoubt(details);
  const onclick = () => act(() => (isInDoubt ? confirmBoarding(ride) : agreeToSum(ride, claimed)));
  const text = isInDoubt
    ? t("I was in {car}", { car: carName(ride.vehicle) })
    : t("Agree to {price}", { price: money(claimed) });
  const yes = mayAgree(ride, payment, details) && h("button", { disabled, onclick }, aboutCar(text, ride));
  return h(
    "div",
    { key: "claim", class: "stack" },
    isNoShow && h("p", null, t("The driver says that you did not come.")),
    ride.state === "completed" && h("p", null, t("The driver ended the ride before you agreed to a bill.")),
    h("p", null, h("b", null, sum)),
    carLine(ride),
    carChange(details),
    isByTaximeter
      ? h("p", null, estimateNote(ride))
      : (excess || terms) && h("p", { class: excess && "caution" }, excess || terms),
    !isInDoubt && details?.objections.map(objection => h("p", { class: "said caution" }, fromNode(objection))),
    // The first button is the one that a hasty rider presses.
    isInDoubt ? [denyButton(ride, details), yes] : [yes, denyButton(ride, details)],
  );
}

/** The ride about which the rider is being asked again. */
let askedId = "";

/**
 * The rider's no to an ended ride that rests on the word of one side. It costs the driver the fare, so it takes two taps.
 * @type {(ride: RideJson, details: RideDetailsJson | null) => unknown}
 */
export function denyButton(ride, details) {
  if (!isListed(details, "deny-boarding", details?.boarding === "drivers_word")) return null;
  /** @param {string} rideId */
  const ask = rideId => {
    askedId = rideId;
    redraw();
  };
  if (askedId !== ride.ride_id) return h("button", { onclick: () => ask(ride.ride_id) }, t("I was not in this car"));
  // A signed fare or the right code outweighs the rider's word, so the node proposes a correction instead.
  const isProposal = details?.boarding === "proven" && !details.on_riders_word;
  const effect = isProposal
    ? t("The driver is asked to agree that the ride did not take place. Until then, the fare stands.")
    : t("The driver is told, and you owe nothing.");
  const order = !isProposal && state.order?.ride?.ride_id === ride.ride_id ? state.order : null;
  /** @type {(text: string, work: () => Promise<void>) => unknown} */
  const answer = (text, work) => h("button", { disabled: state.busy, onclick: () => act(work) }, text);
  const title = t("Were you really not in this car?");
  return h(
    "div",
    { key: "deny", class: "stack", role: "alertdialog", "aria-label": title },
    h("p", null, h("b", null, title), " ", effect),
    // It lies where the first tap was, so that a double tap changes nothing.
    h("button", { onclick: () => ask("") }, t("I was in it")),
    order
      ? [
          answer(t("I was not, and still need a car"), () => denyBoarding(ride)),
          answer(t("I was not, and need no car"), () =>
            endOrder(order)
              .then(() => denyBoarding(ride))
              .then(endTrip),
          ),
        ]
      : answer(t("I was not in this car"), () => denyBoarding(ride)),
  );
}
