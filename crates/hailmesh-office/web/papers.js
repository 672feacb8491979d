// The dates at which a member's licence and insurance end.

import { el, field } from "./parts.js";
import { DAY_MS, now, wallClock } from "./town-time.js";
import { t } from "./words.js";

/** @typedef {import("./api.js").Member} Member */

const EXPIRY_WARNING_DAYS = 14;
const PAPER_YEARS_MAX = 100;

/** The town's date, as YYYY-MM-DD. */
const today = () => new Date(wallClock(now())).toISOString().slice(0, 10);

/** The paper that ends first, and in how many days. @param {Member} member */
function firstEnd({ licence_ends, insurance_ends }) {
  const [paper, date] = licence_ends <= insurance_ends ? ["licence", licence_ends] : ["insurance", insurance_ends];
  return { paper, days: Math.round((Date.parse(date) - Date.parse(today())) / DAY_MS) };
}

/** The state of a member, in words and colour. @param {Member} member */
export function stateTag(member) {
  const { paper, days } = firstEnd(member);
  /** @param {string} style @param {string} text */
  const tag = (style, text) => el("span", { class: `tag ${style}` }, text);
  if (member.state === "revoked") return tag("over", member.erased ? t("Revoked, erased") : t("Revoked"));
  if (member.state === "ended")
    return tag("bad", t("{paper, select, licence {Licence} other {Insurance}} has ended", { paper }));
  if (days > EXPIRY_WARNING_DAYS) return tag("", t("Member"));
  return tag(
    "soon",
    t(
      "{paper, select, licence {Licence} other {Insurance}} ends {n, plural, =0 {today} one {in # day} other {in # days}}",
      { paper, n: Math.max(days, 0) },
    ),
  );
}

/** The two fields of a form, filled with a member's dates if there is one. @param {Member} [member] */
export function dateFields(member) {
  const input = (value = "") =>
    el("input", {
      type: "date",
      required: "",
      min: today(),
      max: `${new Date().getFullYear() + PAPER_YEARS_MAX}-12-31`,
      value,
    });
  const [licence, insurance] = [input(member?.licence_ends), input(member?.insurance_ends)];
  return {
    element: el("div", { class: "stack" }, field(t("Licence ends"), licence), field(t("Insurance ends"), insurance)),
    values: () => ({ licence_ends: licence.value, insurance_ends: insurance.value }),
  };
}
