// The rider's side, from a typed street to the receipt: which screen is shown.
import { compareScreen } from "../coop/hail.js";
import { isOpen } from "../main.js";
import { askingScreen } from "./asking.js";
import { billScreen, isBillOpen } from "./bill.js";
import { cancelScreen } from "./cancel.js";
import { carsScreen } from "./cars.js";
import { comingScreen } from "./coming.js";
import { endedScreen } from "./ended.js";
import { finishedScreen } from "./finished.js";
import { pickScreen } from "./pick.js";
import { problemScreen } from "./problem.js";
import { ridingScreen } from "./riding.js";
import { sharingScreen } from "./sharing.js";
import { asideOf, known, repeatLabels, trip } from "./trip.js";
import { whereScreen } from "./where.js";

export { seek } from "./places.js";

/** @returns {import("../screen.js").Screen} */
export function rideScreen() {
  const { ride, to } = known();
  if (!ride) return trip.picking ? pickScreen(trip.picking) : to && trip.seeks === "to" ? carsScreen() : whereScreen();
  if (["requested", "held", "committed"].includes(ride.state)) return askingScreen(ride);
  if (isBillOpen(ride)) return billScreen(ride);
  if (isOpen(ride)) repeatLabels(ride);
  const screen = ofRide(ride);
  const aside = asideOf(ride);
  if (!aside) return screen;
  // The map stays as it is.
  return { ...screen, ...{ cancel: cancelScreen, share: sharingScreen, problem: problemScreen }[aside](ride) };
}

/** @param {import("./trip.js").Ride} ride */
function ofRide(ride) {
  if (ride.state === "in_progress") return ridingScreen(ride);
  if (isOpen(ride)) return compareScreen(ride) ?? comingScreen(ride);
  return ride.state === "completed" && !ride.claimed ? finishedScreen(ride) : endedScreen(ride);
}
