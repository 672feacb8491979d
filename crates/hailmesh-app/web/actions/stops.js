// The stops of a ride: those that a rider plans, and those that a car still has ahead.
import { now } from "../backend.js";
import { askNode, pointParameter } from "../client.js";
import { remember, remembered } from "../settings.js";
import { set, state, trip } from "../store.js";
import { refreshSoon } from "./refresh.js";

/** @import { Point, WaypointJson } from "../schema.js" */
/** @import { Place } from "../store.js" */

export const MAX_STOPS = 3;
/** The wait at each stop that a fare includes: `STOP_TIME` of the marketplace. */
export const INCLUDED_WAIT_MS = 180_000;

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

/**
 * Keeps the time at which the car reached its next stop, also across a reload, until that stop is behind it.
 * @param {boolean} isReached
 */
export function timeStop(isReached) {
  const [{ ride, itinerary }, [next], kept] = [state, stopsAhead(), remembered("at-stop")];
  if (!ride || !itinerary) return;
  const stop = ride.state === "in_progress" && next && `${ride.ride_id} ${itinerary.passed} ${pointParameter(next)}`;
  if (stop && stop === kept?.stop) return;
  if (stop && (isReached || itinerary.at_stop)) remember("at-stop", { stop, since: now() });
  else if (kept) remember("at-stop", null);
}

/** @returns {number} ms of the included wait that are left at this stop; below zero after it */
export const stopTimeLeft = () => (remembered("at-stop")?.since ?? now()) + INCLUDED_WAIT_MS - now();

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
