// The rider is in the car.
import { act, stepRide } from "../actions.js";
import { beginChange } from "../actions/change.js";
import { labelsOf } from "../actions/own-ride.js";
import { route } from "../actions/route.js";
import { INCLUDED_WAIT_MS, passStops, stopsAhead } from "../actions/stops.js";
import { now } from "../backend.js";
import { heading } from "../parts.js";
import { isListed } from "../ride-states.js";
import { contactRow } from "../ride/messages.js";
import { routePins, stopList } from "../ride/stops.js";
import { hour, span, t } from "../say.js";
import { state } from "../store.js";
import { h } from "../view.js";
import { carOnMap, positionNote, staleFor, vehicleRow } from "./car.js";
import { changeNote } from "./change.js";
import { boardingCode } from "./coming.js";
import { takeBackButton } from "./failing-car.js";
import { overdueQuestion } from "./overdue.js";
import { LOW_SHEET } from "./pieces.js";
import { problemButton } from "./problem.js";
import { shareButton } from "./sharing.js";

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
        // The node of an earlier release does not tell which stops it has passed.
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
      state.details?.on_riders_word && boardingCode(ride.ride_id, ride, Boolean(ride.silent), takeBackButton(ride)),
      vehicleRow(ride),
      h("div", { class: "stack" }, contactRow(ride)),
      h("div", { class: "row ends wrap" }, shareButton(ride), problemButton(ride)),
    ],
  };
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
