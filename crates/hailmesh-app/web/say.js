// Words, times and distances in the user's language.
import { language } from "./language.js";

export { t } from "./language.js";
export { fromNode } from "./from-node.js";

/**
 * @param {number} value
 * @param {string} name
 */
const unit = (value, name, digits = 0) =>
  new Intl.NumberFormat(language.locale, {
    style: "unit",
    unit: name,
    unitDisplay: "short",
    maximumFractionDigits: digits,
  }).format(value);

/**
 * A time in minutes, at least one.
 * @param {number} ms
 */
export const span = ms => {
  const minutes = Math.max(1, Math.round(ms / 60_000));
  if (minutes < 90) return unit(minutes, "minute");
  return `${unit(Math.floor(minutes / 60), "hour")} ${unit(minutes % 60, "minute")}`;
};

/** @param {number} metres */
export const way = metres =>
  metres < 950 ? unit(Math.max(10, Math.round(metres / 10) * 10), "meter") : unit(metres / 1000, "kilometer", 1);

/**
 * Minutes and seconds that are left.
 * @param {number} ms
 */
export const countdown = ms => {
  const seconds = Math.max(0, Math.ceil(ms / 1000));
  return `${Math.floor(seconds / 60)}:${String(seconds % 60).padStart(2, "0")}`;
};

/**
 * @param {Intl.DateTimeFormatOptions} style
 * @returns {(at: number | Date) => string}
 */
const when = style => at => new Intl.DateTimeFormat(language.locale, style).format(at);

export const hour = when({ hour: "2-digit", minute: "2-digit" });
export const day = when({ day: "numeric", month: "short" });
export const weekday = when({ weekday: "short" });
/** A day with its year. */
export const date = when({ dateStyle: "long" });
