// Texts, the office's codes, dates and sums in the clerk's language.

// The office serves the app's script beside this one, where it finds the staff page's catalogues.
/** @type {typeof import("../../hailmesh-app/web/language.js")} */
const shared = await import(new URL("language.js", import.meta.url).href);

export const { t, language, languages, ownName, chosenLanguage, chooseLanguage } = shared;

/**
 * What the office says: a code with arguments, and the same in English.
 * @typedef {{ code: string, args: Record<string, Argument>, text: string }} Message
 * @typedef {{ amount: number, currency: string }} Money
 * @typedef {string | number | boolean | Money | Message | Message[]} Argument
 */

/** The digits of each currency that has not two. @type {Record<string, number> & { whole_units: string[] }} */
const CURRENCIES = await (await fetch("/staff/currency-digits.json")).json();

const DAY_ARGUMENTS = ["day", "licence_ends", "insurance_ends"];

/** @param {string} date YYYY-MM-DD */
export const day = date => new Date(date).toLocaleDateString(language.locale, { dateStyle: "medium", timeZone: "UTC" });

/** @param {string} time RFC 3339 */
export const moment = time =>
  new Date(time).toLocaleString(language.locale, { dateStyle: "medium", timeStyle: "short" });

/**
 * A message of the office. One whose code has no text stays English.
 * @param {Message} message
 * @returns {string}
 */
export function fromOffice({ code, args, text }) {
  if (!shared.isKnownCode(code)) return text;
  return shared.translate(
    code,
    Object.fromEntries(Object.entries(args).map(([name, value]) => [name, shown(name, value)])),
  );
}

/** @param {string} name @param {Argument} value */
function shown(name, value) {
  if (Array.isArray(value)) return value.map(fromOffice).join(", ");
  if (typeof value === "object") return "currency" in value ? money(value) : fromOffice(value);
  if (name.endsWith("_m")) return distance(Number(value));
  if (DAY_ARGUMENTS.includes(name)) return day(String(value));
  if (name.endsWith("_ms")) return span(Number(value));
  // A serial is searched for as it is shown, so its digits are not grouped.
  return name === "serial" ? String(value) : value;
}

/** @param {number} ms */
export function span(ms) {
  const minutes = ms / 60_000;
  const [unit, count] =
    minutes < 120 ? ["minute", minutes] : minutes < 2_880 ? ["hour", minutes / 60] : ["day", minutes / 1_440];
  return new Intl.NumberFormat(language.locale, { style: "unit", unit, unitDisplay: "long" }).format(Math.round(count));
}

/** @param {number} metres */
export const distance = metres =>
  (metres / 1_000).toLocaleString(language.locale, { style: "unit", unit: "kilometer", maximumFractionDigits: 1 });

/** @param {Money} sum */
export function money({ amount, currency }) {
  const digits = CURRENCIES[currency] ?? 2;
  const units = amount / 10 ** digits;
  const decimals = Number.isInteger(units) && CURRENCIES.whole_units.includes(currency) ? 0 : digits;
  return units.toLocaleString(language.moneyLocale, {
    style: "currency",
    currency,
    minimumFractionDigits: decimals,
    maximumFractionDigits: decimals,
  });
}

/**
 * A typed sum in minor units. Digits are not grouped, so that neither separator can be misread.
 * @param {string} text @param {string} currency
 */
export function minorUnits(text, currency) {
  const digits = CURRENCIES[currency] ?? 2;
  const sum = text.trim();
  const [, units, decimals = ""] = /^(\d{1,12})(?:[.,](\d+))?$/.exec(sum) ?? [];
  if (units !== undefined && decimals.length <= digits) return Number(units + decimals.padEnd(digits, "0"));
  if (/^[-−]\s*\d/.test(sum)) throw new Error(t("A sum cannot be negative."));
  if (/^\d{1,3}(?:[.,'\s]\d{2,3})*[.,'\s]\d{3}(?:[.,]\d+)?$/.test(sum))
    throw new Error(t("Type a sum without grouping its digits."));
  const example = (18.5).toLocaleString(language.moneyLocale, {
    minimumFractionDigits: digits,
    maximumFractionDigits: digits,
    numberingSystem: "latn",
  });
  throw new Error(t("Type only the number, such as {example}.", { example }));
}
