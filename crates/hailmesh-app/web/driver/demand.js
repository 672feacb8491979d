// The switch by which a driver who is offline hears of waiting riders.
import { canNotify } from "../actions/alerts.js";
import { demandArea, setDemandWanted, wantsDemand } from "../actions/driver-push.js";
import { hasPush, pushStatus } from "../actions/push.js";
import { toggle } from "../parts.js";
import { t } from "../say.js";
import { h } from "../view.js";

function note() {
  if (!canNotify()) return t("Allow notifications for this site in your browser's settings.");
  if (!hasPush() || pushStatus() === "failed") return t("Notifications cannot reach this phone now.");
  if (!demandArea()) return t("This needs your position.");
  return pushStatus() === "off" ? t("Starting…") : t("For 12 hours after you close the app, when no car is free.");
}

export const demandSwitch = () =>
  (hasPush() || wantsDemand()) && [
    toggle(t("Notify me when riders wait"), wantsDemand(), setDemandWanted),
    wantsDemand() && h("p", { class: "soft", role: "status" }, note()),
  ];
