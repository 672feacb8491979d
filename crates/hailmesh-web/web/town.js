// What the relay says of its town, and the map. Both are kept, so that a later visit waits for neither.

/**
 * @typedef {object} Town
 * @property {string} bundle the hash of the newest bundle
 * @property {string[]} relays their WebSockets, that of this site first
 * @property {string | null} map its path, which changes with its content
 * @property {{ network: object, driver: object }} settings
 * @property {{ signer: string }} [profile] that of its co-op, which the node checks
 */

const PATH = "/town.json";

/** A browser may forbid the cache, or have no room: then everything is downloaded each time. */
const cache = () => caches.open("town").catch(() => null);

/** @param {string} path */
async function download(path) {
  const response = await fetch(path);
  if (!response.ok) throw new Error(`${path}: ${response.status}`);
  return response;
}

/** @returns {Promise<Town | undefined>} */
export const keptTown = async () => (await (await cache())?.match(PATH))?.json();

/** @returns {Promise<Town>} */
export async function freshTown() {
  const town = await (await download(PATH)).json();
  await (await cache())?.put(PATH, Response.json(town)).catch(() => {});
  return town;
}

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
