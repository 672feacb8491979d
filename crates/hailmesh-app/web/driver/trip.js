// With the rider on board.
import { sendBill } from "../actions/driver.js";
import { guidance } from "../actions/guidance.js";
import { lacksStops, stopsAhead } from "../actions/stops.js";
import { actOnSum } from "../actions/unusual.js";
import { money } from "../money.js";
import { heading } from "../parts.js";
import { isListed } from "../ride-states.js";
import { unpaidRow } from "../ride/collect.js";
import { contactRow } from "../ride/messages.js";
import { problemButton } from "../ride/problem.js";
import { t } from "../say.js";
import { state } from "../store.js";
import { h } from "../view.js";
import { lateCodeForm } from "./code-form.js";
import { arrival } from "./directions.js";
import { lastRideSwitch, nextRideNote } from "./next-ride.js";
import { onTheWay } from "./on-map.js";
import {
  cancelButton,
  endAlone,
  markShownRead,
  overdueNote,
  place,
  previousStop,
  topLine,
  troubles,
} from "./pieces.js";
import { askIfFar } from "./question.js";
import { isOff } from "./tap-guard.js";
import { openKeypad, typedToll } from "./checkout-entry.js";

/** @import { PricedRide } from "../ride-states.js" */
/** @import { Screen } from "../screen.js" */

/**
 * @param {PricedRide} ride
 * @returns {Screen}
 */
export const tripScreen = ride => ({
  ...onTheWay(ride),
  sheet: [
    h(
      "div",
      { key: "trip", class: "stack drive-ride aboard" },
      h("div", { class: "stack" }, troubles(ride), overdueNote(), unpaidRow()),
      topLine(ride, cancelButton(ride)),
      heading("driving", task()),
      destination(ride),
      nextRideNote(),
      lastRideSwitch(),
      state.details?.unconfirmed && h("small", null, t("Only you have signed the start of this ride.")),
      contactRow(ride),
      previousStop(),
    ),
    isListed(state.details, "complete") && foot(ride, "main"),
  ],
  more: [lateCodeForm(ride), problemButton(ride)],
});

/**
 * The steps of a trip, for behind the handle of a screen that shows another matter.
 * @param {PricedRide} ride
 */
export const tripSteps = ride => [
  contactRow(ride, state.messages, false),
  isListed(state.details, "complete") && foot(ride),
  lateCodeForm(ride),
  h("div", { class: "buttons" }, endAlone(ride), cancelButton(ride), problemButton(ride)),
];

/**
 * A fixed fare is billed with one tap. A taximeter's sum and a toll are typed at the checkout.
 * @param {PricedRide} ride
 * @param {string} [look] of the button that finishes the ride
 */
function foot(ride, look) {
  const record = { ride, payment: state.payment, details: state.details };
  const toll = typedToll(record);
  const editToll = () => openKeypad(record, "toll");
  /** @param {boolean} [sure] */
  const finish = async sure => {
    markShownRead(ride);
    if (ride.taximeter) openKeypad(record, "sum");
    else await sendBill(ride, toll, { sure });
  };
  const disabled = isOff(`trip ${ride.ride_id}`);
  return h(
    "div",
    { key: "foot", class: "drive-foot" },
    h(
      "div",
      { class: "pair second" },
      h(
        "button",
        { class: "drive-toll", onclick: editToll },
        t("Toll or extra"),
        " ",
        toll > 0 && h("b", null, money({ ...ride.fare, amount: toll })),
      ),
      h(
        "button",
        { class: look, disabled, onclick: () => askIfFar(ride, "finish", () => actOnSum(finish, editToll)) },
        t("Finish the ride"),
      ),
    ),
  );
}

/** @param {PricedRide} ride */
function destination({ drop, taximeter }) {
  if (stopsAhead().length && !taximeter)
    return h("p", null, t("The bill is for the agreed route, unless the rider changes it first."));
  if (lacksStops())
    return h("p", null, t("The stops have not come from the rider's phone yet."), " ", t("Ask the rider where to."));
  return drop ? place(drop, state.messages?.drop, arrival()) : h("p", null, t("Ask the rider where to."));
}

function task() {
  if (stopsAhead().length) return t("Finish early");
  return guidance()?.hasArrived ? t("You are at the destination") : t("Drive to the destination");
}
