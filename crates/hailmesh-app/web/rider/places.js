// How a place becomes the pickup, the destination, home or work.
import { act, keepMe, nameOf, set, show, startAt } from "../main.js";
import { fix, locate } from "../position.js";
import { t, way } from "../say.js";
import { h } from "../view.js";
import { quote } from "./quotes.js";
import { known, metres, trip } from "./trip.js";

/**
 * @typedef {import("./trip.js").Place} Place
 * @typedef {import("./trip.js").Question} Question
 */

/** So many more fixes are awaited after a poor one. */
const TRIES = 20;

/** The pickup that was looked at last, and how far off it may be, m; 0 for a good one. */
const pickup = { place: /** @type {Place | null} */ (null), roughBy: 0 };

/** @param {Question} what */
export function question(what) {
  if (what === "to") return t("Where to?");
  if (what === "from") return t("From: choose a place");
  return t("Save as {name}", { name: what === "home" ? t("Home") : t("Work") });
}

/**
 * Looks for another place than the destination.
 * @param {Question} what
 */
export function seek(what) {
  Object.assign(trip, { seeks: what, query: "", found: [] });
  set({ error: "" });
}

/** @param {Question | ""} what */
export function pick(what) {
  trip.picking = what;
  set({ error: "" });
}

/**
 * A place was found for one of the questions.
 * @param {Question} what
 * @param {Place} found
 */
export async function settle(what, { name, lat, lon }, roughBy = 0) {
  Object.assign(trip, { seeks: "to", picking: "", query: "", found: [] });
  const place = { name, lat, lon };
  if (what === "to") return goTo(place);
  if (what === "from") return startFrom(place, roughBy);
  await keepMe({ places: [...known().me.places.filter(one => one.label !== what), { label: what, ...place }] });
}

/**
 * @param {Place} place
 * @param {number} roughBy
 */
async function startFrom(place, roughBy) {
  Object.assign(pickup, { place, roughBy });
  trip.quotes = null;
  await startAt(place);
  if (roughBy) awaitBetterFix(place);
  if (known().to) quote();
}

/** @param {Place} place */
export function goTo({ name, lat, lon }) {
  const { from } = known();
  if (from && metres(from, { lat, lon }) < 50) return set({ error: t("You are there already: choose another place.") });
  Object.assign(trip, { query: "", found: [], quotes: null, choice: "", showsAll: false });
  known().to = { name, lat, lon };
  if (!from) return seek("from");
  set({ error: "" });
  quote();
}

/** Why the phone has given no position, and the way out. */
export const noFix = () =>
  fix.quality === "refused"
    ? t("Location is blocked for this site. Allow it in your browser's settings, or choose the place on the map.")
    : t("Your phone finds no position. Switch its location on, or choose the place on the map.");

const roughness = () => (fix.quality === "poor" ? fix.accuracy : 0);

export const useHere = () =>
  act(async () => {
    const at = await locate();
    if (!at) known().error = noFix();
    else await settle("from", { ...at, name: await nameOf(at) }, roughness());
  });

/**
 * A good fix replaces a poor one, unless the rider has chosen a place or asked for a car meanwhile.
 * @param {Place} rough
 */
async function awaitBetterFix(rough) {
  const isWanted = () => known().from === rough && !known().ride;
  for (let n = 0; n < TRIES && isWanted(); n += 1) {
    const at = await locate();
    if (!at || roughness()) continue;
    const name = await nameOf(at).catch(() => t("here"));
    if (isWanted()) await startFrom({ ...at, name }, 0).catch(() => {});
    return show();
  }
}

/** Says that the pickup comes from a poor fix. */
export function roughWarning() {
  const { from } = known();
  // The app finds the pickup by itself where it may.
  if (from && from !== pickup.place) {
    Object.assign(pickup, { place: from, roughBy: roughness() });
    if (pickup.roughBy) awaitBetterFix(from);
  }
  if (!from || !pickup.roughBy) return null;
  return h(
    "div",
    { class: "caution stack", role: "status" },
    t("Your position is poor: it may be off by {distance}.", { distance: way(pickup.roughBy) }),
    h("button", { onclick: () => pick("from") }, t("Set the pickup on the map")),
  );
}

/**
 * @param {Place} place
 * @returns {string} its name, unless that says nothing to another person
 */
export const labelOf = ({ name }) => ([t("here"), t("Point on the map")].includes(name) ? "" : name);
