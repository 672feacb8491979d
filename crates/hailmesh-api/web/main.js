// What the app knows, and which screen shows it. Only `show` touches the page.
import { Refused, call, events, signIn, signOut } from "./api.js";
import { backend } from "./backend.js";
import { deviceScreen, troubleSheet } from "./device.js";
import { driveScreen } from "./drive.js";
import { TownMap } from "./map.js";
import { forgetRoute } from "./route.js";
import { nodeScreen } from "./node.js";
import { back, heading, icon } from "./parts.js";
import { rideScreen } from "./ride.js";
import { words } from "./say.js";
import { beginShift, followPosition } from "./shift.js";
import { draw, h } from "./view.js";

/** Pages besides the ride itself. */
const PAGES = ["node", "money", "car"];
/** States of a ride that has not ended. */
const OPEN = ["requested", "held", "committed", "firm", "en_route", "arrived", "in_progress"];
/** An ended ride is shown until its user has seen it, at most this long, ms. */
const FRESH = 600_000;
/** How often the cars around are looked at, ms. */
const LOOK = 3_000;
/** So many notices are shown, the latest. */
const NOTICES = 3;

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
  /** The town's map, if there is one. */
  town: null,
  isTownComing: backend.isInBrowser,
  from: null,
  to: null,
  offers: { items: [], explain: null },
};

const map = new TownMap(document.getElementById("map"));
document.getElementById("map").setAttribute("aria-label", words.map);

export const isOpen = ride => OPEN.includes(ride?.state);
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
  map.things = { cars: [], pins: [], areas: [], line: [], ...things };
  const box = screen.querySelector(".sheet")?.getBoundingClientRect();
  const isWide = innerWidth >= 760;
  map.free = { top: 64, left: (isWide && box?.right) || 0, bottom: (!isWide && box && innerHeight - box.top) || 0 };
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
    const text = state.error || words.signInHow;
    return { sheet: h("main", { class: "sheet" }, heading("sign-in", words.signIn), h("p", null, text)) };
  }
  if (backend.trouble) return { sheet: h("main", { class: "sheet" }, troubleSheet()) };
  if (backend.isInBrowser && !state.node) {
    return { sheet: h("main", { class: "sheet" }, h("p", { role: "status" }, words.starting)) };
  }
  if (state.gone || !state.node) {
    const note = state.gone && [heading("gone", words.gone), h("p", { role: "status" }, words.goneHow)];
    return { sheet: h("main", { class: "sheet" }, note) };
  }
  const { bar, sheet, page, ...rest } =
    state.page === "node" ? (backend.isInBrowser ? deviceScreen() : nodeScreen()) : isDriver() ? driveScreen() : rideScreen();
  const alert = h("div", { key: "alerts", class: "alerts" }, notices(), state.error && h("p", { class: "alert", role: "alert" }, state.error));
  return {
    ...rest,
    sheet: [
      h("header", { class: "bar" }, bar ?? menuButton(), rest.chip && h("span", { class: "chip" }, rest.chip)),
      state.menu && h("nav", { class: "menu" }, links(false)),
      rest.overlay,
      page && h("main", { class: "page" }, h("div", null, alert, page)),
      sheet && h("main", { class: "sheet", ...rest.role }, alert, sheet),
      state.town && !page && h("span", { key: "credit", class: "credit" }, state.town.attribution),
    ],
  };
}

/** The node speaks English only. */
const notices = () =>
  state.notices.length > 0 &&
  h(
    "div",
    { key: "notices", class: "notices row ends", role: "status", "aria-label": words.notices },
    h("div", { lang: "en" }, state.notices.map(text => h("p", { class: "said" }, text))),
    h("button", { class: "chip", onclick: () => set({ notices: [] }) }, words.close),
  );

const menuButton = () =>
  h(
    "button",
    { class: "chip", "aria-label": words.menu, "aria-expanded": String(state.menu), onclick: () => set({ menu: !state.menu }) },
    icon("menu"),
  );

/** Links to the parts of the app. */
function links(button) {
  const link = (page, text) =>
    h(
      "a",
      {
        class: button && "button",
        href: `#${page}`,
        "aria-current": state.page === page ? "page" : null,
        onclick: event => {
          event.preventDefault();
          set({ page, menu: false, error: "" });
        },
      },
      text,
    );
  return [link("", isDriver() ? words.drive : words.ride), link("node", backend.isInBrowser ? words.thisPhone : words.node)];
}

export const tabs = () => h("nav", { class: "row tabs" }, links(true));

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
    else state.error = error instanceof Refused ? error.message : words.gone;
  }
  set({ busy: false });
}

