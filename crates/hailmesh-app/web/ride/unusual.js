// Asks about an unusual sum, in place of the screen on which it was typed.
import { sumQuestion } from "../actions/unusual.js";
import { isOff } from "../driver/tap-guard.js";
import { money } from "../money.js";
import { heading } from "../parts.js";
import { fromNode, t } from "../say.js";
import { h } from "../view.js";

/** @import { Money } from "../schema.js" */
/** @import { Screen } from "../screen.js" */

/**
 * @param {Screen} screen
 * @returns {Screen} the same, unless a question is open
 */
export function withSumQuestion(screen) {
  const question = sumQuestion();
  if (!question) return screen;
  const { doubt, confirm, retype } = question;
  const [title, sum] = [t("Is this sum right?"), money(/** @type {Money} */ (doubt.args.sum))];
  const panel = h(
    "div",
    { key: "unusual", class: "stack", role: "alertdialog", "aria-label": title },
    heading("unusual", title),
    h("p", { class: "caution" }, fromNode(doubt)),
    h("button", { class: "main", onclick: retype }, t("Correct it")),
    h("button", { disabled: isOff(`unusual ${sum}`), onclick: confirm }, t("Yes, {sum} is right", { sum })),
  );
  return screen.page ? { ...screen, page: panel } : { ...screen, sheet: panel, more: null, onback: retype };
}
