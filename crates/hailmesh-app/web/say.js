// Words, times and distances in the user's language.
import { language, t } from "./language.js";
import { browserWallTime, deskRules, instantsOf, wallTime } from "./town-time.js";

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

/**
 * Times from one to another, in minutes.
 * @param {number} leastMs
 * @param {number} mostMs
 */
export const spanRange = (leastMs, mostMs) =>
  span(leastMs) === span(mostMs) || mostMs >= 89 * 60_000
    ? span(mostMs)
    : t("{least} to {most}", { least: Math.max(1, Math.round(leastMs / 60_000)), most: span(mostMs) });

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

/** @type {Map<string, string>} a list of bookings is drawn often, and formats are slow to make */
const townTimes = new Map();
const MAX_CACHED_TIMES = 200;

/**
 * A time by the town's clocks. It names their zone where this device shows another time, or they show this one twice.
 * @param {number} at
 * @param {string | undefined} timeZone
 */
export function townTime(at, timeZone, hasDay = false) {
  const key = [at, timeZone, hasDay, language.locale, deskRules.offsets.map(one => one.offset_s)].join();
  const known = townTimes.get(key);
  if (known) return known;
  const wall = wallTime(at, timeZone);
  const isPlain = timeZone && wall === wallTime(at) && instantsOf(wall, timeZone).length === 1;
  const knowsRules = wall === browserWallTime(at, timeZone);
  const text = when({
    ...(hasDay && { weekday: "short", day: "numeric", month: "short" }),
    hour: "numeric",
    minute: "2-digit",
    timeZone: knowsRules ? timeZone : "UTC",
    timeZoneName: isPlain || !knowsRules ? undefined : "short",
  })(knowsRules ? at : Date.parse(`${wall}Z`));
  if (townTimes.size >= MAX_CACHED_TIMES) townTimes.clear();
  townTimes.set(key, text);
  return text;
}
