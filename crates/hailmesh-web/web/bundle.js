// Keeps bundles for `service-worker.js`. Each file is checked against the list whose hash names the bundle.

/** A table that the relay makes; it holds no code. */
const CURRENCY_TABLE_PATH = "/app/currency-digits.json";
/** A browser has six connections to a site, and the map of a first ride must not wait for one. */
const PARALLEL_DOWNLOADS = 2;
/** Scripts that the app never loads: the facades of `deploy/join/join.js`, and the viewer of a live link. */
const UNUSED_SCRIPT_PATTERN = /^app\/(?!(start|main|joined-\w+|\w+-worker)\.js$).*\.js$/;

/** @param {"/newest" | "/current"} which */
const hashOf = async which => (await caches.match(which, { cacheName: "bundles" }))?.text();

/**
 * A file that has this SHA-256, or a failure.
 * @param {string} name
 * @param {string} hash in hexadecimal
 */
export function checked(name, hash) {
  const bytes = (hash.match(/../g) ?? []).map(byte => parseInt(byte, 16));
  return new Request(`/${name}`, { integrity: `sha256-${btoa(String.fromCharCode(...bytes))}` });
}

/** The hash of the bundle that this page was loaded from, unless it came from the relay. */
export const ownBundle = async () => navigator.serviceWorker?.controller && hashOf("/current").catch(() => "");

/**
 * Downloads a bundle for the next page, unless it is kept already. This page goes on with its own.
 * @param {string} hash
 */
export async function keepBundle(hash) {
  // Some private windows have no service workers.
  if (!navigator.serviceWorker) return;
  await navigator.serviceWorker.register("/service-worker.js");
  const [newest, current] = await Promise.all([hashOf("/newest"), hashOf("/current")]);
  if (hash === newest) return;
  const list = await (await fetch(checked("SHA256SUMS", hash))).text();
  const files = list
    .trim()
    .split("\n")
    .filter(line => !UNUSED_SCRIPT_PATTERN.test(line.slice(66)))
    .map(line => checked(line.slice(66), line.slice(0, 64)));
  const kept = await caches.open(`bundle-${hash}`);
  const queue = [...files, CURRENCY_TABLE_PATH].values();
  const download = async () => {
    for (const file of queue) await kept.add(file);
  };
  await Promise.all(Array.from({ length: PARALLEL_DOWNLOADS }, download));
  await (await caches.open("bundles")).put("/newest", new Response(hash));
  if (newest !== current) await caches.delete(`bundle-${newest}`);
}
