// How a place becomes the pickup, a stop, the destination, home or work.
import { act, pause, saveMe } from "../actions.js";
import { backend } from "../backend.js";
import { askNode, isRefusal, pointParameter } from "../client.js";
import { metres } from "../distance.js";
import { t } from "../say.js";
import { assign, isDriver, redraw, set, state, trip } from "../store.js";
import { changeDraft, editChange } from "./change.js";
import { headFor } from "./heading.js";
import { fix, locate, mayLocate } from "./position.js";
import { quote, requote } from "./quotes.js";
import { waypoint } from "./stops.js";
import { placeAt, savedPlace, startAt } from "./town.js";

/** @import { Point } from "../schema.js" */
/** @import { Place, PlacePurpose } from "../store.js" */

/** So many more fixes are awaited after a poor one. */
const MAX_FIX_ATTEMPTS = 20;
const MIN_TRIP_LENGTH_M = 50;
/** A fix that is nearer to the pickup leaves the pickup and its prices as they are. */
const MIN_MOVE_M = 30;
/** A search goes farther once the user has neither typed nor chosen for so long: with places that fit, and without. */
const [WIDENING_DELAY_MS, EMPTY_WIDENING_DELAY_MS] = [1_500, 300];
const SEARCH_RETRY_DELAY_MS = 2_000;

/** The pickup that was looked at last, and how far off it may be, m; 0 for a good one. */
const pickup = { place: /** @type {Place | null} */ (null), roughBy: 0 };
/** @type {Place | null} the pickup that the rider has chosen last, which no fix replaces */
let chosenPickup = null;

/**
 * Looks for another place than the destination.
 * @param {PlacePurpose} what
 */
export function seek(what) {
  Object.assign(trip, { seeks: what, query: "", found: [] });
  set({ error: "" });
}

/** @param {PlacePurpose | ""} what */
export function pick(what) {
  trip.picking = what;
  set({ error: "" });
}

/**
 * A place was found for one of the questions.
 * @param {PlacePurpose} what
 * @param {Place} found
 */
export async function settle(what, { name, lat, lon, isUnnamed }) {
  Object.assign(trip, { seeks: "to", picking: "", query: "", found: [] });
  const place = { name, lat, lon, isUnnamed };
  if (what === "to") return goTo(place);
  if (what === "goal") return headFor(place);
  if (what === "destination") return changeDestination(place);
  if (what === "stop") return addStop(place);
  if (what === "from") chosenPickup = place;
  if (what === "from") return startFrom(place, 0);
  await saveMe({ places: [...state.me.places.filter(one => one.label !== what), savedPlace(place, what)] });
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
  if (state.to) quote();
}

/** @param {Place} place */
export function goTo({ name, lat, lon, isUnnamed }) {
  const { from } = state;
  if (from && metres(from, { lat, lon }) < MIN_TRIP_LENGTH_M)
    return set({ error: t("You are there already: choose another place.") });
  Object.assign(trip, { query: "", found: [], quotes: null, choice: "", showsAll: false });
  assign({ to: { name, lat, lon, isUnnamed } });
  if (!from) return seek("from");
  set({ error: "" });
  quote();
}

/** @type {(place: Point, other: Point | null | undefined) => boolean} */
const isSamePlace = (place, other) => Boolean(other && metres(other, place) < MIN_TRIP_LENGTH_M);

/**
 * A stop beside its neighbour on the route would only add the price of its wait.
 * @param {Place} stop
 */
function addStop(stop) {
  const { via, to } = changeDraft();
  const neighbours = state.ride ? [via.at(-1), to ?? state.ride.drop] : [trip.stops.at(-1) ?? state.from, state.to];
  if (neighbours.some(one => isSamePlace(stop, one))) return set({ error: t("This place is on your route already.") });
  return state.ride ? editChange({ via: [...via, waypoint(stop)] }) : requote({ stops: [...trip.stops, stop] });
}

/**
 * A last stop that becomes the destination is no stop any more.
 * @param {Place} to
 */
function changeDestination(to) {
  const { via } = changeDraft();
  return editChange({ to: waypoint(to), via: isSamePlace(to, via.at(-1)) ? via.slice(0, -1) : via });
}

/** @returns {import("./own-ride.js").Plan} */
export function plannedTrip() {
  const { stops, isReturn, passenger, note, seats } = trip;
  return {
    stops,
    isReturn,
    passenger,
    note,
    seats,
    from: passenger || state.from === chosenPickup ? state.from : null,
  };
}

/** Why the phone has given no position, and the way out. */
const noFix = () =>
  fix.quality === "refused"
    ? t("Location is blocked for this site. Allow it in your browser's settings, or choose the place on the map.")
    : t("Your phone finds no position. Switch its location on, or choose the place on the map.");

const roughness = () => (fix.quality === "poor" ? fix.accuracy : 0);

