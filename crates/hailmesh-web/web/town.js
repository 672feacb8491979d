// What the relay says of its town, and which map is in use. Both are kept, so that a later visit waits for neither.

/**
 * @typedef {object} Town
 * @property {string} bundle the hash of the newest bundle
 * @property {string[]} relays their WebSockets, that of this site first
 * @property {string[]} [partners] those that the site's operator has named; only they also keep the node's mail
 * @property {string | null} map the path of its pack, which ends with its SHA-256
 * @property {string} [map_manifest] the SHA-256 of the list of its pieces
 * @property {object | null} [map_certificate] by which a co-op vouches for that list
 * @property {{ network: object, driver: object }} settings
 * @property {{ signer: string }} [profile] that of its co-op, which the node checks
 * @property {number} [now_ms] the time of the answer; a kept town has none
 *
 * @typedef {{ pack?: string, manifest?: string, speedKmh: number }} MapChoice by hashes; without any, no map
 */

const TOWN_PATH = "/town.json";
/** The name under which the error of the phone's clock is kept. */
const CLOCK_OFFSET_KEY = "/clock-offset";
const MAP_CHOICE_KEY = "/map-choice";
/** How long a site may take to tell the time. */
const TIME_REQUEST_TIMEOUT_MS = 5_000;

/** @type {Promise<Cache | null> | undefined} */
let opened;
/** A browser may forbid the cache, or have no room: then everything is downloaded each time. */
export const cache = () => (opened ??= caches.open("town").catch(() => null));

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
 * @returns {Promise<Town>}
 */
export async function townOf(origin) {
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

/** @returns {Promise<MapChoice | undefined>} */
export const keptMap = () => read(MAP_CHOICE_KEY);

/** @param {MapChoice} choice */
export const keepMap = choice => keep(MAP_CHOICE_KEY, choice);
