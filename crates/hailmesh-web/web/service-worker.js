// Keeps one bundle, whose hash is in this worker's address, so that the app opens without its relay.

/**
 * What a service worker has that a page has not.
 * @typedef {Event & { waitUntil(work: Promise<unknown>): void, respondWith(response: Promise<Response>): void, request: Request }} WorkerEvent
 * @typedef {object} Scope
 * @property {(type: string, listener: (event: WorkerEvent) => void) => void} addEventListener
 * @property {() => Promise<void>} skipWaiting
 * @property {{ claim(): Promise<void> }} clients
 */

const scope = /** @type {Scope} */ (/** @type {unknown} */ (self));
const BUNDLE = new URL(location.href).searchParams.get("bundle") ?? "";
const CACHE = `bundle-${BUNDLE}`;
/** A table that the relay makes; it holds no code. */
const DIGITS = "/app/currency-digits.json";

/**
 * A file that has this SHA-256, or a failure.
 * @param {string} name
 * @param {string} hash in hexadecimal
 */
function checked(name, hash) {
  const bytes = (hash.match(/../g) ?? []).map(byte => parseInt(byte, 16));
  return new Request(`/${name}`, { integrity: `sha256-${btoa(String.fromCharCode(...bytes))}` });
}

async function install() {
  const list = await (await fetch(checked("SHA256SUMS", BUNDLE))).text();
  const files = list.trim().split("\n").map(line => checked(line.slice(66), line.slice(0, 64)));
  await (await caches.open(CACHE)).addAll([...files, DIGITS]);
}

async function activate() {
  for (const name of await caches.keys()) if (name.startsWith("bundle-") && name !== CACHE) await caches.delete(name);
  await scope.clients.claim();
}

/** @param {Request} request */
async function respond(request) {
  const { pathname } = new URL(request.url);
  const path = ["/", "/drive"].includes(pathname) ? "/index.html" : pathname;
  return (await caches.match(path, { cacheName: CACHE, ignoreVary: true })) ?? fetch(request);
}

scope.addEventListener("install", event => event.waitUntil(install()));
scope.addEventListener("activate", event => event.waitUntil(activate()));
scope.addEventListener("message", event => event.waitUntil(scope.skipWaiting()));
scope.addEventListener("fetch", event => {
  if (event.request.method === "GET") event.respondWith(respond(event.request));
});
