// The service worker that alerts.js shows notifications through. A tap on one brings the app to the front.

/**
 * @typedef {{ focus(): Promise<unknown> }} Tab
 * @typedef {{ matchAll(which: object): Promise<Tab[]>, openWindow(url: string): unknown }} Tabs
 * @typedef {Event & { notification: Notification, waitUntil(work: Promise<unknown>): void }} Tap
 */

async function comeToFront() {
  /** @type {Tabs} */
  const tabs = Reflect.get(self, "clients");
  const [tab] = await tabs.matchAll({ type: "window", includeUncontrolled: true });
  await (tab ? tab.focus() : tabs.openWindow("/"));
}

self.addEventListener("notificationclick", event => {
  const tap = /** @type {Tap} */ (event);
  tap.notification.close();
  tap.waitUntil(comeToFront());
});
