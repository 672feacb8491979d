// Money by the rules of the node. The browser only adds the separators and the sign that its user knows.
import { call } from "./api.js";
import { language } from "./language.js";

/** @import { Money, PricesJson } from "./schema.js" */

/** @type {Record<string, number | undefined> & { whole_units?: string[], large_coins?: string[] }} */
const CURRENCIES = await (await fetch("/app/currency-digits.json")).json();

/** The currencies whose minor unit no coin has. */
const WHOLE_UNIT_CURRENCIES = CURRENCIES.whole_units ?? [];

/**
 * Digits of the minor unit by ISO 4217. Browsers have other figures, such as 0 for IDR.
 * @param {string} currency
 */
const digitsOf = currency => CURRENCIES[currency] ?? 2;

/**
 * @param {Money} sum
 * @param {boolean} hasZeros whether a whole amount is shown with the digits of the minor unit
 * @param {Intl.NumberFormatOptions} style
 * @returns {string} the amount, never rounded
 */
function written({ amount, currency }, hasZeros, style) {
  const digits = digitsOf(currency);
  const shown = hasZeros || amount % 10 ** digits ? digits : 0;
  const exact = { ...style, minimumFractionDigits: shown, maximumFractionDigits: shown };
  return new Intl.NumberFormat(language.moneyLocale, exact).format(amount / 10 ** digits);
}

/**
 * An amount as text.
 * @param {Money} sum
 * @returns {string}
 */
export function money(sum) {
  const text = written(sum, !WHOLE_UNIT_CURRENCIES.includes(sum.currency), {
    style: "currency",
    currency: sum.currency,
  });
  // Prices that are written from right to left would change places in a line of English.
  return text.includes("\u200f") ? `\u2068${text}\u2069` : text;
}

/**
 * A rate that the app has worked out, such as the fare for each kilometre, in the units that people use.
 * @param {Money} rate its amount may have a fraction
 * @returns {string}
 */
export function roughly({ amount, currency }) {
  const unit = typedUnit(currency);
  return money({ amount: Math.round(amount / unit) * unit, currency });
}

/**
 * An amount without its currency, as a keypad shows it.
 * @param {Money} sum
 */
export const figure = sum => written(sum, !WHOLE_UNIT_CURRENCIES.includes(sum.currency), { numberingSystem: "latn" });

/**
 * What the last digit on a keypad is worth, minor units.
 * @param {string} currency
 */
export const typedUnit = currency => (WHOLE_UNIT_CURRENCIES.includes(currency) ? 10 ** digitsOf(currency) : 1);

/**
 * Whether sums in this currency mostly end in zeros.
 * @param {string} currency
 */
export const hasLargeCoins = currency => Boolean(CURRENCIES.large_coins?.includes(currency));

/**
 * An amount for a field of a form, which {@link readMoney} reads back.
 * @param {Money} sum
 * @returns {string}
 */
export const editable = sum => written(sum, false, { useGrouping: false, numberingSystem: "latn" });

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

/** @typedef {keyof PricesJson} PriceName */
