// At the pickup: waiting, and the rider's code.
import { stepRide } from "../actions.js";
import { isCodeWaiting, sendCode } from "../actions/boarding.js";
import { now } from "../backend.js";
import { money } from "../money.js";
import { isListed } from "../ride-states.js";
import { countdown, t } from "../say.js";
import { redraw, state } from "../store.js";
import { h } from "../view.js";
import { onTheWay } from "./on-map.js";
import { markShownRead, passenger } from "./pieces.js";
import { askFirst } from "./question.js";

/** @import { PricedRide } from "../ride-states.js" */
/** @import { Screen } from "../screen.js" */

/** The ride whose rider gives the long code, which has letters. */
let longFor = "";

/**
 * @param {PricedRide} ride
 * @returns {Screen}
 */
export const boardingScreen = ride => ({ ...onTheWay(ride), sheet: [passenger(ride), codeForm(ride)] });

/** @param {PricedRide} ride */
function waiting(ride) {
  const { waiting_since: since, no_show_at: claimAt } = state.messages ?? {};
  const left = claimAt ? Date.parse(claimAt) - now() : 0;
  return h(
    "div",
    { class: "row ends drive-wait" },
    h("div", { class: "wide", role: "timer" }, since && clock(ride, now() - Date.parse(since))),
    h(
      "button",
      { disabled: !isListed(state.details, "no-show", claimAt && left <= 0), onclick: () => askFirst(ride, "no-show") },
      t("Rider did not come"),
      left > 0 && h("small", null, t("Possible in {time}", { time: countdown(left) })),
    ),
  );
}

/**
 * Waiting counts from the time that the rider was promised (P9.3).
 * @param {PricedRide} ride
 * @param {number} waited ms; below zero for a car that is early
 */
function clock({ tariff, fare, taximeter }, waited) {
  if (waited < 0) {
    const counts = t("Waiting counts in {time}", { time: countdown(-waited) });
    return [h("b", null, t("You are early")), h("small", null, counts)];
  }
  const free = Date.parse(state.messages?.waiting_free_until ?? "") - now();
  const rate = !taximeter && tariff?.wait_per_min && money({ ...fare, amount: tariff.wait_per_min });
  const terms = rate
    ? free > 0
      ? t("Unpaid for {time}", { time: countdown(free) })
      : t("You earn {price} a minute", { price: rate })
    : "";
  return [h("b", null, t("Waiting {time}", { time: countdown(waited - 999) })), h("small", null, terms)];
}

/** The rider is there, and the phone does not answer its code (P8.19). */
const darkPhone = () =>
  h(
    "div",
    { key: "dark", class: "row ends drive-wait drive-dark" },
    h("b", { class: "wide", role: "status" }, t("Ask the rider to open the app.")),
    isListed(state.details, "board-unconfirmed") &&
      h("button", { disabled: state.busy, onclick: () => stepRide("board-unconfirmed") }, t("Drive without it")),
  );

/** @param {PricedRide} ride */
function codeForm(ride) {
  const isLong = longFor === ride.ride_id;
  /** @param {SubmitEvent & { target: HTMLFormElement }} event */
  const start = event => {
    event.preventDefault();
    markShownRead(ride);
    sendCode(ride, String(new FormData(event.target).get("code")).replaceAll(" ", ""));
  };
  const change = () => {
    longFor = isLong ? "" : ride.ride_id;
    redraw();
  };
  const input = h("input", {
    name: "code",
    dir: "ltr",
    inputmode: isLong ? "text" : "numeric",
    autocapitalize: "characters",
    autocomplete: "off",
    maxlength: "40",
    required: true,
    "aria-label": t("Boarding code"),
    placeholder: isLong ? "" : "000 000",
  });
  const digits = isCodeWaiting(ride) ? "" : t("Ask the rider for the six digits.");
  const how = isLong ? t("The long code works without a connection.") : digits;
  const other = isLong ? t("Use the six digits") : t("Use the long code");
  const choice = h(
    "div",
    { class: "row ends drive-how" },
    h("small", null, how),
    h("button", { class: "quiet", onclick: change }, other),
  );
  // After a failure the other code must stay in sight. Until then the rider's messages get that room.
  const isUrgent = isCodeWaiting(ride) || Boolean(state.error);
  const foot = h(
    "div",
    { class: "drive-foot" },
    h("div", { class: "drive-slot" }, isUrgent && choice),
    isCodeWaiting(ride) && !isLong ? darkPhone() : waiting(ride),
    h(
      "form",
      { key: ride.ride_id, class: isLong ? "stack" : "pair drive-code", onsubmit: start },
      h("label", { class: isLong ? "field" : "field code-field" }, input),
      h("button", { class: "main", disabled: state.busy || !isListed(state.details, "board") }, t("Start the ride")),
    ),
  );
  return [h("div", { class: "drive-slot" }, !isUrgent && choice), foot];
}
