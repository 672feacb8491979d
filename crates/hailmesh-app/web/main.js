// Starts the app, and draws it after each change of the store. Only `show` touches the page. Nothing imports this.
import { noAnswer, pause, readMe } from "./actions.js";
import { watchConnection } from "./actions/connection.js";
import { followCoop } from "./actions/coop.js";
import { followDesk } from "./actions/desk.js";
import { watchDriverPush } from "./actions/driver-push.js";
import { followEvents } from "./actions/events.js";
import { watchStickers } from "./actions/hail.js";
import { searchPlaces } from "./actions/places.js";
import { followPosition, locate, mayLocate } from "./actions/position.js";
import { refreshSoon } from "./actions/refresh.js";
import { watchRiderAlerts } from "./actions/rider-alerts.js";
import { beginShift } from "./actions/shift.js";
import { OFFER_POLL_INTERVAL_MS, awaitTown, placeAt, readOffers, startAt } from "./actions/town.js";
import { Refused, signIn } from "./api.js";
import { backend } from "./backend.js";
import { withCommands } from "./marks.js";
import { heading } from "./parts.js";
import { isOpen, isUnderWay } from "./ride-states.js";
import { whereScreen } from "./rider/where.js";
import { emergencyButton } from "./safety/emergency.js";
import { fromNode, t } from "./say.js";
import { currentScreen, isPage } from "./screens.js";
import { remember, remembered } from "./settings.js";
import { followBack, guardHistory } from "./shell/back-button.js";
import { menuButton } from "./shell/bar.js";
import { troubleSheet } from "./shell/device.js";
import { menu } from "./shell/menu.js";
import { news } from "./shell/news.js";
import { placeHandle, sheetOf } from "./shell/sheet.js";
import { map, useTownMap } from "./shell/town-map.js";
import { isDriver, redraw, set, state, subscribe, trip } from "./store.js";
import { draw, h } from "./view.js";

/** Streets are drawn so long after the start of a node in this browser, and so much later if its rider is searching. */
const [STREETS_DELAY_MS, SEARCH_PRIORITY_MS] = [1_500, 5_000];

/** What is shown, for a change of it. */
let view = "";
let shownError = "";
/** Whether the map shows a part of the town yet. */
let isPlaced = false;
let showsStreets = !backend.isRider;
/** Whether the rider's page last showed a ride. If so, the next visit does not begin by asking for a destination. */
let hadRide = remembered("has-ride") === true;

/** The middle of a town and its streets around. */
function middleOf({ centre, bounds: [south, west, north, east] }) {
  const { lat, lon } = centre ?? { lat: (south + north) / 2, lon: (west + east) / 2 };
  return [-0.01, 0.01].map(away => ({ lat: lat + away, lon: lon + away }));
}

function show() {
  const screen = document.getElementById("screen");
  const { sheet, onback, follow = null, things = {}, scene = "", points = [] } = content();
  draw(screen, sheet);
  // Its cause may be a button at the end of a long sheet.
  if (state.error !== shownError) screen.querySelector(".alerts .alert")?.scrollIntoView({ block: "center" });
  shownError = state.error;
  guardHistory(onback);
  document.getElementById("map").setAttribute("aria-label", t("Map"));
  if (backend.isRider && state.node && hadRide !== Boolean(state.ride)) remember("has-ride", (hadRide = !hadRide));
  showsStreets ||= Boolean(state.ride || trip.quotes || trip.picking || map.wasMoved);
  useTownMap(showsStreets ? state.town : null);
  map.things = { cars: [], pins: [], areas: [], line: [], ...things };
  const banner = screen.querySelector(".directions")?.getBoundingClientRect();
  if (banner) screen.style.setProperty("--directions-bottom", `${banner.bottom}px`);
  const box = screen.querySelector(".sheet")?.getBoundingClientRect();
  placeHandle(screen.querySelector(".sheet"));
  const isWide = box?.width < innerWidth - 1;
  const isOverSheet = isWide && banner?.left < box.right && banner.right > box.left;
  const top = banner && !isOverSheet ? banner.bottom : 64;
  const left = box && (document.dir === "rtl" ? box.left - innerWidth : box.right);
  map.free = { top, left: (isWide && left) || 0, bottom: (!isWide && box && innerHeight - box.top) || 0 };
  screen.querySelector(".credit")?.style.setProperty("bottom", `${map.free.bottom}px`);
  const pin = screen.querySelector(".pin");
  if (pin) {
    pin.style.left = `${(innerWidth + map.free.left) / 2}px`;
    pin.style.top = `${(innerHeight + map.free.top - map.free.bottom) / 2}px`;
  }
  map.follow(follow);
  if (scene !== view) map.wasMoved = false;
  view = scene;
  // The sheet may grow while a screen fills, until a person moves the map.
  if (!map.wasMoved && points.length) map.show(points);
  else if (!isPlaced && state.town) map.show(middleOf(state.town));
  isPlaced ||= points.length > 0 || state.town !== null;
  map.draw();
}

