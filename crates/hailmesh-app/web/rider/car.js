// What the screens of an agreed ride say about its car.
import { isCutOff } from "../actions/connection.js";
import { bookedTimeAhead } from "../actions/departure.js";
import { isBike, requestedAs } from "../actions/own-ride.js";
import { now } from "../backend.js";
import { deskSilence, isDeskSilent } from "../booking/ride-notes.js";
import { driverCard } from "../coop/driver.js";
import { icon } from "../parts.js";
import { looksOf } from "../safety/share.js";
import { span, t } from "../say.js";
import { state } from "../store.js";
import { h } from "../view.js";

/** @import { PricedRide } from "../ride-states.js" */
/** @import { RideJson } from "../schema.js" */

/** A car that moves reports every 5 s, through a relay every 15 s. This leaves time for a red light. */
const MAX_POSITION_AGE_MS = 60_000;
/** Of latitude. */
export const METRES_PER_DEGREE = 111_195;
const CIRCLE_CORNERS = 36;
const MOTORBIKE_ICON_PATH =
  "M5 13a3 3 0 1 0 0 6 3 3 0 0 0 0-6M19 13a3 3 0 1 0 0 6 3 3 0 0 0 0-6M19 16L15 6h-3M5 16h7l4-6M4 10h5l3 6";

/** Whether the car tells only roughly where it is, and its next position is not overdue. */
export const isRough = () => Date.parse(state.details?.car_area?.until ?? "") > now();

/**
 * @param {RideJson} ride
 * @returns {number} the age of the car's position if that is too old to count on, ms; else 0
 */
export function staleFor({ seen }) {
  if (isRough() || state.details?.at_pickup) return 0;
  const age = seen ? now() - Date.parse(seen) : 0;
  return age >= MAX_POSITION_AGE_MS ? age : 0;
}

/**
 * Says that the car's position is old, or that its phone does not answer.
 * @param {RideJson} ride
 */
export function positionNote(ride) {
  if (isDeskSilent(ride)) return deskSilence(ride);
  if (state.details?.finishing_another_ride && !ride.silent && !isCutOff())
    return h("p", { role: "status" }, t("Your driver is finishing another ride first."));
  if (bookedTimeAhead() && !ride.silent) return null;
  // A car that waits at the pickup has no news.
  const isMoving = ride.state !== "arrived";
  const age = isMoving ? staleFor(ride) : 0;
  if (isCutOff()) return age > 0 && h("p", { class: "soft" }, t("Last seen {time} ago.", { time: span(age) }));
  const why = ride.silent
    ? t("The driver's phone does not answer now.")
    : age > 0 && t("The driver stands still or has no signal.");
  if (why) {
    const seen = age > 0 && [h("b", null, t("Last seen {time} ago.", { time: span(age) })), " "];
    return h("p", { class: "caution", role: "status" }, seen, why);
  }
  const area = state.details?.car_area;
  if (!area || ride.state === "firm" || isRough()) return null;
  const time = span(now() - Date.parse(area.since));
  return h("p", { class: "caution", role: "status" }, t("No exact position has come for {time}.", { time }));
}

/** What the circle on the map means. */
export function circleNote() {
  const { car_area: area, finishing_another_ride: isFinishing } = state.details ?? {};
  if (!area || !(isFinishing || isRough())) return null;
  return h(
    "small",
    null,
    isFinishing ? t("That ride ends in the circle.") : t("The circle shows roughly where it is."),
  );
}

/**
 * The vehicle and its plate.
 * @param {PricedRide} ride
 */
export function vehicleRow(ride) {
  const { vehicle } = ride;
  if (state.coop) return driverCard(ride);
  const looks = looksOf(vehicle) || (vehicle?.plate ? "" : t("Plate not given"));
  const bike = h(
    "svg",
    { class: "icon", viewBox: "0 0 24 24", "aria-hidden": "true" },
    h("path", { d: MOTORBIKE_ICON_PATH }),
  );
  return h(
    "div",
    { class: "vehicle" },
    h("span", { class: "badge" }, isBike(ride) ? bike : icon("car")),
    h("b", null, h("bdi", null, looks)),
    vehicle?.plate && h("span", { class: "plate", dir: "auto" }, vehicle.plate),
  );
}

/**
 * The car for the map, in a circle if its place is rough.
 * @param {RideJson} ride
 */
export function carOnMap(ride) {
  const area = state.details?.car_area;
  const car = { mine: true, kind: requestedAs(ride)?.kind };
  if (area && state.details?.finishing_another_ride) return { cars: [], areas: [], cells: [dropOffCircle(area)] };
  if (!area) return { cars: ride.seen_at ? [{ ...ride.seen_at, ...car }] : [], areas: [] };
  return { cars: [{ ...area.centre, ...car, isRough: true }], areas: [{ ...area.centre, metres: area.radius_m }] };
}

/**
 * Where the car's present ride ends. The car itself may be far from there.
 * @param {import("../schema.js").CarAreaJson} area
 */
function dropOffCircle({ centre, radius_m: radius }) {
  const north = radius / METRES_PER_DEGREE;
  const east = north / Math.cos((centre.lat * Math.PI) / 180);
  const angles = Array.from({ length: CIRCLE_CORNERS }, (_, n) => (2 * Math.PI * n) / CIRCLE_CORNERS);
  const outline = angles.map(angle => ({
    lat: centre.lat + north * Math.cos(angle),
    lon: centre.lon + east * Math.sin(angle),
  }));
  return { centre, outline, label: t("Drop-off"), isAbove: centre.lat > (state.ride?.pickup?.lat ?? 0), isPale: true };
}
