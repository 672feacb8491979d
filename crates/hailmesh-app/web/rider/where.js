// The first screen: where to, and from where.
import { call } from "../api.js";
import { backend } from "../backend.js";
import { welcome } from "../coop/welcome.js";
import { act, set, show } from "../main.js";
import { back, heading, icon, item } from "../parts.js";
import { t, way } from "../say.js";
import { h } from "../view.js";
import { goTo, pick, question, roughWarning, seek, settle, useHere } from "./places.js";
import { around, known, metres, trip } from "./trip.js";

/** @typedef {import("./trip.js").Question} Question */

export const carsNear = () =>
  t("{n, plural, =0 {No cars near you yet} one {# car near you} other {# cars near you}}", {
    n: known().offers.items.length,
  });

/** @returns {import("../screen.js").Screen} */
export function whereScreen() {
  const what = trip.seeks;
  const { from } = known();
  const others = () => [onMap(what), what === "from" && here()];
  return {
    bar: what === "to" ? undefined : back(leave),
    chip: from && carsNear(),
    things: around(),
    scene: `where ${from?.lat} ${from?.lon}`,
    points: from ? [0, 0.008, -0.008].map(north => ({ lat: from.lat + north, lon: from.lon })) : [],
    sheet: [
      what === "to" && welcome(),
      heading(`where ${what}`, question(what)),
      field(what),
      trip.query.trim() ? results(what) : what === "to" ? shortcuts() : others(),
    ],
  };
}

function leave() {
  // Without a pickup there are no cars to go back to.
  if (!known().from) known().to = null;
  seek("to");
}

/** @param {Question} what */
const field = what =>
  h(
    "label",
    { class: "field" },
    icon("search"),
    h("input", {
      type: "search",
      dir: "auto",
      "aria-label": question(what),
      placeholder: t("Street or place"),
      value: trip.query,
      oninput: (/** @type {{ target: HTMLInputElement }} */ event) => search(event.target.value),
      onkeydown: (/** @type {KeyboardEvent} */ event) => {
        if (event.key === "Enter" && trip.found[0]?.sure) act(() => settle(what, trip.found[0]));
      },
    }),
  );

/** @param {Question} what */
const onMap = what => h("button", { onclick: () => pick(what) }, icon("pin"), t("Choose on the map"));

const here = () => h("button", { disabled: known().busy, onclick: useHere }, icon("go"), t("Use where I am"));

/** @param {import("../screen.js").Point} to */
function away(to) {
  const { from } = known();
  return from ? way(metres(from, to)) : "";
}

/** @param {Question} what */
function results(what) {
  /** @param {import("./trip.js").Found} one */
  const line = one => {
    const detail = [!one.fits && t("Not an exact match"), one.detail, away(one)].filter(Boolean).join(" · ");
    return item("pin", one.name, detail, () => act(() => settle(what, one)), null);
  };
  return [
    h("ul", { class: "list", "aria-label": t("Places found") }, trip.found.map(line)),
    trip.found.length === 0 && h("p", { class: "soft" }, whyNone()),
    onMap(what),
    h("small", null, t("What you type stays on this device.")),
  ];
}

function whyNone() {
  if (trip.query.includes("://")) {
    return t("This link holds no position. Open it, and copy the coordinates of the place or type its name.");
  }
  if (known().town) return t("No place has this name.");
  if (known().isTownComing) return t("The map of the town is loading.");
  return t("Without a map of your town, type a position such as 60.17, 24.94, or choose on the map.");
}

function shortcuts() {
  const { from, me, town } = known();
  /** @type {(label: "home" | "work", name: string) => unknown} */
  const saved = (label, name) => {
    const place = me.places.find(one => one.label === label);
    return h("button", { onclick: () => (place ? goTo(place) : seek(label)) }, icon(label), name);
  };
  const recent = me.recent.map(one => item("clock", one.name, away(one), () => goTo(one), null));
  const whyMap = t("With it you find streets by name. What you look for stays on this device.");
  return [
    h(
      "button",
      { class: "item", onclick: () => seek("from") },
      icon("pin"),
      h("span", { class: "wide" }, from ? t("From {name}", { name: from.name }) : question("from")),
    ),
    from ? roughWarning() : here(),
    h("div", { class: "pair" }, saved("home", t("Home")), saved("work", t("Work"))),
    h(
      "ul",
      { class: "list", "aria-label": t("Recent places") },
      recent.length ? recent : h("li", { class: "soft" }, t("Places that you ride to will be here.")),
    ),
    !town &&
      !backend.isInBrowser &&
      item("pin", t("Add the map of your town"), whyMap, () => set({ page: "node" }), null).children,
  ];
}

/** @param {string} text */
async function search(text) {
  trip.query = text;
  const { from, town, isTownComing } = known();
  if (isTownComing) show();
  const near = from ? `&near=${from.lat},${from.lon}` : "";
  const ask = () => call("GET", `/v1/places?q=${encodeURIComponent(text)}${near}`).catch(() => ({ items: [] }));
  // Without a map, only a position or a link can be found.
  const isWorthAsking = town || isTownComing ? text.trim() : /\d\D+\d|:\/\//.test(text);
  const found = isWorthAsking ? (await ask()).items : [];
  // A slow answer may belong to what was typed before.
  if (trip.query !== text) return;
  trip.found = found;
  show();
}
