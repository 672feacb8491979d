// A street hail: the sticker in a car names the only driver to ask. Stickers can be swapped, so the rider compares
// plate and photograph before the boarding code is shown.
import { Refused, call } from "../api.js";
import { backend } from "../backend.js";
import { keysOf } from "../link.js";
import { act, isDriver, set, show } from "../main.js";
import { heading } from "../parts.js";
import { quote } from "../rider/quotes.js";
import { bookedAs, keepBooked, known, trip } from "../rider/trip.js";
import { t } from "../say.js";
import { remember, remembered } from "../settings.js";
import { h } from "../view.js";
import { driverCard, driverOf } from "./driver.js";
import { coop, rootHash } from "./known.js";

/**
 * @typedef {import("../rider/trip.js").Ride} Ride
 * @typedef {{ root: string, key: string, at: number }} Sticker
 */

/** After this time the car of a sticker is gone, ms. */
const LIFE = 1_800_000;

/** Takes the sticker of the address, now and whenever the address changes. */
export function watchStickers() {
  addEventListener("hashchange", () => {
    // The page reads the co-op's key only when it is loaded.
    if (backend.trouble === "profile") location.reload();
    else if (takeSticker()) {
      set({ page: "", menu: false, error: "" });
      quoteAgain();
    }
  });
  takeSticker();
}

function takeSticker() {
  const { root, hail } = keysOf(location.hash);
  if (root?.length !== 64 || hail === undefined) return false;
  remember("sticker", { root: `#${root}`, key: hail.slice(0, 65), at: Date.now() });
  // Back and a reload do not hail again.
  history.replaceState(null, "", `#${root}`);
  return true;
}

/** @returns {Sticker | null} */
function sticker() {
  const kept = remembered("sticker");
  return coop() && !isDriver() && kept?.at > Date.now() - LIFE ? kept : null;
}

/**
 * @param {Sticker} scanned
 * @returns {string} why it cannot be used; empty if it can
 */
function fault({ root, key }) {
  const { name = "", street_hails: isAllowed } = coop() ?? {};
  if (root !== rootHash() || !/^[0-9a-f]{64}$/.test(key)) {
    return t("This is no sticker of {coop}. Do not get into that car.", { coop: name });
  }
  return isAllowed ? "" : t("{coop} allows no rides hailed in the street. Book a car here.", { coop: name });
}

/** @returns {Sticker | null} the one whose driver alone is asked */
export function hailed() {
  const scanned = sticker();
  return scanned && !fault(scanned) ? scanned : null;
}

/** The end of the path of a quote or a request. */
export const hailQuery = () => (hailed() ? `?hail=${hailed()?.key}` : "");

function quoteAgain() {
  trip.quotes = null;
  if (known().to) quote();
  show();
}

function forget() {
  remember("sticker", null);
  quoteAgain();
}

/**
 * A sticker counts for one ride.
 * @param {Ride | null} ride one that has ended
 */
export function endHail(ride) {
  if (ride && bookedAs(ride)?.hailedAt === sticker()?.at) remember("sticker", null);
}

/** Says that one car is asked, with the way back to all. */
export function hailNote() {
  const scanned = sticker();
  if (!scanned) return null;
  const why = fault(scanned);
  return h(
    "div",
    { class: why ? "row ends caution" : "row ends coop-hail", role: "status" },
    h("p", null, why || t("You ask only the car whose sticker you scanned.")),
    h("button", { class: "quiet", onclick: forget }, why ? t("Close") : t("Any car")),
  );
}

/** @param {string} why */
export const notFree = why => [
  h("p", { role: "status" }, h("b", { class: "below" }, t("This car cannot take you now")), " ", why),
  h("button", { class: "main", onclick: forget }, t("Look for any car")),
];

/**
 * The question before the boarding code.
 * @param {Ride} ride one that is agreed, before boarding
 * @returns {import("../screen.js").Screen | null} none once it is answered, and for a ride that was not hailed
 */
export function compareScreen(ride) {
  const booked = bookedAs(ride);
  if (!booked?.hailedAt || booked.compared === ride.agreement) return null;
  const { busy } = known();
  const points = ride.pickup ? [ride.pickup] : [];
  const confirm = () => {
    keepBooked({ ...booked, compared: ride.agreement });
    show();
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
      h("button", { class: "stop edged", disabled: busy, onclick: () => act(() => refuse(ride)) }, no()),
    ],
  };
}

const yes = () => t("Yes, this car and this driver");
const no = () => t("No, cancel at no cost");

/** @param {Ride} ride */
async function refuse(ride) {
  const path = `/v1/rides/${ride.ride_id}`;
  const cancel = () => call("POST", `${path}/cancel?fee=0`);
  known().ride = await cancel().catch(async error => {
    if (!(error instanceof Refused) || error.code !== "fee_due") throw error;
    // A rider who has objected owes no fee.
    await call("POST", `${path}/dispute`, { text: t("Your sticker is in another car, or with another driver.") });
    return cancel();
  });
}