/** A fix takes its time. A pickup that the rider chooses meanwhile stays, and so does a half-typed destination. */
export const useHere = () =>
  act(async () => {
    const chosenBefore = chosenPickup;
    const at = await locate();
    const place = at && (await placeAt(at));
    if (chosenPickup !== chosenBefore) return;
    if (!place) return assign({ error: noFix() });
    if (trip.seeks === "from") seek("to");
    const typed = trip.query;
    await startFrom(place, roughness());
    // That search did not look near the pickup.
    if (typed && typed === trip.query) searchPlaces(typed);
  });

/** Counts the calls of `renewPickup`: a later one ends the earlier. */
let renewals = 0;

/** Moves the pickup to where the rider is now, unless the rider has chosen it. */
export async function renewPickup() {
  const { from } = state;
  const own = (renewals += 1);
  const isWanted = () => own === renewals && state.from === from && !state.ride && !trip.picking;
  if (!state.node || isDriver() || (from && from === chosenPickup) || !isWanted() || !(await mayLocate())) return;
  const at = await locate();
  if (!at || (from && metres(from, at) < Math.max(MIN_MOVE_M, fix.accuracy))) return;
  const place = await placeAt(at);
  if (!isWanted()) return;
  // The app has asked for a pickup only because it had none.
  if (!from && trip.seeks === "from" && !trip.query) trip.seeks = "to";
  if (state.to && metres(place, state.to) < MIN_TRIP_LENGTH_M) assign({ to: null });
  await startFrom(place, roughness()).catch(() => {});
}
addEventListener("visibilitychange", () => document.hidden || renewPickup());

/**
 * A good fix replaces a poor one, unless the rider has chosen a place or asked for a car meanwhile.
 * @param {Place} rough
 */
async function awaitBetterFix(rough) {
  const isWanted = () => state.from === rough && !state.ride;
  for (let n = 0; n < MAX_FIX_ATTEMPTS && isWanted(); n += 1) {
    const at = await locate();
    if (!at || roughness()) continue;
    const place = await placeAt(at).catch(() => ({ ...at, name: t("here"), isUnnamed: true }));
    if (isWanted()) await startFrom(place, 0).catch(() => {});
    return redraw();
  }
}

/** How far off the pickup may be; 0 unless it comes from a poor fix. */
export function pickupErrorM() {
  const { from } = state;
  // The app finds the pickup by itself where it may.
  if (from && from !== pickup.place) {
    Object.assign(pickup, { place: from, roughBy: roughness() });
    if (pickup.roughBy) awaitBetterFix(from);
  }
  return from ? pickup.roughBy : 0;
}

const LINK = /(?:https?:\/\/|\b(?:geo:|www\.|maps\.|goo\.gl\/))\S+/i;

/** @param {string} text */
export const hasLink = text => LINK.test(text);

/**
 * The name of the place in a text that another map has shared: its first line, or else a name within its link.
 * No link is opened, because that would tell its owner the place.
 * @param {string} text
 */
function sharedName(text) {
  const [link] = text.match(LINK) ?? [];
  if (!link) return "";
  const beside = text.replace(link, "·").split("·");
  const within = link.match(/(?:\/place\/|\/search\/|[?&](?:q|query|destination|daddr)=)([^/?&#@]+)/)?.[1] ?? "";
  return [...beside, new URLSearchParams(`q=${within}`).get("q") ?? ""].find(one => /\p{L}/u.test(one))?.trim() ?? "";
}

/** Counts the calls of `searchPlaces`: a later one ends the earlier. */
let searches = 0;

/** @param {string} text */
export async function searchPlaces(text) {
  const [{ from, town, isTownComing }, own] = [state, (searches += 1)];
  const isWanted = () => own === searches && trip.query === text;
  trip.query = text;
  // Without a map, only a position or a link can be found.
  trip.isSearching = town || isTownComing ? text.trim() !== "" : /\d\D+\d|:\/\//.test(text);
  if (!trip.isSearching) trip.found = [];
  if (!trip.found.length) redraw();
  trip.sharedName = "";
  for (let round = 0; trip.isSearching && isWanted();) {
    const q = trip.sharedName || text;
    const answer = await askNode("GET /v1/places", { query: { q, near: from && pointParameter(from), round } })
      // A piece of the map may come at the next try.
      .catch(error => (backend.isInBrowser && isRefusal(error, "internal") ? null : { items: [], next_round: null }));
    if (!isWanted()) return;
    if (answer?.items.length === 0 && !trip.sharedName && sharedName(text)) {
      trip.sharedName = sharedName(text);
      continue;
    }
    if (answer) Object.assign(trip, { found: answer.items, isSearching: Boolean(answer.next_round) });
    else if (!round) trip.found = [];
    round = answer?.next_round ?? round;
    redraw();
    const delay = trip.found.some(one => one.fits) ? WIDENING_DELAY_MS : EMPTY_WIDENING_DELAY_MS;
    if (trip.isSearching) await pause(answer ? delay : SEARCH_RETRY_DELAY_MS);
  }
}
