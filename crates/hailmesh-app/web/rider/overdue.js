// A ride that should be over (P8.18).
import { stepRide } from "../actions.js";
import { openAside } from "../actions/own-ride.js";
import { now } from "../backend.js";
import { isListed } from "../ride-states.js";
import { carName } from "../ride/parties.js";
import { priceLine } from "../ride/price.js";
import { t } from "../say.js";
import { state } from "../store.js";
import { h } from "../view.js";

/** @import { RideJson } from "../schema.js" */

/**
 * Asks whether the ride has ended. A phone that slept at the pickup has missed even its beginning, and a yes then
 * confirms the boarding too. That yes signs the fare, so no answer is the prominent one.
 * @param {RideJson} ride one that is under way
 */
export function overdueQuestion(ride) {
  const { details } = state;
  if (!isOverdue(ride)) return null;
  const isAboard = ride.state === "in_progress";
  const endings = /** @type {const} */ (["end-as-agreed", "end", "confirm-boarding"]);
  const yes = endings.find(action => isListed(details, action, isAboard));
  if (!yes) return null;
  const car = carName(ride.vehicle);
  /** @type {(text: string, onclick: () => unknown) => unknown} */
  const answer = (text, onclick) => h("button", { key: text, disabled: state.busy, onclick }, text);
  const ended = isAboard ? t("Yes, it has ended") : t("Yes, and it has ended");
  const question = state.itinerary?.for_passenger
    ? t("Did the passenger ride in {car}?", { car })
    : t("Did you ride in {car}?", { car });
  return h(
    "div",
    { key: "overdue", class: "caution stack", role: "status" },
    h("p", null, h("b", { class: "below" }, isAboard ? t("Has your ride ended?") : question), " ", priceLine(ride)),
    h(
      "div",
      { class: "buttons" },
      !isAboard && isListed(details, "cancel") && answer(t("No"), () => openAside(ride, "cancel")),
      answer(yes === "confirm-boarding" ? t("Yes") : ended, () => stepRide(yes)),
    ),
  );
}

/**
 * A co-op of an earlier release tells only the time.
 * @param {RideJson} ride
 */
function isOverdue({ silent }) {
  const { actions, overdue, overdue_at: at } = state.details ?? {};
  return actions ? overdue : silent && now() >= Date.parse(at ?? "");
}
