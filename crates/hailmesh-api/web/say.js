// Words, times and distances in the language of the browser.
import en from "./words/en.js";
import es from "./words/es.js";

const known = { en, es };
const code = navigator.languages.map(one => one.slice(0, 2)).find(one => known[one]) ?? "en";

export const words = known[code];
/** The region decides how figures look, if the language is one that the app speaks. */
const locale = navigator.languages.find(one => one.startsWith(code)) ?? code;
document.documentElement.lang = code;

const unit = (value, name, digits = 0) =>
  new Intl.NumberFormat(locale, {
    style: "unit",
    unit: name,
    unitDisplay: "short",
    maximumFractionDigits: digits,
  }).format(value);

/** A time in minutes, at least one. */
export const span = ms => {
  const minutes = Math.max(1, Math.round(ms / 60_000));
  if (minutes < 90) return unit(minutes, "minute");
  return `${unit(Math.floor(minutes / 60), "hour")} ${unit(minutes % 60, "minute")}`;
};

export const way = metres =>
  metres < 950 ? unit(Math.max(10, Math.round(metres / 10) * 10), "meter") : unit(metres / 1000, "kilometer", 1);

/** Minutes and seconds that are left. */
export const countdown = ms => {
  const seconds = Math.max(0, Math.ceil(ms / 1000));
  return `${Math.floor(seconds / 60)}:${String(seconds % 60).padStart(2, "0")}`;
};

export const hour = at => new Intl.DateTimeFormat(locale, { hour: "2-digit", minute: "2-digit" }).format(at);
export const day = at => new Intl.DateTimeFormat(locale, { day: "numeric", month: "short" }).format(at);
export const weekday = at => new Intl.DateTimeFormat(locale, { weekday: "short" }).format(at);
