// While the car drives, the map gets the room of all that needs a stop.
import { guidance, showDetails } from "../actions/guidance.js";
import { openRidePage } from "../actions/record.js";
import { isBillDeclined } from "../ride-states.js";
import { unread } from "../ride/messages.js";
import { wording } from "../ride/phrases.js";
import { meterLine } from "../ride/price.js";
import { t } from "../say.js";
import { state } from "../store.js";
import { h } from "../view.js";
import { counterButton } from "./counter.js";
import { arrival } from "./directions.js";
import { lastRideSwitch, nextRequest, nextRideNote } from "./next-ride.js";
import { onTheWay } from "./on-map.js";
import { declinedBill, driveOn, overdueNote, troubles } from "./pieces.js";
import { tripSteps } from "./trip.js";

/** @import { PricedRide } from "../ride-states.js" */
/** @import { RideJson } from "../schema.js" */
/** @import { Screen } from "../screen.js" */

/**
 * @param {PricedRide} ride
 * @returns {Screen | null} null before the car sets off, and at its goal, unless a next rider asks
 */
export function drivingScreen(ride) {
  const request = nextRequest();
  if (!request && !guidance()?.isDriving) return null;
  const details = !request && h("button", { class: "quiet", onclick: showDetails }, t("Details"));
  return {
    ...onTheWay(ride),
    more: request && state.nextRide && [counterButton(state.nextRide, state.nextParts?.details), tripSteps(ride)],
    sheet: h(
      "div",
      { key: "driving", class: "stack drive-ride" },
      h(
        "div",
        { class: "stack" },
        troubles(ride),
        isBillDeclined(ride) && h("p", { class: "caution" }, declinedBill(ride)),
      ),
      h("div", { class: "row ends drive-top" }, h("b", null, arrival()), details),
      !request && overdueNote(h("button", { onclick: showDetails }, t("Yes, it has ended"))),
      driveOn(ride),
      state.details?.metered_fare && h("small", null, meterLine(state.details.metered_fare)),
      request ?? [nextRideNote(), ride.state === "in_progress" && lastRideSwitch()],
      newMessage(ride),
    ),
  };
}

/** @param {RideJson} ride */
function newMessage(ride) {
  const { messages } = state;
  const latest = messages && unread(ride, messages) > 0 && messages.items.filter(one => !one.own).at(-1);
  if (!latest) return null;
  const props = { class: "latest fresh", onclick: () => openRidePage("messages", ride.ride_id) };
  return h("p", { role: "status" }, h("button", props, h("span", { dir: "auto" }, wording(latest))));
}
