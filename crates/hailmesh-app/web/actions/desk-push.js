// The subscription for news of bookings. It has a service worker of its own, so it outlasts those of rides.
import { backend } from "../backend.js";
import { askNode } from "../client.js";
import { knownCodes, language, translate } from "../language.js";
import { t } from "../say.js";
import { isDriver, redraw, state } from "../store.js";
import { canNotify } from "./alerts.js";
import { existingSubscription, hasPush, keepPushTexts, pushSubscription } from "./push.js";

const CHECK_INTERVAL_MS = 30_000;

/** The endpoint that the node has got; empty if none. */
let endpoint = "";

export const hasDeskPush = () => Boolean(endpoint) && canNotify();

/** The desk pushes with the key of its own site, which a second relay does not have. */
export const canDeskPush = () => hasPush() && Boolean(state.coop?.link.startsWith(`${location.origin}/`));

const ownName = () => `desk/${state.node?.role}`;

/** A subscription can end at any time, and only Firefox then says so. */
const hasEnded = async () => Boolean(endpoint) && (await existingSubscription(ownName()))?.endpoint !== endpoint;

/** @param {boolean} isWanted */
async function adjust(isWanted) {
  const name = ownName();
  const known = isWanted ? await pushSubscription(name) : await existingSubscription(name);
  if (isWanted) {
    // The reason of a push is the code of a message.
    const codes = knownCodes().filter(code => /^(booking|promise)_/.test(code));
    const ofRide = { booking_message: t("You have a new message"), booking_bill: t("Your bill is ready") };
    await keepPushTexts(name, { ...Object.fromEntries(codes.map(code => [code, translate(code)])), ...ofRide });
  }
  if (known)
    await askNode("PUT /v1/desk/push", { body: { subscription: isWanted ? { ...known.toJSON(), tags: true } : null } });
  if (!isWanted) await known?.unsubscribe();
  // A member's screen has no other sign that the desk has heard of it.
  if (isWanted && isDriver()) await askNode("GET /v1/promises", { query: { refresh: true } });
  endpoint = isWanted && known ? known.endpoint : "";
  redraw();
}

/** @param {() => boolean | null} wanted null while that is not known */
export function followDeskPush(wanted) {
  let last = { summary: "", dueAt: 0, isDone: false };
  addEventListener("visibilitychange", () => (last.dueAt = 0));
  backend.everySecond(async () => {
    const isWanted = wanted();
    if (isWanted === null || !canDeskPush() || !canNotify()) return;
    const summary = `${isWanted} ${language.code}`;
    if (summary === last.summary && performance.now() < last.dueAt) return;
    const isDone = last.isDone && summary === last.summary;
    const attempt = (last = { summary, dueAt: performance.now() + CHECK_INTERVAL_MS, isDone });
    try {
      if (isDone && !(await hasEnded())) return;
      [attempt.isDone, endpoint] = [false, ""];
      await adjust(isWanted);
      attempt.isDone = true;
    } catch {
      redraw();
    }
  });
}
