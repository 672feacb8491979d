// The next manoeuvre, above a map that follows the car.
import { guidance } from "../actions/guidance.js";
import { now } from "../backend.js";
import { action, goalPassed, street } from "../guidance/instructions.js";
import { isMuted, ownVoice, setMuted } from "../guidance/voice.js";
import { icon } from "../parts.js";
import { hour, span, t, way } from "../say.js";
import { redraw } from "../store.js";
import { h } from "../view.js";
import { arrow } from "./arrow.js";

/** @import { Outlook } from "../guidance/guide.js" */
/** @import { GoalKind } from "../guidance/instructions.js" */
/** @import { Screen } from "../screen.js" */

/** A nearer manoeuvre has no distance. */
const NOW_M = 15;

/** @returns {Screen} */
export function directions() {
  const guided = guidance();
  if (!guided?.outlook) return {};
  if (guided.hasArrived) return { follow: guided.position };
  const trouble = guided.isFixOld ? t("Finding your position…") : guided.isOffRoute && t("Finding a new route…");
  return {
    follow: guided.position,
    overlay: h(
      "section",
      { key: "directions", class: "directions", "aria-label": t("Directions") },
      voiceButton(),
      trouble ? h("p", { class: "directions-trouble" }, trouble) : manoeuvre(guided.outlook, guided.goalKind),
      guided.hasPassed && h("small", null, goalPassed(guided.goalKind)),
      !isMuted() &&
        !ownVoice() &&
        !guided.isDriving &&
        h("small", null, t("This phone has no voice for your language.")),
    ),
  };
}

/** @type {(outlook: Outlook, goalKind: GoalKind) => unknown} */
const manoeuvre = ({ next, inM, following }, goalKind) => [
  arrow(next),
  h(
    "div",
    null,
    h("b", null, inM < NOW_M ? t("Now") : way(inM)),
    h("p", { class: "said" }, action(next, goalKind)),
    h("p", { class: "directions-street" }, h("bdi", null, street(next))),
  ),
  following && h("small", { class: "said" }, t("then {action}", { action: action(following, goalKind) })),
];

function voiceButton() {
  const onclick = () => {
    setMuted(!isMuted());
    redraw();
  };
  const label = { "aria-label": t("Mute the voice"), "aria-pressed": String(isMuted()) };
  return h("button", { ...label, onclick }, icon(isMuted() || !ownVoice() ? "muted" : "voice"));
}

/** @returns {string} how far it still is; empty without a position. The minutes go down only when the car moves. */
export function arrival() {
  const { leftM = 0, leftMs = null, hasArrived } = guidance() ?? {};
  if (hasArrived || leftMs === null) return "";
  return t("{way} · {time} · there at {hour}", { way: way(leftM), time: span(leftMs), hour: hour(now() + leftMs) });
}
