// What a driver's map shows.
import { guidance } from "../actions/guidance.js";
import { nextPlace, stopsAhead } from "../actions/stops.js";
import { routePins } from "../ride/stops.js";
import { t } from "../say.js";
import { state } from "../store.js";
import { directions } from "./directions.js";

/** @import { AreaJson, RideJson } from "../schema.js" */
/** @import { Screen } from "../screen.js" */

/** The attributes of a sheet that leaves the map a third of a phone's height. */
export const LOW_SHEET = { "data-low": true };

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
    things: { cars: ownCar(), cells, line: [...ownCar(), pickup.centre, ...(drop ? [drop.centre] : [])] },
    scene: `request ${ride.ride_id}`,
    points: [...ownCar(), ...cells.flatMap(cell => cell.outline)],
  };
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
