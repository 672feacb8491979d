// A car that is silent or delayed, or that has replaced one: what its rider can say or do about that.
import { act, stepRide } from "../actions.js";
import { bookingOf } from "../actions/booked-ride.js";
import { openAside } from "../actions/own-ride.js";
import { confirmEarlierCar, denyBoarding } from "../actions/record.js";
import { lookForAnother } from "../actions/rider.js";
import { isOff } from "../driver/tap-guard.js";
import { money } from "../money.js";
import { heading } from "../parts.js";
import { isListed, isOrderOpen } from "../ride-states.js";
import { carName } from "../ride/parties.js";
import { priceFigure } from "../ride/price.js";
import { span, t } from "../say.js";
import { state, trip } from "../store.js";
import { h } from "../view.js";

/** @import { RideJson } from "../schema.js" */
/** @import { Screen } from "../screen.js" */

/** @type {(text: string, onclick: () => unknown, look?: string) => unknown} */
const button = (text, onclick, look) => h("button", { key: text, class: look, disabled: state.busy, onclick }, text);

const isOwnRide = () => !state.itinerary?.for_passenger;

/**
 * Only an order looks for another car.
 * @param {RideJson} ride
 */
const mayLeave = ride =>
  isListed(state.details, "leave", !ride.cancel_fee?.amount) && isOrderOpen(state.order) && !bookingOf(ride);

/**
 * The node keeps a car that has fallen silent near the pickup until its rider answers this.
 * @param {RideJson} ride
 */
export function silentCarQuestion(ride) {
  if (!state.details?.silent_near_pickup || !isOwnRide()) return null;
  const car = carName(ride.vehicle);
  return h(
    "div",
    { key: "silent car", class: "caution stack", role: "status" },
    h("p", null, h("b", null, t("Are you in {car}?", { car })), " ", t("Its phone does not answer.")),
    isListed(state.details, "confirm-boarding") &&
      button(t("I am in {car}", { car }), () => stepRide("confirm-boarding")),
    mayLeave(ride) && button(t("No, find another car"), () => lookForAnother(ride)),
  );
}

/** @param {RideJson} ride */
export function failingCarButtons(ride) {
  const { delayed, out_of_reach: isSilent, earlier_car: earlier } = state.details ?? {};
  if (silentCarQuestion(ride)) return null;
  /** @type {(vehicle: RideJson["vehicle"], onclick: () => unknown) => unknown} */
  const sitIn = (vehicle, onclick) => {
    const car = carName(vehicle);
    return button(isOwnRide() ? t("I am in {car}", { car }) : t("The passenger is in {car}", { car }), onclick);
  };
  const sitInEarlier = () => act(async () => (await confirmEarlierCar()) || openAside(ride, "cancel"));
  const fee = ride.cancel_fee?.amount ? money(ride.cancel_fee) : "";
  return [
    delayed && mayLeave(ride) && button(t("Find another car"), () => lookForAnother(ride)),
    isListed(state.details, "confirm-boarding", isSilent) && sitIn(ride.vehicle, () => stepRide("confirm-boarding")),
    earlier?.may_have_passenger && [
      sitIn(earlier.vehicle, sitInEarlier),
      Boolean(fee) &&
        h("small", null, t("That cancels {car}, which costs {price}.", { car: carName(ride.vehicle), price: fee })),
    ],
  ];
}

/**
 * Takes back a boarding that only the rider has confirmed.
 * @param {RideJson} ride one that is in progress
 */
export function takeBackButton(ride) {
  if (!isListed(state.details, "deny-boarding", false)) return null;
  const car = carName(ride.vehicle);
  const text = isOwnRide() ? t("I am not in {car}", { car }) : t("The passenger is not in {car}", { car });
  // It may lie where "I am in" was.
  const disabled = isOff(`take back ${ride.agreement}`);
  return h("button", { key: "take back", disabled, onclick: () => act(() => denyBoarding(ride)) }, text);
}

/**
 * Shows what the rider would get before it gives its car up.
 * @param {RideJson} ride
 * @returns {Screen}
 */
export function anotherCarScreen(ride) {
  const other = trip.otherCar;
  return {
    sheet: [
      heading("another", other ? t("Another car is free") : t("No other car is free now")),
      h(
        "p",
        null,
        other
          ? t("It is about {time} away, and asks {price}.", {
              time: span(other.eta_ms),
              price: priceFigure(other),
            })
          : t("If you give your car up, the app goes on looking, and you may wait longer."),
      ),
      mayLeave(ride) && button(t("Give my car up, at no cost"), () => stepRide("leave"), "stop edged"),
      button(t("Keep the ride"), () => openAside(ride, ""), "main"),
    ],
  };
}
