// A driver's next ride, which comes while a passenger is on board.
import { isOpen, isUnderWay } from "../ride-states.js";
import { t } from "../say.js";
import { assign, state } from "../store.js";
import { alertUser } from "./alerts.js";
import { isRequest, noteRequestGone } from "./requests.js";

/**
 * @param {import("../schema.js").RideJson | null} ride
 * @param {boolean} isNews false for what a page finds when it opens
 */
export function showNextRide(ride, isNews) {
  const before = state.nextRide;
  const isSame = ride?.ride_id === before?.ride_id;
  assign({ nextRide: ride });
  if (isRequest(before) && ride && !(isSame && isOpen(ride))) noteRequestGone();
  if (!isNews) return;
  if (isRequest(ride) && !isSame) alertUser(t("Someone wants a ride"));
  else if (isUnderWay(ride) && !(isSame && isUnderWay(before))) alertUser(t("Your next ride is agreed"));
  else if (isUnderWay(before) && ride?.cancelled_by === "rider") alertUser(t("Your next ride is cancelled"));
}
