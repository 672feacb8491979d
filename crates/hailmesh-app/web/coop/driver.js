// Who drives a rider, and who vouches for that.
import { Refused, call } from "../api.js";
import { now } from "../backend.js";
import { show } from "../main.js";
import { looksOf } from "../safety/share.js";
import { t } from "../say.js";
import { h } from "../view.js";
import { coop } from "./known.js";
import { plateOf, portrait } from "./pieces.js";

/**
 * @typedef {object} Driver
 * @property {string} key the identity, which lasts over shifts
 * @property {string | null} coop
 * @property {boolean} checked whether the vehicle is that of the credential
 * @property {boolean} revoked
 * @property {string | null} name
 * @property {string | null} photo
 * @property {"favourite" | "blocked" | null} choice
 * @property {"waiting" | "sent" | "refused" | null} complaint
 *
 * @typedef {import("../safety/share.js").Vehicle} Vehicle
 * @typedef {{ ride_id: string, role: string, agreement?: string | null, vehicle?: Vehicle | null }} Ride
 */

/** How old an answer may be on a page that shows it, ms. */
const AGAIN = 2_000;
/** So many answers are kept, the latest. */
const KEPT = 8;

/**
 * By agreement, since a ride may change its car. `turn` tells the newest question from older ones.
 * @type {Map<string, { driver: Driver | null, askedAt: number, turn: number }>}
 */
const answers = new Map();

/** @param {Ride} ride */
function entryOf({ agreement }) {
  const entry = answers.get(agreement ?? "") ?? { driver: null, askedAt: 0, turn: 0 };
  answers.delete(agreement ?? "");
  answers.set(agreement ?? "", entry);
  for (const old of [...answers.keys()].slice(0, -KEPT)) answers.delete(old);
  return entry;
}

/** @param {Ride | null} ride */
export async function readDriver(ride) {
  if (!coop() || !ride?.agreement || ride.role !== "rider") return;
  const entry = entryOf(ride);
  const turn = (entry.turn += 1);
  entry.askedAt = now();
  const failed = (/** @type {unknown} */ error) => (error instanceof Refused ? null : entry.driver);
  const driver = await call("GET", `/v1/rides/${ride.ride_id}/driver`).catch(failed);
  if (turn === entry.turn) entry.driver = driver;
}

/**
 * What was read last. It asks the node nothing.
 * @param {Ride | null} ride
 */
export const driverOf = ride => answers.get(ride?.agreement ?? "")?.driver ?? null;

/**
 * As {@link driverOf}, for a page that stays up to date.
 * @param {Ride} ride
 */
export function followDriver(ride) {
  if (!coop() || !ride.agreement || ride.role !== "rider") return null;
  if (now() - entryOf(ride).askedAt > AGAIN) readDriver(ride).then(show);
  return driverOf(ride);
}

/**
 * The driver and the vehicle, with what is not known of them yet.
 * @param {Ride} ride
 * @param {"" | "large"} size
 */
export function driverCard(ride, size = "") {
  const [driver, { vehicle }] = [driverOf(ride), ride];
  const missing = !driver?.checked
    ? t("The vehicle is not checked yet. Do not get in before it is.")
    : !driver.photo && t("The driver's photograph has not come yet.");
  return h(
    "section",
    { key: "driver", class: "lines", "aria-label": t("Your driver") },
    h(
      "div",
      { class: "row coop-driver" },
      portrait(driver?.photo, size),
      h(
        "div",
        { class: "wide lines" },
        h("b", { class: "coop-name" }, h("bdi", null, driver?.name ?? t("Your driver"))),
        driver?.coop && !driver.revoked && h("span", { class: "coop-vouched" }, t("Member of {coop}", { coop: driver.coop })),
        h("div", { class: "row wrap coop-vehicle" }, plateOf(vehicle?.plate), h("bdi", null, looksOf(vehicle))),
      ),
    ),
    missing && h("p", { class: "caution", role: "status" }, missing),
  );
}

/**
 * The driver, for a message to a friend.
 * @param {Ride | null} ride
 * @returns {string[]}
 */
export function driverLines(ride) {
  const { name, coop: vouches, revoked } = driverOf(ride) ?? {};
  return [name ? t("Driver: {name}", { name }) : "", vouches && !revoked ? t("Member of {coop}", { coop: vouches }) : ""];
}
