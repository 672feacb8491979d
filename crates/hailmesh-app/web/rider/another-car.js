// What a rider would get in place of a silent or delayed car, before it gives that car up.
import { stepRide } from "../actions.js";
import { lastRequested, openAside } from "../actions/own-ride.js";
import { lookForAnother, mayLeave, takeOtherCar } from "../actions/rider.js";
import { doubtOf } from "../actions/which-car.js";
import { isOff } from "../driver/tap-guard.js";
import { heading } from "../parts.js";
import { priceFigure, priceOf, priceWords } from "../ride/price.js";
import { span, t } from "../say.js";
import { state, trip } from "../store.js";
import { h } from "../view.js";
import { priceRow, timeToPickup } from "./pieces.js";

/** @import { RideJson } from "../schema.js" */
/** @import { Screen } from "../screen.js" */

/** @param {RideJson} ride */
export const anotherCarButton = ride =>
  mayLeave(ride) &&
  h("button", { key: "another", disabled: state.busy, onclick: () => lookForAnother(ride) }, t("Find another car"));

/**
 * @param {RideJson} ride
 * @returns {Screen}
 */
export function anotherCarScreen(ride) {
  const other = trip.otherCar;
  const disabled = isOff(`another ${ride.agreement} ${other?.fare.amount}`);
  const ownTime = ride.eta_ms && !ride.silent ? t("At least {time} more", { time: span(ride.eta_ms) }) : "";
  // Only the browser that has placed the order knows its trip.
  const leave =
    other && lastRequested()?.trip
      ? h("button", { disabled, onclick: () => takeOtherCar(ride, other) }, t("Take this car"))
      : h("button", { disabled, onclick: () => stepRide("leave") }, t("Give my car up, at no cost"));
  return {
    sheet: [
      heading("another", other ? t("Another car is free") : t("No other car is free now")),
      other
        ? [
            priceRow(
              t("Pickup in {time}", { time: timeToPickup(other) }),
              priceWords(priceOf(other)).remark,
              priceFigure(other),
            ),
            h("div", { class: "soft" }, priceRow(t("Your present car"), ownTime, priceFigure(ride))),
          ]
        : h("p", null, t("If you give your car up, the app goes on looking, and you may wait longer.")),
      h(
        "div",
        { class: "stack answers" },
        mayLeave(ride) && leave,
        h(
          "button",
          { class: !other && !doubtOf(ride) && "main", onclick: () => openAside(ride, "") },
          t("Keep the ride"),
        ),
      ),
    ],
  };
}
