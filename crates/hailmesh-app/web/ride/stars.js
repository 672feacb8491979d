// The stars that one person of a ride gives the other.
import { act } from "../actions.js";
import { rateRide } from "../actions/record.js";
import { icon } from "../parts.js";
import { isListed } from "../ride-states.js";
import { t } from "../say.js";
import { remember, remembered } from "../settings.js";
import { redraw, state } from "../store.js";
import { h } from "../view.js";

/** @import { RideDetailsJson, RideJson } from "../schema.js" */

/**
 * The stars that the user has chosen and not sent yet. They outlast a reload.
 * @param {RideJson} ride
 * @returns {number} 0 for none
 */
export function chosenStars({ ride_id: id }) {
  const choice = remembered("stars");
  return choice?.id === id ? choice.stars : 0;
}

/** @type {(ride: RideJson, stars: number) => void} */
export function chooseStars({ ride_id: id }, stars) {
  remember("stars", { id, stars });
  redraw();
}

/** @type {(ride: RideJson, note?: string) => unknown} */
export function starField(ride, note) {
  const chosen = chosenStars(ride);
  /** @param {number} n */
  const star = n =>
    h(
      "label",
      { class: n <= chosen ? "on" : "" },
      h("input", {
        type: "radio",
        name: "stars",
        "aria-label": t("{n, plural, one {# star} other {# stars}}", { n }),
        checked: n === chosen,
        onchange: () => chooseStars(ride, n),
      }),
      icon("star"),
    );
  return h(
    "fieldset",
    { class: "stars" },
    h("legend", null, t("How was the ride?"), note && h("small", { class: "below" }, note)),
    [1, 2, 3, 4, 5].map(star),
  );
}

/**
 * A ride is rated once, so the stars go out only with a further tap.
 * @type {(ride: RideJson, details: RideDetailsJson | null) => unknown}
 */
export function ratingForm(ride, details) {
  if (!isListed(details, "rate", false)) return null;
  const stars = chosenStars(ride);
  const send = { disabled: state.busy, onclick: () => act(() => rateRide(ride, stars)) };
  return h(
    "div",
    { key: "rating", class: "stack" },
    starField(ride),
    stars > 0 && h("button", send, t("Send the stars")),
  );
}
