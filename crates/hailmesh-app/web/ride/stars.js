// The stars that one person of a ride gives the other.
import { act } from "../actions.js";
import { rateRide } from "../actions/record.js";
import { icon } from "../parts.js";
import { isListed } from "../ride-states.js";
import { t } from "../say.js";
import { redraw, state } from "../store.js";
import { h } from "../view.js";

/** @import { RideDetailsJson, RideJson } from "../schema.js" */

/** @type {(chosen: number, onchoose: (stars: number) => void, note?: string) => unknown} */
export function starField(chosen, onchoose, note) {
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
        onchange: () => onchoose(n),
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

let choice = { rideId: "", stars: 0 };

/**
 * A ride is rated once, so the stars go out only with a further tap.
 * @type {(ride: RideJson, details: RideDetailsJson | null) => unknown}
 */
export function ratingForm(ride, details) {
  if (!isListed(details, "rate", false)) return null;
  const stars = choice.rideId === ride.ride_id ? choice.stars : 0;
  /** @param {number} chosen */
  const onchoose = chosen => {
    choice = { rideId: ride.ride_id, stars: chosen };
    redraw();
  };
  const send = { disabled: state.busy, onclick: () => act(() => rateRide(ride, stars)) };
  return h(
    "div",
    { key: "rating", class: "stack" },
    starField(stars, onchoose),
    stars > 0 && h("button", send, t("Send the stars")),
  );
}
