// The service worker that tells a clerk of a booking while the staff page is closed. Its address holds the text.

const staffWorker =
  /** @type {{ registration: ServiceWorkerRegistration, clients: { openWindow(url: string): Promise<unknown> }, addEventListener(type: string, listener: (event: { waitUntil(work: Promise<unknown>): void }) => void): void }} */ (
    /** @type {unknown} */ (self)
  );

staffWorker.addEventListener("push", event => {
  const options = { tag: "desk", renotify: true, requireInteraction: true };
  event.waitUntil(
    staffWorker.registration.showNotification(new URLSearchParams(location.search).get("text") ?? "", options),
  );
});
staffWorker.addEventListener("notificationclick", event => event.waitUntil(staffWorker.clients.openWindow("/staff")));
