// The question whether a dearer car should replace a late one. Without an answer, the present car stays.
import { bookingOf } from "../actions/booked-ride.js";
import { lastRequested } from "../actions/own-ride.js";
import { allowFare, allowedFare } from "../actions/rider.js";
import { isOff } from "../driver/tap-guard.js";
import { priceFigure } from "../ride/price.js";
import { span, t } from "../say.js";
import { state } from "../store.js";
import { h } from "../view.js";

/** @import { Money, RideJson } from "../schema.js" */

/**
 * The question, or else the consent that the rider has given, with the way back.
 * @param {RideJson} ride
 */
export function dearerCar(ride) {
  const { waits_for: reason, delayed } = state.details ?? {};
  if (bookingOf(ride)) return null;
  if (reason?.code === "car_too_dear") {
    const fare = /** @type {Money} */ (reason.args.sum);
    const text = t("Another car, {time} away, for {price} instead of {before}?", {
      time: span(Number(reason.args.time_ms)),
      price: price(fare),
      before: priceFigure(ride),
    });
    return question(ride, text, t("Take it"), fare);
  }
  const allowed = allowedFare(ride);
  if (!delayed || !allowed?.amount) return null;
  const text = t("Asking another car, for {price}…", { price: price(allowed) });
  return question(ride, text, t("Keep mine"), { ...allowed, amount: 0 });
}

/** @param {Money} fare */
const price = fare => priceFigure({ fare, taximeter: lastRequested()?.trip?.allow_taximeter });

/** @type {(ride: RideJson, text: string, answer: string, fare: Money) => unknown} */
function question(ride, text, answer, fare) {
  // A tap that was meant for one price must not agree to another, and a double tap must not take itself back.
  const disabled = isOff(`dearer ${ride.agreement} ${fare.amount}`);
  return h(
    "div",
    { key: "dearer", class: "caution row ends dearer" },
    h("p", { role: "status" }, text),
    h("button", { disabled, onclick: () => allowFare(ride, fare) }, answer),
  );
}
