// A driver's shift. While it lasts the page tells the position, keeps the screen on, and reports to the node, which
// goes offline when the reports end.
import { backend, now } from "../backend.js";
import { askNode } from "../client.js";
import { isOpen } from "../ride-states.js";
import { remember, remembered } from "../settings.js";
import { mayDrive, redraw, set, state } from "../store.js";
import { prepareAlerts } from "./alerts.js";
import { fix, followPosition, stopFollowing } from "./position.js";
import { readCoop } from "./refresh.js";

/** Time between two reports. */
const REPORT_INTERVAL_MS = 10_000;
/** After so long without a report the node may have gone offline. */
const REPORT_TIMEOUT_MS = 60_000;
/** A page that was away for longer, and has no ride, does not put its driver online unasked. */
const MAX_BREAK_MS = 1_800_000;

let isOnDuty = false;
/** Whether the shift began in this app. One that began on the command line does not end with a page. */
let isOwn = false;
/** Whether the node has to be told again that its driver is online. */
let isInterrupted = false;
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

/** Call it in a tap: only then do browsers ask their user, keep the screen on and allow sound. */
export async function goOnline() {
  prepare();
  await inTurn(async () => {
    // Before the screen can say so: the page may be closed at any moment.
    remember("shift", now());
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
    endDuty();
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

/**
 * Why no rider hears the offer of a driver who has gone online.
 * @returns {"" | "connection" | "clock" | "position" | "membership" | "offer"} empty if they can
 */
export function whyUnheard() {
  const { cell, offer, peers } = state.market ?? {};
  if (!peers) return "connection";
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
  addEventListener("visibilitychange", () => {
    if (!isOnDuty) return;
    // A hidden page soon sleeps, and its node with it: riders must not ask a car that cannot answer.
    if (backend.isInBrowser && document.hidden) {
      inTurn(async () => {
        isInterrupted = true;
        await offer(false);
      }).catch(() => {});
    }
    if (!document.hidden) stayAwake();
    attend();
  });
  setInterval(attend, 1_000);
  attend();
}

function attend() {
  const { gone, node, market, ride } = state;
  if (!node) return;
  if (gone || node.uptime_ms < uptime) isInterrupted = isOnDuty;
  uptime = node.uptime_ms;
  if (gone || !market || turns > 0 || backend.trouble || (backend.isInBrowser && document.hidden)) return;
  // How long the page has slept is not known yet.
  if (backend.clock === "checking") return;
  // In a browser a page that stays in front has no break, whatever a correction of its time says.
  const mayHaveLeft = isInterrupted || !backend.isInBrowser;
  const away = now() - reported;
  if (!isOnDuty) {
    // It was started online, or put online elsewhere.
    if (market.state === "free") inTurn(adopt).catch(() => {});
  } else if (away > MAX_BREAK_MS && mayHaveLeft && !isOpen(ride)) {
    endDuty();
  } else if (isInterrupted || away > REPORT_TIMEOUT_MS) {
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
  stayAwake();
  await report();
}

async function carryOn() {
  if (!(await isOffline())) return report();
  // Unless the node has just started again, it was told to go offline, and that holds.
  const { uptime_ms: since } = await askNode("GET /v1/node");
  return since < now() - reported ? resume() : endDuty();
}

async function resume() {
  if (!mayDrive()) return endDuty();
  // A new node knows no position, and a phone that stands still reports none to an old watch.
  if (fix.quality !== "unasked" || !state.market?.cell) {
    stopFollowing();
    followPosition();
  }
  stayAwake();
  await offer(true);
  isInterrupted = false;
  await report();
}

async function report() {
  if (isOwn) await askNode("POST /v1/offer/attended");
  reported = now();
  if (isOwn) remember("shift", reported);
  if (!backend.isInBrowser) readClockCheck().catch(() => {});
}

async function readClockCheck() {
  const { checks } = await askNode("GET /v1/diagnostics");
  isClockApart = checks.some(check => check.name === "clock" && check.result !== "ok");
}

function endDuty() {
  isOnDuty = isOwn = isInterrupted = false;
  remember("shift", null);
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
