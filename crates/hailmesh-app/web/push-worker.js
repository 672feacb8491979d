// The service worker of a subscription for Web Push. A push holds a reason, and perhaps the tag of a booking.
// The page has left each reason's text here.

/**
 * @typedef {{ url: string, focus(): Promise<unknown> }} Page
 * @typedef {{ data: { text(): string } | null, notification: Notification, waitUntil(work: Promise<unknown>): void }} PushEvent
 * @typedef {object} PushScope
 * @property {ServiceWorkerRegistration} registration
 * @property {{ matchAll(which: object): Promise<Page[]>, openWindow(url: string): unknown }} clients
 * @property {(type: string, listener: (event: PushEvent) => void) => void} addEventListener
 */

const worker = /** @type {PushScope} */ (/** @type {unknown} */ (self));

/** Notifications with one tag replace each other. A page that stops may have said so itself, under the first. */
const TAGS = new Map(Object.entries({ timer: "hailmesh", arrived: "ride", cancelled: "ride", bill: "ride" }));

/**
 * Shows something whatever fails: Safari ends a subscription after three silent pushes.
 * @param {string} text
 */
async function showPush(text) {
  const [reason, booking] = text.split(" ");
  const kept = caches.match(worker.registration.scope, { cacheName: "push" }).then(answer => answer?.json());
  const { texts, lang } = (await kept.catch(() => null)) ?? {};
  const tag = booking ?? TAGS.get(reason) ?? (reason || "push");
  // Without `renotify`, as in Firefox, a notification replaces another silently.
  for (const one of await worker.registration.getNotifications({ tag }).catch(() => [])) one.close();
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
// Only the page's node can hand a new subscription over, so the user is asked to open the page.
worker.addEventListener("pushsubscriptionchange", event => event.waitUntil(showPush("expired")));
worker.addEventListener("notificationclick", event => {
  event.notification.close();
  event.waitUntil(openApp());
});
