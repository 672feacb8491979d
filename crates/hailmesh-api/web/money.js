// Money by the rules of the node. The browser only adds the separators and the sign that its user knows.
import { call } from "./api.js";
import { language } from "./language.js";

/**
 * An amount of the API, in minor units.
 * @typedef {{ amount: number, currency: string }} Money
 */

/**
 * Digits of the minor unit by ISO 4217, where they are not two. Browsers have other figures, such as 0 for IDR.
 * @type {Record<string, number | undefined>}
 */
const OTHER_DIGITS = await (await fetch("/app/currency-digits.json")).json();

/**
 * @param {Money} sum
 * @param {number} leastDigits digits that a whole amount is shown with
 * @param {Intl.NumberFormatOptions} style
 * @returns {string} the amount, never rounded
 */
function written({ amount, currency }, leastDigits, style) {
  const digits = OTHER_DIGITS[currency] ?? 2;
  const shown = amount % 10 ** digits === 0 ? Math.min(digits, leastDigits) : digits;
  const exact = { ...style, minimumFractionDigits: shown, maximumFractionDigits: shown };
  return new Intl.NumberFormat(language.moneyLocale, exact).format(amount / 10 ** digits);
}

/**
 * @param {string} currency
 * @returns {number} the digits that people write in this currency
 */
const usualDigits = currency =>
  new Intl.NumberFormat("en", { style: "currency", currency }).resolvedOptions().maximumFractionDigits ?? 2;

/**
 * An amount as text.
 * @param {Money} sum
 * @returns {string}
 */
export function money(sum) {
  const text = written(sum, usualDigits(sum.currency), { style: "currency", currency: sum.currency });
  // Prices that are written from right to left would change places in a line of English.
  return text.includes("\u200f") ? `\u2068${text}\u2069` : text;
}

/**
 * An amount for a field of a form, which {@link readMoney} reads back.
 * @param {Money} sum
 * @returns {string}
 */
export const editable = sum => written(sum, 0, { useGrouping: false, numberingSystem: "latn" });

/**
 * Has the node read what a user has typed. It refuses text that is no amount, or can mean two.
 * @param {string} typed whole units
 * @param {string} currency
 * @returns {Promise<number>} minor units
 */
export async function readMoney(typed, currency) {
  const { amount } = await call("GET", `/v1/money?${new URLSearchParams({ typed, currency })}`);
  return amount;
}
