// What the relay says of its town, and the map. Both are kept, so that a later visit waits for neither.

/**
 * @typedef {object} Town
 * @property {string} bundle the hash of the newest bundle
 * @property {string[]} relays their WebSockets, that of this site first
 * @property {string | null} map its path, which changes with its content
 * @property {{ network: object, driver: object }} settings
 * @property {{ signer: string }} [profile] that of its co-op, which the node checks
 * @property {number} [now_ms] the time of the answer; a kept town has none
 */

const TOWN_PATH = "/town.json";
/** The name under which the error of the phone's clock is kept. */
const CLOCK_OFFSET_KEY = "/clock-offset";
/** How long a site may take to tell the time. */
const TIME_REQUEST_TIMEOUT_MS = 5_000;

/** A browser may forbid the cache, or have no room: then everything is downloaded each time. */
const cache = () => caches.open("town").catch(() => null);

/**
 * @param {string} path
 * @param {RequestInit} [options]
 */
async function download(path, options) {
  const response = await fetch(path, options);
  if (!response.ok) throw new Error(`${path}: ${response.status}`);
  return response;
}

/** @param {string} name */
const read = async name => (await (await cache())?.match(name))?.json();

/** @type {(name: string, value: unknown) => Promise<void>} */
const keep = async (name, value) => (await cache())?.put(name, new Response(JSON.stringify(value))).catch(() => {});

/** @returns {Promise<Town | undefined>} */
export const keptTown = () => read(TOWN_PATH);

/** @returns {Promise<Town>} */
export async function freshTown() {
  const town = await (await download(TOWN_PATH, { cache: "no-store" })).json();
  await keep(TOWN_PATH, { ...town, now_ms: undefined });
  return town;
}

/**
 * @param {string} origin of a relay; empty for this site
 * @returns {Promise<Pick<Town, "now_ms">>}
 */
export async function siteTime(origin) {
  const request = new AbortController();
  setTimeout(() => request.abort(), TIME_REQUEST_TIMEOUT_MS);
  return (
    await download(origin + TOWN_PATH, { cache: "no-store", credentials: "omit", signal: request.signal })
  ).json();
}

/** How far the site's clock was ahead of the phone's at its last answer, ms. */
export const keptOffset = async () => Number(await read(CLOCK_OFFSET_KEY).catch(() => 0)) || 0;

/** @param {number} ms */
export const keepOffset = ms => keep(CLOCK_OFFSET_KEY, ms);

/** The map that was downloaded last, if any. */
export async function keptMap() {
  const kept = await cache();
  const request = (await kept?.keys())?.find(one => one.url.includes("/map/"));
  return (request && (await kept?.match(request))?.arrayBuffer()) ?? null;
}

/**
 * Downloads this map in place of an older one, unless it is kept already.
 * @param {string} path ends with its SHA-256
 */
export async function freshMap(path) {
  const kept = await cache();
  if (await kept?.match(path)) return null;
  const bytes = await (await download(path)).arrayBuffer();
  const hash = [...new Uint8Array(await crypto.subtle.digest("SHA-256", bytes))];
  if (path !== `/map/${hash.map(byte => byte.toString(16).padStart(2, "0")).join("")}`) throw new Error("another map");
  for (const old of (await kept?.keys()) ?? []) if (old.url.includes("/map/")) await kept?.delete(old);
  await kept?.put(path, new Response(bytes)).catch(() => {});
  return bytes;
}
