// The rider asks for another route, at a new price.
import { answerChange } from "../actions/change.js";
import { guidance } from "../actions/guidance.js";
import { translate } from "../language.js";
import { money } from "../money.js";
import { heading } from "../parts.js";
import { priceFigure, soFarLine } from "../ride/price.js";
import { routePins, stopList, waypointName } from "../ride/stops.js";
import { span, t } from "../say.js";
import { pendingChange } from "../store.js";
import { h } from "../view.js";
import { directions } from "./directions.js";
import { onTheWay, ownCar } from "./on-map.js";
import { isOff } from "./tap-guard.js";
import { tripSteps } from "./trip.js";

/** @import { PricedRide } from "../ride-states.js" */
/** @import { Screen } from "../screen.js" */

/**
 * @param {PricedRide} ride
 * @returns {Screen | null} null unless a change waits
 */
export function changeRequestScreen(ride) {
  const change = pendingChange();
  if (!change) return null;
  const { number, via, to, total, before, own_total: own } = change;
  const disabled = isOff(`change ${ride.ride_id} ${number}`);
  const title = t("The rider asks for a change");
  /** @type {(answer: "accept" | "decline", look: string, text: string) => unknown} */
  const button = (answer, look, text) =>
    h("button", { class: look, disabled, onclick: () => answerChange(ride, number, answer) }, text);
  const [cars, pins] = [ownCar(), routePins(via, to)];
  const overview = {
    overlay: directions().overlay,
    things: { cars, pins, line: [...cars, ...pins] },
    scene: `change ${number}`,
    points: [...cars, ...pins],
  };
  return {
    ...(guidance()?.isDriving ? onTheWay(ride) : overview),
    more: tripSteps(ride),
    role: { role: "alertdialog", "aria-label": title },
    sheet: [
      h(
        "div",
        null,
        heading(
          `change ${number}`,
          h("span", { class: "lead" }, title, " "),
          h("span", { class: "big" }, priceFigure({ fare: total, taximeter: ride.taximeter })),
        ),
        h("small", null, soFarLine(ride, before)),
        h("small", { class: "below" }, t("The whole ride takes about {time}.", { time: span(change.ride_time_ms) })),
      ),
      own && h("p", { class: "drive-warning" }, t("By your own map it would cost {price}.", { price: money(own) })),
      change.runs_into_promise && h("p", { class: "drive-warning" }, translate("change_runs_into_promise")),
      h("div", { class: "drive-ride" }, stopList(via), to && h("b", null, t("To {name}", { name: waypointName(to) }))),
      h(
        "div",
        { class: "drive-foot" },
        h("div", { class: "pair second" }, button("decline", "", t("Decline")), button("accept", "main", t("Accept"))),
      ),
    ],
  };
}
