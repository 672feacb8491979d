// The one question about a silent or changed car. Each answer may cost money, so none is the prominent button.
import { act, stepRide } from "../actions.js";
import { openAside } from "../actions/own-ride.js";
import { confirmBoarding, denyBoarding, openCorrection } from "../actions/record.js";
import { refresh } from "../actions/refresh.js";
import { lookForAnother, mayLeave } from "../actions/rider.js";
import { earlierCar, noteAnswer, restoreEarlierCar } from "../actions/which-car.js";
import { isOff } from "../driver/tap-guard.js";
import { withPlates } from "../marks.js";
import { money } from "../money.js";
import { heading } from "../parts.js";
import { isListed, isOpen } from "../ride-states.js";
import { contactRow, latestMessage } from "../ride/messages.js";
import { carName } from "../ride/parties.js";
import { priceLine } from "../ride/price.js";
import { problemButton } from "../ride/problem.js";
import { t } from "../say.js";
import { redraw, state } from "../store.js";
import { h } from "../view.js";
import { boardingCode, longCodeButton } from "./boarding-code.js";
import { cancelButton } from "./cancel.js";
import { carOnMap, vehicleRow } from "./car.js";

/** @import { Doubt } from "../actions/which-car.js" */
/** @import { PricedRide } from "../ride-states.js" */
/** @import { Screen } from "../screen.js" */

/**
 * @param {PricedRide} ride
 * @param {Doubt} doubt
 * @returns {Screen}
 */
export function whichCarScreen(ride, doubt) {
  const earlier = earlierCar();
  const [car, earlierName] = [carName(ride.vehicle), earlier && carName(earlier.vehicle)];
  // The question may appear under a finger.
  const disabled = isOff(`which car ${doubt} ${ride.agreement} ${ride.cancel_fee?.amount}`);
  /** @type {(text: string, onclick: () => unknown, cost?: unknown) => unknown} */
  const answer = (text, onclick, cost) =>
    h(
      "button",
      { key: text, class: "answer", disabled, onclick },
      withPlates(text, car, earlierName),
      " ",
      cost && h("small", null, withPlates(String(cost), car)),
    );
  const ending = /** @type {const} */ (["end-as-agreed", "end"]).find(one => isListed(state.details, one, false));
  const arrived =
    ending && answer(t("I rode in {car}, and have arrived", { car }), () => stepRide(ending), priceLine(ride));
  const needsCode = isOpen(ride) && doubt !== "overdue" && doubt !== "started";
  return {
    mayBeAboard: true,
    things: carOnMap(ride),
    role: { class: "sheet tall" },
    sheet: [
      heading(`which car ${doubt}`, whichCarQuestion()),
      h("p", null, withPlates(reason(ride, doubt, car, earlierName ?? ""), car, earlierName)),
      h(
        "div",
        { class: "stack answers" },
        earlierName &&
          answer(t("In {car}", { car: earlierName }), () => inEarlierCar(ride), costOfEarlierCar(ride, doubt, car)),
        answer(t("In {car}", { car }), () => inPresentCar(ride, doubt)),
        doubt === "overdue" && arrived,
        answer(earlier ? t("In neither car") : t("In no car"), () => inNoCar(ride, doubt)),
      ),
      needsCode && boardingCode(ride.ride_id, ride),
      latestMessage(ride),
    ],
    more: [
      doubt !== "overdue" && arrived,
      vehicleRow(ride),
      contactRow(ride, state.messages, false),
      needsCode && longCodeButton(ride.ride_id, ride),
      h("div", { class: "buttons" }, problemButton(ride), cancelButton(ride)),
    ],
  };
}

const whichCarQuestion = () =>
  state.itinerary?.for_passenger ? t("Which car is the passenger in?") : t("Which car are you in?");

/** @type {(ride: PricedRide, doubt: Doubt, car: string, earlier: string) => string} */
function reason({ claimed }, doubt, car, earlier) {
  if (doubt === "started") return t("{car} has started the ride without the right code.", { car });
  if (doubt === "overdue") return t("The ride in {car} should be over by now.", { car });
  if (doubt === "silent") return t("The driver of {car} does not answer, and may have come anyway.", { car });
  const change = t("Your car has changed from {earlier} to {car}.", { earlier, car });
  return claimed?.amount ? `${change} ${t("{car} claims {price}.", { car, price: money(claimed) })}` : change;
}

/** @type {(ride: PricedRide, doubt: Doubt, car: string) => string} */
const costOfEarlierCar = ({ cancel_fee: fee }, doubt, car) =>
  fee?.amount && doubt !== "started" ? t("That cancels {car}, which costs {price}.", { car, price: money(fee) }) : "";

/** @param {PricedRide} ride */
const inEarlierCar = ride => act(() => restoreEarlierCar(ride).finally(refresh));

/**
 * A driver whose phone answers starts the ride by the code, and one who has ended it has to agree to a correction.
 * @type {(ride: PricedRide, doubt: Doubt) => unknown}
 */
function inPresentCar(ride, doubt) {
  if (isListed(state.details, "confirm-boarding")) {
    return act(async () => {
      await confirmBoarding(ride);
      // A co-op's desk reports the change only later.
      if (!state.details?.actions) noteAnswer(ride, doubt);
      await refresh();
    });
  }
  noteAnswer(ride, doubt);
  if (!isOpen(ride) && isListed(state.details, "correct", false)) return openCorrection(ride.ride_id, true);
  return redraw();
}

/** @type {(ride: PricedRide, doubt: Doubt) => unknown} */
function inNoCar(ride, doubt) {
  if (state.details?.boarding === "drivers_word") {
    return act(async () => {
      await denyBoarding(ride);
      noteAnswer(ride, "ended");
      await refresh();
    });
  }
  noteAnswer(ride, doubt);
  if (doubt === "silent" && mayLeave(ride)) return lookForAnother(ride);
  return openAside(ride, doubt === "overdue" ? "cancel" : "");
}
