// Pieces that several of a driver's screens share.
import { act, stepRide } from "../actions.js";
import { isCutOff } from "../actions/connection.js";
import { metresShortOf, standstillWarning } from "../actions/guidance.js";
import { wasPutOff } from "../actions/plan.js";
import { isDeskRide } from "../actions/record.js";
import { passStops, stopsAhead } from "../actions/stops.js";
import { streetAt } from "../actions/town.js";
import { navigate } from "../navigate.js";
import { isListed, objections } from "../ride-states.js";
import { markRead } from "../ride/messages.js";
import { passengerName } from "../ride/parties.js";
import { priceLine } from "../ride/price.js";
import { stopCount } from "../ride/stops.js";
import { t, townTime } from "../say.js";
import { desk, state } from "../store.js";
import { h } from "../view.js";
import { askFirst } from "./question.js";
import { warnings } from "./warnings.js";

/** @import { PricedRide } from "../ride-states.js" */
/** @import { Point, RideJson } from "../schema.js" */

/**
 * @param {string | number} figure
 * @param {string} meaning
 */
export const fact = (figure, meaning) => h("div", null, h("b", null, figure), h("small", null, meaning));

/**
 * What the rider says against the ride.
 * @param {RideJson} ride
 */
export const complaints = ride =>
  objections(ride)
    .filter(one => one.by === "rider")
    .map(one => h("p", { class: "alert", role: "status" }, t("The rider says: {text}", { text: one.text })));

/**
 * The first line of a ride's sheet. What ends the ride is here, far from the main button.
 * @param {PricedRide} ride
 * @param {unknown} [end]
 */
export function topLine(ride, end) {
  const hasOtherSum = state.waitingBill || state.nextRide || state.unpaid.length > 0;
  const whose = (ride.contact?.name || hasOtherSum) && [h("bdi", null, passengerName(ride)), " · "];
  return h("div", { class: "row ends drive-top" }, h("small", null, whose, priceLine(ride)), end);
}

/** @param {RideJson} ride */
export const cancelButton = ride =>
  isListed(state.details, "cancel") &&
  h("button", { class: "stop", onclick: () => askFirst(ride, "cancel") }, t("Cancel ride"));

/** @param {RideJson} ride */
export const endAlone = ride =>
  isListed(state.details, "end") &&
  h("button", { class: "stop", onclick: () => askFirst(ride, "end") }, t("End without agreement"));

/**
 * A place in the rider's own words, with the street of the map if they leave it out.
 * @param {Point | null | undefined} point
 * @param {string | null | undefined} label
 * @param {string} [when] the time to it
 */
export function place(point, label, when) {
  const street = streetAt(point);
  return h(
    "div",
    { class: "drive-place" },
    h(
      "div",
      { class: "row ends" },
      h(
        "div",
        { class: "wide" },
        h("b", { dir: "auto" }, label || street || (point && t("Point on the map"))),
        label && !label.includes(street) && h("small", { dir: "auto" }, street),
      ),
      navigate(point),
    ),
    when && h("p", null, when),
  );
}

/**
 * The heading on the way to the pickup and at it.
 * @param {PricedRide} ride
 */
export function pickupTitle({ contact }) {
  return contact?.name ? t("Pick up {name}", { name: contact.name }) : t("Pick up your rider");
}

/** @param {RideJson} ride */
export const riderNote = ({ contact }) => contact?.note && h("p", { class: "drive-note", dir: "auto" }, contact.note);

/** @param {RideJson} ride */
export const startWithoutCode = ride =>
  isListed(state.details, "board-unconfirmed", false) &&
  h("button", { onclick: () => askFirst(ride, "board-unconfirmed") }, t("Start without a code"));

/** @param {RideJson} ride */
const silence = ride =>
  isDeskRide(ride) ? t("The desk does not answer now.") : t("The rider's phone does not answer now.");

/**
 * A passenger's phone may sleep until a bill needs it.
 * @param {RideJson} ride
 */
export function riderTroubles(ride) {
  const isPhoneNeeded = ride.state !== "in_progress" || Boolean(ride.total);
  const isSilent = ride.silent && isPhoneNeeded && !isCutOff();
  return [complaints(ride), isSilent && h("p", { role: "status" }, silence(ride))];
}

/**
 * What stands first on the screens of a drive.
 * @param {RideJson} ride
 */
export function troubles(ride) {
  const standstill = state.details?.standstill_ms;
  return [
    standstill && h("p", { class: "drive-warning", role: "status" }, standstillWarning(standstill)),
    riderTroubles(ride),
    warnings(),
  ];
}

/**
 * Takes back a bill that was sent before the destination.
 * @param {RideJson} ride
 */
export function driveOn(ride) {
  const isEarly = !ride.drop || metresShortOf(ride.drop) > 0 || stopsAhead().length > 0;
  if (ride.state !== "in_progress" || !ride.total || !isEarly || wasPutOff(ride.ride_id)) return null;
  if (!isListed(state.details, "withdraw-bill")) return null;
  return h("button", { disabled: state.busy, onclick: () => stepRide("withdraw-bill") }, t("Drive on"));
}

/**
 * Reminds a driver who may have forgotten to finish the ride.
 * @param {unknown} [answer] where the button that finishes it is out of sight
 */
export const overdueNote = answer =>
  state.details?.overdue &&
  h(
    "div",
    { key: "overdue", class: "caution stack", role: "status" },
    h(
      "p",
      null,
      h("b", null, t("Has this ride ended?")),
      " ",
      t("Then finish it, so that you and your rider are free."),
    ),
    answer,
  );

export function bookedTimeAndStops() {
  const { pickup_at: at, stops } = state.itinerary ?? {};
  const facts = [
    at && t("Booked for {time}", { time: townTime(Date.parse(at), desk.timeZone) }),
    stops && stopCount(stops),
  ].filter(Boolean);
  return facts.length > 0 && h("b", { class: "drive-note" }, facts.join(" · "));
}

/** For a stop that was counted as passed by mistake. */
export function previousStop() {
  const n = state.itinerary?.passed ?? 0;
  const onclick = () => act(() => passStops(n - 1));
  return n > 0 && h("button", { class: "quiet", disabled: state.busy, onclick }, t("Back to stop {n}", { n }));
}

/** @param {RideJson} ride */
export const declinedBill = ride =>
  isDeskRide(ride) ? t("The desk did not agree to your bill") : t("The rider did not agree to your bill");

/**
 * A message is no news once the driver has taken the ride's next step on a sheet that shows it.
 * @param {RideJson} ride
 */
export const markShownRead = ride => state.messages && markRead(ride, state.messages);
