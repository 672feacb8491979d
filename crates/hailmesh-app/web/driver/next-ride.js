// The next ride on the screens of the one on board.
import { act } from "../actions.js";
import { answerRequest } from "../actions/requests.js";
import { goOnline, isLastRide, takeNoMoreRides } from "../actions/shift.js";
import { now } from "../backend.js";
import { money } from "../money.js";
import { toggle } from "../parts.js";
import { isOpen, isUnderWay } from "../ride-states.js";
import { countdown, span, t, way } from "../say.js";
import { state } from "../store.js";
import { h } from "../view.js";
import { isOff } from "./tap-guard.js";

/** @import { RideJson } from "../schema.js" */

/** A request for the next ride, with one large button. Guidance goes on above it. */
export function nextRequest() {
  const ride = state.nextRide;
  if (ride?.state !== "requested" || !ride.wanted) return null;
  const { fare, pickup_ms: there, dist_m: dist, until } = ride.wanted;
  const disabled = isOff(`next ${ride.ride_id}`);
  return h(
    "section",
    { key: "next", class: "stack drive-next", "aria-label": t("Ride request") },
    h(
      "div",
      { role: "status" },
      h("b", { class: "drive-line" }, [money(fare), dist && way(dist)].filter(Boolean).join(" · ")),
      t("Pickup in about {time}, after this ride", { time: span(there) }),
    ),
    h(
      "div",
      { class: "pair second" },
      h("button", { disabled, onclick: () => answerRequest(ride, "decline") }, t("Decline")),
      h(
        "button",
        { class: "main", disabled, onclick: () => answerRequest(ride, "accept") },
        t("Take next ride"),
        h("small", null, countdown(Math.max(0, Date.parse(until) - now()))),
      ),
    ),
  );
}

/** What has become of the next ride. */
export function nextRideNote() {
  const text = state.nextRide && standing(state.nextRide);
  return Boolean(text) && h("b", { role: "status" }, text);
}

/** @param {RideJson} ride */
function standing(ride) {
  if (isUnderWay(ride)) return t("Your next ride is agreed");
  if (ride.state === "held") return t("Waiting for the rider to confirm…");
  return !isOpen(ride) && ride.history.some(one => one.state === "firm") ? t("Your next ride is cancelled") : "";
}

export function lastRideSwitch() {
  if (!state.preferences.next_ride) return null;
  const text = isUnderWay(state.nextRide) ? t("The next ride is my last") : t("This is my last ride");
  return toggle(text, isLastRide(), (/** @type {boolean} */ isLast) => act(isLast ? takeNoMoreRides : goOnline));
}
