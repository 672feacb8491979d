// The demo's page: a town of real nodes as it happens, and two buttons that open the app in it.
import { TownMap } from "../map.js";
import { withCommands } from "../marks.js";
import { t } from "../say.js";
import { draw, h } from "../view.js";
import { visitCard } from "./visits.js";

/** @import { Point } from "../schema.js" */
/** @import { Visit } from "./visits.js" */

/**
 * @typedef {{ corners: Point[], attribution: string, suggestion: string | null, drivers: number }} Town
 * @typedef {{ rider: number, driver: number | null, fare: string, ms: number }} Agreement no driver for a guest
 *
 * @typedef {object} City
 * @property {(Point & { busy: boolean, mine: boolean })[]} cars
 * @property {Point[]} waiting
 * @property {number} riders
 * @property {number} agreed
 * @property {number} completed
 * @property {number | null} settle_ms the median
 * @property {Agreement[]} news
 * @property {Visit[]} visits
 */

const POLL_INTERVAL_MS = 250;
/** The app opens in a window like a phone, so that the town stays in view. */
const APP_WINDOW = "popup,width=400,height=760";

const canvas = /** @type {HTMLCanvasElement} */ (document.getElementById("map"));
const screen = /** @type {HTMLElement} */ (document.getElementById("screen"));
const map = new TownMap(canvas);

/**
 * @param {string} path
 * @returns {Promise<any>} null once the demo has ended
 */
const read = path =>
  fetch(path)
    .then(answer => answer.json())
    .catch(() => null);

/** @type {(role: Visit["role"], label: string, style: string) => unknown} */
const visitButton = (role, label, style) =>
  h("button", { class: style, onclick: () => open(`/visit/${role}`, `${location.host} ${role}`, APP_WINDOW) }, label);

/** @type {(value: unknown, label: string) => unknown} */
const fact = (value, label) => h("div", null, h("b", null, value), h("small", null, label));

/** @param {Agreement} agreement */
function agreementRow({ rider, driver, fare, ms }) {
  const pair =
    driver === null
      ? t("Rider {rider} and a guest", { rider })
      : t("Rider {rider} and driver {driver}", { rider, driver });
  return h(
    "li",
    { class: "row ends" },
    h("small", null, pair),
    h("b", { class: "wide sum" }, fare),
    h("small", { class: "sum" }, `${ms} ms`),
  );
}

/** @type {(town: Town, city: City) => unknown} */
const panel = ({ drivers, suggestion, attribution }, { riders, agreed, completed, settle_ms: settle, news, visits }) =>
  h(
    "main",
    { class: "sheet" },
    h("h1", null, t("A city without a dispatcher")),
    h("div", { class: "pair" }, visitButton("rider", t("Take a ride"), "main"), visitButton("driver", t("Drive"), "")),
    h(
      "p",
      null,
      t("Each button opens the real app, on a node of your own."),
      suggestion && [" ", t("As a rider, type “{place}”.", { place: suggestion })],
      " ",
      t("Cars here are faster than real ones."),
    ),
    h("div", { class: "stack" }, visits.map(visitCard)),
    h(
      "p",
      { class: "soft" },
      t(
        "{cars} drivers and {riders} riders, each with a node of its own. No server is between them. Green cars have a rider, dark dots are people who wait.",
        { cars: drivers, riders },
      ),
    ),
    h(
      "div",
      { class: "facts" },
      fact(agreed, t("rides agreed")),
      fact(completed, t("completed")),
      fact(settle === null ? "–" : `${settle} ms`, t("to agree")),
    ),
    h("ul", { class: "list", "aria-label": t("Latest agreements") }, news.map(agreementRow)),
    h("small", { class: "soft" }, attribution),
  );

/** @param {City} city */
function things({ cars, waiting, visits }) {
  const ends = visits.flatMap(
    visit => visit.ends?.flatMap((end, isDrop) => (end ? { ...end, square: Boolean(isDrop) } : [])) ?? [],
  );
  const pins = [...waiting.map(place => ({ ...place, small: true })), ...ends];
  const line = visits.find(visit => visit.line.length > 1)?.line ?? [];
  return { cars: cars.map((car, id) => ({ ...car, id })), pins, areas: [], line, isRoute: true };
}

/** @param {Town} town */
function fitBesidePanel(town) {
  const box = /** @type {Element} */ (screen.querySelector(".sheet")).getBoundingClientRect();
  const isWide = box.width < innerWidth - 1;
  const left = document.dir === "rtl" ? box.left - innerWidth : box.right;
  map.free = { top: 0, left: isWide ? left : 0, bottom: isWide ? 0 : innerHeight - box.top };
  if (!map.wasMoved) map.show(town.corners);
}

/** @param {Town | null} town */
async function follow(town) {
  /** @type {City | null} */
  const city = await read("/city.json");
  if (!town || !city) {
    const next = h("p", null, withCommands(t("Run `hailmesh app` for a node of your own.")));
    return draw(screen, h("main", { class: "sheet" }, h("h1", null, t("The demo has ended")), next));
  }
  Object.assign(map, { things: things(city) });
  draw(screen, panel(town, city));
  fitBesidePanel(town);
  map.draw();
  setTimeout(() => follow(town), POLL_INTERVAL_MS);
}

canvas.setAttribute("aria-label", t("Map"));
map.renew(true);
follow(await read("/town.json"));
