// The node looks for a driver; the rider is not bound yet.
import { isCutOff } from "../actions/connection.js";
import { labelsOf, requestedAs } from "../actions/own-ride.js";
import { cancelRide } from "../actions/rider.js";
import { backend } from "../backend.js";
import { callCoop } from "../coop/pieces.js";
import { money } from "../money.js";
import { heading } from "../parts.js";
import { stopCount } from "../ride/stops.js";
import { hour, t } from "../say.js";
import { state, trip } from "../store.js";
import { h } from "../view.js";
import { LOW_SHEET, carsAround } from "./pieces.js";

/** @import { RideDetailsJson, RideJson } from "../schema.js" */
/** @import { Screen } from "../screen.js" */

/**
 * @param {RideJson} ride
 * @returns {Screen}
 */
export function askingScreen(ride) {
  const isLeft = ride.history.some(one => one.state === "firm");
  const { details } = state;
  const isAsking = !isLeft && (ride.state !== "requested" || (details?.asking ?? ride.asked > 0));
  const [title, note] = progress(ride, isAsking);
  const { drop } = labelsOf(ride);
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
      isLeft && h("p", { class: "caution" }, whyAgain(ride)),
      details?.refused && h("p", { class: "caution", role: "status" }, refusal(details)),
      !isCutOff() && h("p", { class: "soft", role: "status" }, note),
      h(
        "div",
        { class: "stack" },
        !isAsking && backend.isInBrowser && h("p", { class: "soft" }, t("Keep this page in front.")),
        !isAsking && callCoop(),
        h("button", { key: "stop", disabled: state.busy, onclick: () => cancelRide(ride) }, t("Stop asking")),
      ),
    ],
  };
}

/** @param {RideJson} ride one that has lost its car */
function whyAgain({ history }) {
  const since = history.slice(history.findLastIndex(one => one.state === "firm"));
  return since.some(one => one.message?.code === "driver_cancelled")
    ? t("The driver cancelled. The app looks for another car.")
    : t("That car is no longer coming. The app looks for another.");
}

/**
 * How the search stands: a title and a sentence.
 * @param {RideJson} ride
 * @param {boolean} isAsking
 */
function progress(ride, isAsking) {
  const isHail = Boolean(requestedAs(ride)?.hailedAt);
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
