// What the app knows, and which screen shows it. Only `show` touches the page.
import { Refused, call, events, signIn, signOut } from "./api.js";
import { backend, now } from "./backend.js";
import { watchConnection } from "./connection.js";
import { readDriver } from "./coop/driver.js";
import { watchStickers } from "./coop/hail.js";
import { followCoop, readCoop, rereadCoop } from "./coop/known.js";
import { troubleSheet } from "./device.js";
import { readEarnings } from "./driver/earned.js";
import { TownMap } from "./map.js";
import { currentScreen, menu, menuButton } from "./menu.js";
import { announce, hearNotice, laterNotices, news, notesOf } from "./news.js";
import { back, heading } from "./parts.js";
import { followPosition, locate, mayLocate } from "./position.js";
import { forgetRoute } from "./route.js";
import { emergencyButton } from "./safety/emergency.js";
import { fromNode, t } from "./say.js";
import { beginShift } from "./shift.js";
import { draw, h } from "./view.js";

/** Pages besides the ride itself. */
const PAGES = ["messages", "history", "receipt", "emergency", "settings", "money", "car", "payee", "node", "enrol", "member", "drivers", "complaint"];
/** States of a ride in which two people meet. */
const UNDER_WAY = ["firm", "en_route", "arrived", "in_progress"];
/** States of a ride that has not ended. */
const OPEN = ["requested", "held", "committed", ...UNDER_WAY];
/** An ended ride is shown until its user has seen it, at most this long, ms. */
const FRESH = 600_000;
/** How often the cars around are looked at, ms. */
const LOOK = 3_000;

/** @type {Record<string, any> & { notices: string[] }} */
export const state = {
  signedIn: false,
  gone: false,
  page: "",
  menu: false,
  error: "",
  /** What the node has told its user, until the user closes it. */
  notices: [],
  busy: false,
  node: null,
  market: null,
  me: { name: "", phone: "", places: [], recent: [], favourites: [], seen: "" },
  /** The ride under way, or the one that has just ended. */
  ride: null,
  /** The messages and the payment of that ride, once it has an agreement. */
  messages: null,
  payment: null,
  details: null,
  /** The town's map, if there is one. */
  town: null,
  isTownComing: backend.isInBrowser,
  from: null,
  to: null,
  offers: { items: [], explain: null },
};

const map = new TownMap(document.getElementById("map"));

export const isOpen = ride => OPEN.includes(ride?.state);
export const isUnderWay = ride => UNDER_WAY.includes(ride?.state);
export const isDriver = () => state.node?.role === "driver";
export const mapMiddle = () => map.middle();

/** What is shown, for a change of it. */
let view = "";
/** Whether the map shows a part of the town yet. */
let isPlaced = false;

/** The middle of a town and its streets around. */
function middleOf([south, west, north, east]) {
  const [lat, lon] = [(south + north) / 2, (west + east) / 2];
  return [-0.01, 0.01].map(away => ({ lat: lat + away, lon: lon + away }));
}

export function show() {
  const screen = document.getElementById("screen");
  const { sheet, things = {}, scene = "", points = [] } = content();
  draw(screen, sheet);
  document.getElementById("map").setAttribute("aria-label", t("Map"));
  map.things = { cars: [], pins: [], areas: [], line: [], ...things };
  const box = screen.querySelector(".sheet")?.getBoundingClientRect();
  const isWide = innerWidth >= 760;
  const left = box && (document.dir === "rtl" ? box.left - innerWidth : box.right);
  map.free = { top: 64, left: (isWide && left) || 0, bottom: (!isWide && box && innerHeight - box.top) || 0 };
  const pin = screen.querySelector(".pin");
  if (pin) {
    pin.style.left = `${(innerWidth + map.free.left) / 2}px`;
    pin.style.top = `${(innerHeight + map.free.top - map.free.bottom) / 2}px`;
  }
  if (scene !== view) map.wasMoved = false;
  view = scene;
  // The sheet may grow while a screen fills, until a person moves the map.
  if (!map.wasMoved && points.length) map.show(points);
  else if (!isPlaced && state.town) map.show(middleOf(state.town.bounds));
  isPlaced ||= points.length > 0 || state.town !== null;
  map.draw();
}