/** Calls an operation of the ride; its answer is the ride as it is then. */
export const step = (operation, body) =>
  act(async () => {
    state.ride = await call("POST", `/v1/rides/${state.ride.ride_id}/${operation}`, body);
  });

/** The user has seen how a ride ended. */
export function leaveRide() {
  keepMe({ seen: state.ride.ride_id }).catch(() => {});
  set({ ride: null, to: null, error: "" });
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

/** Where this person is, if the browser says it. */
export const locate = () =>
  new Promise(done =>
    navigator.geolocation.getCurrentPosition(
      ({ coords }) => done({ lat: coords.latitude, lon: coords.longitude }),
      () => done(null),
      { timeout: 10_000, maximumAge: 30_000 },
    ),
  );

export const mayLocate = async () =>
  (await navigator.permissions?.query({ name: "geolocation" }).catch(() => null))?.state === "granted";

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
    if (town && state.from?.name === words.here) state.from.name = await nameOf(state.from);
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
    nameOf(point).then(name => streets.set(key, name === words.here ? "" : name)).catch(() => streets.delete(key));
  }
  return streets.get(key);
}

/** The street of a point. */
export const nameOf = async point => {
  const found = state.town && (await call("GET", `/v1/places/street?point=${point.lat},${point.lon}`));
  return found?.street ?? words.here;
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
  const node = await call("GET", "/v1/node");
  // It may have been made since.
  if (!state.town && !backend.isInBrowser) useTown(await call("GET", "/v1/map"));
  state.node = node;
  state.market = await call("GET", "/v1/state");
  const [open] = state.market.rides;
  let id = open?.ride_id ?? state.ride?.ride_id;
  if (!id && !isDriver()) {
    const [newest] = (await call("GET", "/v1/rides?limit=1")).items;
    const isNew = newest && newest.agreement && newest.created_ms > Date.now() - 12 * 3_600_000;
    if (isNew && state.me.seen !== newest.ride_id) id = newest.ride_id;
  }
  // A node that starts again has forgotten a search that had bound no driver.
  const forgotten = error => (error.code === "unknown_ride" ? null : Promise.reject(error));
  const ride = id ? await call("GET", `/v1/rides/${id}`).catch(forgotten) : null;
  const ended = ride && Date.parse(ride.history.at(-1)?.at ?? ride.created);
  state.ride = ride && (isOpen(ride) || ended > Date.now() - FRESH) ? ride : null;
  if (isDriver()) {
    state.rides = await ridesOfWeek();
    state.hours = (await call("GET", "/v1/hours")).items;
    state.profile = (await call("GET", "/v1/offer")).profile;
  }
}

async function ridesOfWeek() {
  const rides = [];
  for (let before = ""; ; ) {
    const { items, next } = await call("GET", `/v1/rides?limit=500${before}`);
    rides.push(...items);
    if (!next || items.find(one => one.ride_id === next).created_ms < Date.now() - 8 * 86_400_000) return rides;
    before = `&before=${next}`;
  }
}

/** One refresh at a time; a further event makes another one follow. */
let refreshing = null;
let again = false;
function refreshSoon() {
  again = refreshing !== null;
  refreshing ??= refresh()
    .catch(() => {})
    .finally(() => {
      refreshing = null;
      show();
      if (again) refreshSoon();
    });
}

/** Tells a person who looks elsewhere. */
function notify(text) {
  if (!document.hidden) return;
  navigator.vibrate?.([300, 200, 300]);
  if (globalThis.Notification?.permission === "granted") new Notification(text);
}

/** Asks once whether the app may do so. Browsers want a press of a button before. */
export const mayNotify = () => globalThis.Notification?.requestPermission?.();

const NEWS = ["ride", "asked", "fare_disputed", "seen", "boarding_refused", "offer_published", "offer_withdrawn"];

/** The last event that has come. */
let heard = null;

/** Events up to `known` came while the page did not listen: the state holds all of them but the notices. */
function hear(event, known) {
  heard = event.id ?? heard;
  if (event.type === "notice") {
    set({ notices: [...state.notices.filter(text => text !== event.text), event.text].slice(-NOTICES) });
    notify(words.notices);
  }
  if (event.id <= known) return;
  if (event.type === "asked") notify(words.someone);
  if (event.type === "ride" && event.state === "arrived" && !isDriver()) notify(words.carHere);
  // Events that were missed have no type.
  if (!event.type || NEWS.includes(event.type)) refreshSoon();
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
  show();
  if (!state.signedIn) return;
  state.me = await call("GET", "/v1/me").catch(() => state.me);
  const following = follow();
  while (!state.node) await pause(100);
  if (backend.isInBrowser) awaitTown();
  if (isDriver()) beginShift();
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
