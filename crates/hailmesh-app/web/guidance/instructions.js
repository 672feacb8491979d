// Manoeuvres in the driver's language.
import { language } from "../language.js";
import { t } from "../say.js";

/** @import { Step } from "./course.js" */
/** @import { Outlook } from "./guide.js" */

/** @typedef {"pickup" | "stop" | "destination"} GoalKind */

/**
 * What to do, as a clause that may stand within a sentence.
 * @param {Step} step
 * @param {GoalKind} goalKind
 */
export function action({ maneuver: { type, modifier, exit }, exits }, goalKind) {
  const side = modifier?.endsWith("left") ? "left" : "right";
  if (type === "arrive" && modifier)
    return t("{action}, on the {side, select, left {left} other {right}}", { action: arrival(goalKind), side });
  if (type === "arrive") return arrival(goalKind);
  if (type === "roundabout")
    return exit ? t("at the roundabout, take exit {exit}", { exit }) : t("enter the roundabout");
  if (type === "exit roundabout") return exit ? t("take exit {exit}", { exit }) : t("leave the roundabout");
  if (modifier === "uturn") return t("make a U-turn");
  if (modifier === "straight") return t("go straight on");
  if (type === "fork") return t("keep {side, select, left {left} other {right}}", { side });
  if (type === "merge") return t("merge {side, select, left {left} other {right}}", { side });
  if (type === "off ramp" && exits)
    return t("take exit {exit} on the {side, select, left {left} other {right}}", { exit: exits.split(";")[0], side });
  if (type === "off ramp") return t("take the exit on the {side, select, left {left} other {right}}", { side });
  if (modifier?.startsWith("slight")) return t("bear {side, select, left {left} other {right}}", { side });
  if (modifier?.startsWith("sharp")) return t("turn sharp {side, select, left {left} other {right}}", { side });
  return t("turn {side, select, left {left} other {right}}", { side });
}

/** @param {GoalKind} goalKind */
function arrival(goalKind) {
  if (goalKind === "stop") return t("you reach the stop");
  return goalKind === "pickup" ? t("you reach the pickup") : t("you reach the destination");
}

/** @param {GoalKind} goalKind no stop, since driving on from a stop is no mistake */
export const goalPassed = goalKind =>
  goalKind === "pickup" ? t("You have passed the pickup") : t("You have passed the destination");

/**
 * The first road number and the first town of a sign such as `A 1, A 3: Port, Zoo`.
 * @param {string} destinations
 */
function spokenSign(destinations) {
  const lists = destinations.split(": ", 2);
  return lists.map(list => list.split(", ")[0]).join(", ");
}

/**
 * What a driver can read on a sign; may be empty. The goal has its name from the rider.
 * @param {Step} step
 */
export const street = step =>
  step.maneuver.type === "arrive" ? "" : step.destinations || step.name || step.ref?.replaceAll(";", ", ") || "";

/**
 * @param {Outlook & { isNow: boolean }} announcement
 * @param {GoalKind} goalKind
 */
export function sentence({ next, inM, following, isNow }, goalKind) {
  let text = action(next, goalKind);
  if (street(next)) {
    const values = { action: text, street: next.destinations ? spokenSign(next.destinations) : street(next) };
    text = next.destinations ? t("{action} towards {street}", values) : t("{action} onto {street}", values);
  }
  if (!isNow) return t("In {way}, {action}", { way: spokenWay(inM), action: text });
  return following ? `${text}, ${t("then {action}", { action: action(following, goalKind) })}` : text;
}

/** @param {number} metres */
function spokenWay(metres) {
  const [value, unit] = metres < 975 ? [Math.round(metres / 50) * 50, "meter"] : [metres / 1_000, "kilometer"];
  return value.toLocaleString(language.locale, { style: "unit", unit, unitDisplay: "long", maximumFractionDigits: 1 });
}
