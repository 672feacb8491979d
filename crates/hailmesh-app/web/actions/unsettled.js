// Rides that wait for their user after their end: for the answer to a correction, a driver's sum, or a refund.
import { now } from "../backend.js";
import { askNode } from "../client.js";
import { isListed } from "../ride-states.js";
import { redraw } from "../store.js";
import { bookedRevisions } from "./booked-ride.js";

/** @import { RideDetailsJson, RideJson, RideSummary } from "../schema.js" */

/** @typedef {{ ride: RideJson, details: RideDetailsJson }} UnsettledRide */

/** Maximum number of recent rides that are read. */
const MAX_RIDES = 60;
/** A ride can be corrected for a day after its end, and may have begun the day before. */
const MAX_RIDE_AGE_MS = 48 * 3_600_000;

/** The notices after which a ride may wait for its user. */
export const UNSETTLED_CODES = ["correction_asked", "correction_withdrawn", "no_ride_asked", "sum_missing"];

/** @type {Map<string, UnsettledRide>} by the ride's id */
const found = new Map();

/** Newest first. Ids sort by time. */
export const unsettledRides = () => [...found.values()].sort((a, b) => (a.ride.ride_id < b.ride.ride_id ? 1 : -1));

/**
 * Whether the other side's correction waits for this user, also that of another of the ride's cars.
 * @param {RideDetailsJson | null} details
 */
export const isCorrectionAsked = details =>
  [details, ...(details?.other_cars ?? [])].some(car => car?.correction?.asked && isListed(car, "decline"));

/**
 * Whether this driver has yet to say what a completed ride costs.
 * @param {UnsettledRide} subject
 */
export const owesSum = ({ ride, details }) =>
  ride.role === "driver" && Boolean(details.lacks_sum) && isListed(details, "correct");

/** Looks through the recent rides. What cannot be read now stays as it was. */
export async function findUnsettled() {
  const page = await askNode("GET /v1/rides", { query: { limit: MAX_RIDES } }).catch(() => null);
  const recent = page?.items.filter(one => one.agreement && one.created_ms > now() - MAX_RIDE_AGE_MS) ?? [];
  await readUnsettled(recent.map(one => one.ride_id));
  redraw();
}

/** @param {string[]} ids rides to read beside those that are known to wait */
export const readUnsettled = ids =>
  Promise.all([...new Set([...found.keys(), ...ids])].map(id => read(id).catch(() => {})));

/** @param {string} id */
async function read(id) {
  const details = await askNode("GET /v1/rides/{id}/details", { id });
  const ride = (isCorrectionAsked(details) || details.lacks_sum) && (await askNode("GET /v1/rides/{id}", { id }));
  if (ride && (isCorrectionAsked(details) || owesSum({ ride, details }))) found.set(id, { ride, details });
  else found.delete(id);
}

/** The rides whose drivers owe this rider money, newest first. */
export const refundsDue = { rides: /** @type {RideSummary[]} */ ([]) };

/** A debt has no age limit. What cannot be read now stays as it was. */
export async function readRefundsDue() {
  const query = { limit: MAX_RIDES, booked: bookedRevisions() ? true : null };
  const page = await askNode("GET /v1/rides", { query }).catch(() => null);
  if (page)
    refundsDue.rides = page.items.filter(ride => ride.role === "rider" && ride.balance?.state === "driver_owes");
}
