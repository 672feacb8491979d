// The next ride on the screens of the one on board, and its own page.
import { act, openPage } from "../actions.js";
import { refresh } from "../actions/refresh.js";
import { answerRequest } from "../actions/requests.js";
import { cancelNextRide } from "../actions/plan.js";
import { goOnline, isLastRide, takeNoMoreRides } from "../actions/shift.js";
import { streetAt } from "../actions/town.js";
import { now } from "../backend.js";
import { heading, toggle } from "../parts.js";
import { isListed, isOpen, isUnderWay } from "../ride-states.js";
import { contactRow, unread, unreadMark } from "../ride/messages.js";
import { countdown, span, t, way } from "../say.js";
import { leavePage } from "../shell/bar.js";
import { redraw, state } from "../store.js";
import { h } from "../view.js";
import { place } from "./pieces.js";
import { askedFare, pickupName } from "./request.js";
import { isOff } from "./tap-guard.js";

/** @import { RideJson } from "../schema.js" */

/** A request for the next ride, with one large button. Guidance goes on above it. */
export function nextRequest() {
  const ride = state.nextRide;
  if (ride?.state !== "requested" || !ride.wanted) return null;
  const { pickup_ms: there, dist_m: dist, until } = ride.wanted;
  const disabled = isOff(`next ${ride.ride_id}`);
  return h(
    "section",
    { key: "next", class: "stack drive-next", "aria-label": t("Ride request") },
    h(
      "div",
      { role: "status" },
      h("b", { class: "drive-line" }, [askedFare(ride), dist && way(dist)].filter(Boolean).join(" · ")),
      h("span", { class: "drive-line" }, pickupName(state.nextParts?.details?.pickup_area)),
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

/** What has become of the next ride. An agreed one leads to its page. */
export function nextRideNote() {
  const { nextRide: ride, nextParts } = state;
  const text = ride && standing(ride);
  if (!ride || !isUnderWay(ride)) return Boolean(text) && h("b", { role: "status" }, text);
  const messages = nextParts?.messages;
  return h(
    "button",
    { key: "next ride", class: "row ends drive-next-ride", onclick: () => openPage("next") },
    h(
      "span",
      { class: "wide" },
      h("b", { class: "drive-line" }, text),
      h("small", { dir: "auto" }, messages?.pickup || streetAt(ride.pickup)),
    ),
    " ",
    (messages && unreadMark(unread(ride, messages))) || "›",
  );
}

/** The next ride about whose cancellation the driver is being asked. */
let askedId = "";

/** @returns {import("../screen.js").Screen} */
export function nextRideScreen() {
  const { nextRide: ride, nextParts } = state;
  const title = heading("next", t("Your next ride"));
  if (!ride || !isUnderWay(ride)) {
    return {
      bar: leavePage(),
      page: [title, h("p", { role: "status" }, (ride && standing(ride)) || t("No next ride is agreed."))],
    };
  }
  const messages = nextParts?.messages ?? null;
  return {
    bar: leavePage(),
    page: [
      title,
      place(ride.pickup, messages?.pickup),
      contactRow(ride, messages),
      lastRideSwitch(),
      isListed(nextParts?.details, "cancel") && cancellation(ride),
    ],
  };
}

/** @param {RideJson} ride */
function cancellation({ ride_id: id }) {
  /** @param {string} rideId */
  const ask = rideId => {
    askedId = rideId;
    redraw();
  };
  if (askedId !== id) return h("button", { class: "stop", onclick: () => ask(id) }, t("Cancel the next ride"));
  const cancel = () =>
    act(async () => {
      await cancelNextRide(id);
      await refresh();
      openPage("");
    });
  return h(
    "div",
    { key: "cancel", class: "stack", role: "alertdialog", "aria-label": t("Cancel this ride?") },
    h("p", null, t("The rider has to find another car, and you earn nothing.")),
    h("button", { class: "drive-end", disabled: isOff(`cancel next ${id}`), onclick: cancel }, t("Yes, cancel")),
    h("button", { class: "main", onclick: () => ask("") }, t("Keep the ride")),
  );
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
