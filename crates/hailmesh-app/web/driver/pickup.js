// On the way to the rider.
import { depart, departureAhead } from "../actions/departure.js";
import { reportArrival } from "../actions/driver.js";
import { heading } from "../parts.js";
import { isListed } from "../ride-states.js";
import { unpaidRow } from "../ride/collect.js";
import { contactRow, unread } from "../ride/messages.js";
import { problemButton } from "../ride/problem.js";
import { t, townTime } from "../say.js";
import { desk, state } from "../store.js";
import { h } from "../view.js";
import { lateCodeForm } from "./code-form.js";
import { arrival } from "./directions.js";
import { onTheWay } from "./on-map.js";
import {
  bookedTimeAndStops,
  cancelButton,
  pickupTitle,
  place,
  riderNote,
  startWithoutCode,
  topLine,
  troubles,
} from "./pieces.js";
import { askIfFar } from "./question.js";
import { isOff } from "./tap-guard.js";

/** @import { PricedRide } from "../ride-states.js" */
/** @import { Screen } from "../screen.js" */

/** @param {PricedRide} ride */
export const pickupScreen = ride => (departureAhead() ? beforeDeparture(ride) : underWay(ride));

/** @type {(ride: PricedRide) => Screen} */
const beforeDeparture = ride => ({
  ...onTheWay(ride),
  more: rareSteps(ride),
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
  more: rareSteps(ride),
  sheet: [
    passenger(ride, arrival(), pickupTitle(ride)),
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
            onclick: () => askIfFar(ride, "arrive", () => reportArrival(ride)),
          },
          t("I am here"),
        ),
    ),
  ],
});

/** @param {PricedRide} ride */
const rareSteps = ride => [
  lateCodeForm(ride),
  h("div", { class: "buttons" }, startWithoutCode(ride), problemButton(ride)),
];

/**
 * The rider, as far as the driver may know. Warnings and an earlier fare come first.
 * @param {PricedRide} ride
 * @param {string | undefined} when the time to the pickup
 * @param {string} title
 */
function passenger(ride, when, title) {
  const where = place(ride.pickup, state.messages?.pickup, when);
  const isPlaceFirst = !(state.messages && unread(ride, state.messages) > 0);
  return h(
    "div",
    { key: "pickup", class: "stack drive-ride" },
    h("div", { class: "stack" }, troubles(ride), unpaidRow()),
    topLine(ride, cancelButton(ride)),
    heading("pickup", title),
    bookedTimeAndStops(),
    isPlaceFirst && where,
    riderNote(ride),
    contactRow(ride),
    !isPlaceFirst && where,
  );
}
