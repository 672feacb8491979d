// Which booked ride a rider's screens show. Such a ride causes no events: its booking says when it has changed.
import { isOpen, isUnderWay } from "../ride-states.js";
import { t } from "../say.js";
import { assign, desk, set, state } from "../store.js";
import { alertUser } from "./alerts.js";

/** @import { BookingJson, Message, RideJson } from "../schema.js" */

/** @typedef {Pick<typeof state, "messages" | "itinerary">} RideParts */

/** News of a booking that the screens of its ride tell themselves. */
const RIDE_NEWS = ["booking_firm", "booking_arrived", "booking_completed", "booking_cancelled"];

/** @type {Map<string, string>} the bookings that the rider has left for the home screen, and in which state */
const setAside = new Map();
/** The booking that the rider has opened last. */
let openedId = "";
let shownRevisions = "";

/** @param {BookingJson} booking */
export const hasCar = booking => ["firm", "arrived", "in_progress"].includes(booking.state);

/** @param {RideJson | null} ride */
export const bookingOf = ride => (ride ? desk.bookings.find(one => one.ride_id === ride.ride_id) : undefined);

/**
 * A cancellation that the desk has not heard is told on the booking's page.
 * @param {BookingJson} booking
 */
const hasLiveRide = booking =>
  hasCar(booking) && Boolean(booking.ride_id) && !(booking.cancelling && booking.desk_silent_since);

/** @param {BookingJson} booking */
const isWanted = booking => hasLiveRide(booking) && setAside.get(booking.booking_id) !== booking.state;

export function bookedRideId() {
  const live = desk.bookings.filter(one => isWanted(one) && one.ride_id !== state.me.seen);
  return (live.find(one => one.booking_id === openedId) ?? live.at(0))?.ride_id;
}

/**
 * Whether a ride is a booked one that does not belong on the screen, such as one whose car the desk replaces.
 * @type {(ride: RideJson | null, parts: RideParts) => boolean}
 */
export function isHidden(ride, { itinerary }) {
  if (ride?.role !== "rider" || !itinerary?.pickup_at) return false;
  const booking = bookingOf(ride);
  if (!booking) return true;
  if (isOpen(ride)) return !isUnderWay(ride) || !(booking.over || isWanted(booking));
  const hasSum = ride.cost?.amount || ride.claimed || ride.total || ride.balance?.sum || ride.correction_asked;
  return !(hasSum || booking.cancelling || booking.state === "cancelled");
}

/** @param {BookingJson} booking */
export function leaveBookedRide(booking) {
  setAside.set(booking.booking_id, booking.state);
  set({ ride: null });
}

/** @param {Message} notice */
export const isToldByRide = ({ code, args }) =>
  RIDE_NEWS.includes(code) && args.booking === bookingOf(state.ride)?.booking_id;

/** Changes whenever a booked ride does. */
export const bookedRevisions = () =>
  desk.bookings
    .filter(one => one.ride_id)
    .map(one => [one.ride_revision, one.state, hasLiveRide(one)])
    .join();

/** Lets the page of a booking give way to its ride. Returns whether the ride on the screen must be read again. */
export function followBookedRides() {
  const opened = state.page === "booking" && desk.bookings.find(one => one.booking_id === history.state?.bookingId);
  if (opened && hasLiveRide(opened) && !state.market?.rides.length) {
    openedId = opened.booking_id;
    setAside.delete(openedId);
    history.replaceState(null, "", location.pathname);
    assign({ page: "" });
    set(opened === bookingOf(state.ride) ? {} : { ride: null });
  }
  const before = shownRevisions;
  shownRevisions = bookedRevisions() + ((!state.ride && bookedRideId()) || "");
  return shownRevisions !== before;
}

/**
 * Gives the alerts that the node gives in a ride of its own.
 * @param {RideParts} before the parts of the ride on the screen, as they were
 */
export function announceBooked(before) {
  if (!bookingOf(state.ride)) return;
  assign({ notices: state.notices.filter(notice => !isToldByRide(notice)) });
  const [had, has] = [before, state].map(({ messages }) => messages?.items.filter(one => !one.own).length);
  const [asked, answered] = [before, state].map(({ itinerary }) => itinerary?.change?.state);
  if ((has ?? 0) > (had ?? Infinity)) alertUser(t("You have a new message"));
  else if (asked === "pending" && answered !== asked) alertUser(t("Hailmesh has news for you"));
}
