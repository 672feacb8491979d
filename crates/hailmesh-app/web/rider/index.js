// The rider's side, from a typed street to the receipt: which screen is shown.
import { isClaimOpen } from "../account.js";
import { asideOf, openAside, repeatLabels } from "../actions/own-ride.js";
import { unansweredDoubt } from "../actions/which-car.js";
import { compareScreen } from "../coop/hail.js";
import { hasFare, isOpen, isSearching } from "../ride-states.js";
import { state, trip } from "../store.js";
import { anotherCarScreen } from "./another-car.js";
import { askingScreen } from "./asking.js";
import { billScreen, isBillOpen } from "./bill.js";
import { cancelScreen } from "./cancel.js";
import { carsScreen } from "./cars.js";
import { changeScreen } from "./change.js";
import { comingScreen } from "./coming.js";
import { endedScreen, hasOrderLapsed, lapsedScreen } from "./ended.js";
import { finishedScreen } from "./finished.js";
import { passengerScreen } from "./passenger.js";
import { pickScreen } from "./pick.js";
import { ridingScreen } from "./riding.js";
import { sharingScreen } from "./sharing.js";
import { whereScreen } from "./where.js";
import { whichCarScreen } from "./which-car.js";

/** @import { RideJson } from "../schema.js" */
/** @import { Screen } from "../screen.js" */

/** @returns {Screen} */
export function rideScreen() {
  const { ride, from, to } = state;
  if (isSearching(ride) || (state.order?.order_state === "searching" && !isOpen(ride))) return askingScreen(ride);
  if (hasOrderLapsed(ride) && !(ride && unansweredDoubt(ride))) return lapsedScreen();
  if (!ride && trip.picking) return pickScreen(trip.picking);
  if (!ride) return from && to && trip.seeks === "to" ? carsScreen(from, to) : whereScreen();
  if (hasFare(ride) && isBillOpen(ride) && !unansweredDoubt(ride)) return billScreen(ride);
  if (isOpen(ride)) repeatLabels(ride);
  const aside = asideOf(ride);
  if (aside === "change") return changeScreen(ride);
  const screen = ofRide(ride);
  if (!aside) return screen;
  const onback = () => openAside(ride, "");
  const asides = {
    cancel: cancelScreen,
    share: sharingScreen,
    passenger: passengerScreen,
    another: anotherCarScreen,
  };
  // The map stays as it is.
  return { ...screen, role: {}, more: null, onback, ...asides[aside](ride) };
}

/** @param {RideJson} ride */
function ofRide(ride) {
  if (!hasFare(ride)) return endedScreen(ride);
  const doubt = unansweredDoubt(ride);
  if (doubt) return whichCarScreen(ride, doubt);
  if (ride.state === "in_progress") return ridingScreen(ride);
  if (isOpen(ride)) return compareScreen(ride) ?? comingScreen(ride);
  const isUndisputed = !isClaimOpen(ride, state.payment) && !state.details?.correction?.asked;
  return ride.state === "completed" && isUndisputed ? finishedScreen(ride) : endedScreen(ride);
}
