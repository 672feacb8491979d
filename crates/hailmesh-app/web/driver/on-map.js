// What a driver's map shows.
import { guidance } from "../actions/guidance.js";
import { nextPlace, stopsAhead } from "../actions/stops.js";
import { metres } from "../distance.js";
import { routePins } from "../ride/stops.js";
import { t } from "../say.js";
import { state } from "../store.js";
import { directions } from "./directions.js";

/** @import { AreaJson, Point, RideJson } from "../schema.js" */
/** @import { Screen } from "../screen.js" */

/** The attributes of a sheet that leaves the map a third of a phone's height. */
export const LOW_SHEET = { "data-low": true };

/** A line to the centre of an area that is so many of its radii away errs by at most 20°. */
const MIN_LEG_RADII = 3;

export function ownCar() {
  const { from } = state;
  return from ? [{ ...from, mine: true, kind: state.profile?.class }] : [];
}

/** The car, the riders who wait, and the place that the node advises. */
export function around() {
  const areas = state.offers.items.map(one => ({ ...one.centre, metres: 150 }));
  const advised = state.market?.advice;
  return { cars: ownCar(), areas: advised ? [...areas, { ...advised, metres: 460 }] : areas };
}

/**
 * The car, and the areas of a request's pickup and destination.
 * @param {RideJson} ride
 * @returns {Screen}
 */
export function requestedAreas(ride) {
  const { pickup_area: pickup, drop_area: drop } = state.details ?? {};
  if (!pickup) return { things: around() };
  // A label lies on the side away from what comes before it.
  const isNorthOfCar = pickup.centre.lat >= (state.from?.lat ?? -90);
  const isNorthward = Boolean(drop && drop.centre.lat > pickup.centre.lat);
  /** @type {(area: AreaJson, label: string, isAbove: boolean) => AreaJson & { label: string, isAbove: boolean }} */
  const labelled = (area, label, isAbove) => ({ ...area, label, isAbove });
  const cells = [
    ...(drop ? [{ ...labelled(drop, t("Destination"), isNorthward), isPale: true }] : []),
    labelled(pickup, t("Pickup"), isNorthOfCar),
  ];
  return {
    things: { cars: ownCar(), cells, line: roughLine(pickup, drop) },
    scene: `request ${ride.ride_id}`,
    points: [...ownCar(), ...cells.flatMap(cell => cell.outline)],
  };
}

/**
 * The line from the car over the centres of the areas, without a leg whose direction is not known.
 * @type {(pickup: AreaJson, drop: AreaJson | null | undefined) => Point[]}
 */
function roughLine(pickup, drop) {
  /** @type {(from: Point, to: AreaJson) => boolean} */
  const isFar = (from, to) => metres(from, to.centre) > MIN_LEG_RADII * metres(to.centre, to.outline[0]);
  const before = ownCar().filter(car => isFar(car, pickup));
  const after = drop && isFar(pickup.centre, drop) ? [drop.centre] : [];
  return before.length + after.length > 0 ? [...before, pickup.centre, ...after] : [];
}

/**
 * The way to the pickup, or with the rider on board to the next stop or the destination.
 * @param {RideJson} ride
 * @returns {Screen}
 */
export function onTheWay(ride) {
  const { from } = state;
  const isAboard = ride.state === "in_progress";
  const goal = isAboard ? nextPlace() : ride.pickup;
  const guided = guidance();
  return {
    ...directions(),
    role: LOW_SHEET,
    things: {
      cars: ownCar(),
      pins: isAboard ? routePins(stopsAhead(), ride.drop, state.itinerary?.passed) : goal ? [goal] : [],
      areas: ride.seen_at && !isAboard ? [{ ...ride.seen_at, metres: 15 }] : [],
      line: guided?.line ?? [],
      isRoute: Boolean(guided?.outlook),
    },
    scene: `${ride.ride_id} ${ride.state}`,
    points: [from, goal].filter(one => one !== null && one !== undefined),
  };
}
