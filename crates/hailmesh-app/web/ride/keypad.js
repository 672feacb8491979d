// Sums are typed as on a card terminal: the digits fill in from the right, so that no separator can be wrong.
import { figure, hasLargeCoins, money, typedUnit } from "../money.js";
import { t } from "../say.js";
import { redraw } from "../store.js";
import { h } from "../view.js";

/**
 * What is being typed.
 * @typedef {object} Entry
 * @property {string} currency
 * @property {Record<string, number>} amounts minor units, by the name of the field
 * @property {string} active the field that the keys change
 * @property {boolean} isUntouched whether the next digit replaces that field's sum
 * @property {() => void} [onchange]
 */

const MAX_DIGITS = 9;

/** @type {(currency: string, amounts: Entry["amounts"], active: string) => Entry} */
export const newEntry = (currency, amounts, active) => ({ currency, amounts, active, isUntouched: true });

/** @type {(entry: Entry, digits: string) => void} */
function setDigits(entry, digits) {
  const typed = String(Number(digits));
  if (typed.length <= MAX_DIGITS) entry.amounts[entry.active] = Number(typed) * typedUnit(entry.currency);
  entry.isUntouched = false;
  entry.onchange?.();
  redraw();
}

/** @param {Entry} entry */
const digitsOf = ({ amounts, active, currency }) => String(Math.floor(amounts[active] / typedUnit(currency)));

/**
 * A sum that the keypad or a keyboard changes.
 * @type {(entry: Entry, name: string, label: string) => unknown}
 */
export function sumField(entry, name, label) {
  const text = () => figure({ amount: entry.amounts[name], currency: entry.currency });
  /** @param {{ target: HTMLInputElement }} event */
  const onfocus = ({ target }) => {
    target.select();
    Object.assign(entry, { active: name, isUntouched: true });
    redraw();
  };
  /** @param {{ target: HTMLInputElement }} event */
  const oninput = ({ target }) => {
    entry.active = name;
    setDigits(entry, target.value.replace(/\D/g, ""));
    target.value = text();
  };
  const input = { dir: "ltr", inputmode: "none", autocomplete: "off", value: text(), onfocus, oninput };
  return h(
    "label",
    { key: name, class: entry.active === name ? "sum-tile active" : "sum-tile" },
    h("small", null, label),
    h("input", input),
  );
}

/** @param {Entry} entry */
export function keypad(entry) {
  /** @type {(name: string, digits: () => string, label?: string) => unknown} */
  const key = (name, digits, label) =>
    h("button", { type: "button", "aria-label": label, onclick: () => setDigits(entry, digits()) }, name);
  /** @param {string} keys */
  const append = keys => key(keys, () => (entry.isUntouched ? "" : digitsOf(entry)) + keys);
  return h(
    "div",
    { key: "keypad", class: "keypad", dir: "ltr" },
    [..."123456789"].map(append),
    append(hasLargeCoins(entry.currency) ? "000" : "00"),
    append("0"),
    key("⌫", () => digitsOf(entry).slice(0, -1), t("Delete the last digit")),
  );
}

/**
 * What stands below the button that sends a total. It comes and goes below the keys, which must not move.
 * @param {import("../actions/totals.js").Preview} preview
 */
export const totalNote = ({ sums, problem }) =>
  h("small", { role: "status" }, problem || (sums && roundingWords(sums.total, sums.exact)));

/**
 * @param {import("../schema.js").Money} rounded
 * @param {import("../schema.js").Money} exact
 * @returns {string} empty if both read the same
 */
export const roundingWords = (rounded, exact) =>
  money(rounded) === money(exact) ? "" : t("Rounded down from {sum}.", { sum: money(exact) });

/**
 * The handler of a form that stays in the page.
 * @param {(submitter: HTMLElement | null) => unknown} send
 * @returns {(event: SubmitEvent) => void}
 */
export const onSubmit = send => event => {
  event.preventDefault();
  send(event.submitter);
};
