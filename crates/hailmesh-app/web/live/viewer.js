// The page of a live link: the car on the map, its plate and its time of arrival. Nothing imports this.
import { readReport, readTown } from "../actions/live-reports.js";
import { now } from "../backend.js";
import { looksOf, mapLink } from "../safety/share.js";
import { hour, span, t } from "../say.js";
import { map, useTownMap } from "../shell/town-map.js";
import { draw, h } from "../view.js";

/** @import { Report, Status } from "../actions/live-reports.js" */

const POLL_INTERVAL_MS = 2_000;
/** No time of arrival follows from an older position. */
const MAX_POSITION_AGE_MS = 60_000;

/** @type {Report | null} the last one, until the link ends */
let report = null;
/** @type {Status | "live"} */
let status = "waiting";
let credit = "";
/** After an end the page asks so many more times: the other phone may yet report the arrival. */
let pollsAfterEnd = 5;

function withoutReport() {
  const [title, text] = {
    live: [],
    waiting: [t("Starting…")],
    ended: [t("This ride is no longer shared"), t("The ride has ended, or the rider has stopped sharing it.")],
    arrived: [t("The ride has arrived"), t("The driver has ended it at the destination.")],
    unknown: [t("This link shows no ride now"), t("The ride may be over. This page goes on looking.")],
    damaged: [t("This link is damaged"), t("Ask the rider to send it again.")],
    offline: [t("No connection. This page goes on trying.")],
  }[status];
  return [h("h1", null, title), text && h("p", null, text)];
}

/** @param {Report} ride */
function progress({ state, seenAt, leftMs }) {
  const age = now() - seenAt;
  if (age >= MAX_POSITION_AGE_MS) {
    const seen = h("b", null, t("Last seen {time} ago.", { time: span(age) }));
    return h("p", { class: "caution" }, seen, " ", t("The driver stands still or has no signal."));
  }
  if (leftMs === null || state === "arrived") return null;
  const when = { hour: hour(now() + leftMs), time: span(leftMs) };
  const text =
    state === "in_progress" ? t("Arrival about {hour} · {time}", when) : t("Pickup about {hour} · {time}", when);
  return h("p", { class: "price" }, text);
}

/** @param {Report} ride */
function details(ride) {
  const { state, vehicle, car, isRough } = ride;
  const beforeBoarding = state === "arrived" ? t("The driver is at the pickup") : t("The driver is coming");
  return [
    h(
      "div",
      { class: "lines" },
      h("p", { class: "soft" }, t("A ride that is shared with you")),
      h("h1", { "aria-live": "polite" }, state === "in_progress" ? t("On the way") : beforeBoarding),
      progress(ride),
      isRough
        ? h("p", null, t("The exact position appears when the car leaves this area."))
        : !car && h("p", null, t("The position of the vehicle is not known yet.")),
      status !== "live" && h("p", { class: "caution", role: "status" }, t("No connection. This page goes on trying.")),
    ),
    h(
      "div",
      { class: "row ends wrap" },
      looksOf(vehicle) && h("b", null, h("bdi", null, looksOf(vehicle))),
      vehicle.plate && h("span", { class: "plate", dir: "auto" }, vehicle.plate),
    ),
    car && h("a", { class: "button", href: mapLink(car), target: "_blank" }, t("Open this place in OpenStreetMap")),
  ];
}

function show() {
  const screen = /** @type {HTMLElement} */ (document.getElementById("screen"));
  draw(screen, [
    h("main", { class: "sheet" }, report ? details(report) : withoutReport()),
    report && credit && h("span", { class: "credit" }, h("bdi", null, credit)),
  ]);
  const cars = report?.car ? [{ ...report.car, mine: true, kind: report.kind }] : [];
  const pins = report?.goal ? [{ ...report.goal, square: report.state === "in_progress" }] : [];
  const box = screen.children[0].getBoundingClientRect();
  const beside = document.dir === "rtl" ? box.left - innerWidth : box.right;
  const free = box.width < innerWidth ? { left: beside, bottom: 0 } : { left: 0, bottom: innerHeight - box.top };
  /** @type {HTMLElement | null} */ (screen.querySelector(".credit"))?.style.setProperty("bottom", `${free.bottom}px`);
  Object.assign(map, { things: { cars, pins, areas: [], line: [] }, free: { top: 16, ...free } });
  if (!map.wasMoved) map.show([...cars, ...pins]);
  map.draw();
}

async function showTown() {
  const town = await readTown();
  credit = town?.attribution ?? "";
  if (report) useTownMap(town);
  show();
}

async function poll() {
  if (!document.hidden) {
    const news = await readReport(location.hash);
    if (typeof news === "string") status = news;
    else {
      // The map is a large download, which an ended link does not need.
      if (!report) showTown();
      [report, status] = [news, "live"];
    }
    if (status === "ended") pollsAfterEnd -= 1;
    if (status === "ended" || status === "arrived") useTownMap((report = null));
    show();
  }
  if (status !== "arrived" && pollsAfterEnd > 0) setTimeout(poll, POLL_INTERVAL_MS);
}

map.canvas.setAttribute("aria-label", t("Map"));
addEventListener("resize", show);
addEventListener("hashchange", () => location.reload());
show();
poll();
