// Gets a person's attention: sound, and vibration while the page is in front or a notification while it is hidden.
import { isIos } from "../platform.js";
import { redraw } from "../store.js";

const VIBRATION_PATTERN_MS = [300, 200, 300];
/** The notes of the chime, Hz, and the length of each, s. */
const [CHIME_NOTES_HZ, CHIME_NOTE_LENGTH_S] = [[880, 1175, 1568], 0.16];

/** @type {AudioContext | null} */
let audio = null;
/** @type {Promise<ServiceWorkerRegistration | null> | null} */
let registration = null;

/** Browsers let a page sound only after a tap, and iOS takes that back when the page is hidden. */
function allowSound() {
  try {
    audio ??= Object.assign(new AudioContext(), { onstatechange: redraw });
    if (audio.state !== "running") audio.resume().catch(() => {});
  } catch {
    // A browser without sound still vibrates and notifies.
  }
}
for (const tap of ["click", "keydown"]) addEventListener(tap, allowSound, { capture: true });

/** Whether a chime would be played now. */
export const canSound = () => audio?.state === "running";

export const canNotify = () => globalThis.Notification?.permission === "granted";

/** Whether an alert of a hidden page would be noticed. iOS silences such a page, and stops it without notice. */
export const canAlertHidden = () => !isIos() && (canSound() || canNotify());

/** @param {boolean} isOn whether sound plays in an iPhone's silent mode, too, which pauses other apps' music */
export function overrideSilentMode(isOn) {
  const session = Reflect.get(navigator, "audioSession");
  if (session) session.type = isOn ? "playback" : "auto";
}

/**
 * Android shows notifications only through a service worker that is active.
 * @param {string} script
 * @param {RegistrationOptions} [options]
 */
export async function activeRegistration(script, options) {
  const made = await navigator.serviceWorker.register(script, options);
  const worker = made.active ? null : (made.installing ?? made.waiting);
  while (worker && !["activated", "redundant"].includes(worker.state)) {
    await new Promise(done => worker.addEventListener("statechange", done, { once: true }));
  }
  return made;
}

const registered = () =>
  (registration ??= activeRegistration("/app/alerts-worker.js").catch(() => (registration = null)));

/** Asks whether the app may notify. Call it last in a tap, which Safari then counts as used. It never fails. */
export async function prepareAlerts() {
  allowSound();
  try {
    if ((await Notification.requestPermission()) === "granted") await registered();
  } catch {
    // Safari has no notifications outside of the home screen.
  }
}

function chime() {
  if (audio?.state !== "running") return;
  for (const [n, frequency] of CHIME_NOTES_HZ.entries()) {
    const from = audio.currentTime + n * CHIME_NOTE_LENGTH_S;
    const [tone, volume] = [audio.createOscillator(), audio.createGain()];
    tone.frequency.value = frequency;
    volume.gain.setValueAtTime(0.5, from);
    volume.gain.exponentialRampToValueAtTime(0.01, from + 2 * CHIME_NOTE_LENGTH_S);
    tone.connect(volume).connect(audio.destination);
    tone.start(from);
    tone.stop(from + 2 * CHIME_NOTE_LENGTH_S);
  }
}

/**
 * @param {string} text
 * @param {NotificationOptions} look
 */
async function notify(text, look = { icon: "/app/icon.svg" }) {
  if (!canNotify()) return;
  const { lang } = document.documentElement;
  const options = { tag: "hailmesh", renotify: true, vibrate: VIBRATION_PATTERN_MS, lang, ...look };
  // Without `renotify`, as in Firefox, a notification replaces another silently.
  if (!("renotify" in Notification.prototype)) for (const one of await notifications()) one.close();
  await (await registered())?.showNotification(text, options);
}

/** @param {(() => unknown)[]} signs one that fails does not stop the others */
function give(signs) {
  for (const sign of signs) {
    Promise.resolve()
      .then(sign)
      .catch(() => {});
  }
}

const vibrate = () => navigator.vibrate?.(VIBRATION_PATTERN_MS);

/**
 * It never throws.
 * @param {string} text for a lock screen: never what a person has written
 */
export const alertUser = text => give([chime, document.hidden ? () => notify(text) : vibrate]);

/** @param {string} text shown without an icon, which a page that is about to stop could not load */
export const notifyBeforeStop = text => give([() => notify(text, {})]);

/** Repeats an alert, without another notification. */
export const ring = () => give([chime, vibrate]);

const notifications = async () => (await (await registration)?.getNotifications().catch(() => [])) ?? [];

/** @param {string} text that of an alert whose cause has ended */
export function endAlert(text) {
  const close = async () => (await notifications()).find(one => one.title === text)?.close();
  give([() => navigator.vibrate?.(0), close]);
}

/** A notification has done its work once the page is in front. */
addEventListener("visibilitychange", async () => {
  // A page that was loaded again has not registered yet, and cannot while it stops.
  if (canNotify()) registered();
  if (document.hidden) return;
  if (audio) allowSound();
  for (const one of await notifications()) one.close();
});
