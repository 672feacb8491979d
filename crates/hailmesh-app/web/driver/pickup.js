// On the way to the rider.
import { stepRide } from "../actions.js";
import { depart, departureAhead } from "../actions/departure.js";
import { isListed } from "../ride-states.js";
import { t, townTime } from "../say.js";
import { desk, state } from "../store.js";
import { h } from "../view.js";
import { arrival } from "./directions.js";
import { onTheWay } from "./on-map.js";
import { passenger } from "./pieces.js";
import { askIfFar } from "./question.js";
import { isOff } from "./tap-guard.js";

/** @import { PricedRide } from "../ride-states.js" */
/** @import { Screen } from "../screen.js" */

/** @param {PricedRide} ride */
export const pickupScreen = ride => (departureAhead() ? beforeDeparture(ride) : underWay(ride));

/** @type {(ride: PricedRide) => Screen} */
const beforeDeparture = ride => ({
  ...onTheWay(ride),
  sheet: [
    passenger(ride, "", t("Leave at {time}", { time: townTime(departureAhead(), desk.timeZone) })),
    h(
      "div",
      { class: "drive-foot" },
      h("button", { disabled: isOff(`leave ${ride.ride_id}`), onclick: depart }, t("Leave now")),
    ),
  ],
});

/**
 * @param {PricedRide} ride
 * @returns {Screen}
 */
const underWay = ride => ({
  ...onTheWay(ride),
  sheet: [
    passenger(ride, arrival()),
    h(
      "div",
      { class: "drive-foot" },
      state.details?.at_pickup &&
        h(
          "p",
          { class: "drive-warning", role: "status" },
          `${t("You are at the pickup.")} ${t("Tap “I am here”, so that your waiting counts.")}`,
        ),
      isListed(state.details, "arrive") &&
        h(
          "button",
          {
            class: "main",
            disabled: isOff(`pickup ${ride.ride_id}`),
            onclick: () => askIfFar(ride, "arrive", () => stepRide("arrive")),
          },
          t("I am here"),
        ),
    ),
  ],
});
