// The rider is in the car.
import { now } from "../backend.js";
import { show, step } from "../main.js";
import { heading } from "../parts.js";
import { contactRow } from "../ride/messages.js";
import { route } from "../route.js";
import { hour, span, t } from "../say.js";
import { h } from "../view.js";
import { carOnMap, positionNote, staleFor, vehicleRow } from "./car.js";
import { problemButton } from "./problem.js";
import { known, labelsOf, metres, openAside } from "./trip.js";

/** @typedef {import("./trip.js").Ride} Ride */

/** Time for a metre of the straight line where the map has no route: 20 km/h, with the detours of a town, ms. */
const PACE = 180;
/** So long after boarding, a driver who does not answer may have ended the ride and the shift, ms. */
const RIDE_OVER = 1_800_000;

/**
 * @param {Ride} ride
 * @returns {import("../screen.js").Screen}
 */
export function ridingScreen(ride) {
  const { drop, seen_at: car, pickup } = ride;
  const course = route(car ?? pickup, drop, { moving: true, changed: show });
  const name = labelsOf(ride).drop;
  const isRefused = Boolean(ride.total && ride.doubt);
  const isLeft = ride.silent && now() - Date.parse(ride.history.at(-1)?.at ?? "") > RIDE_OVER;
  return {
    things: { cars: carOnMap(ride), pins: drop ? [{ ...drop, square: true }] : [], ...course },
    scene: "riding",
    points: [pickup ?? [], drop ?? []].flat(),
    sheet: [
      h(
        "div",
        { class: "lines" },
        heading("riding", t("On the way")),
        name && h("p", { class: "soft" }, t("To {name}", { name })),
        !isRefused && [arrival(ride, course.timeMs), positionNote(ride)],
      ),
      isRefused && h("p", { class: "caution", role: "status" }, t("You did not agree. The driver can send another bill.")),
      (isRefused || isLeft) &&
        h("button", { disabled: known().busy, onclick: () => step("end", undefined) }, t("End without the other side")),
      vehicleRow(ride),
      h("div", { class: "stack" }, contactRow(ride)),
      h(
        "div",
        { class: "row ends wrap" },
        h("button", { class: "quiet", onclick: () => openAside(ride, "share") }, t("Share my ride")),
        problemButton(ride),
      ),
    ],
  };
}

/**
 * The time that is left from the car's last position, so that it stands still with the car.
 * @param {Ride} ride
 * @param {number | null} byRoad ms
 */
function arrival(ride, byRoad) {
  const from = ride.seen_at ?? ride.pickup;
  if (!from || !ride.drop) return null;
  const left = byRoad ?? metres(from, ride.drop) * PACE;
  const time = span(left);
  if (!ride.seen_at) return h("p", null, t("The whole ride takes about {time}.", { time }));
  if (staleFor(ride)) return h("p", null, t("About {time} were left.", { time }));
  return h("p", { class: "price" }, t("Arrival about {hour} · {time}", { hour: hour(now() + left), time }));
}
