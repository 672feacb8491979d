// What the rider's screens remember between them, and the labels of a ride's places.
import { call } from "../api.js";
import { show, state } from "../main.js";
import { remember, remembered } from "../settings.js";

/**
 * @typedef {import("../screen.js").Point} Point
 * @typedef {import("../money.js").Money} Money
 * @typedef {Point & { name: string, label?: string }} Place
 * @typedef {Place & { detail: string, fits: boolean, sure: boolean }} Found
 * @typedef {"to" | "from" | "home" | "work"} Question
 * @typedef {Record<"eta_ms" | "dist_m" | "ride_time_ms", number>} Figures
 * @typedef {Figures & { driver: string, fare: Money, accept: string }} Quote
 *
 * @typedef {object} Explain why no car can be had
 * @property {number} peers
 * @property {number} heard
 * @property {number} in_range
 * @property {number} [asked]
 * @property {Money | null} passed_over
 * @property {Record<string, number | undefined>} excluded
 *
 * @typedef {object} Ride as the API has it; what an agreement brings is there on the screens that read it
 * @property {string} ride_id
 * @property {string} name
 * @property {string} state
 * @property {string} created
 * @property {number} created_ms
 * @property {"rider" | "driver"} role
 * @property {string | null} agreement
 * @property {string} counterparty
 * @property {number} asked
 * @property {{ state: string, at: string }[]} history
 * @property {Money} fare
 * @property {Money | null} total
 * @property {Money | null} cost
 * @property {Money | null} claimed
 * @property {Money | null} cancel_fee
 * @property {Record<"cancel_free_ms" | "wait_free_ms" | "wait_per_min" | "no_show_fee", number> | null} tariff
 * @property {import("../safety/share.js").Vehicle | null} vehicle
 * @property {Point | null} pickup
 * @property {Point | null} drop
 * @property {Point | null} seen_at
 * @property {string | null} seen
 * @property {number | null} eta_ms
 * @property {string | null} late_at
 * @property {string | null} boarding_code
 * @property {string | null} boarding_secret
 * @property {boolean} silent
 * @property {boolean} sharing
 * @property {boolean} has_receipt
 * @property {string | null} doubt
 * @property {{ action: string | null } | null} next
 * @property {{ by: string, text: string }[]} disputes
 * @property {string | null} cancelled_by
 * @property {Explain | null} no_match
 *
 * @typedef {object} Known the part of the app's state that these screens read
 * @property {Ride | null} ride
 * @property {Place | null} from
 * @property {Place | null} to
 * @property {{ name: string, phone: string, places: Place[], recent: Place[], favourites: string[] }} me
 * @property {{ items: { centre: Point, class: string, eta_ms: number | null }[] }} offers
 * @property {Record<"pickup" | "drop" | "waiting_since" | "no_show_at", string | null> | null} messages
 * @property {import("../ride/record.js").Payment | null} payment
 * @property {import("../ride/record.js").Details | null} details
 * @property {unknown} town
 * @property {boolean} isTownComing
 * @property {boolean} busy
 * @property {string} error
 */

/** main.js imports these screens, so that its state can be read only once they are drawn. */
export const known = () => /** @type {Known} */ (/** @type {unknown} */ (state));

export const trip = {
  seeks: /** @type {Question} */ ("to"),
  picking: /** @type {Question | ""} */ (""),
  query: "",
  found: /** @type {Found[]} */ ([]),
  quotes: /** @type {{ items: Quote[], explain: Explain, fallback: string | null } | null} */ (null),
  /** `best`, `soonest`, `cheapest`, `favourite`, or a driver's key; empty for the first that is shown. */
  choice: "",
  showsAll: false,
  showsOptions: false,
  currency: "USD",
  limit: /** @type {Money | null} */ (null),
  /** The class of vehicle. */
  kind: String(remembered("kind") ?? "standard"),
  seats: 1,
  hasNoCash: remembered("no-cash") === true,
  note: "",
  stars: 0,
  /** What covers the screen of a ride, and in which ride and state it was opened. */
  aside: { name: /** @type {"" | "cancel" | "share" | "problem"} */ (""), during: "" },
  /** The ride whose long boarding code is shown. */
  longFor: "",
};

/** @param {Partial<typeof trip>} what */
export function change(what) {
  Object.assign(trip, what);
  show();
}

/** @param {Ride} ride */
const moment = ride => `${ride.ride_id} ${ride.state === "firm" ? "en_route" : ride.state}`;

/**
 * @param {Ride} ride
 * @param {typeof trip.aside.name} name
 */
export const openAside = (ride, name) => change({ aside: { name, during: moment(ride) } });

/**
 * News of the ride, such as a car that has come, closes it.
 * @param {Ride} ride
 */
export const asideOf = ride => (trip.aside.during === moment(ride) ? trip.aside.name : "");

/**
 * @typedef {object} Booked what outlasts a reload
 * @property {string} id
 * @property {string} pickup
 * @property {string} drop
 * @property {string} kind
 * @property {number} [hailedAt] when the sticker of a street hail was scanned
 * @property {string | null} [compared] the agreement whose car and driver the rider has recognised
 */

/** @param {Booked | null} booked */
export const keepBooked = booked => remember("booked", booked);

/**
 * @param {Ride} ride
 * @returns {Booked | null}
 */
export function bookedAs(ride) {
  const booked = remembered("booked");
  return booked?.id === ride.ride_id ? booked : null;
}

/** @param {Ride} ride */
export const isBike = ride => bookedAs(ride)?.kind === "two-wheeler";

/**
 * The rider's names of both places; empty where there is none.
 * @param {Ride} ride
 */
export function labelsOf(ride) {
  const [booked, { messages }] = [bookedAs(ride), known()];
  return { pickup: booked?.pickup || messages?.pickup || "", drop: booked?.drop || messages?.drop || "" };
}

/** The agreement and the state in which this page has repeated the labels last. */
let repeatedFor = "";

/** @param {Ride} ride */
export async function sendLabels(ride) {
  const booked = bookedAs(ride);
  if (!booked) return;
  // The ride goes on without them, and `repeatLabels` tries again.
  await call("PUT", `/v1/rides/${ride.ride_id}/places`, { pickup: booked.pickup, drop: booked.drop }).catch(() => {});
}

/**
 * A node that has started again, or has missed the first call, lacks the labels. It keeps the destination's only
 * from boarding on.
 * @param {Ride} ride
 */
export function repeatLabels(ride) {
  const { messages } = known();
  const now = `${ride.agreement} ${ride.state}`;
  if (!messages || messages.drop || repeatedFor === now) return;
  repeatedFor = now;
  sendLabels(ride);
}

/**
 * @param {Point} from
 * @param {Point} to
 * @returns {number} by the straight line
 */
export function metres(from, to) {
  const east = (to.lon - from.lon) * Math.cos((from.lat * Math.PI) / 180);
  return Math.hypot(to.lat - from.lat, east) * 111_195;
}

/** The free cars and the pickup, for the map. */
export function around() {
  const { offers, from } = known();
  return { cars: offers.items.map(one => one.centre), pins: from ? [from] : [] };
}
