// This page's subscription for Web Push, which its site holds (P29.3). Rider and driver have one each.
import { backend, now } from "../backend.js";
import { t } from "../say.js";
import { remember, remembered } from "../settings.js";
import { redraw, state } from "../store.js";
import { activeRegistration, canNotify } from "./alerts.js";

/**
 * @typedef {object} Wish
 * @property {string} purpose another one gets another token
 * @property {Record<string, string>} texts of the notification, for each reason
 * @property {number} intervalMs how often the site is told again; it forgets all at a restart
 * @property {number} [timerMs] after this time the site pushes, unless it is told again before
 * @property {{ lat: number, lon: number, class: string }} [area] where a driver wants to hear of waiting riders
 * @property {(token: string) => Promise<unknown>} [handOver] called once for each token
 */

/** A browser that cannot reach its push service may never answer. */
const ATTEMPT_TIMEOUT_MS = 20_000;
const RETRY_DELAY_MS = 10_000;

/** @type {"off" | "failed" | "subscribed" | "ready"} `ready` once a driver's node has confirmed the token */
let status = "off";
/** @type {string | null | undefined} the site's key; null if it sends no pushes */
let siteKey;

export const pushStatus = () => status;

export const hasPush = () =>
  backend.isInBrowser && "PushManager" in window && "Notification" in window && siteKey !== null;

/** @param {string} [name] of a subscription; by default that of rides and shifts */
const scope = name => new URL(`/app/push/${name ?? state.node?.role}`, location.href).href;
const setting = () => `push-${state.node?.role}`;

/** @param {Uint8Array} bytes */
const base64url = bytes =>
  btoa(String.fromCharCode(...bytes))
    .replace(/\+/g, "-")
    .replace(/\//g, "_")
    .replace(/=/g, "");

/** @param {string} [name] */
const registration = async name =>
  (await navigator.serviceWorker.getRegistrations()).find(one => one.scope === scope(name));

/** @param {string} [name] */
export const existingSubscription = async name => (await registration(name))?.pushManager.getSubscription();

/** @type {(name: string | undefined, texts: Wish["texts"]) => Promise<void>} */
export async function keepPushTexts(name, own) {
  const texts = { ...own, expired: t("Notifications have stopped. Open Hailmesh to get them again.") };
  const { lang } = document.documentElement;
  await (await caches.open("push")).put(scope(name), new Response(JSON.stringify({ texts, lang })));
}

/** @param {string} [name] */
export async function pushSubscription(name) {
  if (!siteKey) {
    const answer = await fetch("/push");
    siteKey = answer.status === 404 ? null : (await answer.json()).key;
  }
  if (!siteKey) throw new Error("the site sends no pushes");
  const found = await registration(name);
  const { pushManager } = found?.active
    ? found
    : await activeRegistration("/app/push-worker.js", { scope: scope(name) });
  const known = await pushManager.getSubscription();
  const knownKey = known?.options.applicationServerKey;
  if (knownKey && base64url(new Uint8Array(knownKey)) === siteKey) return known;
  await known?.unsubscribe();
  return pushManager.subscribe({ userVisibleOnly: true, applicationServerKey: siteKey });
}

/** A site that does not hear of it forgets the token by itself. */
function forgetToken() {
  const kept = remembered(setting());
  if (kept && siteKey !== null) fetch(`/push/${kept.secret}`, { method: "DELETE", keepalive: true }).catch(() => {});
  remember(setting(), null);
  status = "off";
}

/** @param {Wish} wish */
async function subscribe({ purpose, texts, timerMs, area, handOver }) {
  if (remembered(setting())?.purpose !== purpose) {
    forgetToken();
    remember(setting(), { purpose, secret: base64url(crypto.getRandomValues(new Uint8Array(16))) });
  }
  const kept = remembered(setting());
  const body = JSON.stringify({ ...(await pushSubscription()).toJSON(), timer_ms: timerMs, area });
  await keepPushTexts(undefined, texts);
  // An attempt that has timed out may go on after its wish has ended.
  const isCurrent = () => remembered(setting())?.secret === kept.secret;
  if (!isCurrent()) return;
  const request = { method: "PUT", headers: { "content-type": "application/json" }, body };
  const answer = await fetch(`/push/${kept.secret}`, request);
  if (!answer.ok) throw new Error(await answer.text());
  const { token, ready } = await answer.json();
  if (!kept.isHandedOver) await handOver?.(token);
  if (!isCurrent()) return;
  remember(setting(), { ...kept, isHandedOver: true, isReady: kept.isReady || ready });
  status = kept.isReady || ready ? "ready" : "subscribed";
}

/** The next subscription has another endpoint, so that it links no rides. */
async function unsubscribe() {
  if (!remembered(setting())) return;
  forgetToken();
  await (await existingSubscription())?.unsubscribe();
}

async function closeNotifications() {
  if (!document.hidden) for (const one of (await (await registration())?.getNotifications()) ?? []) one.close();
}

/** @param {() => Wish | null} wanted what the site is to know now; asked every second */
export function followWish(wanted) {
  if (!hasPush()) return;
  let last = { summary: "", at: 0, isRunning: false };
  backend.everySecond(async () => {
    const isLoaded = state.market && (state.ride || !state.market.rides.length);
    if (last.isRunning || !isLoaded || backend.trouble) return;
    const wish = hasPush() && canNotify() ? wanted() : null;
    const summary = JSON.stringify(wish && [wish.purpose, wish.texts, wish.area, wish.timerMs === undefined]);
    const interval = status === "failed" ? RETRY_DELAY_MS : (wish?.intervalMs ?? Infinity);
    if (summary === last.summary && Math.abs(now() - last.at) < interval) return;
    last = { summary, at: now(), isRunning: true };
    const timeout = new Promise((_, reject) => setTimeout(reject, ATTEMPT_TIMEOUT_MS));
    await Promise.race([wish ? subscribe(wish) : unsubscribe(), timeout]).catch(
      () => (status = wish ? "failed" : "off"),
    );
    last.isRunning = false;
    redraw();
  });
  addEventListener("visibilitychange", () => closeNotifications().catch(() => {}));
  closeNotifications().catch(() => {});
}
