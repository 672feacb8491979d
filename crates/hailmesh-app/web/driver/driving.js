// While the car drives, the map gets the room of all that needs a stop.
import { guidance, showDetails } from "../actions/guidance.js";
import { contactRow } from "../ride/messages.js";
import { t } from "../say.js";
import { h } from "../view.js";
import { arrival } from "./directions.js";
import { onTheWay } from "./on-map.js";
import { troubles } from "./pieces.js";

/** @import { RideJson } from "../schema.js" */
/** @import { Screen } from "../screen.js" */

/**
 * @param {RideJson} ride
 * @returns {Screen | null} null before the car sets off, and at its goal
 */
export function drivingScreen(ride) {
  if (!guidance()?.isDriving) return null;
  const details = h("button", { class: "quiet", onclick: showDetails }, t("Details"));
  return {
    ...onTheWay(ride),
    sheet: h(
      "div",
      { key: "driving", class: "stack drive-ride driving" },
      h("div", { class: "row ends drive-top" }, h("b", null, arrival()), details),
      contactRow(ride),
      troubles(ride),
    ),
  };
}
