// Tells a waiting rider whether the phone may be locked, and if not, why.
import { canNotify } from "../actions/alerts.js";
import { hasPush, pushStatus } from "../actions/push.js";
import { isScreenKeptOn, mayLockPhone } from "../actions/rider-alerts.js";
import { backend } from "../backend.js";
import { isIos } from "../platform.js";
import { t } from "../say.js";
import { h } from "../view.js";

export function whyNoNotifications() {
  if (backend.isInBrowser && isIos() && !("Notification" in window))
    return t("An iPhone notifies only for apps on its home screen.");
  return hasPush() && !canNotify() ? t("Allow notifications for this site in your browser's settings.") : "";
}

function cause() {
  if (!hasPush() || !canNotify() || pushStatus() === "failed") return whyNoNotifications();
  return t("The driver's app has not confirmed notifications yet.");
}

export function lockNote() {
  if (mayLockPhone()) return h("small", null, t("You can lock your phone. It will notify you."));
  const advice = isScreenKeptOn()
    ? t("The screen stays on, because a locked phone would not alert you.")
    : t("Keep the screen on: a locked phone would not alert you.");
  return h("small", null, advice, " ", cause());
}

/** Whether the rider has to see to the screen, because the app can neither notify nor keep it on. */
export const needsScreenOn = () => !mayLockPhone() && !isScreenKeptOn();
