// The field for the rider's boarding code.
import { sendCode } from "../actions/boarding.js";
import { isListed } from "../ride-states.js";
import { t } from "../say.js";
import { redraw, state } from "../store.js";
import { h } from "../view.js";
import { markShownRead } from "./pieces.js";

/** @import { RideJson } from "../schema.js" */

/** The ride whose rider gives the long code, which has letters. */
let longFor = "";

/** @param {RideJson} ride */
export const isLongCode = ride => longFor === ride.ride_id;

/** @param {RideJson} ride */
export function otherCodeButton(ride) {
  const isLong = isLongCode(ride);
  const onclick = () => {
    longFor = isLong ? "" : ride.ride_id;
    redraw();
  };
  return h("button", { key: "other code", onclick }, isLong ? t("Use the six digits") : t("Use the long code"));
}

/**
 * @param {RideJson} ride
 * @param {string} text of its button
 * @param {string} [look] of its button
 */
export function codeForm(ride, text, look) {
  const isLong = isLongCode(ride);
  /** @param {SubmitEvent & { target: HTMLFormElement }} event */
  const start = event => {
    event.preventDefault();
    markShownRead(ride);
    sendCode(ride, String(new FormData(event.target).get("code")).replaceAll(" ", ""));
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
  return h(
    "form",
    { key: `code ${ride.ride_id}`, class: isLong ? "stack" : "pair drive-code", onsubmit: start },
    h("label", { class: isLong ? "field" : "field code-field" }, input),
    h("button", { class: look, disabled: state.busy || !isListed(state.details, "board") }, text),
  );
}

/**
 * For a rider who gets in before the pickup, and for one whose code comes after the start.
 * @param {RideJson} ride
 */
export const lateCodeForm = ride =>
  h(
    "div",
    { key: "late code", class: "stack" },
    isListed(state.details, "board", false) && [
      h("small", null, t("Ask the rider for the six digits.")),
      codeForm(ride, t("Send the code")),
    ],
  );
