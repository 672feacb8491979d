// A street hail: the sticker in a car names the only driver to ask. Stickers can be swapped, so the rider compares
// plate and photograph before the boarding code is shown.
import { act } from "../actions.js";
import { driverOf } from "../actions/drivers.js";
import { forgetSticker, refuseCar } from "../actions/hail.js";
import { keepRequested, requestedAs } from "../actions/own-ride.js";
import { sticker, stickerFault } from "../actions/sticker.js";
import { heading } from "../parts.js";
import { t } from "../say.js";
import { redraw, state } from "../store.js";
import { h } from "../view.js";
import { driverCard } from "./driver.js";

/** @import { RideJson } from "../schema.js" */
/** @import { Screen } from "../screen.js" */

/** Says that one car is asked, with the way back to all. */
export function hailNote() {
  const scanned = sticker();
  if (!scanned) return null;
  const why = stickerFault(scanned);
  return h(
    "div",
    { class: why ? "row ends caution" : "row ends coop-hail", role: "status" },
    h("p", null, why || t("You ask only the car whose sticker you scanned.")),
    h("button", { class: "quiet", onclick: forgetSticker }, why ? t("Close") : t("Any car")),
  );
}

/** @param {string} why */
export const notFree = why => [
  h("p", { role: "status" }, h("b", { class: "below" }, t("This car cannot take you now")), " ", why),
  h("button", { class: "main", onclick: forgetSticker }, t("Look for any car")),
];

/**
 * The question before the boarding code.
 * @param {RideJson} ride one that is agreed, before boarding
 * @returns {Screen | null} none once it is answered, and for a ride that was not hailed
 */
export function compareScreen(ride) {
  const requested = requestedAs(ride);
  if (!requested?.hailedAt || requested.compared === ride.agreement) return null;
  const { busy } = state;
  const points = ride.pickup ? [ride.pickup] : [];
  const confirm = () => {
    keepRequested({ ...requested, compared: ride.agreement });
    redraw();
  };
  return {
    things: { pins: points },
    scene: "compare",
    points,
    sheet: [
      heading("compare", t("Is this the car in front of you?")),
      driverCard(ride, "large"),
      h("p", null, t("A sticker can be copied. Compare the plate and the face before you get in.")),
      h("button", { class: "main", disabled: busy || !driverOf(ride)?.checked, onclick: confirm }, yes()),
      h("button", { class: "stop edged", disabled: busy, onclick: () => act(() => refuseCar(ride)) }, no()),
    ],
  };
}

const yes = () => t("Yes, this car and this driver");
const no = () => t("No, cancel at no cost");
