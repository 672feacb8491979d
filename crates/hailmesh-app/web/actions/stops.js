// The stops of a ride: those that a rider plans, and those that a car still has ahead.
import { askNode } from "../client.js";
import { set, state, trip } from "../store.js";
import { refreshSoon } from "./refresh.js";

/** @import { Point, WaypointJson } from "../schema.js" */
/** @import { Place } from "../store.js" */

export const MAX_STOPS = 3;

/**
 * @param {Place} place
 * @returns {Point & { label: string }} without a name that says nothing to another person
 */
export const waypoint = ({ lat, lon, name, isUnnamed }) => ({ lat, lon, sure: true, label: isUnnamed ? "" : name });

/**
 * On a return trip the chosen destination is the last stop.
 * @param {Place} from
 * @param {Place} to
 */
export const plannedRoute = (from, to) => ({
  via: (trip.isReturn ? [...trip.stops, to] : trip.stops).map(waypoint),
  to: waypoint(trip.isReturn ? from : to),
});

export const hasRoomForStop = () => trip.stops.length + Number(trip.isReturn) < MAX_STOPS;

/** @returns {WaypointJson[]} */
export const stopsAhead = () => state.itinerary?.via.slice(state.itinerary.passed) ?? [];

/** Whether a driver knows that there are stops, and not yet where. */
export const lacksStops = () => Boolean(state.itinerary?.stops && !state.itinerary.via.length);

/** @returns {Point | null} where a car with its rider on board goes next */
export const nextPlace = () => (lacksStops() ? null : (stopsAhead().at(0) ?? state.ride?.drop ?? null));

/** @param {number} passed how many stops are behind the car */
export async function passStops(passed) {
  const id = state.ride?.ride_id;
  useItinerary(id, await askNode("PUT /v1/rides/{id}/passed", { id, body: { count: passed } }));
}

/**
 * Shows the node's answer to a step of the user.
 * @param {string | undefined} id of its ride
 * @param {import("../schema.js").ItineraryJson} itinerary
 */
export function useItinerary(id, itinerary) {
  if (state.ride?.ride_id !== id) return;
  set({ itinerary });
  refreshSoon();
}
