// Times by the desk's clock and time zone rules, whatever those of the clerk's device say.

import { language, span, t } from "./words.js";

/** @typedef {import("./desk-api.js").DeskSummary} DeskSummary */

export const [DAY_MS, DAYS_AHEAD_MAX] = [86_400_000, 30];
/** Clocks that differ by more get a warning. */
const CLOCK_TOLERANCE_MS = 300_000;

let town = { zone: "UTC", aheadMs: 0, offsets: /** @type {DeskSummary["offsets"]} */ ([]) };

/** @param {DeskSummary} summary */
export function useTown({ time_zone: zone, now, offsets }) {
  town = { zone: zone ?? "UTC", aheadMs: now - Date.now(), offsets };
}

export const now = () => Date.now() + town.aheadMs;

/** What the town's clocks show at an instant, counted as if it were UTC. @param {number} ms */
export const wallClock = ms =>
  ms + 1_000 * (town.offsets.filter((one, at) => at === 0 || one.from_ms <= ms).at(-1)?.offset_s ?? 0);

/** @param {number} wall @param {Intl.DateTimeFormatOptions} [more] */
export const wallDay = (wall, more) =>
  new Date(wall).toLocaleString(language.locale, {
    weekday: "short",
    day: "numeric",
    month: "short",
    timeZone: "UTC",
    ...more,
  });

/** @param {number} ms */
export const townTime = ms => wallDay(wallClock(ms), { hour: "numeric", minute: "2-digit" });

/** @param {number} ms */
function hasOtherOffset(ms) {
  try {
    const shown = (/** @type {number} */ at, /** @type {string} */ timeZone) =>
      new Date(at).toLocaleString("sv", { timeZone });
    return shown(ms, town.zone) !== shown(wallClock(ms), "UTC");
  } catch {
    // An old browser lacks new names.
    return false;
  }
}

/** Where this device disagrees with the desk. Either may be wrong. */
export const timeWarnings = () => [
  Math.abs(town.aheadMs) > CLOCK_TOLERANCE_MS &&
    t("The desk's clock differs from this device's by {time}. If the desk's is wrong, cars come at the wrong time.", {
      time: span(Math.abs(town.aheadMs)),
    }),
  [now(), now() + DAYS_AHEAD_MAX * DAY_MS].some(hasOtherOffset) &&
    t("The desk and this browser have different rules for {zone}. The desk's count: update its package tzdata.", {
      zone: town.zone,
    }),
];
