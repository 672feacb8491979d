// Between an instant and what the town's clocks show. The desk's offsets count, since a browser's rules may be old.

const DAY_MS = 86_400_000;

/** @type {{ zone: string, offsets: { from_ms: number, offset_s: number }[] }} */
export const deskRules = { zone: "", offsets: [] };

/**
 * What the clocks show by the desk's offsets; by the browser's rules where the desk has given none.
 * @param {number} at
 * @param {string} [timeZone]
 */
export function wallTime(at, timeZone) {
  const rule = timeZone === deskRules.zone && deskRules.offsets.filter(one => one.from_ms <= at).at(-1);
  return rule ? browserWallTime(at + 1_000 * rule.offset_s, "UTC") : browserWallTime(at, timeZone);
}

/**
 * @param {number} at ms since 1970
 * @param {string} [timeZone] by its IANA name; this device's without one
 * @returns {string} such as 2027-03-28T01:30
 */
export function browserWallTime(at, timeZone) {
  const two = "2-digit";
  const fields = /** @type {const} */ ({ year: "numeric", month: two, day: two, hour: two, minute: two });
  const parts = new Intl.DateTimeFormat("en-US", { ...fields, hourCycle: "h23", timeZone }).formatToParts(at);
  const { year, month, day, hour, minute } = Object.fromEntries(parts.map(part => [part.type, part.value]));
  return `${year}-${month}-${day}T${hour}:${minute}`;
}

/**
 * @param {string} wall as {@link wallTime} writes it
 * @param {string} timeZone
 * @returns {number[]} none for a time that the clocks skip, and two, in their order, for one that they repeat
 */
export function instantsOf(wall, timeZone) {
  const asUtc = Date.parse(`${wall}Z`);
  if (Number.isNaN(asUtc)) return [];
  const offsets = [asUtc - DAY_MS, asUtc + DAY_MS].map(at => Date.parse(`${wallTime(at, timeZone)}Z`) - at);
  const candidates = [...new Set(offsets)].map(offset => asUtc - offset);
  return candidates.filter(at => Number.isFinite(at) && wallTime(at, timeZone) === wall);
}

/** @param {string} timeZone an old browser lacks new names */
export function isKnownZone(timeZone) {
  try {
    return Boolean(wallTime(0, timeZone));
  } catch {
    return false;
  }
}
