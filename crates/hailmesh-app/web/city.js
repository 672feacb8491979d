// The demo: a city of real nodes, as it happens.
import { TownMap, streets } from "./map.js";
import { t } from "./say.js";
import { draw, h } from "./view.js";

/** How often the city is looked at, ms. */
const LOOK = 250;
/** The streets: the middle, degrees from one to the next, and their number on each side, as in the demo. */
const MIDDLE = { lat: 40.758, lon: -73.9855 };
const [BLOCK, COUNT] = [0.002, 9];

const map = new TownMap(document.getElementById("map"));
document.getElementById("map").setAttribute("aria-label", t("Map"));

/** A point so many blocks north and east of the middle. */
const corner = (north, east) => ({ lat: MIDDLE.lat + north * BLOCK, lon: MIDDLE.lon + east * BLOCK });
const far = COUNT + 0.4;
const each = Array.from({ length: 2 * COUNT + 1 }, (_, n) => n - COUNT);
const town = await fetch("/town.json").then(answer => answer.json()).catch(() => null);
if (town) map.renew(true);
else map.streets = streets(each.flatMap(n => [[corner(n, -far), corner(n, far)], [corner(-far, n), corner(far, n)]]));

let now = null;

function panel() {
  const { agreed, completed, settle_ms: settle, cars, riders, news } = now;
  const fact = (value, text) => h("div", null, h("b", null, value), h("small", null, text));
  return h(
    "main",
    { class: "sheet" },
    h("h1", null, t("A city without a dispatcher")),
    h("p", { class: "soft" }, t("{cars} drivers and {riders} riders, each with a node of its own. No server is between them. Green cars have a rider, dark dots are people who wait.", { cars: cars.length, riders })),
    h("div", { class: "facts" }, fact(agreed, t("rides agreed")), fact(completed, t("completed")), fact(settle == null ? "–" : `${settle} ms`, t("to agree"))),
    h(
      "ul",
      { class: "list", "aria-label": t("Latest agreements") },
      news.map(one => h("li", { class: "row ends" }, h("small", null, t("Rider {rider} and driver {driver}", one)), h("b", { class: "wide sum" }, one.fare), h("small", { class: "sum" }, `${one.ms} ms`))),
    ),
    town && h("small", { class: "soft" }, town.attribution),
  );
}

async function look() {
  const seen = await fetch("/city.json").then(answer => answer.json()).catch(() => null);
  const screen = document.getElementById("screen");
  if (!seen) {
    draw(screen, h("main", { class: "sheet" }, h("h1", null, t("The demo has ended")), h("p", null, t("Run `hailmesh app` for a node of your own."))));
    return;
  }
  now = seen;
  map.things = { cars: now.cars.map((car, id) => ({ ...car, id })), pins: now.waiting.map(one => ({ ...one, small: true })), areas: [], line: [] };
  map.draw();
  draw(screen, panel());
  const box = screen.querySelector(".sheet").getBoundingClientRect();
  const isWide = box.width < innerWidth - 1;
  map.free = { top: 0, left: isWide ? (document.dir === "rtl" ? box.left - innerWidth : box.right) : 0, bottom: isWide ? 0 : innerHeight - box.top };
  if (!map.wasMoved) {
    map.show(town?.corners ?? [corner(-COUNT, -COUNT), corner(COUNT, COUNT)]);
  }
  setTimeout(look, LOOK);
}

look();
