// The node looks for a driver; the rider is not bound yet.
import { isCutOff } from "../actions/connection.js";
import { labelsOf, lastRequested, requestedAs } from "../actions/own-ride.js";
import { stopSearch } from "../actions/rider.js";
import { backend } from "../backend.js";
import { callCoop } from "../coop/pieces.js";
import { money } from "../money.js";
import { heading } from "../parts.js";
import { isSearching } from "../ride-states.js";
import { stopCount } from "../ride/stops.js";
import { hour, t } from "../say.js";
import { state, trip } from "../store.js";
import { h } from "../view.js";
import { LOW_SHEET, carsAround } from "./pieces.js";

/** @import { RideDetailsJson, RideJson } from "../schema.js" */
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
  const drop = ride ? labelsOf(ride).drop : lastRequested()?.drop;
  const requested = [
    drop && t("To {name}", { name: drop }),
    state.itinerary?.stops && stopCount(state.itinerary.stops),
    trip.limit && t("at most {price}", { price: money(trip.limit) }),
  ];
  return {
    role: LOW_SHEET,
    things: carsAround(),
    sheet: [
      heading("asking", isCutOff() ? t("Waiting for a connection…") : title),
      h("p", null, requested.filter(Boolean).join(" · ")),
      loss && h("p", { class: "caution" }, loss),
      details?.refused && h("p", { class: "caution", role: "status" }, refusal(details)),
      !isCutOff() && h("p", { class: "soft", role: "status" }, note),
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
  if (isAsking) {
    const title = isHail ? t("Asking the driver…") : t("Asking drivers…");
    return [title, t("A driver has some seconds to answer. You can stop at no cost.")];
  }
  if (!state.details?.declined) {
    return [t("Looking for cars…"), t("No car fits yet. The app goes on looking, and you can stop at no cost.")];
  }
  const note = isHail
    ? t("Its driver did not take the ride.")
    : t("You can wait at no cost: the app asks every car that becomes free.");
  return [t("No driver has taken the ride yet"), note];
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
