// The node looks for a driver; the rider is not bound yet.
import { labelsOf } from "../actions/booking.js";
import { isCutOff } from "../actions/connection.js";
import { cancelRide } from "../actions/rider.js";
import { money } from "../money.js";
import { heading } from "../parts.js";
import { hour, t } from "../say.js";
import { state, trip } from "../store.js";
import { h } from "../view.js";
import { carsAround } from "./pieces.js";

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
  const title = isAsking ? t("Asking the driver…") : t("Looking for cars…");
  const { drop } = labelsOf(ride);
  const requested = [
    drop && t("To {name}", { name: drop }),
    trip.limit && t("at most {price}", { price: money(trip.limit) }),
  ];
  const note = isAsking
    ? t("A driver has some seconds to answer, then the next one is asked. You are not bound yet.")
    : t("No car fits yet. The app goes on looking, and you are not bound.");
  return {
    things: carsAround(),
    sheet: [
      heading("asking", isCutOff() ? t("Waiting for a connection…") : title),
      h("p", null, requested.filter(Boolean).join(" · ")),
      isLeft && h("p", { class: "caution" }, t("Your car does not come. The app looks for another one.")),
      details?.refused && h("p", { class: "caution", role: "status" }, refusal(details)),
      !isCutOff() && h("p", { class: "soft", role: "status" }, note),
      h("button", { disabled: state.busy, onclick: () => cancelRide(ride) }, t("Stop asking")),
    ],
  };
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
