// What keeps a phone from doing a driver's work, each with its way out.
import { canAlertHidden, canNotify, canSound } from "../actions/alerts.js";
import { fix } from "../actions/position.js";
import { dismissAbsence, lastAbsence, needsTap, prepare, whyUnheard } from "../actions/shift.js";
import { backend } from "../backend.js";
import { isIos } from "../platform.js";
import { isUnderWay } from "../ride-states.js";
import { hour, span, t, way } from "../say.js";
import { state } from "../store.js";
import { h } from "../view.js";

/** For a driver who is online or has a ride. */
export const warnings = () => [
  position(),
  isUnderWay(state.ride) && !canSound() && h("button", { onclick: prepare }, t("Tap for sound")),
  needsTap() && h("button", { class: "quiet", onclick: prepare }, t("Tap to keep the screen on")),
];

/** For a driver who waits for a request. The other reasons have warnings of their own. */
export function shiftWarning() {
  const why = whyUnheard();
  if (why === "relay") return warning(t("The relay is full, so riders cannot reach you. The app keeps trying."), "");
  if (why === "clock") {
    return backend.isInBrowser
      ? warning(t("This phone has not got the time from its site."), t("If its clock is wrong, riders do not see you."))
      : warning(t("The clock of your node differs from the others."), t("Set its machine to automatic time."));
  }
  // A node in a browser dials its relays by itself.
  if (why === "connection" && !backend.isInBrowser) {
    return warning(t("A connection to others is missing. Check your internet, or ask for an invitation."), "");
  }
  return !canSound() && warning(t("A request would make no sound."), "", t("Tap for sound"));
}

/** What holds for every shift on this phone. No page can tell whether an iPhone is in silent mode. */
export const shiftNotes = () => [
  backend.isInBrowser && h("p", { class: "soft" }, hiddenPageNote()),
  isIos() && h("p", { class: "soft" }, t("Switch silent mode off, or a request makes no sound.")),
];

/** What becomes of a node in this browser when its driver opens another app. */
function hiddenPageNote() {
  if (!canAlertHidden()) return t("Keep this page in front. Riders do not see you while it is hidden.");
  const note = t("Requests reach you in another app, too, until the phone stops this page: often after a minute.");
  return canNotify() ? note : `${note} ${t("Allow notifications to be told of that.")}`;
}

export function absenceNote() {
  const absence = lastAbsence();
  if (!absence) return null;
  const length = absence.until - absence.since;
  const what =
    length < 60_000
      ? t("Riders could not reach you for a moment.")
      : t("Riders could not reach you for {length}, from {time}.", { length: span(length), time: hour(absence.since) });
  return warning(what, t("This page was not running."), t("Close"), dismissAbsence);
}

function position() {
  switch (fix.quality) {
    case "unasked":
      return warning(t("Riders do not see where this phone is."), "", t("Use my position"));
    case "searching":
      return h("p", { class: "soft", role: "status" }, t("Finding your position…"));
    case "refused":
      return warning(t("Your position is blocked, and riders need it."), wayOut(), t("Try again"));
    case "lost":
      return warning(t("This phone finds no position."), t("Switch on its location."), t("Try again"));
    case "poor":
      return warning(
        t("Your position is poor, up to {way} off, and is not sent.", { way: way(fix.accuracy) }),
        t("Allow the precise location, or drive into the open."),
      );
    default:
      return null;
  }
}

const wayOut = () =>
  isIos()
    ? t("In Settings, open Privacy, Location Services, Safari Websites, and allow it. Then load this page again.")
    : t("Tap the sign beside the address of this page, then Permissions, and allow Location.");

/**
 * @param {string} what
 * @param {string} remedy
 * @param {string} [button]
 * @param {() => void} onclick by default it asks the browser
 */
const warning = (what, remedy, button, onclick = prepare) =>
  h(
    "div",
    { class: "drive-warning", role: "status" },
    h("p", null, h("b", { class: "drive-line" }, what), " ", remedy),
    button && h("button", { onclick }, button),
  );
