// A driver's shift. While it lasts the page tells the position, keeps the screen on, and reports to the node, which
// goes offline when the reports end.
import { backend, now } from "../backend.js";
import { askNode } from "../client.js";
import { isOpen, isUnderWay } from "../ride-states.js";
import { t } from "../say.js";
import { remember, remembered } from "../settings.js";
import { mayDrive, redraw, set, state } from "../store.js";
import { canAlertHidden, notifyBeforeStop, prepareAlerts } from "./alerts.js";
import { fix, followPosition, stopFollowing } from "./position.js";
import { savePreferences } from "./preferences.js";
import { readCoop } from "./refresh.js";

/** Time between two reports. */
const REPORT_INTERVAL_MS = 10_000;
/** After so long without a report the node goes offline. */
const REPORT_TIMEOUT_MS = 90_000;
/** A page that opens so soon after the last report was only loaded again. */
const MAX_RELOAD_MS = 30_000;
/** A page that was away for longer, and has no ride, does not put its driver online unasked. */
const MAX_BREAK_MS = 1_800_000;

let isOnDuty = false;
/** Whether the shift began in this app. One that began on the command line does not end with a page. */
let isOwn = false;
/** Whether the node has to be told again that its driver is online. */
let isInterrupted = false;
/** Whether the offer is withdrawn until the page is in front again. */
let isPaused = false;
/** When the page last ran with the right time. */
let ranAt = 0;
/** Since when riders cannot reach this driver because of the page; 0 if they can. */
let absentSince = 0;
/** @type {{ since: number, until: number } | null} */
let absence = null;
/** When the node last had a report. */
let reported = 0;
/** The node's time since its start, as last seen, ms. */
let uptime = 0;
/** The last change of the offer; they must reach the node in order. */
let turn = Promise.resolve();
let turns = 0;
/** @type {WakeLockSentinel | null} */
let lock = null;
let isLockDenied = false;
/** Whether a node on another machine has found that its clock differs from those of others. */
let isClockApart = false;
let isRelayFull = false;

/** Call it in a tap: only then do browsers ask their user, keep the screen on and allow sound. */
export async function goOnline() {
  absence = null;
  remember("last-ride", null);
  prepare();
  await inTurn(async () => {
    // Before the screen can say so: the page may be closed at any moment.
    remember("shift", now());
    // In the app, next rides are on until the driver switches them off.
    if (state.preferences.next_ride === null) await savePreferences({ next_ride: true });
    await offer(true).catch(error => {
      if (!isOwn) remember("shift", null);
      throw error;
    });
    [isOnDuty, isOwn, isInterrupted] = [true, true, false];
    await report();
  });
}

export const goOffline = () =>
  inTurn(async () => {
    remember("shift", null);
    await offer(false);
    absence = null;
    endDuty();
  });

/** Whether the driver has said that no further ride shall come. */
export const isLastRide = () => Boolean(remembered("last-ride"));

/** The shift ends with the rides that are agreed. Until then the screen stays on. */
export const takeNoMoreRides = () =>
  inTurn(async () => {
    await offer(false);
    remember("last-ride", true);
  });

/** Asks for all that a shift needs. Call it in a tap. */
export function prepare() {
  stayAwake();
  if (fix.quality === "lost") stopFollowing();
  followPosition();
  prepareAlerts();
  keepStorage();
  redraw();
}

/** Whether the screen may lock during the shift, which a tap would prevent. */
export const needsTap = () => isOnDuty && isLockDenied;

/** The last time in which the page kept riders from reaching its driver, until the driver has read that. */
export const lastAbsence = () => absence;

export function dismissAbsence() {
  absence = null;
  redraw();
}

/**
 * Why no rider hears the offer of a driver who has gone online.
 * @returns {"" | "connection" | "relay" | "clock" | "position" | "membership" | "offer"} empty if they can
 */
export function whyUnheard() {
  const { cell, offer, peers } = state.market ?? {};
  if (!peers) return "connection";
  if (isRelayFull) return "relay";
  if (isClockApart || backend.clock === "guessed") return "clock";
  if (!cell) return "position";
  if (!mayDrive() || state.coop?.member?.flaw) return "membership";
  return offer && backend.clock === "known" ? "" : "offer";
}

/** Takes up the shift of the page before this one, and keeps it going. */
export function beginShift() {
  reported = remembered("shift") ?? 0;
  isOnDuty = isOwn = isInterrupted = reported > 0;
  addEventListener("click", () => isOnDuty && stayAwake());
  addEventListener("visibilitychange", onVisibilityChange);
  if (backend.isInBrowser) {
    if (isOnDuty && now() - reported > MAX_RELOAD_MS) absentSince = reported;
    backend.onwake = () => interrupt(ranAt);
    document.addEventListener("freeze", beforeStop);
    addEventListener("pagehide", beforeStop);
  }
  backend.everySecond(attend);
  attend();
}

/** @param {number} since */
function interrupt(since) {
  if (!isOnDuty) return;
  isInterrupted = true;
  if (!isUnderWay(state.ride)) absentSince ||= since;
}

function onVisibilityChange() {
  if (!isOnDuty) return;
  if (!document.hidden) {
    isPaused = false;
    stayAwake();
    if (backend.isInBrowser) renewPosition();
  } else if (backend.isInBrowser && !canAlertHidden()) {
    // Riders must not wait for a driver who cannot notice them.
    isPaused = true;
    inTurn(() => (interrupt(now()), offer(false))).catch(() => {});
  }
  if (backend.isInBrowser && !isPaused) tellAttended().catch(() => {});
  attend();
}

