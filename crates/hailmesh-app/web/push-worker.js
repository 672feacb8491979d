// The service worker of a subscription for Web Push. A push holds only a reason; the page has left its text here.

/**
 * @typedef {{ url: string, focus(): Promise<unknown> }} Page
 * @typedef {{ data: { text(): string } | null, notification: Notification, waitUntil(work: Promise<unknown>): void }} PushEvent
 * @typedef {object} PushScope
 * @property {ServiceWorkerRegistration} registration
 * @property {{ matchAll(which: object): Promise<Page[]>, openWindow(url: string): unknown }} clients
 * @property {(type: string, listener: (event: PushEvent) => void) => void} addEventListener
 */

const worker = /** @type {PushScope} */ (/** @type {unknown} */ (self));

/**
 * It shows something whatever fails: Safari ends a subscription after three silent pushes.
 * @param {string} reason
 */
async function showPush(reason) {
  const kept = caches.match(worker.registration.scope, { cacheName: "push" }).then(answer => answer?.json());
  const { texts, lang } = (await kept.catch(() => null)) ?? {};
  // A page that stops may have said so itself, under the first tag.
  const tag = reason === "timer" ? "hailmesh" : reason || "push";
  const options = { tag, lang, renotify: true, vibrate: [300, 200, 300], icon: "/app/icon.svg" };
  await worker.registration.showNotification(texts?.[reason] ?? "Hailmesh", options);
}

async function openApp() {
  const path = worker.registration.scope.endsWith("/driver") ? "/drive" : "/";
  const pages = await worker.clients.matchAll({ type: "window", includeUncontrolled: true });
  const page = pages.find(one => new URL(one.url).pathname === path);
  await (page ? page.focus() : worker.clients.openWindow(path));
}

worker.addEventListener("push", event => event.waitUntil(showPush(event.data?.text() ?? "")));
worker.addEventListener("notificationclick", event => {
  event.notification.close();
  event.waitUntil(openApp());
});