function content() {
  if (!state.signedIn) {
    const text = state.error ? fromNode(state.error) : t("Run `hailmesh app` on the machine of your node. It opens this page and signs this browser in.");
    return { sheet: h("main", { class: "sheet" }, heading("sign-in", t("Open Hailmesh with its link")), h("p", null, text)) };
  }
  // The emergency page needs no node.
  const isUrgent = state.page === "emergency";
  const { bar, sheet, page, ...rest } = (isUrgent && state.node ? null : withoutNode()) ?? currentScreen();
  return {
    ...rest,
    sheet: [
      h(
        "header",
        { class: page ? "bar solid" : "bar" },
        bar ?? menuButton(),
        h("span", { class: "end" }, rest.chip && h("span", { class: "chip" }, rest.chip), isUnderWay(state.ride) && !isUrgent && emergencyButton()),
      ),
      rest.overlay,
      page && h("main", { key: state.page, class: "page", "data-page": state.page }, h("div", null, news(), page)),
      sheet && h("main", { class: "sheet", ...rest.role }, news(), sheet),
      state.town && !page && h("span", { key: "credit", class: "credit" }, h("bdi", null, state.town.attribution)),
      state.menu && menu(),
    ],
  };
}

/** The screen while no node answers, else nothing. */
function withoutNode() {
  if (backend.trouble) return { bar: [], sheet: troubleSheet() };
  if (!state.node && (backend.isInBrowser || !state.gone)) return { bar: [], sheet: h("p", { role: "status" }, t("Starting…")) };
  if (!state.gone) return null;
  const how = t("It may have been stopped. This page goes on as soon as it is back.");
  return { bar: [], sheet: [heading("gone", t("Your node does not answer")), h("p", { role: "status" }, how)] };
}

export const toStart = () => back(() => set({ page: "", error: "" }));

export function set(change) {
  // The back button of the browser leads from page to page.
  if ("page" in change && change.page !== state.page) history.pushState(null, "", change.page ? `#${change.page}` : location.pathname);
  Object.assign(state, change);
  show();
}

const pageOf = () => (PAGES.includes(location.hash.slice(1)) ? location.hash.slice(1) : "");
addEventListener("popstate", () => {
  Object.assign(state, { page: pageOf(), menu: false, error: "" });
  show();
});

/** The menu closes by a press beside it, and by Escape. */
const closeMenu = event => {
  const isOutside = event.key === "Escape" || (event.type === "click" && !event.target.closest(".menu, .bar"));
  if (state.menu && isOutside) set({ menu: false });
};
addEventListener("click", closeMenu);
addEventListener("keydown", closeMenu);

/** Does what a person has asked for, and says what went wrong. */
export async function act(work) {
  if (state.busy) return;
  set({ busy: true, error: "" });
  try {
    await work();
  } catch (error) {
    if (error.code === "unauthorised") leave();
    else state.error = error instanceof Refused ? error.message : t("Your node does not answer");
  }
  set({ busy: false });
}

/** Calls an operation of the ride; its answer is the ride as it is then. */
export const step = (operation, body) =>
  act(async () => {
    const ride = await call("POST", `/v1/rides/${state.ride.ride_id}/${operation}`, body);
    // An event may have brought a later state of it already.
    const isOld = state.ride?.ride_id === ride.ride_id && state.ride.history.length > ride.history.length;
    if (!isOld) state.ride = ride;
  });

/** The user has seen how a ride ended. */
export function leaveRide() {
  keepMe({ seen: state.ride.ride_id }).catch(() => {});
  set({ notices: laterNotices(), ride: null, messages: null, payment: null, details: null, to: null, error: "" });
}

export async function keepMe(change) {
  const before = state.me;
  state.me = { ...before, ...change };
  try {
    await call("PUT", "/v1/me", change);
  } catch (error) {
    state.me = before;
    throw error;
  }
}

