// The emergency number where this phone is, found without a network.
import { remember, remembered } from "../settings.js";

/** Mobile networks of most countries put this one through. */
const ANYWHERE = "112";

/**
 * The general number, or else that of the police; the currencies and the time zones' towns where it holds.
 * @type {[string, string, string][]}
 */
const NUMBERS = [
  ["000", "AUD", "Sydney Melbourne Brisbane Perth Adelaide Hobart Darwin"],
  ["100", "ILS", "Jerusalem"],
  ["105", "PEN", "Lima"],
  ["110", "IDR", "Jakarta Pontianak Makassar Jayapura"],
  ["110", "JPY CNY TWD GTQ BOB", "Tokyo Shanghai Urumqi Taipei Guatemala La_Paz"],
  ["111", "NZD", "Auckland"],
  ["112", "EUR INR KRW TRY NGN RWF KZT", "Kolkata Calcutta Seoul Lagos Kigali Almaty Canary Madeira Azores"],
  ["113", "VND", "Ho_Chi_Minh Saigon"],
  ["117", "KHR", "Phnom_Penh"],
  ["118", "NIO", "Managua"],
  ["119", "LKR", "Colombo"],
  ["122", "EGP", "Cairo"],
  ["123", "COP", "Bogota"],
  ["133", "CLP", "Santiago Punta_Arenas"],
  ["15", "PKR", "Karachi"],
  ["190", "BRL", "Sao_Paulo Bahia Fortaleza Recife Belem Manaus Maceio Cuiaba Campo_Grande Porto_Velho Rio_Branco"],
  ["191", "THB", "Bangkok"],
  ["911", "USD CAD MXN", "New_York Chicago Denver Los_Angeles Phoenix Toronto Vancouver Mexico_City Honolulu"],
  ["911", "ARS UYU CRC DOP PHP", "Buenos_Aires Cordoba Montevideo Costa_Rica Santo_Domingo Guayaquil Panama Manila"],
  ["999", "GBP HKD SGD MYR", "London Hong_Kong Singapore Kuala_Lumpur Kuching"],
  ["999", "KES UGX BDT AED", "Nairobi Kampala Dhaka Dubai"],
  ["10111", "ZAR", "Johannesburg"],
];

/** Tariffs also have these far from their countries, so that they say less than a time zone. */
const TRAVELLING = ["USD", "EUR"];

/**
 * A national currency comes first: several countries share a zone, and a visitor's phone may keep that of home.
 * @param {string | undefined} currency of the ride
 * @param {string} zone such as `Asia/Jakarta`
 * @returns {string}
 */
export function localNumber(currency, zone) {
  /** @type {(column: 1 | 2, name: string | undefined) => string | undefined} */
  const find = (column, name) => NUMBERS.find(row => row[column].split(" ").includes(name ?? ""))?.[0];
  const byCurrency = find(1, currency);
  const byZone = find(2, zone.split("/").at(-1)) ?? (zone.startsWith("Europe/") ? ANYWHERE : undefined);
  return (TRAVELLING.includes(currency ?? "") ? (byZone ?? byCurrency) : (byCurrency ?? byZone)) ?? ANYWHERE;
}

/**
 * @param {unknown} typed
 * @returns {string} the number as it is dialled, only `+` and digits; empty if it is none
 */
export function dialled(typed) {
  const number = typeof typed === "string" ? typed.replace(/[\s().-]/g, "") : "";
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
