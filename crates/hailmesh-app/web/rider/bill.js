// A bill that the node does not sign without its user.
import { stepRide } from "../actions.js";
import { isOff } from "../driver/tap-guard.js";
import { money } from "../money.js";
import { heading } from "../parts.js";
import { isListed } from "../ride-states.js";
import { contactRow } from "../ride/messages.js";
import { carChange, carLine } from "../ride/parties.js";
import { billLines, estimateNote, excessWords, priceOf, priceWords } from "../ride/price.js";
import { problemButton } from "../ride/problem.js";
import { fromNode, t } from "../say.js";
import { state } from "../store.js";
import { h } from "../view.js";
import { ridingScreen } from "./riding.js";

/** @import { PricedRide } from "../ride-states.js" */
/** @import { Screen } from "../screen.js" */

/** @param {PricedRide} ride */
export const isBillOpen = ride =>
  ride.state === "in_progress" && Boolean(ride.total && ride.doubt) && ride.next?.action === "accept";

/**
 * @param {PricedRide} ride
 * @returns {Screen}
 */
export function billScreen(ride) {
  const total = ride.total ?? ride.fare;
  const all = state.details?.objections ?? [];
  const compared = excessWords(ride) || t("You agreed on {price}.", { price: money(ride.fare) });
  // A tap that was meant for one bill must not answer the next.
  const disabled = isOff(`bill ${ride.agreement} ${total.amount}`);
  const byAgreement = priceOf(ride).basis === "limit" ? priceWords(priceOf(ride)).line : compared;
  /** @type {(action: "accept" | "decline", text: string, query?: { total: number }) => unknown} */
  const answer = (action, text, query) =>
    isListed(state.details, action) &&
    h("button", { key: action, disabled, onclick: () => stepRide(action, { query }) }, text);
  return {
    ...ridingScreen(ride),
    role: { class: "sheet tall" },
    sheet: [
      heading("bill", t("The driver asks {price}", { price: money(total) })),
      carLine(ride),
      carChange(state.details),
      billLines(ride, state.details),
      h("p", null, ride.taximeter ? estimateNote(ride) : byAgreement),
      (all.length ? all : [ride.doubt_message]).map(objection =>
        h(
          "p",
          { class: objection?.code === "bill_taximeter_high" ? "said caution" : "said soft" },
          fromNode(objection),
        ),
      ),
      h(
        "div",
        { class: "pair" },
        answer("decline", t("Do not agree")),
        answer("accept", t("Agree to {price}", { price: money(total) }), { total: total.amount }),
      ),
      !ride.silent && h("small", null, t("The driver sees your answer at once.")),
      h("div", { class: "stack" }, contactRow(ride)),
    ],
    more: problemButton(ride),
  };
}