/** @param {Event} event the browser freezes or closes the page, and the node with it */
function beforeStop({ type }) {
  if (!isOnDuty || isPaused || isUnderWay(state.ride)) return;
  isPaused = true;
  interrupt(now());
  if (type === "freeze") notifyBeforeStop(t("You are offline. Open Hailmesh to get requests again."));
  backend.withdrawBeforeStop?.();
}

function attend() {
  const { gone, node, market, ride } = state;
  if (!node) return;
  if (gone || node.uptime_ms < uptime) isInterrupted = isOnDuty;
  uptime = node.uptime_ms;
  // How long the page has slept is not known yet.
  if (backend.clock === "checking") return;
  ranAt = now();
  if (isUnderWay(ride)) absence = null;
  if (gone || !market || turns > 0 || backend.trouble || (isPaused && document.hidden)) return;
  // In a browser a page that goes on running has no break, whatever a correction of its time says.
  const mayHaveLeft = isInterrupted || !backend.isInBrowser;
  const away = now() - reported;
  if (isOwn && away > REPORT_TIMEOUT_MS && !backend.isInBrowser && !isInterrupted) interrupt(reported);
  if (!isOnDuty) {
    // It was started online, or put online elsewhere.
    if (market.state === "free") inTurn(adopt).catch(() => {});
  } else if (away > MAX_BREAK_MS && mayHaveLeft && !isOpen(ride)) {
    inTurn(endAfterBreak).catch(() => {});
  } else if (isInterrupted || away > REPORT_TIMEOUT_MS - REPORT_INTERVAL_MS) {
    inTurn(resume).catch(() => {});
  } else if (away >= REPORT_INTERVAL_MS || away < 0 || market.state === "offline") {
    inTurn(carryOn).catch(() => {});
  }
}

/** What the page knows may be older than the last change of the offer. */
async function isOffline() {
  set({ market: await askNode("GET /v1/state") });
  return state.market?.state === "offline";
}

async function adopt() {
  if (await isOffline()) return;
  isOnDuty = true;
  remember("last-ride", null);
  stayAwake();
  await report();
}

async function carryOn() {
  if (!(await isOffline())) return report();
  // Unless the node has just started again, it was told to go offline, and that holds.
  const { uptime_ms: since } = await askNode("GET /v1/node");
  return since < now() - reported ? resume() : endDuty();
}

async function endAfterBreak() {
  // A node that has slept with its page has not noticed how long that was.
  if (backend.isInBrowser) await offer(false);
  if (isOwn) absence = { since: absentSince || reported, until: now() };
  endDuty();
}

async function resume() {
  if (!mayDrive()) return endDuty();
  renewPosition();
  stayAwake();
  if (absentSince) absence = { since: absentSince, until: now() };
  await offer(!isLastRide());
  [isInterrupted, absentSince] = [false, 0];
  await report();
}

/** A new node knows no position, a hidden page gets none, and a phone that stands still reports none to an old watch. */
function renewPosition() {
  if (fix.quality === "unasked" && state.market?.cell) return;
  stopFollowing();
  followPosition();
}

/** The browser may stop a hidden page without notice, and its node with it. Riders then must not wait for it. */
async function tellAttended() {
  const query = backend.isInBrowser ? { background: document.hidden } : {};
  if (isOwn) await askNode("POST /v1/offer/attended", { query });
}

async function report() {
  await tellAttended();
  reported = now();
  if (isOwn) remember("shift", reported);
  readChecks().catch(() => {});
}

async function readChecks() {
  const { checks } = await askNode("GET /v1/diagnostics");
  const failed = checks.filter(check => check.result !== "ok").map(check => check.name);
  isClockApart = !backend.isInBrowser && failed.includes("clock");
  isRelayFull = failed.includes("reservation");
}

function endDuty() {
  isOnDuty = isOwn = isInterrupted = isPaused = false;
  absentSince = 0;
  remember("shift", null);
  remember("last-ride", null);
  lock?.release().catch(() => {});
  if (!isOpen(state.ride)) stopFollowing();
  redraw();
}

/** @param {boolean} isOnline */
async function offer(isOnline) {
  await (isOnline ? askNode("PUT /v1/offer", { query: { online: true }, body: {} }) : askNode("DELETE /v1/offer"));
  if (state.coop) await readCoop();
  set({ market: await askNode("GET /v1/state") });
}

/** @param {() => Promise<void>} work */
function inTurn(work) {
  turns += 1;
  turn = turn.then(work, work).finally(() => (turns -= 1));
  return turn;
}

/** The screen stays on, so that a request is seen. Browsers end this whenever the page is hidden. */
async function stayAwake() {
  if (document.hidden || !navigator.wakeLock || lock?.released === false) return;
  const granted = await navigator.wakeLock.request("screen").catch(() => null);
  // Two requests may have been under way.
  if (granted) lock?.release().catch(() => {});
  lock = granted ?? lock;
  isLockDenied = lock?.released !== false;
  redraw();
}

/** Asks the browser not to delete this site's data when the phone is short of space. Call it in a tap. */
export function keepStorage() {
  if (backend.isInBrowser) navigator.storage?.persist?.().catch(() => {});
}
