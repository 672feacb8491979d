// The rider is in the car.
import { act, stepRide } from "../actions.js";
import { beginChange } from "../actions/change.js";
import { labelsOf } from "../actions/own-ride.js";
import { denyBoarding } from "../actions/record.js";
import { route } from "../actions/route.js";
import { INCLUDED_WAIT_MS, passStops, stopsAhead } from "../actions/stops.js";
import { isOverdue } from "../actions/which-car.js";
import { now } from "../backend.js";
import { isOff } from "../driver/tap-guard.js";
import { money } from "../money.js";
import { heading } from "../parts.js";
import { isListed } from "../ride-states.js";
import { latestMessage } from "../ride/messages.js";
import { aboutCar, carName } from "../ride/parties.js";
import { priceLine } from "../ride/price.js";
import { disputeNote, openProblem } from "../ride/problem.js";
import { routePins, stopList } from "../ride/stops.js";
import { hour, span, t } from "../say.js";
import { state } from "../store.js";
import { h } from "../view.js";
import { actionRow, rowButton } from "./action-row.js";
import { boardingCode, longCodeButton } from "./boarding-code.js";
import { carOnMap, positionNote, staleFor, vehicleRow } from "./car.js";
import { changeNote } from "./change.js";
import { LOW_SHEET } from "./pieces.js";

/** @import { PricedRide } from "../ride-states.js" */
/** @import { Screen } from "../screen.js" */

/**
 * @param {PricedRide} ride
 * @returns {Screen}
 */
export function ridingScreen(ride) {
  const { drop, seen_at: car, pickup } = ride;
  const [via, { passed = 0, can_change: canChange, supported } = {}] = [stopsAhead(), state.itinerary ?? undefined];
  const course = route(car ?? pickup, drop, { moving: true, via });
  const mayChange = canChange || (supported === false && !ride.total);
  const name = labelsOf(ride).drop;
  const isRefused = Boolean(ride.total && ride.doubt);
  const question = overdueQuestion(ride);
  const isOnRidersWord = state.details?.on_riders_word;
  return {
    role: LOW_SHEET,
    things: { ...carOnMap(ride), pins: routePins(via, drop, passed), ...course },
    scene: "riding",
    points: [car ?? pickup ?? [], via, drop ?? []].flat(),
    sheet: [
      h(
        "div",
        { class: "lines" },
        h(
          "div",
          { class: "row ends titled" },
          heading("riding", t("On the way")),
          mayChange && h("button", { class: "quiet", onclick: () => beginChange(ride) }, t("Change the route")),
        ),
        stopList(via, { passed }),
        // A driver's node that knows no stops does not tell which it has passed.
        !supported &&
          via.length > 0 &&
          h(
            "button",
            { disabled: state.busy, onclick: () => act(() => passStops(passed + 1)) },
            t("We have been at stop {n}", { n: passed + 1 }),
          ),
        name && h("p", { class: "soft" }, t("To {name}", { name })),
        !isRefused && !question && [arrival(ride, course.timeMs), changeNote(ride), positionNote(ride)],
      ),
      question,
      isRefused &&
        h("p", { class: "caution", role: "status" }, t("You did not agree. The driver can send another bill.")),
      isRefused &&
        !question &&
        isListed(state.details, "end") &&
        h("button", { disabled: state.busy, onclick: () => stepRide("end") }, t("End without the driver")),
      h(
        "div",
        { class: "lines" },
        isOnRidersWord && boardingCode(ride.ride_id, ride),
        takeBackButton(ride),
        latestMessage(ride),
        disputeNote(ride),
      ),
      h("div", { class: "lines" }, vehicleRow(ride), !question && !isRefused && h("small", null, priceLine(ride))),
      actionRow(ride, rowButton("help", t("Help"), { onclick: () => openProblem(ride) })),
    ],
    more: [isOnRidersWord && longCodeButton(ride.ride_id, ride), isRefused && lateAgreement(ride)],
  };
}

/**
 * Takes back the refusal of a bill.
 * @param {PricedRide} ride
 */
function lateAgreement({ total }) {
  if (!total || !isListed(state.details, "accept", false)) return null;
  const onclick = () => stepRide("accept", { query: { total: total.amount } });
  return h(
    "button",
    { disabled: isOff(`late bill ${total.amount}`), onclick },
    t("Agree to {price}", { price: money(total) }),
  );
}

/**
 * Takes back a boarding that only the rider has confirmed.
 * @param {PricedRide} ride
 */
function takeBackButton(ride) {
  if (!isListed(state.details, "deny-boarding", false)) return null;
  const car = carName(ride.vehicle);
  const text = state.itinerary?.for_passenger
    ? t("The passenger is not in {car}", { car })
    : t("I am not in {car}", { car });
  // It may lie where "I am in" was.
  const disabled = isOff(`take back ${ride.agreement}`);
  return h(
    "button",
    { key: "take back", disabled, onclick: () => act(() => denyBoarding(ride)) },
    aboutCar(text, ride),
  );
}

/**
 * Asks whether a ride that should be over has ended (P8.18). A yes signs the fare, so it is not prominent.
 * @param {PricedRide} ride
 */
function overdueQuestion(ride) {
  const yes = /** @type {const} */ (["end-as-agreed", "end"]).find(action => isListed(state.details, action));
  if (!yes || !isOverdue()) return null;
  return h(
    "div",
    { key: "overdue", class: "caution stack", role: "status" },
    h("p", null, h("b", { class: "below" }, t("Has your ride ended?")), " ", priceLine(ride)),
    h("button", { disabled: state.busy, onclick: () => stepRide(yes) }, t("Yes, it has ended")),
  );
}

/**
 * The time that is left from the car's last position, so that it stands still with the car.
 * @param {PricedRide} ride
 * @param {number | null} driveMs none until the node has answered
 */
function arrival(ride, driveMs) {
  if (driveMs === null) return null;
  const left = driveMs + stopsAhead().length * INCLUDED_WAIT_MS;
  const time = span(left);
  if (!ride.seen_at) return h("p", null, t("The whole ride takes about {time}.", { time }));
  if (staleFor(ride)) return h("p", null, t("About {time} were left.", { time }));
  return h("p", { class: "price" }, t("Arrival about {hour} · {time}", { hour: hour(now() + left), time }));
}
