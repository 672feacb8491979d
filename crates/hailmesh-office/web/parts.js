// The elements that all screens are made of. Strings become text nodes, never markup.

import { chooseLanguage, chosenLanguage, fromOffice, language, languages, ownName, t } from "./words.js";

/** @typedef {Node | string | false | null | undefined} Child */

/**
 * What a screen may ask of the page around it.
 * @typedef {object} Shell
 * @property {(text: string, warnings?: import("./api.js").Warning[]) => Promise<void>} done Reports a change, and refreshes.
 * @property {() => Promise<void>} refresh Loads what the open screen shows.
 * @property {(key: string) => void} showMember
 * @property {() => string} name The name of the co-op.
 */

/**
 * A screen keeps its elements, so that an update leaves alone what is being typed.
 * @typedef {{ element: HTMLElement, load: (summary: import("./api.js").Summary) => Promise<void> }} Screen
 */

/**
 * @template {keyof HTMLElementTagNameMap} Tag
 * @param {Tag} tag
 * @param {Record<string, string>} [attributes]
 * @param {Child[]} children
 */
export function el(tag, attributes = {}, ...children) {
  const element = document.createElement(tag);
  for (const [name, value] of Object.entries(attributes)) element.setAttribute(name, value);
  element.append(...present(children));
  return element;
}

/** @param {Child[]} children */
const present = children => children.flatMap(child => (child ? [child] : []));

/** @param {string} style @param {Child[]} children */
export const box = (style, ...children) => el("div", { class: style }, ...children);

/** A user's text, which may run in either direction. @param {string} text */
export const typed = text => el("bdi", { dir: "auto" }, text);

/** @param {{ plate: string }} vehicle */
export const plate = vehicle => el("span", { class: "plate", dir: "auto" }, vehicle.plate);

/** @param {import("./api.js").Vehicle} vehicle */
export const car = vehicle =>
  typed([`${vehicle.colour} ${vehicle.model}`.trim(), className(vehicle.class)].filter(Boolean).join(", "));

/** @param {string} kind A class of vehicle. */
export const className = kind =>
  ({
    standard: t("Car"),
    "two-wheeler": t("Motorbike"),
    "three-wheeler": t("Three-wheeler"),
    large: t("Large car"),
    premium: t("Premium"),
    wheelchair: t("Wheelchair"),
  })[kind] ?? kind;

/** @param {import("./api.js").Member} member */
export const memberName = ({ name, serial }) => typed(name || t("Member {serial}", { serial: String(serial) }));

/** @param {string} label @param {HTMLInputElement | HTMLSelectElement} input */
export const field = (label, input) => el("label", { class: "field" }, label, input);

/** The choice of a language, which this browser keeps. @param {() => void} redraw */
export function languageField(redraw) {
  const options = languages().map(code => el("option", { value: code, lang: code }, ownName(code)));
  const choice = el("select", {}, el("option", { value: "" }, t("Same as this device")), ...options);
  choice.value = languages().includes(chosenLanguage()) ? chosenLanguage() : "";
  choice.addEventListener("change", () => chooseLanguage(choice.value).then(redraw));
  const origin =
    language.code !== "en" && el("small", {}, t("An AI model made this translation. No speaker has checked it yet."));
  return el("footer", { class: "stack" }, field(t("Language"), choice), origin);
}

/** @param {[string, Child][]} pairs */
export const facts = pairs =>
  el("dl", {}, ...pairs.map(([name, value]) => el("div", {}, el("dt", {}, name), el("dd", {}, value))));

/** Leaves out the facts that have no value. @param {[string, Child][]} pairs */
export const knownFacts = pairs => facts(pairs.filter(([, value]) => value));

/** The place for an error. It takes no room while it is empty. */
export const alertLine = () => el("p", { class: "alert", role: "alert" });

/** @param {unknown} error */
export const sentence = error => (error instanceof Error ? error.message : String(error));

/** @param {string} label @param {string} style @param {() => void} pressed */
export function button(label, style, pressed) {
  const element = el("button", { type: "button", class: style }, label);
  element.addEventListener("click", pressed);
  return element;
}

