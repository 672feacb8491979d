// The pieces of the map, by their SHA-256: downloaded, checked and kept.
import { checked } from "./bundle.js";
import { cache } from "./town.js";

/** A download is given up after this time. A whole pack has no limit. */
const PIECE_TIMEOUT_MS = 60_000;

/**
 * The pieces that were asked for and have not failed. One that the browser has no room for stays here.
 * @type {Map<string, Promise<ArrayBuffer | void>>}
 */
const wanted = new Map();
/**
 * Many tiles and routes need one piece at the same moment.
 * @type {Map<string, Promise<ArrayBuffer | undefined>>}
 */
const readings = new Map();

/** @param {string} hash */
const keptPiece = async hash => (await cache())?.match(`/map/${hash}`).catch(() => undefined);

/** @type {(hash: string, isPack: boolean) => Promise<ArrayBuffer | void>} */
async function download(hash, isPack) {
  if (await keptPiece(hash)) return;
  const request = new AbortController();
  if (!isPack) setTimeout(() => request.abort(), PIECE_TIMEOUT_MS);
  const response = await fetch(checked(`map/${hash}`, hash), { cache: "no-store", signal: request.signal });
  const bytes = await response.arrayBuffer();
  return (await cache())?.put(`/map/${hash}`, new Response(bytes)).catch(() => bytes) ?? bytes;
}

/** @param {string} hash */
function readKept(hash) {
  if (!readings.has(hash)) {
    const bytes = keptPiece(hash).then(piece => piece?.arrayBuffer());
    readings.set(
      hash,
      bytes.finally(() => readings.delete(hash)),
    );
  }
  return readings.get(hash);
}

/** What `src/map.rs` calls. */
export const pieces = {
  /** @param {string} hash */
  fetch(hash, isPack = false) {
    if (wanted.has(hash)) return;
    const coming = download(hash, isPack);
    wanted.set(hash, coming);
    coming.catch(() => wanted.delete(hash));
  },

  /**
   * @param {string} hash
   * @returns {Promise<ArrayBuffer | undefined>} none unless it is kept or was asked for
   */
  async read(hash) {
    const coming = wanted.get(hash);
    const bytes = (await coming) ?? (await readKept(hash));
    // The browser, or a tab with another map, has removed it.
    if (coming && !bytes) wanted.delete(hash);
    return bytes;
  },
};

/**
 * Removes all other pieces, and downloads those that are missing, one at a time.
 * @param {string[]} hashes
 * @param {() => boolean} mayDownload
 * @returns {Promise<boolean>} whether it has come to the end, or to that of the storage
 */
export async function keepOnly(hashes, mayDownload) {
  const [kept, missing] = [await cache(), new Set(hashes)];
  for (const request of (await kept?.keys()) ?? []) {
    const hash = request.url.split("/map/")[1];
    if (hash && !missing.delete(hash)) await kept?.delete(request);
  }
  for (const hash of missing) {
    if (!mayDownload()) return false;
    if (!(await hasRoom())) break;
    pieces.fetch(hash);
    if (await wanted.get(hash)) break;
  }
  return true;
}

/** The journal shares the storage, and must not find it filled with pieces that nobody has needed. */
async function hasRoom() {
  const { usage = 0, quota = Infinity } = (await navigator.storage?.estimate?.()) ?? {};
  return usage < quota / 2;
}
