// Web Push to a clerk's device, for the hours in which no staff page is open.

import { ask } from "./api.js";
import { action, alertLine, box } from "./parts.js";
import { t } from "./words.js";

const SCOPE = "/staff/push/";

async function existing() {
  const found = await navigator.serviceWorker.getRegistration(SCOPE);
  return found?.scope.endsWith(SCOPE) ? found.pushManager.getSubscription() : null;
}

/** @param {PushSubscription} subscription @returns {Promise<boolean>} */
const handOver = async subscription =>
  (await (await ask("POST", ["desk", "push"], subscription.toJSON())).json()).pushes;

async function subscribe() {
  if ((await Notification.requestPermission()) !== "granted") return false;
  const { key } = await (await fetch("/push")).json();
  const script = `/staff/push-worker.js?${new URLSearchParams({ text: t("A booking needs a clerk") })}`;
  const made = await navigator.serviceWorker.register(script, { scope: SCOPE });
  const worker = made.installing ?? made.waiting;
  while (worker && !made.active && worker.state !== "redundant")
    await new Promise(done => worker.addEventListener("statechange", done, { once: true }));
  return handOver(await made.pushManager.subscribe({ userVisibleOnly: true, applicationServerKey: key }));
}

/** The switch for this device. Each load of the page renews its subscription. */
export function pushSwitch() {
  if (!("PushManager" in window && navigator.serviceWorker)) return undefined;
  const alert = alertLine();
  const on = action(t("Notify this device of bookings"), "quiet", alert, async () => {
    if (!(await subscribe().catch(() => false)))
      throw new Error(t("This browser allows no notifications from the desk."));
    show(true);
  });
  const off = action(t("Stop notifying this device"), "quiet", alert, async () => {
    await (await existing())?.unsubscribe();
    show(false);
  });
  const show = (/** @type {boolean} */ isOn) => ([on.hidden, off.hidden] = [isOn, !isOn]);
  show(false);
  existing()
    .then(known => Boolean(known) && handOver(/** @type {PushSubscription} */ (known)))
    .then(show, () => {});
  return box("row", on, off, alert);
}
