// The rider is there: paying, the stars, the receipt.
import { call } from "../api.js";
import { afterRide } from "../coop/choices.js";
import { coop } from "../coop/known.js";
import { saveReceipt } from "../device.js";
import { act, keepMe } from "../main.js";
import { money } from "../money.js";
import { heading, icon, toggle } from "../parts.js";
import { contactRow } from "../ride/messages.js";
import { payPanel } from "../ride/pay.js";
import { openReceipt } from "../ride/receipt.js";
import { t } from "../say.js";
import { h } from "../view.js";
import { barAfterBoarding, leave } from "./ended.js";
import { problemButton } from "./problem.js";
import { change, known, trip } from "./trip.js";

/**
 * @param {import("./trip.js").Ride} ride
 * @returns {import("../screen.js").Screen}
 */
export function finishedScreen(ride) {
  const { counterparty: driver, pickup, drop } = ride;
  const { me, busy, payment } = known();
  const shown = payment?.paid?.amount ?? payment?.due ?? ride.cost ?? ride.fare;
  const others = me.favourites.filter(one => one !== driver);
  /** @param {boolean} isOn */
  const like = isOn => act(() => keepMe({ favourites: (isOn ? [driver, ...others] : others).slice(0, 20) }));
  // A ride is rated once, so that the stars go out when the user has chosen.
  const done = () =>
    act(async () => {
      const { stars } = trip;
      trip.stars = 0;
      if (stars) await call("POST", `/v1/rides/${ride.ride_id}/rate`, { stars });
      leave();
    });
  return {
    bar: barAfterBoarding(),
    things: { pins: [pickup, drop && { ...drop, square: true }].filter(Boolean) },
    scene: "finished",
    points: drop ? [drop] : [],
    sheet: [
      h(
        "div",
        null,
        heading(
          "receipt",
          h("span", { class: "lead" }, payment?.paid ? t("Paid") : t("You are there. Pay the driver"), " "),
          h("span", { class: "big" }, money(shown)),
        ),
        h("small", null, signed(ride.cost, shown)),
      ),
      h("div", { class: "stack" }, payPanel(ride)),
      h(
        "fieldset",
        { class: "stars" },
        h(
          "legend",
          null,
          t("How was the ride?"),
          h("small", { class: "below" }, t("The driver gets your stars when you press Done.")),
        ),
        [1, 2, 3, 4, 5].map(star),
      ),
      coop()
        ? h("div", { class: "stack" }, afterRide(ride))
        : toggle(t("Ask this driver first next time"), me.favourites.includes(driver), like),
      h("button", { class: "main", disabled: busy, onclick: done }, t("Done")),
      h("div", { class: "stack" }, contactRow(ride)),
      h(
        "div",
        { class: "row ends wrap tight" },
        h("button", { class: "quiet", onclick: () => openReceipt(ride.ride_id) }, t("Receipt")),
        h("button", { class: "quiet", onclick: () => saveReceipt(ride) }, t("Save receipt")),
        problemButton(ride),
      ),
    ],
  };
}

/**
 * @param {import("../money.js").Money | null} cost
 * @param {import("../money.js").Money} shown with a tip, or rounded for cash
 */
function signed(cost, shown) {
  if (!cost) return t("The driver has not signed yet");
  if (cost.amount === shown.amount) return t("Signed by both of you");
  return t("{price}, agreed and signed", { price: money(cost) });
}

/** @param {number} n */
const star = n =>
  h(
    "label",
    { class: n <= trip.stars ? "on" : "" },
    h("input", {
      type: "radio",
      name: "stars",
      "aria-label": t("{n, plural, one {# star} other {# stars}}", { n }),
      checked: n === trip.stars,
      onchange: () => change({ stars: n }),
    }),
    icon("star"),
  );
