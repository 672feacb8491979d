// Serves the bundle that `bundle.js` has kept, so that the app opens without its relay. Each page that opens gets
// the newest one, and all of its files come from that one.

/**
 * What a service worker has that a page has not.
 * @typedef {Event & { waitUntil(work: Promise<unknown>): void, respondWith(response: Promise<Response>): void, request: Request }} WorkerEvent
 * @typedef {{ addEventListener(type: string, listener: (event: WorkerEvent) => void): void }} Scope
 */

const scope = /** @type {Scope} */ (/** @type {unknown} */ (self));

/**
 * The hash of a bundle, if there is one.
 * @param {"/newest" | "/current"} which
 */
const hashOf = async which => (await caches.match(which, { cacheName: "bundles" }))?.text();

/** @type {string | undefined} */
let currentHash;

async function changeToNewest() {
  const [newest, current] = await Promise.all([hashOf("/newest"), hashOf("/current")]);
  if (!newest || newest === current) return;
  await (await caches.open("bundles")).put("/current", new Response(newest));
  await caches.delete(`bundle-${current}`);
}

/** @param {Request} request */
async function kept(request) {
  const { pathname } = new URL(request.url);
  if (request.mode === "navigate" && pathname === "/drive/") return Response.redirect("/drive");
  const isPage = request.mode === "navigate" && ["/", "/drive"].includes(pathname);
  // A full storage keeps the bundle that it has.
  if (isPage) await changeToNewest().catch(() => {});
  if (isPage || !currentHash) currentHash = await hashOf("/current");
  const cacheName = `bundle-${currentHash}`;
  const response = await caches.match(isPage ? "/index.html" : pathname, { cacheName, ignoreVary: true });
  // That header parts the staff page from the app, so no page of the app may have it.
  return response?.headers.has("cross-origin-opener-policy") ? undefined : response;
}

scope.addEventListener("fetch", event => {
  const { request } = event;
  // With a hash it is the download of another bundle.
  if (request.integrity) return;
  // The app can write to the caches, and must not supply the staff page.
  const { origin, pathname } = new URL(request.url);
  if (origin !== location.origin || /^\/staff(\/|$)/.test(pathname)) return;
  event.respondWith(
    kept(request)
      .catch(() => {})
      .then(response => response ?? fetch(request)),
  );
});
