// Who drives a rider and who vouches for that; the rider's favourite and blocked drivers, and complaints.
import { Refused } from "../api.js";
import { now } from "../backend.js";
import { askNode } from "../client.js";
import { isOpen } from "../ride-states.js";
import { remember, remembered } from "../settings.js";
import { redraw, state } from "../store.js";

/** @import { ChoiceJson, RideJson, VouchedJson } from "../schema.js" */

/** How old an answer may be on a page that shows it. */
const POLL_INTERVAL_MS = 2_000;

/** So many answers are kept, the latest. */
const MAX_CACHED_ANSWERS = 8;

/**
 * By agreement, since a ride may change its car. `turn` tells the newest question from older ones.
 * @type {Map<string, { driver: VouchedJson | null, askedAt: number, turn: number }>}
 */
const answers = new Map();

/** @param {RideJson} ride */
function entryOf({ agreement }) {
  const entry = answers.get(agreement ?? "") ?? { driver: null, askedAt: 0, turn: 0 };
  answers.delete(agreement ?? "");
  answers.set(agreement ?? "", entry);
  for (const old of [...answers.keys()].slice(0, -MAX_CACHED_ANSWERS)) answers.delete(old);
  return entry;
}

/** @param {RideJson | null} ride */
export async function readDriver(ride) {
  if (!ride && remembered("driverCard")) remember("driverCard", null);
  if (!state.coop || !ride?.agreement || ride.role !== "rider") return;
  const entry = entryOf(ride);
  const turn = (entry.turn += 1);
  entry.askedAt = now();
  const failed = (/** @type {unknown} */ error) => (error instanceof Refused ? null : entry.driver);
  const driver = await askNode("GET /v1/rides/{id}/driver", { id: ride.ride_id }).catch(failed);
  if (turn === entry.turn) entry.driver = driver && withCard(ride, driver);
}

/**
 * A node forgets the driver's name and photograph when it stops, so the page keeps them while it shows the ride.
 * @type {(ride: RideJson, driver: VouchedJson) => VouchedJson}
 */
function withCard(ride, driver) {
  const kept = remembered("driverCard");
  const { agreement } = ride;
  if (kept?.agreement !== agreement) {
    if (driver.name && isOpen(ride)) remember("driverCard", { agreement, name: driver.name, photo: driver.photo });
    return driver;
  }
  return { ...driver, name: driver.name ?? kept.name, photo: driver.photo ?? kept.photo };
}

/**
 * What was read last. It asks the node nothing.
 * @param {RideJson | null} ride
 */
export const driverOf = ride => answers.get(ride?.agreement ?? "")?.driver ?? null;

/**
 * As {@link driverOf}, for a page that stays up to date.
 * @param {RideJson} ride
 */
export function followDriver(ride) {
  if (!state.coop || !ride.agreement || ride.role !== "rider") return null;
  if (now() - entryOf(ride).askedAt > POLL_INTERVAL_MS) readDriver(ride).then(redraw);
  return driverOf(ride);
}

/** @type {(ride: RideJson, body: object) => Promise<void>} */
export async function complain(ride, body) {
  await askNode("POST /v1/rides/{id}/complaint", { id: ride.ride_id, body });
  await readDriver(ride);
}

export const readChoices = () => askNode("GET /v1/drivers");

/**
 * @param {string} id the driver's key
 * @param {ChoiceJson | null} body none to take the choice back
 */
export const chooseDriver = (id, body) =>
  body ? askNode("PUT /v1/drivers/{key}", { id, body }) : askNode("DELETE /v1/drivers/{key}", { id });