export function useTown(town) {
  state.town = town;
  map.renew(town !== null);
  forgetRoute();
}

/** A node in this browser answers once it has downloaded the map; the page does not wait for that. */
async function awaitTown() {
  for (; !state.town; await pause(LOOK)) {
    const town = await call("GET", "/v1/map").catch(() => null);
    if (town) useTown(town);
    if (town && state.from?.name === t("here")) state.from.name = await nameOf(state.from);
    set({ isTownComing: false });
  }
}

/** Streets by their points, for screens that name a place again and again. */
const streets = new Map();
export function streetAt(point) {
  if (!point) return "";
  const key = `${point.lat},${point.lon}`;
  if (!streets.has(key)) {
    streets.set(key, "");
    nameOf(point).then(name => streets.set(key, name === t("here") ? "" : name)).catch(() => streets.delete(key));
  }
  return streets.get(key);
}

/** The street of a point. */
export const nameOf = async point => {
  const found = state.town && (await call("GET", `/v1/places/street?point=${point.lat},${point.lon}`));
  return found?.street ?? t("here");
};

export async function startAt(place) {
  state.from = place;
  show();
  await call("PUT", "/v1/position", { lat: place.lat, lon: place.lon, sure: true });
  await look();
  // The first offers come within moments, and without an event.
  lookSoon();
}

async function lookSoon() {
  for (let waited = 0; waited < LOOK && !state.offers.items.length; waited += 250) await pause(250).then(look);
  show();
}

/** Reads the cars around, for the map and the page of the node. */
async function look() {
  const at = state.from;
  const side = isDriver() ? "side=riders" : "side=drivers";
  if (!at && !isDriver()) return;
  const near = at ? `&near=${at.lat},${at.lon}` : "";
  state.offers = await call("GET", `/v1/offers?${side}${near}&limit=100`).catch(() => state.offers);
  // Where riders wait changes without an event.
  if (isDriver()) state.market = await call("GET", "/v1/state").catch(() => state.market);
}

async function refresh() {
  const before = state.ride;
  const node = await call("GET", "/v1/node");
  // It may have been made since.
  if (!state.town && !backend.isInBrowser) useTown(await call("GET", "/v1/map"));
  const market = await call("GET", "/v1/state");
  const wasKnown = state.node !== null;
  // A node joins a co-op only at its start.
  if (!wasKnown || state.gone) await readCoop();
  Object.assign(state, { node, market });
  // Others may ask a driver while one ride is agreed.
  const open = market.rides.find(one => one.state !== "requested") ?? market.rides[0];
  let id = open?.ride_id ?? state.ride?.ride_id;
  if (!id && !isDriver()) {
    const [newest] = (await call("GET", "/v1/rides?limit=1")).items;
    const isNew = newest && newest.agreement && newest.created_ms > now() - 12 * 3_600_000;
    if (isNew && state.me.seen !== newest.ride_id) id = newest.ride_id;
  }
  // A node that starts again has forgotten a search that had bound no driver.
  const forgotten = error => (error.code === "unknown_ride" ? null : Promise.reject(error));
  const ride = id ? await call("GET", `/v1/rides/${id}`).catch(forgotten) : null;
  const isReplaced = isUnderWay(before) && id !== before.ride_id;
  const former = isReplaced ? await call("GET", `/v1/rides/${before.ride_id}`).catch(forgotten) : null;
  const ended = ride && Date.parse(ride.history.at(-1)?.at ?? ride.created);
  const shown = ride && (isOpen(ride) || ended > now() - FRESH) ? ride : null;
  const [notes] = await Promise.all([notesOf(shown), readDriver(shown)]);
  // What was read may be older than a press of the user, and must not take the screen back.
  if (state.ride === before) {
    announce(former, wasKnown);
    showRide(shown, notes, wasKnown);
  } else refreshSoon();
  if (isDriver()) {
    state.earnings = await readEarnings();
    state.hours = (await call("GET", "/v1/hours")).items;
    state.profile = (await call("GET", "/v1/offer")).profile;
  }
}

