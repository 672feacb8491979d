// The stars that riders have given a driver.
import { askNode } from "../client.js";
import { isDriver, state } from "../store.js";
import { refreshSoon } from "./refresh.js";

/** @import { EarnedRideJson, RideJson } from "../schema.js" */

/** A rating arrives without an event. */
const POLL_INTERVAL_MS = 10_000;

let polledAt = -Infinity;
/** @type {EarnedRideJson[]} those of the listed rides that are older than the week in the store */
let older = [];

/** For each drawing of a page that shows stars. */
export function pollStars() {
  if (performance.now() - polledAt < POLL_INTERVAL_MS) return;
  polledAt = performance.now();
  refreshSoon();
}

/** @param {RideJson[]} rides one page of the list */
export async function readOlderStars(rides) {
  const weekStart = state.earnings?.periods[0]?.from_ms ?? Infinity;
  const times = rides.map(ride => ride.created_ms).filter(at => at < weekStart);
  if (!isDriver() || !times.length) return;
  const [from, to] = [Math.min(...times), Math.max(...times) + 1].map(at => new Date(at).toISOString());
  older = (await askNode("GET /v1/earnings", { query: { from, to } })).rides;
}

/** @param {RideJson} ride */
export const starsOf = ({ ride_id: id }) =>
  [...(state.earnings?.rides ?? []), ...older].find(one => one.ride_id === id)?.stars;

/** @returns {{ average: number, n: number } | null} of the rated rides of the last seven days, to one decimal */
export function weekStars() {
  const all = state.earnings?.rides.flatMap(ride => ride.stars ?? []) ?? [];
  const sum = all.reduce((total, stars) => total + stars, 0);
  return all.length ? { average: Math.round((10 * sum) / all.length) / 10, n: all.length } : null;
}
