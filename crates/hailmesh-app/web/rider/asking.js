// The node looks for a driver; the rider is not bound yet.
import { isCutOff } from "../actions/connection.js";
import { labelsOf, lastRequested, requestedAs } from "../actions/own-ride.js";
import { stopSearch, widenSearch } from "../actions/rider.js";
import { backend } from "../backend.js";
import { callCoop } from "../coop/pieces.js";
import { isOff } from "../driver/tap-guard.js";
import { heading } from "../parts.js";
import { isOrderOpen, isSearching } from "../ride-states.js";
import { priceFigure, priceWords } from "../ride/price.js";
import { stopCount } from "../ride/stops.js";
import { fromNode, hour, t } from "../say.js";
import { state } from "../store.js";
import { h } from "../view.js";
import { LOW_SHEET, carsAround } from "./pieces.js";

/** @import { Message, Money, RideDetailsJson, RideJson } from "../schema.js" */
/** @import { Screen } from "../screen.js" */

/**
 * @param {RideJson | null} ride an order that pauses between two searches has none, or one that is over
 * @returns {Screen}
 */
export function askingScreen(ride) {
  const loss = whyAgain();
  const { details } = state;
  const isAsking = !loss && isSearching(ride) && (ride?.state !== "requested" || (details?.asking ?? ride.asked > 0));
  const [title, note] = progress(ride, isAsking);
  const { limit, trip: ordered } = lastRequested() ?? {};
  const drop = ride ? labelsOf(ride).drop : lastRequested()?.drop;
  const requested = [
    drop && t("To {name}", { name: drop }),
    state.itinerary?.stops && stopCount(state.itinerary.stops),
    limit && priceWords({ basis: ordered?.allow_taximeter ? "estimate" : "limit", sum: limit }).figure,
  ];
  return {
    role: LOW_SHEET,
    things: carsAround(),
    sheet: [
      heading("asking", isCutOff() ? t("Waiting for a connection…") : title),
      h("p", null, requested.filter(Boolean).join(" · ")),
      loss && h("p", { class: "caution" }, loss),
      details?.refused && h("p", { class: "caution", role: "status" }, refusal(details)),
      !isCutOff() && h("p", { role: "status" }, note),
      !isCutOff() && otherCar(details?.waits_for),
      h("p", { class: "soft" }, timeLeft()),
      h(
        "div",
        { class: "stack" },
        !isAsking &&
          backend.isInBrowser &&
          h("p", { class: "soft" }, t("Keep this page in front."), " ", t("A closed page cannot look for cars.")),
        !isAsking && callCoop(),
      ),
      h(
        "div",
        { key: "foot", class: "stack rider-foot" },
        h("button", { key: "stop", disabled: state.busy, onclick: stopSearch }, t("Stop asking")),
      ),
    ],
  };
}

/** Why the order has lost its last car; empty if it has had none. */
function whyAgain() {
  const reason = state.order?.order_reason;
  if (reason === "driver_cancelled") return t("The driver cancelled. The app looks for another car.");
  return reason && reason !== "refused" ? t("That car is no longer coming. The app looks for another.") : "";
}

/**
 * How the search stands: a title and a sentence.
 * @param {RideJson | null} ride
 * @param {boolean} isAsking
 */
function progress(ride, isAsking) {
  const isHail = Boolean(ride && requestedAs(ride)?.hailedAt);
  const { waits_for: reason, declined } = state.details ?? {};
  const note = isHail && declined ? t("Its driver did not take the ride.") : reason ? fromNode(reason) : "";
  if (isAsking) return [isHail ? t("Asking the driver…") : t("Asking drivers…"), note];
  return [declined ? t("No driver has taken the ride yet") : t("Looking for cars…"), note];
}

/**
 * Offers the car that the search passes over for its price, its distance or its taximeter.
 * @param {Message | undefined} reason
 */
function otherCar(reason) {
  const ordered = lastRequested()?.trip;
  if (!reason || !["car_too_dear", "car_too_far", "taximeter_car"].includes(reason.code) || !ordered) return null;
  const fare = /** @type {Money} */ (reason.args.sum);
  const taximeter = reason.code === "taximeter_car" || ordered.allow_taximeter;
  const farMs = reason.code === "car_too_far" ? Number(reason.args.time_ms) : undefined;
  const onclick = () => widenSearch({ fare, farMs, taximeter });
  const text = t("Ask this car, for {price}", { price: priceFigure({ fare, taximeter }) });
  // A tap that was meant for one price must not agree to another.
  return h("button", { key: "other car", class: "main", disabled: isOff(text), onclick }, text);
}

function timeLeft() {
  const { order } = state;
  if (!order || !isOrderOpen(order)) return t("You can stop at no cost.");
  return t("The app looks until {time}. You can stop at no cost.", { time: hour(Date.parse(order.deadline)) });
}

/**
 * That a driver refuses this rider for now, and until when.
 * @param {RideDetailsJson} details
 */
export function refusal({ refused_until: until }) {
  if (!until) return t("A driver near you takes no requests from you for now.");
  // Rounded up, so that asking at that time works.
  const time = hour(Math.ceil(Date.parse(until) / 60_000) * 60_000);
  return t(
    "A driver near you takes no requests from you until {time}: rides were booked from your internet connection and not taken.",
    { time },
  );
}