async function showStreetsLater() {
  await pause(STREETS_DELAY_MS);
  if (trip.query || state.to) await pause(SEARCH_PRIORITY_MS);
  showsStreets = true;
  show();
}

function content() {
  if (!state.signedIn) {
    const text = state.error ? fromNode(state.error) : withCommands(t("Run `hailmesh app` on the machine where Hailmesh runs. It opens this page and signs this browser in."));
    const company = h("p", null, t("If you drive for a taxi company, ask it for the link of your shift."));
    return { sheet: h("main", { class: "sheet" }, heading("sign-in", t("Open Hailmesh with its link")), h("p", null, text), company) };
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
        h("span", { class: "end" }, rest.chip && h("span", { class: "chip" }, rest.chip), (isUnderWay(state.ride) || rest.mayBeAboard) && !isUrgent && emergencyButton()),
      ),
      rest.overlay ?? h("section", { key: "directions", hidden: true }),
      page && h("main", { key: state.page, class: "page", "data-page": state.page }, h("div", null, news(), page)),
      sheet && sheetOf({ ...rest, sheet }, news()),
      state.town && !page && h("span", { key: "credit", class: "credit" }, h("bdi", null, state.town.attribution)),
      state.menu && menu(),
    ],
  };
}

/** The screen while no node answers, else nothing. */
function withoutNode() {
  if (backend.trouble) return { bar: [], sheet: troubleSheet() };
  if (!state.node && (backend.isInBrowser || !state.gone)) return { bar: [], sheet: [destinationField(), h("p", { role: "status" }, t("Starting…"))] };
  if (!state.gone) return null;
  const how = t("It may have been stopped. This page goes on as soon as it is back.");
  return { bar: [], sheet: [heading("gone", noAnswer()), h("p", { role: "status" }, how)] };
}

/** A rider's first screen as far as its field, which keeps its text and focus when the node adds the rest. */
function destinationField() {
  if (!backend.isRider || hadRide || state.page) return null;
  const { sheet } = whereScreen();
  return sheet.slice(0, sheet.findIndex(part => part?.tag === "label") + 1);
}

const pageOf = () => (isPage(location.hash.slice(1)) ? location.hash.slice(1) : "");
addEventListener("popstate", () => {
  followBack();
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

async function start() {
  try {
    state.signedIn = await signIn();
  } catch (error) {
    state.error = error instanceof Refused ? error : noAnswer();
  }
  state.page = pageOf();
  watchStickers();
  show();
  if (!state.signedIn) return;
  // The first screen is painted before the node takes the processor.
  requestAnimationFrame(() => setTimeout(() => backend.start?.()));
  await readMe();
  const following = followEvents();
  while (!state.node) await pause(100);
  if (backend.isInBrowser) awaitTown();
  if (!showsStreets) showStreetsLater();
  if (isDriver()) beginShift();
  if (isDriver()) watchDriverPush();
  else watchRiderAlerts();
  followCoop();
  followDesk();
  watchConnection();
  if (await mayLocate()) {
    if (isDriver()) followPosition();
    else {
      const at = await locate();
      if (at && !state.from) await startAt(await placeAt(at)).catch(() => {});
      // A search that began without the pickup did not look near it.
      if (at && trip.query) searchPlaces(trip.query);
    }
  }
  setInterval(async () => {
    if (!document.hidden && !state.gone) await readOffers();
    // Fees and free minutes change without an event.
    if (isOpen(state.ride)) refreshSoon();
    redraw();
  }, OFFER_POLL_INTERVAL_MS);
  setInterval(() => isOpen(state.ride) && redraw(), 1_000);
  await following;
}

backend.onchange = () => {
  set({ error: "" });
  if (!backend.trouble) refreshSoon();
};
subscribe(show);
addEventListener("resize", show);
start();