function showRide(ride, notes, isNews) {
  // A driver must not miss a ride behind another page.
  const isCalled = isNews && isDriver() && isOpen(ride) && ride.ride_id !== state.ride?.ride_id && state.page !== "emergency";
  if (state.ride && ride?.ride_id !== state.ride.ride_id) state.notices = laterNotices();
  Object.assign(state, { ride, ...notes });
  announce(ride, isNews);
  if (isCalled) set({ page: "", menu: false });
}

/** One refresh at a time; a further event makes another one follow. */
let refreshing = null;
let again = false;
export function refreshSoon() {
  again = refreshing !== null;
  refreshing ??= refresh()
    .catch(() => {})
    .finally(() => {
      refreshing = null;
      show();
      if (again) refreshSoon();
    });
}

const NEWS = ["ride", "asked", "fare_disputed", "seen", "boarding_refused", "offer_published", "offer_withdrawn", "notice"];

/** The last event that has come. */
let heard = null;

/** Events up to `known` came while the page did not listen: the state holds all of them but the notices. */
function hear(event, known) {
  heard = event.id ?? heard;
  if (event.type === "notice") hearNotice(event.text);
  if (event.id <= known) return;
  if (["notice", "problem", "offer_withdrawn"].includes(event.type)) rereadCoop();
  // Events that were missed have no type.
  if (!event.type || NEWS.includes(event.type)) refreshSoon();
  // The last peer has gone, or the first is back.
  if (event.type === "peers" && event.peers <= 1) refreshSoon();
}

/** This browser has been signed out. */
function leave() {
  signOut();
  set({ signedIn: false, error: "" });
}

const pause = ms => new Promise(done => setTimeout(done, ms));

/** A browser has six connections to a node, so that a hidden tab with nothing to tell keeps none. */
const rests = () => document.hidden && state.node && !isDriver() && !isOpen(state.ride);
const change = () => new Promise(done => addEventListener("visibilitychange", done, { once: true }));

async function follow() {
  for (;;) {
    // After a phone has slept, its connection may be dead without a word.
    const stream = new AbortController();
    const wake = () => stream.abort();
    const signs = ["visibilitychange", "online"];
    for (const sign of signs) addEventListener(sign, wake);
    try {
      await refresh();
      set({ gone: false });
      const known = state.market.as_of_event;
      heard = Math.min(heard ?? known, known);
      await events(heard, stream.signal, event => hear(event, known));
    } catch (error) {
      if (error.code === "unauthorised") return leave();
    } finally {
      for (const sign of signs) removeEventListener(sign, wake);
    }
    if (stream.signal.aborted) {
      while (rests()) await change();
      continue;
    }
    set({ gone: true });
    await pause(1_000);
  }
}

async function start() {
  try {
    state.signedIn = await signIn();
  } catch (error) {
    state.error = error.message;
  }
  state.page = pageOf();
  watchStickers();
  show();
  if (!state.signedIn) return;
  state.me = await call("GET", "/v1/me").catch(() => state.me);
  const following = follow();
  while (!state.node) await pause(100);
  if (backend.isInBrowser) awaitTown();
  if (isDriver()) beginShift();
  followCoop();
  watchConnection();
  if (await mayLocate()) {
    if (isDriver()) followPosition();
    else {
      const at = await locate();
      if (at && !state.from) await startAt({ ...at, name: await nameOf(at) }).catch(() => {});
    }
  }
  setInterval(async () => {
    if (!document.hidden && !state.gone) await look();
    // Fees and free minutes change without an event.
    if (isOpen(state.ride)) refreshSoon();
    show();
  }, LOOK);
  setInterval(() => isOpen(state.ride) && show(), 1_000);
  await following;
}

backend.onchange = () => {
  set({ error: "" });
  if (!backend.trouble) refreshSoon();
};
addEventListener("resize", show);
start();
