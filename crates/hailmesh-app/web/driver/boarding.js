// At the pickup: waiting, and the rider's code.
import { stepRide } from "../actions.js";
import { isCodeWaiting } from "../actions/boarding.js";
import { now } from "../backend.js";
import { money } from "../money.js";
import { heading } from "../parts.js";
import { isListed } from "../ride-states.js";
import { contactRow } from "../ride/messages.js";
import { problemButton } from "../ride/problem.js";
import { countdown, t } from "../say.js";
import { state } from "../store.js";
import { h } from "../view.js";
import { codeForm, isLongCode, otherCodeButton } from "./code-form.js";
import { onTheWay } from "./on-map.js";
import {
  bookedTimeAndStops,
  cancelButton,
  pickupTitle,
  place,
  riderNote,
  startWithoutCode,
  topLine,
  troubles,
} from "./pieces.js";
import { askFirst } from "./question.js";

/** @import { PricedRide } from "../ride-states.js" */
/** @import { Screen } from "../screen.js" */

/**
 * @param {PricedRide} ride
 * @returns {Screen}
 */
export function boardingScreen(ride) {
  const { waiting_since: since, no_show_at: claimAt } = state.messages ?? {};
  const left = claimAt ? Date.parse(claimAt) - now() : 0;
  const mayClaim = isListed(state.details, "no-show", claimAt && left <= 0);
  const noShow = h(
    "button",
    { key: "no show", disabled: !mayClaim, onclick: () => askFirst(ride, "no-show") },
    t("Rider did not come"),
    left > 0 && h("small", null, t("Possible in {time}", { time: countdown(left) })),
  );
  const isDark = isCodeWaiting(ride) && !isLongCode(ride);
  // After a failure the other code must be in sight.
  const offersOtherCode = isCodeWaiting(ride) || Boolean(state.error) || isLongCode(ride);
  const awayM = state.details?.pickup_away_m;
  const timer = since ? clock(ride, now() - Date.parse(since)) : awayM && stoppedClock(awayM);
  const waited = h("div", { class: "wide", role: "timer" }, timer);
  return {
    ...onTheWay(ride),
    sheet: [
      h(
        "div",
        { key: "board", class: "stack drive-ride" },
        h("div", { class: "stack" }, troubles(ride)),
        heading("board", pickupTitle(ride)),
        bookedTimeAndStops(),
        riderNote(ride),
        contactRow(ride),
      ),
      h(
        "div",
        { class: "drive-foot" },
        h("div", { class: "drive-slot" }, offersOtherCode && otherCodeButton(ride)),
        isDark
          ? darkPhone()
          : h("div", { class: timer ? "row ends drive-wait" : "row ends" }, waited, mayClaim && noShow),
        h(
          "small",
          null,
          isLongCode(ride)
            ? t("The long code works without a connection.")
            : !isDark && t("Ask the rider for the six digits."),
        ),
        codeForm(ride, t("Start the ride"), "main"),
      ),
    ],
    more: [
      topLine(ride, cancelButton(ride)),
      place(ride.pickup, state.messages?.pickup),
      h(
        "div",
        { class: "buttons" },
        !offersOtherCode && otherCodeButton(ride),
        (!mayClaim || isDark) && noShow,
        !isDark && startWithoutCode(ride),
        problemButton(ride),
      ),
    ],
  };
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

/**
 * Waiting counts only at the pickup (P9.6).
 * @param {number} awayM
 */
const stoppedClock = awayM => [
  h("b", null, t("Waiting does not count")),
  h("small", null, t("You are {away_m} from the pickup", { away_m: awayM })),
];

/** The rider is there, and the phone does not answer its code (P8.19). */
const darkPhone = () =>
  h(
    "div",
    { key: "dark", class: "row ends drive-wait drive-dark" },
    h("b", { class: "wide", role: "status" }, t("Ask the rider to open the app.")),
    isListed(state.details, "board-unconfirmed") &&
      h("button", { disabled: state.busy, onclick: () => stepRide("board-unconfirmed") }, t("Drive without it")),
  );
