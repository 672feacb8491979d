// A ride for someone else: the text that its booker passes on.
import { liveLink } from "../actions/live-link.js";
import { keepRequested, labelsOf, openAside, requestedAs } from "../actions/own-ride.js";
import { stopsAhead } from "../actions/stops.js";
import { heading } from "../parts.js";
import { priceFigure } from "../ride/price.js";
import { waypointName } from "../ride/stops.js";
import { dialled } from "../safety/number.js";
import { preview, sendButtons, vehicleLines } from "../safety/share.js";
import { t } from "../say.js";
import { state } from "../store.js";
import { h } from "../view.js";

/** @import { RideJson } from "../schema.js" */
/** @import { Screen } from "../screen.js" */

/**
 * @param {Pick<RideJson, "vehicle" | "price" | "fare" | "taximeter" | "boarding_code" | "boarding_secret">} ride
 * @param {string[]} opening
 * @param {string | null | undefined} link
 */
export const passengerText = (
  { vehicle, price, fare, taximeter, boarding_code: short, boarding_secret: long },
  opening,
  link,
) =>
  [
    ...opening,
    ...vehicleLines(vehicle),
    fare && t("Fare: {price}", { price: priceFigure({ price, fare, taximeter }) }),
    short && t("Boarding code: {code}", { code: short }),
    // The six digits need the booker's node, which may sleep.
    long && t("Long code, if the driver asks: {code}", { code: long }),
    link && t("Follow it live: {link}", { link }),
  ]
    .filter(Boolean)
    .join("\n");

/**
 * @param {string | null | undefined} told the car of the text that was passed on last
 * @param {string | null | undefined} car the one that comes
 * @param {() => unknown} onclick
 */
export const passOnButton = (told, car, onclick) => [
  Boolean(told) &&
    told !== car &&
    h("p", { class: "caution", role: "status" }, t("The details have changed. Tell the passenger again.")),
  h("button", { class: told !== car && "main", disabled: state.busy, onclick }, t("Tell the passenger")),
];

/**
 * @param {string} text empty while it is being made
 * @param {string | undefined} phone the passenger's
 * @param {() => void} onsend
 */
export const passOnSheet = (text, phone, onsend) => [
  heading("passenger", t("Tell the passenger")),
  text
    ? [
        preview(text),
        h("div", { onclick: onsend }, sendButtons(text, dialled(phone))),
        h("small", null, t("Whoever has the code can take this ride.")),
      ]
    : h("p", { role: "status" }, t("Loading…")),
];

/**
 * @param {RideJson} ride
 * @returns {Screen}
 */
export function passengerScreen(ride) {
  const [requested, link, { pickup, drop }] = [requestedAs(ride), liveLink(ride), labelsOf(ride)];
  const opening = [
    t("A driver is coming for you."),
    pickup && t("Pickup: {name}", { name: pickup }),
    ...stopsAhead().map((stop, at) => t("Stop {n}: {name}", { n: at + 1, name: waypointName(stop) })),
    drop && t("To {name}", { name: drop }),
  ];
  const text = state.busy ? "" : passengerText(ride, opening, link);
  const onsend = () => requested && keepRequested({ ...requested, told: ride.agreement });
  return {
    sheet: [
      passOnSheet(text, requested?.passengerPhone, onsend),
      h("button", { class: "quiet", onclick: () => openAside(ride, "") }, t("Back to the ride")),
    ],
  };
}
