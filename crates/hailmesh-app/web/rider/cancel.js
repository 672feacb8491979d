// The question before a ride is cancelled, with what that costs.
import { stepRide } from "../actions.js";
import { openAside } from "../actions/own-ride.js";
import { cancelRide } from "../actions/rider.js";
import { doubtOf } from "../actions/which-car.js";
import { now } from "../backend.js";
import { isOff } from "../driver/tap-guard.js";
import { money } from "../money.js";
import { heading } from "../parts.js";
import { isListed } from "../ride-states.js";
import { carLine } from "../ride/parties.js";
import { countdown, hour, t } from "../say.js";
import { state } from "../store.js";
import { h } from "../view.js";

/** @import { RideJson } from "../schema.js" */
/** @import { Screen } from "../screen.js" */

/**
 * What cancelling costs now.
 * @param {RideJson} ride
 */
export function terms(ride) {
  const { cancel_fee: fee, late_at: late } = ride;
  if (fee?.amount) {
    const costs = t("Cancelling now costs {price}", { price: money(fee) });
    if (!late || ride.state === "arrived") return costs;
    return `${costs}. ${t("If no car has come by {time}, it is free", { time: hour(Date.parse(late)) })}`;
  }
  const until = !ride.finishing_another_ride && state.details?.cancel_free_until;
  const free = until ? Date.parse(until) - now() : 0;
  return free > 0 ? t("Free to cancel for {time}", { time: countdown(free) }) : t("Cancelling is free now");
}

/** @param {RideJson} ride */
export const cancelButton = ride =>
  isListed(state.details, "cancel") &&
  h("button", { key: "cancel", class: "stop", onclick: () => openAside(ride, "cancel") }, t("Cancel ride"));

/**
 * @param {RideJson} ride
 * @returns {Screen}
 */
export function cancelScreen(ride) {
  const fee = ride.cancel_fee;
  const yes = fee?.amount ? t("Cancel and pay {price}", { price: money(fee) }) : t("Yes, cancel");
  // A tap that was meant for a free cancellation must not agree to a fee that has just begun.
  const disabled = isOff(`cancel ${ride.agreement} ${fee?.amount ?? 0}`);
  return {
    sheet: [
      heading("cancel", t("Cancel this ride?")),
      carLine(ride),
      h("p", null, terms(ride)),
      isListed(state.details, "cancel") &&
        h("button", { class: "stop edged", disabled, onclick: () => cancelRide(ride) }, yes),
      isListed(state.details, "no-show", false) &&
        h("button", { disabled: state.busy, onclick: () => stepRide("no-show") }, t("The car did not come")),
      // It lies where "Cancel ride" was, so that a double tap keeps the ride.
      h("button", { class: doubtOf(ride) ? "large" : "main", onclick: () => openAside(ride, "") }, t("Keep the ride")),
    ],
  };
}
