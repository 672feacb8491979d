// The dates at which a member's licence and insurance end.

import { counted, el, field } from "./parts.js";

/** @typedef {import("./api.js").Member} Member */

const SOON_DAYS = 14;
const PAPER_YEARS_MAX = 100;
const DAY_MS = 86_400_000;

/** The clerk's date, as YYYY-MM-DD. */
function today() {
  const now = new Date();
  return new Date(now.getTime() - now.getTimezoneOffset() * 60_000).toISOString().slice(0, 10);
}

/** @param {string} date YYYY-MM-DD */
export const day = (date) => new Date(date).toLocaleDateString(undefined, { dateStyle: "medium", timeZone: "UTC" });

/** @param {string} time RFC 3339 */
export const moment = (time) => new Date(time).toLocaleString(undefined, { dateStyle: "medium", timeStyle: "short" });

/** The paper that ends first, and in how many days. @param {Member} member */
function firstEnd({ licence_ends, insurance_ends }) {
  const [paper, date] = licence_ends <= insurance_ends ? ["Licence", licence_ends] : ["Insurance", insurance_ends];
  return { paper, days: Math.round((Date.parse(date) - Date.parse(today())) / DAY_MS) };
}

/** The state of a member, in words and colour. @param {Member} member */
export function stateTag(member) {
  const { paper, days } = firstEnd(member);
  /** @param {string} style @param {string} text */
  const tag = (style, text) => el("span", { class: `tag ${style}` }, text);
  if (member.state === "revoked") return tag("over", member.erased ? "Revoked, erased" : "Revoked");
  if (member.state === "ended") return tag("bad", `${paper} has ended`);
  if (days > SOON_DAYS) return tag("", "Member");
  return tag("soon", `${paper} ends ${days > 0 ? `in ${counted(days, "day")}` : "today"}`);
}

/** The two fields of a form, filled with a member's dates if there is one. @param {Member} [member] */
export function dateFields(member) {
  const input = (value = "") => el("input", { type: "date", required: "", min: today(), max: `${new Date().getFullYear() + PAPER_YEARS_MAX}-12-31`, value });
  const [licence, insurance] = [input(member?.licence_ends), input(member?.insurance_ends)];
  return {
    element: el("div", { class: "stack" }, field("Licence ends", licence), field("Insurance ends", insurance)),
    values: () => ({ licence_ends: licence.value, insurance_ends: insurance.value }),
  };
}
