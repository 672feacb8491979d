// The driver has started the ride without the right code, and only the rider knows who is in the car (P8.21).
import { act, stepRide } from "../actions.js";
import { confirmEarlierCar, denyBoarding } from "../actions/record.js";
import { heading } from "../parts.js";
import { isListed, isOpen } from "../ride-states.js";
import { contactRow } from "../ride/messages.js";
import { carChange, carName } from "../ride/parties.js";
import { t } from "../say.js";
import { setTrip, state, trip } from "../store.js";
import { h } from "../view.js";
import { carOnMap, vehicleRow } from "./car.js";

/** @import { PricedRide } from "../ride-states.js" */
/** @import { Screen } from "../screen.js" */

/** @param {PricedRide} ride */
export const isAboardAsked = ride =>
  isOpen(ride) && state.details?.boarding === "drivers_word" && trip.aboardIn !== ride.agreement;

/**
 * @param {PricedRide} ride
 * @returns {Screen}
 */
export function aboardScreen(ride) {
  const confirm = async () => {
    await stepRide("confirm-boarding");
    if (!state.error) setTrip({ aboardIn: ride.agreement ?? "" });
  };
  /** @type {(text: string, onclick: () => unknown) => unknown} */
  const answer = (text, onclick) =>
    isListed(state.details, onclick === confirm ? "confirm-boarding" : "deny-boarding") &&
    h("button", { disabled: state.busy, onclick }, text);
  const deny = () => act(() => denyBoarding(ride));
  const denyForEarlier = () => act(async () => (await confirmEarlierCar()) || denyBoarding(ride));
  const question = state.itinerary?.for_passenger ? t("Is the passenger in this car?") : t("Are you in this car?");
  const earlier = state.details?.earlier_car;
  // With two cars in question each answer names its plate.
  const answers = earlier?.may_have_passenger
    ? h(
        "div",
        { class: "stack" },
        answer(t("No, in {car}", { car: carName(earlier.vehicle) }), denyForEarlier),
        answer(t("No, in neither car"), deny),
        answer(t("Yes, in {car}", { car: carName(ride.vehicle) }), confirm),
      )
    : h("div", { class: "pair" }, answer(t("No"), deny), answer(t("Yes"), confirm));
  return {
    mayBeAboard: true,
    things: carOnMap(ride),
    sheet: [
      heading("aboard", question),
      h("p", null, t("The driver has started the ride without the right code. If you say no, it costs you nothing.")),
      vehicleRow(ride),
      carChange(state.details),
      answers,
      h("div", { class: "stack" }, contactRow(ride)),
    ],
  };
}
