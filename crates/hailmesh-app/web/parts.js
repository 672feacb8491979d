// Pieces that several screens share.
import { t } from "./say.js";
import { h } from "./view.js";

const LINES = {
  menu: "M5 7h14M5 12h14M5 17h14",
  back: "M15 5l-7 7 7 7",
  up: "M3 15l9-5 9 5",
  message: "M4 5h16v11H10l-4 4v-4H4z",
  phone: "M5 4h4l2 5-3 2a12 12 0 0 0 5 5l2-3 5 2v4c-9 2-17-6-15-15",
  share: "M12 15V4M8 8l4-4 4 4M5 13v7h14v-7",
  help: "M12 3a9 9 0 1 0 0 18 9 9 0 0 0 0-18M9.500 9.500a2.500 2.500 0 1 1 2.500 2.500v1.500M12 17v.1",
  edit: "M4 20l1-4L16 5l3 3L8 19z",
  search: "M11 4a7 7 0 1 0 0 14 7 7 0 0 0 0-14M20 20l-4-4",
  home: "M4 11l8-7 8 7M6 10v10h12V10",
  work: "M4 8h16v11H4zM9 8V5h6v3",
  clock: "M12 4a8 8 0 1 0 0 16 8 8 0 0 0 0-16M12 8v4l3 2",
  calendar: "M4 6h16v14H4zM4 10h16M8 3v4M16 3v4",
  close: "M6 6l12 12M18 6L6 18",
  pin: "M12 21s7-6 7-11a7 7 0 0 0-14 0c0 5 7 11 7 11M12 7v6M9 10h6",
  car: "M5 16v3M19 16v3M4 16h16v-4l-2-6H6l-2 6zM7 13h1M16 13h1",
  star: "M12 3l2.700 5.700 6.300.8-4.600 4.300 1.200 6.200L12 17l-5.600 3 1.200-6.200L3 9.500l6.300-.8z",
  go: "M4 11L20 4l-7 16-2-7z",
  voice: "M4 9v6h4l5 4V5L8 9zM16 9a4 4 0 0 1 0 6M19 6a8 8 0 0 1 0 12",
  muted: "M4 9v6h4l5 4V5L8 9zM17 9.500l5 5M22 9.500l-5 5",
  chart: "M5 20v-7M12 20V5M19 20V10",
  wallet: "M4 7h16v12H4zM4 7l12-3v3M16 13h1",
  sliders: "M4 8h9M17 8h3M4 16h3M11 16h9M15 6v4M9 14v4",
  person: "M12 4a4 4 0 1 0 0 8 4 4 0 0 0 0-8M4 20c1-7 15-7 16 0",
  barred: "M12 4a8 8 0 1 0 0 16 8 8 0 0 0 0-16M6.500 6.500l11 11",
  signal: "M4 10a12 12 0 0 1 16 0M7.500 14a7 7 0 0 1 9 0M12 18v.1",
};

export const icon = name =>
  h("svg", { class: `icon icon-${name}`, viewBox: "0 0 24 24", "aria-hidden": "true" }, h("path", { d: LINES[name] }));

/** The heading of a screen. It gets the focus when the screen appears, so that it is read out. */
export const heading = (key, ...text) => h("h1", { key, tabindex: "-1", focus: true }, text);

export const card = (title, ...content) => h("section", { class: "card" }, h("h2", null, title), content);

export const back = onclick => h("button", { class: "chip", "aria-label": t("Back"), onclick }, icon("back"));

/** A line of a list that can be pressed. */
export const item = (sign, name, text, onclick, end) =>
  h(
    "li",
    null,
    h(
      "button",
      { class: "item", onclick },
      h("span", { class: "badge" }, icon(sign)),
      h("span", { class: "wide" }, h("b", null, h("bdi", null, name)), text && h("small", null, h("bdi", null, text))),
      end,
    ),
  );

export const toggle = (text, checked, onchange, disabled = false) =>
  h(
    "label",
    { class: "switch" },
    h("input", {
      type: "checkbox",
      role: "switch",
      checked,
      disabled,
      onchange: event => onchange(event.target.checked),
    }),
    h("span", null, text),
  );

/** A form; `fields` are name, label, value and further attributes. */
export const form = (fields, text, onsave) =>
  h(
    "form",
    {
      class: "form",
      onsubmit: event => {
        event.preventDefault();
        onsave(Object.fromEntries(new FormData(event.target)));
      },
    },
    fields.map(([name, label, value, more]) =>
      h("label", null, label, h("input", { name, value: value ?? "", autocomplete: "off", ...more })),
    ),
    h("button", { style: { "grid-column": "1 / -1" } }, text),
  );
