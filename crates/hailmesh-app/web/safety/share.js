// What a friend is told of a ride, and the ways to send it. Nothing here asks the node.
import { hour, t } from "../say.js";
import { redraw } from "../store.js";
import { h } from "../view.js";

/** @import { Point, VehicleJson } from "../schema.js" */

/** @param {Point} point */
export const coordinates = ({ lat, lon }) => `${lat.toFixed(5)}, ${lon.toFixed(5)}`;

/**
 * A page that any browser opens, with a marker at the place.
 * @param {Point} point
 */
export function mapLink(point) {
  const [lat, lon] = [point.lat.toFixed(5), point.lon.toFixed(5)];
  return `https://www.openstreetmap.org/?mlat=${lat}&mlon=${lon}#map=17/${lat}/${lon}`;
}

/**
 * Android reads the text after `?`, iOS after `&`.
 * @param {string} number only `+` and digits; empty lets the user choose a contact
 * @param {string} text
 */
const smsLink = (number, text) => `sms:${number}?&body=${encodeURIComponent(text)}`;

/** @param {VehicleJson | null | undefined} vehicle */
export function looksOf(vehicle) {
  const { colour, model } = vehicle ?? {};
  if (!colour || !model) return colour || model || "";
  const text = t("{colour} {model}", { colour, model });
  // A colour that follows the model has no capital.
  return text.indexOf(colour) < text.indexOf(model)
    ? text
    : t("{colour} {model}", { colour: colour.toLowerCase(), model });
}

/**
 * @param {VehicleJson | null | undefined} vehicle
 * @returns {string[]}
 */
export const vehicleLines = vehicle => [
  vehicle?.plate ? t("Plate: {plate}", { plate: vehicle.plate }) : "",
  looksOf(vehicle) && t("Vehicle: {vehicle}", { vehicle: looksOf(vehicle) }),
];

/**
 * @param {Point} point
 * @param {number} at when the place was right, ms since 1970
 */
export const placeLine = (point, at) =>
  t("Position at {time} (not live): {link}", { time: hour(at), link: mapLink(point) });

/** The text that is in the clipboard. */
let copied = "";

/** @param {string} text */
async function handOver(text) {
  // The user may close the sheet without sending.
  if (navigator.share) return navigator.share({ text }).catch(() => {});
  await navigator.clipboard.writeText(text).then(
    () => (copied = text),
    () => {},
  );
  redraw();
}

/**
 * The phone's own ways to send a text. Each acts within the tap, as Safari demands.
 * @param {string} text
 * @param {string} number of the contact, or empty
 */
export const sendButtons = (text, number) =>
  h(
    "div",
    { class: "pair sending" },
    h("a", { class: "button", href: smsLink(number, text) }, t("Send by SMS")),
    h(
      "button",
      { onclick: () => handOver(text) },
      "share" in navigator ? t("Send by an app") : copied === text ? t("Copied") : t("Copy"),
    ),
  );

/**
 * The text as it will be sent.
 * @param {string} text
 */
export const preview = text =>
  h(
    "blockquote",
    { class: "preview", "aria-label": t("Your message") },
    text.split("\n").map(line => h("p", { dir: "auto" }, line)),
  );
