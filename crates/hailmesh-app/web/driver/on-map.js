// What a driver's map shows.
import { route } from "../actions/route.js";
import { state } from "../store.js";

/** @import { RideJson } from "../schema.js" */
/** @import { Screen } from "../screen.js" */

function ownCar() {
  const { from } = state;
  return from ? [{ ...from, mine: true }] : [];
}

/** The car, the riders who wait, and the place that the node advises. */
export function around() {
  const { offers, market } = state;
  const areas = offers.items.map(one => ({ ...one.centre, metres: 150 }));
  return { cars: ownCar(), areas: market?.advice ? [...areas, { ...market.advice, metres: 460 }] : areas };
}

/**
 * The way to the pickup, or with the rider on board to the destination.
 * @param {RideJson} ride
 * @returns {Screen}
 */
export function onTheWay(ride) {
  const { from } = state;
  const isAboard = ride.state === "in_progress";
  const goal = isAboard ? ride.drop : ride.pickup;
  return {
    things: {
      cars: ownCar(),
      pins: goal ? [{ ...goal, square: isAboard }] : [],
      areas: ride.seen_at && !isAboard ? [{ ...ride.seen_at, metres: 15 }] : [],
      ...route(from, goal, { moving: true }),
    },
    scene: `${ride.ride_id} ${ride.state}`,
    points: [from, goal].filter(one => one !== null && one !== undefined),
  };
}
