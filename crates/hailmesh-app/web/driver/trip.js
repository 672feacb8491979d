// With the rider on board, and again after a bill that the rider has declined.
import { act } from "../actions.js";
import { sendBill } from "../actions/driver.js";
import { guidance, metresShortOf } from "../actions/guidance.js";
import { shownNotices } from "../actions/notices.js";
import { lacksStops, stopsAhead } from "../actions/stops.js";
import { readMoney } from "../money.js";
import { heading } from "../parts.js";
import { isListed } from "../ride-states.js";
import { unpaidRow } from "../ride/collect.js";
import { contactRow } from "../ride/messages.js";
import { t } from "../say.js";
import { state } from "../store.js";
import { h } from "../view.js";
import { arrival } from "./directions.js";
import { lastRideSwitch, nextRideNote } from "./next-ride.js";
import { onTheWay } from "./on-map.js";
import {
  cancelButton,
  declinedBill,
  driveOn,
  endAlone,
  isOfDeclinedBill,
  markShownRead,
  overdueNote,
  place,
  previousStop,
  topLine,
  troubles,
} from "./pieces.js";
import { askIfFar } from "./question.js";
import { isOff } from "./tap-guard.js";
import { askForSum } from "./taximeter.js";

/** @import { PricedRide } from "../ride-states.js" */
/** @import { Screen } from "../screen.js" */

/** A toll that is typed at the booth outlasts the rest of the drive. */
let draft = { rideId: "", text: "" };
const forgetToll = () => void (draft = { rideId: "", text: "" });

/**
 * @param {PricedRide} ride
 * @returns {Screen}
 */
export function tripScreen(ride) {
  const isDeclined = Boolean(ride.total);
  const isAboutSum = isDeclined && !metresShortOf(ride.drop) && !stopsAhead().length;
  /** @param {Event & { target: HTMLInputElement }} event */
  const oninput = event => (draft = { rideId: ride.ride_id, text: event.target.value });
  /** @param {SubmitEvent & { target: HTMLFormElement }} event */
  const finish = event => {
    event.preventDefault();
    const typed = String(new FormData(event.target).get("extra")).trim();
    const send = async () => {
      markShownRead(ride);
      const extra = typed ? await readMoney(typed, ride.fare.currency) : 0;
      if (ride.taximeter) return askForSum(ride, extra, forgetToll);
      await sendBill(ride, extra);
      forgetToll();
    };
    askIfFar(ride, "finish", () => act(send));
  };
  return {
    ...onTheWay(ride),
    sheet: [
      h(
        "div",
        { key: "trip", class: "stack drive-ride aboard" },
        topLine(ride, isDeclined ? endAlone(ride) : cancelButton(ride)),
        heading("driving", isAboutSum && !shownNotices().some(isOfDeclinedBill) ? declinedBill() : task()),
        overdueNote(),
        isAboutSum && h("p", null, t("Talk it over, and send another one.")),
        driveOn(ride),
        destination(ride),
        nextRideNote(),
        lastRideSwitch(),
        state.details?.unconfirmed && h("small", null, t("Only you have signed the start of this ride.")),
        contactRow(ride),
        troubles(ride),
        !isDeclined && previousStop(),
        unpaidRow(),
      ),
      isListed(state.details, "complete") &&
        h(
          "form",
          { key: ride.ride_id, class: "drive-foot", onsubmit: finish },
          h(
            "label",
            { class: "drive-toll" },
            t("Toll or extra"),
            h("input", {
              name: "extra",
              inputmode: "decimal",
              autocomplete: "off",
              placeholder: ride.fare.currency,
              value: draft.rideId === ride.ride_id ? draft.text : "",
              oninput,
            }),
          ),
          h("button", { class: "main", disabled: isOff(`trip ${ride.ride_id}`) }, t("Finish the ride")),
        ),
    ],
  };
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
