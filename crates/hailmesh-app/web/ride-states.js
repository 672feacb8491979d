// Which stage a ride is in.

/** @import { MessagesJson, Money, OrderJson, RideJson, RideSummary } from "./schema.js" */

/** @typedef {RideJson & { fare: Money }} PricedRide a ride has its fare from the agreement on */

/** States in which a rider looks for a driver. */
const SEARCH_STATES = ["requested", "held", "committed"];
/** States in which two people meet. */
const UNDER_WAY_STATES = ["firm", "en_route", "arrived", "in_progress"];

/** @param {RideSummary | null} ride */
export const isSearching = ride => SEARCH_STATES.includes(ride?.state ?? "");

/** @param {RideSummary | null} ride */
export const isUnderWay = ride => UNDER_WAY_STATES.includes(ride?.state ?? "");

/**
 * Whether it has not ended.
 * @param {RideSummary | null} ride
 */
export const isOpen = ride => isSearching(ride) || isUnderWay(ride);

/**
 * Whether the car waits at the pickup. The node counts no waiting for a car that has "arrived" elsewhere.
 * @param {RideJson} ride
 * @param {MessagesJson | null} messages none if they could not be read
 */
export const isCarHere = (ride, messages) => ride.state === "arrived" && (!messages || Boolean(messages.waiting_since));

/** @param {OrderJson | null} order */
export const isOrderOpen = order => ["searching", ...UNDER_WAY_STATES].includes(order?.order_state ?? "");

/**
 * @param {RideJson} ride
 * @returns {ride is PricedRide}
 */
export const hasFare = ride => Boolean(ride.fare);

/**
 * Whether the node lists an action as possible now.
 * @param {{ actions?: string[] | null } | null | undefined} subject a ride's details, or one of its other cars
 * @param {string} action the last part of its path
 * @param {unknown} [otherwise] the answer without a list, which the stored copy of a booked ride may lack
 */
export const isListed = (subject, action, otherwise = true) => subject?.actions?.includes(action) ?? Boolean(otherwise);

/**
 * What the two people have written against a ride. What a node writes by itself against a bill has a `message`.
 * @param {RideJson | null} ride
 */
export const objections = ride => (ride?.disputes ?? []).filter(one => one.text && !one.message);

/**
 * Whether a driver's last bill was declined, so that the ride goes on.
 * @param {RideJson | null} ride
 */
export const isBillDeclined = ride => Boolean(ride?.total) && ride?.next?.action === "complete";

/**
 * When a ride has last changed, ms since 1970.
 * @param {RideJson} ride
 */
export const endOf = ride => Date.parse(ride.history.at(-1)?.at ?? ride.created);

/**
 * Whether the rider has said that the passenger was not in the car.
 * @param {RideJson} ride
 */
export const isDenied = ride =>
  ride.state === "cancelled" && Boolean(ride.disputes?.some(one => one.message?.code === "not_aboard"));
