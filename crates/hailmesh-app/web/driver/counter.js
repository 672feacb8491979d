// A driver proposes another fare for a request.
import { answerRequest, isRequest } from "../actions/requests.js";
import { now } from "../backend.js";
import { money } from "../money.js";
import { heading } from "../parts.js";
import { isListed } from "../ride-states.js";
import { keypad, newEntry, onSubmit, sumField } from "../ride/keypad.js";
import { countdown, t } from "../say.js";
import { redraw, state } from "../store.js";
import { h } from "../view.js";

/** @import { RideDetailsJson, RideJson } from "../schema.js" */
/** @import { Screen } from "../screen.js" */

let draft = { rideId: "", entry: newEntry("", {}, "") };

/** @type {(request: RideJson, details: RideDetailsJson | null | undefined) => unknown} */
export function counterButton({ ride_id: rideId, wanted }, details) {
  if (!wanted || !isListed(details, "counter", false)) return null;
  const onclick = () => {
    draft = { rideId, entry: newEntry(wanted.fare.currency, { fare: wanted.fare.amount }, "fare") };
    redraw();
  };
  return h("button", { key: "counter", onclick }, t("Propose another fare"));
}

function close() {
  draft.rideId = "";
  redraw();
}

/** @returns {Screen | null} null unless the driver is typing a fare for a request that still waits */
export function counterScreen() {
  const request = [state.ride, state.nextRide].find(one => one?.ride_id === draft.rideId && isRequest(one));
  if (!request?.wanted) return null;
  const { entry } = draft;
  const fare = { amount: entry.amounts.fare, currency: entry.currency };
  const disabled = state.busy || !fare.amount || fare.amount === request.wanted.fare.amount;
  return {
    onback: close,
    role: { class: "sheet checkout" },
    sheet: [
      h(
        "div",
        { class: "row ends titled" },
        heading("counter", t("Propose another fare")),
        h("button", { onclick: close }, t("Back")),
      ),
      h(
        "form",
        { class: "stack", onsubmit: onSubmit(() => answerRequest(request, "counter", { fare: fare.amount })) },
        h("div", { class: "sum-tiles" }, sumField(entry, "fare", t("Fare"))),
        h("small", { role: "timer" }, countdown(Date.parse(request.wanted.until) - now())),
        keypad(entry),
        h("button", { class: "main", disabled }, t("Propose {price}", { price: money(fare) })),
      ),
    ],
  };
}
