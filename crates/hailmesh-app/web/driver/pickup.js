// On the way to the rider.
import { step } from "../main.js";
import { t } from "../say.js";
import { h } from "../view.js";
import { arrival } from "./arrival.js";
import { onTheWay } from "./on-map.js";
import { isOff, passenger } from "./pieces.js";

/**
 * @param {import("./known.js").Ride} ride
 * @returns {import("../screen.js").Screen}
 */
export const pickupScreen = ride => ({
  ...onTheWay(ride),
  sheet: [
    passenger(ride, arrival(ride.pickup)),
    h(
      "div",
      { class: "drive-foot" },
      h(
        "button",
        { class: "main", disabled: isOff(`pickup ${ride.ride_id}`), onclick: () => step("arrive") },
        t("I am here"),
      ),
    ),
  ],
});
