// The times at which a driver asks other prices. They are set in the node's configuration, or by the co-op.
import { language } from "../language.js";
import { money } from "../money.js";
import { t } from "../say.js";
import { state } from "../store.js";
import { h } from "../view.js";

/** @import { TariffPeriodJson } from "../schema.js" */

/** In the order of the days of January 2024, which began on a Monday. */
const WEEKDAYS = ["mon", "tue", "wed", "thu", "fri", "sat", "sun"];

export function periodsCard() {
  if (!state.periods.length) return null;
  return h(
    "section",
    { class: "card" },
    h("h2", null, t("Prices at other times")),
    h("div", { class: "stack" }, state.periods.map(period)),
  );
}

/** The period that holds now, for a driver between rides. */
export function periodNote() {
  const name = state.periods.find(one => one.current)?.name;
  return name && h("p", { class: "soft" }, t("Prices now: {name}", { name }));
}

/** @param {TariffPeriodJson} one */
function period({ name, days, dates, from, to, tariff, current }) {
  const [base, km, minute, least] = [tariff.base, tariff.per_km, tariff.per_min, tariff.minimum].map(amount =>
    money({ amount, currency: tariff.currency }),
  );
  const when = [...days.map(dayName), ...dates.map(dateName)].join(", ") || t("Every day");
  return h(
    "p",
    null,
    h("b", { class: "drive-line", dir: "auto" }, name, current && ` · ${t("Now")}`),
    h("span", { class: "drive-line" }, `${when} · ${from}–${to}`),
    h("small", null, t("{base}, {km} a km, {minute} a minute, at least {least}", { base, km, minute, least })),
  );
}

/** @param {string} day */
const dayName = day => format(Date.UTC(2024, 0, 1 + WEEKDAYS.indexOf(day)), { weekday: "short" });

/** @param {string} date with or without its year */
function dateName(date) {
  const hasYear = date.length > "12-25".length;
  return format(Date.parse(hasYear ? date : `2024-${date}`), {
    day: "numeric",
    month: "short",
    year: hasYear ? "numeric" : undefined,
  });
}

/** @type {(at: number, parts: Intl.DateTimeFormatOptions) => string} */
const format = (at, parts) => new Intl.DateTimeFormat(language.locale, { ...parts, timeZone: "UTC" }).format(at);
