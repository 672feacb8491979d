// The emergency number where this phone is, found without a network.
import { remember, remembered } from "../settings.js";
import { COUNTRIES } from "./countries.js";

/** Mobile networks of most countries put this one through. */
const FALLBACK_NUMBER = "112";

/**
 * The zone names the country. A currency does not, since many are used abroad: it only chooses among the countries
 * that share a zone, by the country code with which its own begins (ISO 4217).
 * @param {string | undefined} currency of the ride
 * @param {string} zone such as `Asia/Jakarta`
 * @returns {string}
 */
export function localNumber(currency, zone) {
  const has = (/** @type {string} */ zones) => zone !== "" && zones.split(" ").includes(zone);
  const guest = COUNTRIES.find(([country, , , shared]) => currency?.startsWith(country) && has(shared));
  return (guest ?? COUNTRIES.find(([, , own]) => has(own)))?.[1] ?? FALLBACK_NUMBER;
}

/**
 * @param {unknown} typed
 * @returns {string} the number as it is dialled, only `+` and digits; empty if it is none
 */
export function dialled(typed) {
  const number = typeof typed === "string" ? typed.replace(/[\s()./-]/g, "") : "";
  return /^\+?\d{2,15}$/.test(number) ? number : "";
}

/** @param {string | undefined} currency */
const guess = currency => localNumber(currency, Intl.DateTimeFormat().resolvedOptions().timeZone ?? "");

/**
 * The user's correction holds while the guess that it corrects does, and so not in another country.
 * @param {string | undefined} currency
 * @param {string} given by a co-op, in place of the guess
 * @returns {string}
 */
export function emergencyNumber(currency, given = "") {
  const [own, usual] = [remembered("emergency-number"), given || guess(currency)];
  return (own?.instead === usual && dialled(own.number)) || usual;
}

/**
 * @param {string | undefined} currency
 * @param {string} number empty to take the correction back
 * @param {string} given by a co-op, in place of the guess
 */
export const correctNumber = (currency, number, given = "") =>
  remember("emergency-number", { instead: given || guess(currency), number });
