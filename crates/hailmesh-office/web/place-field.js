// A field that searches the town's map. The arrow keys choose, and Enter or Tab takes the marked place.

import { Refusal, call } from "./api.js";
import { box, el, field, sentence, typed } from "./parts.js";
import { t } from "./words.js";

/** @typedef {import("./desk-api.js").Place} Place */
/** @typedef {{ name: string, detail: string, lat: number, lon: number, fits: boolean, sure: boolean }} Found */

const LABEL_CHARACTERS_MAX = 200;
let fields = 0;

/** @param {string} label @param {() => void} changed @param {() => Place | undefined} near @param {Place} [first] */
export function placeField(label, changed, near, first) {
  const id = `places-${++fields}`;
  const input = el("input", {
    role: "combobox",
    "aria-controls": id,
    "aria-expanded": "false",
    autocomplete: "off",
    spellcheck: "false",
  });
  const [list, remark] = [el("ul", { id, role: "listbox", class: "places", hidden: "" }), el("small")];
  /** @type {Found[]} */
  let found = [];
  let place = first;
  if (first) input.value = first.label || `${first.lat}, ${first.lon}`;
  /** @type {Promise<void> | undefined} */
  let searching;
  let [marked, searched] = [0, ""];

  function show() {
    list.hidden = found.length === 0 || document.activeElement !== input;
    input.setAttribute("aria-expanded", String(!list.hidden));
    input.setAttribute("aria-activedescendant", list.hidden ? "" : `${id}-${marked}`);
    list.replaceChildren(...found.map((one, at) => option(one, `${id}-${at}`, at === marked, take)));
  }

  /** One request at a time, until the answer is that to the present text. */
  async function search() {
    while (!place && searched !== input.value.trim()) {
      searched = input.value.trim();
      const answer = await find(searched, near());
      if (!place) [found, marked, remark.textContent] = [answer.items, 0, answer.problem];
      show();
    }
  }

  /** @param {Found} one */
  function take(one) {
    place = placeOf(one, input.value.trim());
    [input.value, found, searched] = [place.label, [], ""];
    remark.replaceChildren(...detailOf(one));
    show();
    changed();
  }

  /** It takes no place that the clerk has not seen, unless the text can mean no other. */
  async function settle() {
    const seen = found[marked];
    show();
    await searching;
    const one =
      found.find(it => it.lat === seen?.lat && it.name === seen.name && (it === seen || it.fits)) ??
      found.find(it => it.sure);
    if (one) take(one);
    else if (found.length > 0) remark.textContent = t("Choose a place from the list.");
  }

  input.addEventListener("input", () => {
    place = undefined;
    searching ??= search().finally(() => (searching = undefined));
    changed();
  });
  input.addEventListener("keydown", event => {
    const step = { ArrowDown: 1, ArrowUp: found.length - 1 }[event.key];
    if (["Enter", "Tab"].includes(event.key)) settle();
    if (step === undefined || found.length === 0) return;
    event.preventDefault();
    marked = (marked + step) % found.length;
    show();
  });
  for (const type of ["focus", "blur"]) input.addEventListener(type, show);

  return {
    element: box("place", field(label, input), list, remark),
    input,
    place: () => place,
    /** The place, once the search has ended. @throws {Error} */
    async require() {
      await searching;
      if (place) return place;
      input.focus();
      throw new Error(`${label}: ${t("Choose a place from the list.")}`);
    },
  };
}

/** @param {Found} one */
const detailOf = one => [one.detail, one.fits ? "" : el("span", { class: "tag soon" }, t("No exact match"))];

/** @param {Found} one @param {string} id @param {boolean} isMarked @param {(one: Found) => void} take */
function option(one, id, isMarked, take) {
  const element = el(
    "li",
    { id, role: "option", "aria-selected": String(isMarked) },
    typed(one.name),
    " ",
    el("small", {}, ...detailOf(one)),
  );
  element.addEventListener("mousedown", event => {
    event.preventDefault();
    take(one);
  });
  return element;
}

/** @param {string} text @param {Place | undefined} near @returns {Promise<{ items: Found[], problem: string }>} */
async function find(text, near) {
  if (!text) return { items: [], problem: "" };
  try {
    const query = new URLSearchParams({ q: text, limit: "6", ...(near && { near: `${near.lat},${near.lon}` }) });
    const { items } = await call("GET", `/v1/places?${query}`);
    return { items, problem: items.length > 0 ? "" : t("The map has no such place.") };
  } catch (error) {
    const lacksMap = error instanceof Refusal && error.status === 404;
    return { items: [], problem: lacksMap ? t("The co-op has no map. Type latitude and longitude.") : sentence(error) };
  }
}

/** The driver needs a house number even if the map lacks it. @param {Found} one @param {string} text */
function placeOf({ name, lat, lon }, text) {
  const numbers = text.split(/[\s,]+/).filter(word => /^\d{1,5}[a-z]?$/i.test(word) && !name.includes(word));
  return { lat, lon, label: [...[name, ...numbers].join(" ")].slice(0, LABEL_CHARACTERS_MAX).join("") };
}
