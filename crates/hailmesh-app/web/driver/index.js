// The driver's side: which screen belongs to which moment.
import { coop } from "../coop/known.js";
import { pricesScreen } from "../coop/prices.js";
import { standingScreen } from "../coop/standing.js";
import { isOpen } from "../main.js";
import { heading } from "../parts.js";
import { collectScreen } from "../ride/collect.js";
import { t } from "../say.js";
import { billScreen } from "./bill.js";
import { boardingScreen } from "./boarding.js";
import { earningsScreen } from "./earnings.js";
import { homeScreen } from "./home.js";
import { known } from "./known.js";
import { around } from "./on-map.js";
import { pickupScreen } from "./pickup.js";
import { questionScreen } from "./question.js";
import { requestScreen } from "./request.js";
import { tripScreen } from "./trip.js";
import { vehicleScreen } from "./vehicle.js";

/** @returns {import("../screen.js").Screen} */
export function driveScreen() {
  const { ride, page } = known();
  if (ride && isOpen(ride)) return questionScreen(ride) ?? screenOf(ride);
  if (page === "money") return earningsScreen();
  if (page === "car") return coop() ? pricesScreen() : vehicleScreen();
  return (ride && ["completed", "no_show"].includes(ride.state) && collectScreen(ride)) || standingScreen() || homeScreen();
}

/**
 * @param {import("./known.js").Ride} ride one that has not ended
 * @returns {import("../screen.js").Screen}
 */
function screenOf(ride) {
  if (ride.state === "requested" && ride.wanted) return requestScreen(ride, ride.wanted);
  if (ride.state === "firm" || ride.state === "en_route") return pickupScreen(ride);
  if (ride.state === "arrived") return boardingScreen(ride);
  if (ride.state !== "in_progress") {
    return { things: around(), sheet: heading("held", t("Waiting for the rider to confirm…")) };
  }
  return ride.total && ride.next?.action !== "complete" ? billScreen(ride, ride.total) : tripScreen(ride);
}
