// Times as the town has them, wherever the clerk's device is and whatever its clock says.

import { language } from "./words.js";

/** @typedef {import("./desk-api.js").DeskSummary} DeskSummary */

export const DAY_MS = 86_400_000;

let town = { zone: "UTC", aheadMs: 0 };

/** @param {DeskSummary} summary */
export function useTown({ time_zone: zone, now }) {
  town = { zone: zone ?? "UTC", aheadMs: now - Date.now() };
}

export const now = () => Date.now() + town.aheadMs;

/** @param {number} ms @param {Intl.DateTimeFormatOptions} [more] */
export const townTime = (ms, more) =>
  new Date(ms).toLocaleString(language.locale, {
    weekday: "short",
    day: "numeric",
    month: "short",
    hour: "numeric",
    minute: "2-digit",
    timeZone: town.zone,
    ...more,
  });

/** What the town's clocks show at an instant, counted as if it were UTC. @param {number} ms */
export function wallClock(ms) {
  // Swedish writes dates as ISO 8601 does.
  return Date.parse(`${new Date(ms).toLocaleString("sv", { timeZone: town.zone }).replace(" ", "T")}Z`);
}

/** The instants at which the clocks show this: none or two on the day of a change. @param {number} wall */
export function instantsOf(wall) {
  const offsets = new Set([wall - DAY_MS, wall + DAY_MS].map(ms => wallClock(ms) - ms));
  return [...offsets].map(offset => wall - offset).filter(ms => wallClock(ms) === wall);
}

/** Reads 5, 530, 17:30, 17.30, 17h30 or 5:30 pm as milliseconds after midnight. @param {string} text */
export function readTimeOfDay(text) {
  const [, hours, minutes = "0", half] =
    /^(\d{1,2})[:.h ]?([0-5]\d)? ?(?:([ap])\.?m?\.?)?$/.exec(text.toLowerCase()) ?? [];
  if (!hours || Number(hours) > (half ? 12 : 23)) return undefined;
  const hour = half ? (Number(hours) % 12) + (half === "p" ? 12 : 0) : Number(hours);
  return (hour * 60 + Number(minutes)) * 60_000;
}
