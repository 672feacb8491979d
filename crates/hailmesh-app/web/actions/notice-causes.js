// A notice of the node is shown only while its cause lasts.
import { isOpen, isSearching, isUnderWay, objections } from "../ride-states.js";
import { state } from "../store.js";

/** @typedef {(found: RegExpMatchArray, ageMs: number) => unknown} Cause */

const isBeforeBoarding = () => isOpen(state.ride) && state.ride?.state !== "in_progress";

/**
 * Notices about the ride on the screen, and their causes. Others that name it last as long as it is shown.
 * @type {[RegExp, Cause][]}
 */
const RIDE_NOTICE_CAUSES = [
  // The screens say these themselves.
  [/has been out of reach|a driver near you refuses|the credential of your driver has been revoked/, () => false],
  [/cars near you do not answer|and looks for another$/, () => isSearching(state.ride)],
  [/^your node asks a car for|wrong boarding codes/, isBeforeBoarding],
  [/says that it has arrived, but/, () => state.ride?.state === "arrived" && !state.ride.cancel_fee?.amount],
  [/so do not get in/, () => !["in_progress", "completed"].includes(state.ride?.state ?? "")],
  [/offer goes out in at most (\d+) s/, ([, seconds], age) => age < Number(seconds) * 1000],
  // It names a button of the ride's own screen.
  [/s after you boarded/, () => !state.page],
  [/this ride is about/, () => isUnderWay(state.ride)],
  // A declined bill matters while another can be sent.
  [/disputes this ride$/, () => (isOpen(state.ride) ? state.ride?.disputes?.length : objections(state.ride).length)],
];

/** @type {[RegExp, Cause][]} */
const OTHER_NOTICE_CAUSES = [
  [/refuses riders from there for (\d+) min/, ([, minutes], age) => age < Number(minutes) * 60_000],
  [/^no offer goes out near the home/, () => state.market?.state === "free" && !state.market.offer],
  [/^riders seem to wait around you/, (_, age) => age < 3_600_000 && !isOpen(state.ride)],
];

/**
 * Whether a notice is about the ride on the screen. That of a search has no name, and a ride changes its name
 * with its car.
 * @param {string} text
 */
export const isAboutRide = text =>
  text.startsWith(`${state.ride?.name}: `) ||
  (!text.endsWith("disputes this ride") && RIDE_NOTICE_CAUSES.some(([pattern]) => pattern.test(text)));

/**
 * @param {string} text
 * @param {number} ageMs
 */
export function holds(text, ageMs) {
  for (const [pattern, cause] of isAboutRide(text) ? RIDE_NOTICE_CAUSES : OTHER_NOTICE_CAUSES) {
    const found = text.match(pattern);
    if (found) return Boolean(cause(found, ageMs));
  }
  return true;
}
