// The subscription for news of bookings. It has a service worker of its own, so it outlasts those of rides.
import { backend } from "../backend.js";
import { askNode } from "../client.js";
import { knownCodes, language, translate } from "../language.js";
import { isDriver, redraw, state } from "../store.js";
import { canNotify } from "./alerts.js";
import { existingSubscription, hasPush, keepPushTexts, pushSubscription } from "./push.js";

const RETRY_DELAY_MS = 30_000;

let isSubscribed = false;

export const hasDeskPush = () => isSubscribed && canNotify();

/** The desk pushes with the key of its own site, which a second relay does not have. */
export const canDeskPush = () => hasPush() && Boolean(state.coop?.link.startsWith(`${location.origin}/`));

/** @param {boolean} isWanted */
async function adjust(isWanted) {
  const name = `desk/${state.node?.role}`;
  const known = isWanted ? await pushSubscription(name) : await existingSubscription(name);
  if (isWanted) {
    // The reason of a push is the code of a message.
    const codes = knownCodes().filter(code => /^(booking|promise)_/.test(code));
    await keepPushTexts(name, Object.fromEntries(codes.map(code => [code, translate(code)])));
  }
  if (known) await askNode("PUT /v1/desk/push", { body: { subscription: isWanted ? known.toJSON() : null } });
  if (!isWanted) await known?.unsubscribe();
  // A member's screen has no other sign that the desk has heard of it.
  if (isWanted && isDriver()) await askNode("GET /v1/promises", { query: { refresh: true } });
  isSubscribed = isWanted;
  redraw();
}

/** @param {() => boolean | null} wanted null while that is not known */
export function followDeskPush(wanted) {
  let last = { summary: "", dueAt: 0 };
  backend.everySecond(() => {
    const isWanted = wanted();
    if (isWanted === null || !canDeskPush() || !canNotify()) return;
    const summary = `${isWanted} ${language.code}`;
    if (summary === last.summary && performance.now() < last.dueAt) return;
    const attempt = (last = { summary, dueAt: performance.now() + RETRY_DELAY_MS });
    adjust(isWanted).then(
      () => (attempt.dueAt = Infinity),
      () => {},
    );
  });
}