/**
 * A button that asks the co-op, once at a time, and shows a failure in `alert`.
 * @param {string} label @param {string} style @param {HTMLElement} alert @param {() => Promise<void>} work
 */
export function action(label, style, alert, work) {
  const element = button(label, style, () => attempt(element, alert, work));
  return element;
}

/**
 * A form that is sent once at a time, and keeps what was typed after a failure.
 * @param {{ label: string, style?: string, beside?: Child, send: () => Promise<void> }} submit
 * @param {Child[]} children
 */
export function form({ label, style = "main", beside, send }, ...children) {
  const [alert, submit] = [alertLine(), el("button", { class: style }, label)];
  const element = el("form", { class: "stack" }, ...children, alert, box("row", submit, beside));
  element.addEventListener("submit", event => {
    event.preventDefault();
    attempt(submit, alert, send);
  });
  return element;
}

/** @param {HTMLButtonElement} pressed @param {HTMLElement} alert @param {() => Promise<void>} work */
async function attempt(pressed, alert, work) {
  pressed.disabled = true;
  alert.textContent = "";
  try {
    await work();
  } catch (error) {
    alert.textContent = sentence(error);
    alert.scrollIntoView({ block: "nearest" });
  } finally {
    pressed.disabled = false;
  }
}

/** Opens a dialog, which is removed when it closes. @param {string} name @param {(close: () => void) => Node} content */
export function dialog(name, content) {
  const element = el("dialog", { "aria-label": name });
  element.append(content(() => element.close()));
  element.addEventListener("close", () => element.remove());
  document.body.append(element);
  element.showModal();
}

/** @type {WeakMap<HTMLElement, string>} */
const drawnFrom = new WeakMap();

/**
 * Fills an element unless it shows this state already, so that focus and selection outlast a refresh.
 * @param {HTMLElement} element @param {unknown} state @param {() => Child[]} children
 */
export function draw(element, state, children) {
  const key = JSON.stringify([state]);
  if (drawnFrom.get(element) === key) return;
  drawnFrom.set(element, key);
  element.replaceChildren(...present(children()));
}

/** @param {import("./api.js").Warning} warning @param {Shell} shell */
export function warningLine({ message, member }, shell) {
  return box(
    "warning row",
    el("p", { class: "wide" }, fromOffice(message)),
    member && button(t("Show member"), "", () => shell.showMember(member)),
  );
}

/** The buttons under a list that has several pages. `query` names the page that is wanted. @param {Shell} shell */
export function pager(shell) {
  let wanted = 1;
  const [element, place] = [box("row"), el("span", { class: "soft" })];
  /** @param {number} by */
  const turn = async by => {
    wanted += by;
    await shell.refresh();
    element.previousElementSibling?.scrollIntoView();
  };
  const [back, on] = [button(t("‹ Previous"), "quiet", () => turn(-1)), button(t("Next ›"), "quiet", () => turn(1))];
  element.append(back, place, on);
  element.hidden = true;
  return {
    element,
    query: () => ({ page: String(Math.max(wanted, 1)) }),
    reset: () => (wanted = 1),
    /** @param {{ page: number, pages: number }} shown */
    show({ page, pages }) {
      wanted = Math.min(Math.max(wanted, 1), pages);
      element.hidden = pages === 1;
      place.textContent = t("Page {page} of {pages}", { page, pages });
      [back.disabled, on.disabled] = [page === 1, page === pages];
    },
  };
}

/** A text as it is compared in a search: without case, accents, spaces and punctuation. @param {string} text */
export const folded = text =>
  text
    .normalize("NFKD")
    .toLowerCase()
    .replace(/[^\p{L}\p{N}]/gu, "");

/** How long the browser may take to begin a download. */
const DOWNLOAD_TIMEOUT_MS = 60_000;

/** Has the browser download a file. @param {string} name @param {Blob} content */
export function save(name, content) {
  const href = URL.createObjectURL(content);
  el("a", { href, download: name }).click();
  setTimeout(() => URL.revokeObjectURL(href), DOWNLOAD_TIMEOUT_MS);
}
