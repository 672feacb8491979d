// With the rider on board, while a stop lies ahead.
import { act } from "../actions.js";
import { guidance } from "../actions/guidance.js";
import { passStops, stopTimeLeft, stopsAhead } from "../actions/stops.js";
import { back, heading } from "../parts.js";
import { contactRow } from "../ride/messages.js";
import { problemButton } from "../ride/problem.js";
import { waypointName } from "../ride/stops.js";
import { countdown, t } from "../say.js";
import { redraw, state } from "../store.js";
import { h } from "../view.js";
import { lateCodeForm } from "./code-form.js";
import { arrival } from "./directions.js";
import { onTheWay } from "./on-map.js";
import { cancelButton, declinedBill, driveOn, endAlone, place, previousStop, topLine, troubles } from "./pieces.js";
import { isOff } from "./tap-guard.js";
import { checkoutScreen } from "./checkout.js";
import { tripScreen } from "./trip.js";

/** @import { PricedRide } from "../ride-states.js" */
/** @import { Screen } from "../screen.js" */

/** The ride that its driver is about to finish before its last stop, as {@link attemptOf} names it. */
let endsEarly = "";

/**
 * A declined bill ends an attempt, and leads back to the next stop.
 * @param {PricedRide} ride
 */
const attemptOf = ride => `${ride.ride_id} ${ride.disputes?.length}`;

/** @param {string} attempt */
function setEndsEarly(attempt) {
  endsEarly = attempt;
  redraw();
}

/**
 * @param {PricedRide} ride
 * @returns {Screen | null}
 */
export function stopScreen(ride) {
  const [[stop, following], { itinerary }] = [stopsAhead(), state];
  if (!stop || !itinerary) return null;
  if (endsEarly === attemptOf(ride)) {
    const onback = () => setEndsEarly("");
    const { payment, details } = state;
    return {
      ...(ride.total ? checkoutScreen({ ride, payment, details }) : tripScreen(ride)),
      bar: back(onback),
      onback,
    };
  }
  const which = { n: itinerary.passed + 1, all: itinerary.via.length };
  const isThere = itinerary.at_stop || guidance()?.hasArrived;
  const then = following ?? itinerary.to;
  const go = {
    class: isThere && "main",
    disabled: isOff(`stop ${ride.ride_id} ${which.n}`),
    onclick: () => act(() => passStops(which.n)),
  };
  return {
    ...onTheWay(ride),
    sheet: [
      h(
        "div",
        { key: "stop", class: "stack drive-ride aboard" },
        h(
          "div",
          { class: "stack" },
          troubles(ride),
          ride.total && [h("p", { class: "caution" }, declinedBill(ride)), driveOn(ride)],
        ),
        topLine(ride, h("button", { class: "stop", onclick: () => setEndsEarly(attemptOf(ride)) }, t("Finish early"))),
        heading(
          `stop ${which.n}`,
          isThere ? t("You are at stop {n} of {all}", which) : t("Drive to stop {n} of {all}", which),
        ),
        place(stop, stop.label, arrival()),
        then && h("small", null, t("Then: {name}", { name: waypointName(then) })),
        contactRow(ride),
        previousStop(),
      ),
      h(
        "div",
        { class: "drive-foot" },
        isThere && timer(),
        h("button", go, isThere ? t("Continue") : t("Skip this stop")),
      ),
    ],
    more: [lateCodeForm(ride), h("div", { class: "buttons" }, endAlone(ride), cancelButton(ride), problemButton(ride))],
  };
}

function timer() {
  const left = stopTimeLeft();
  const text =
    left > 0
      ? t("{time} of the included wait left", { time: countdown(left) })
      : t("{time} over the included wait", { time: countdown(-left) });
  return h("b", { class: left > 0 ? "drive-wait" : "drive-warning", role: "timer" }, text);
}
