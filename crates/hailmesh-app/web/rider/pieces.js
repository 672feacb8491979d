// What several of a rider's screens show.
import { pick, pickupErrorM } from "../actions/places.js";
import { hailed } from "../actions/sticker.js";
import { refusal } from "../coop/welcome.js";
import { LIMITS } from "../limits.js";
import { money } from "../money.js";
import { priceFigure } from "../ride/price.js";
import { dialled } from "../safety/number.js";
import { spanRange, t, way } from "../say.js";
import { set, state } from "../store.js";
import { h } from "../view.js";

/** @import { ExplainJson, Money, NoMatchJson, QuoteJson } from "../schema.js" */
/** @import { Person, PlacePurpose } from "../store.js" */

/** The attributes of a sheet that leaves the map more than a third of a phone's height. */
export const LOW_SHEET = { class: "sheet low" };

/** The free cars and the pickup, for the map. */
export function carsAround() {
  const { offers, from } = state;
  return {
    cars: offers.items.map(one => ({ ...one.centre, kind: one.class, isRough: true })),
    pins: from ? [from] : [],
  };
}

/** @param {PlacePurpose} what */
export function question(what) {
  if (what === "to" || what === "goal") return t("Where to?");
  if (what === "stop") return t("Add a stop");
  if (what === "destination") return t("New destination");
  if (what === "from") return t("From: choose a place");
  return t("Save as {name}", { name: what === "home" ? t("Home") : t("Work") });
}

/** Says that the pickup comes from a poor fix. */
export function roughWarning() {
  const errorM = pickupErrorM();
  if (!errorM) return null;
  return h(
    "div",
    { class: "caution stack", role: "status" },
    t("Your position is poor: it may be off by {distance}.", { distance: way(errorM) }),
    h("button", { onclick: () => pick("from") }, t("Set the pickup on the map")),
  );
}

/**
 * Why no car can be had.
 * @param {ExplainJson & Partial<NoMatchJson>} explain
 * @param {string} withoutCars what to say if no car was heard
 */
export function reason(
  { peers, passed_over: dear, heard, in_range: near, asked, excluded },
  withoutCars = t("No free driver is near. The app goes on looking."),
) {
  if (!peers) return t("You are not connected to others. Check your internet connection.");
  if (dear) return t("The other cars cost {price} or more.", { price: money(dear) });
  if (hailed() && asked) return t("Its driver did not take the ride.");
  if (hailed()) return t("It is not free, or the co-op does not vouch for it. Do not get in without a booking.");
  if (!heard) return withoutCars;
  if (!near) return t("The nearest cars are too far away.");
  if (asked) return t("The drivers near you did not take it.");
  if (refusal(excluded)) return refusal(excluded);
  if (excluded.features) return t("The drivers near you take only cash.");
  if (excluded.seats) return t("The cars near you have too few seats.");
  if (excluded.class) return t("Only other kinds of vehicle are near.");
  return t("Cars are near, but none of them takes such a ride now.");
}

/**
 * A car that shows only a coarse cell has a range of times.
 * @param {QuoteJson} car
 */
export const timeToPickup = ({ eta_ms: mean, eta_ms_min: least, eta_ms_max: most }) =>
  spanRange(least ?? mean, most ?? mean);

/** @type {(name: unknown, detail: string, price: string) => unknown} */
export const priceRow = (name, detail, price) =>
  h(
    "p",
    { class: "row ends" },
    h("span", { class: "wide" }, h("b", { class: "below" }, name), " ", h("small", null, detail)),
    " ",
    h("span", { class: "price" }, price),
  );

/** @param {{ usual: Money, most: Money, period?: string | null, taximeter?: boolean }} price */
export function coopPrice({ usual, most, period, taximeter }) {
  const limit =
    most.amount > usual.amount && t("A driver may ask up to {price}, plus waiting.", { price: money(most) });
  return priceRow(
    [t("The co-op's price"), period].filter(Boolean).join(" · "),
    taximeter ? t("by the taximeter") : limit || "",
    priceFigure({ fare: usual, taximeter }),
  );
}

/** @type {(label: string, value: string, onedit: (value: string) => void, attributes: object) => unknown} */
export function textField(label, value, onedit, attributes) {
  const oninput = (/** @type {{ target: HTMLInputElement }} */ event) => onedit(event.target.value);
  return h("label", null, label, h("input", { value, oninput, autocomplete: "off", ...attributes }));
}

/** @type {(labels: string[], person: Person, onedit: (person: Person) => void) => unknown} */
export const contactFields = (labels, { name, phone }, onedit) =>
  h(
    "div",
    { class: "form even" },
    textField(labels[0], name, name => onedit({ name, phone }), { dir: "auto", maxlength: LIMITS.MeJson.name }),
    textField(labels[1], phone, phone => onedit({ name, phone }), { type: "tel", maxlength: LIMITS.MeJson.phone }),
  );

/**
 * Says so if a driver could not dial what was typed.
 * @param {Person | null} person
 */
export function checkNumber(person) {
  const isGood = !person?.phone.trim() || Boolean(dialled(person.phone));
  if (!isGood) set({ error: t("This phone number cannot be dialled. Correct it, or leave it out.") });
  return isGood;
}
