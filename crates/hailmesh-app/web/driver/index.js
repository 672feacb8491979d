// The driver's side: which screen belongs to which moment.
import { hasWrongPassenger } from "../actions/plan.js";
import { checkoutRide } from "../actions/checkout.js";
import { standingScreen } from "../coop/standing.js";
import { heading } from "../parts.js";
import { hasFare, isBillDeclined, isOpen, isUnderWay } from "../ride-states.js";
import { t } from "../say.js";
import { state } from "../store.js";
import { boardingScreen } from "./boarding.js";
import { changeRequestScreen } from "./change.js";
import { counterScreen } from "./counter.js";
import { drivingScreen } from "./driving.js";
import { homeScreen } from "./home.js";
import { around } from "./on-map.js";
import { pickupScreen } from "./pickup.js";
import { questionScreen } from "./question.js";
import { requestScreen } from "./request.js";
import { stopScreen } from "./stop.js";
import { isTyping } from "./checkout-entry.js";
import { checkoutScreen } from "./checkout.js";
import { tripScreen } from "./trip.js";
import { wrongPassengerScreen } from "./wrong-passenger.js";

/** @import { PricedRide } from "../ride-states.js" */
/** @import { RideJson } from "../schema.js" */
/** @import { Screen } from "../screen.js" */

/** @returns {Screen} */
export function driveScreen() {
  const { ride } = state;
  if (hasWrongPassenger()) return wrongPassengerScreen();
  const ended = checkoutRide();
  if (ended) return checkoutScreen(ended);
  if (ride && isOpen(ride)) return counterScreen() ?? screenOf(ride);
  return standingScreen() || homeScreen();
}

/**
 * @param {RideJson} ride one that has not ended
 * @returns {Screen}
 */
function screenOf(ride) {
  if (ride.state === "requested" && ride.wanted) return requestScreen(ride, ride.wanted);
  if (!isUnderWay(ride) || !hasFare(ride)) {
    return { things: around(), sheet: heading("held", t("Waiting for the rider to confirm…")) };
  }
  const record = { ride, payment: state.payment, details: state.details };
  const isBilling = ride.state === "in_progress" && !isBillDeclined(ride) && (ride.total || isTyping(record));
  const change = !isTyping(record) || isBillDeclined(ride) ? changeRequestScreen(ride) : null;
  return (
    questionScreen(ride) ?? change ?? (isBilling ? checkoutScreen(record) : (drivingScreen(ride) ?? agreedScreen(ride)))
  );
}

/** @param {PricedRide} ride one that is under way */
function agreedScreen(ride) {
  if (ride.state === "arrived") return boardingScreen(ride);
  if (ride.state !== "in_progress") return pickupScreen(ride);
  const { payment, details } = state;
  return stopScreen(ride) ?? (ride.total ? checkoutScreen({ ride, payment, details }) : tripScreen(ride));
}
