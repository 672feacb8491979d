// A bill that the node does not sign without its user.
import { step } from "../main.js";
import { money } from "../money.js";
import { heading } from "../parts.js";
import { contactRow } from "../ride/messages.js";
import { fromNode, t } from "../say.js";
import { h } from "../view.js";
import { ridingScreen } from "./riding.js";
import { known } from "./trip.js";

/** @typedef {import("./trip.js").Ride} Ride */

/** @param {Ride} ride */
export const isBillOpen = ride =>
  ride.state === "in_progress" && Boolean(ride.total && ride.doubt) && ride.next?.action === "accept";

/**
 * @param {Ride} ride
 * @returns {import("../screen.js").Screen}
 */
export function billScreen(ride) {
  const total = ride.total ?? ride.fare;
  const more = { ...total, amount: total.amount - ride.fare.amount };
  const agreed = money(ride.fare);
  const all = known().details?.objections ?? [];
  const compared =
    more.amount > 0
      ? t("That is {more} more than the {price} that you agreed on.", { more: money(more), price: agreed })
      : t("You agreed on {price}.", { price: agreed });
  /** @type {(look: string, operation: string, text: string) => unknown} */
  const answer = (look, operation, text) =>
    h("button", { class: look, disabled: known().busy, onclick: () => step(operation, undefined) }, text);
  return {
    ...ridingScreen(ride),
    sheet: [
      heading("bill", t("The driver asks {price}", { price: money(total) })),
      h("p", null, compared),
      (all.length ? all : [ride.doubt]).map(text => h("p", { class: "said soft" }, fromNode(text))),
      h(
        "div",
        { class: "pair" },
        answer("", "decline", t("Do not agree")),
        answer("main", `accept?total=${total.amount}`, t("Agree")),
      ),
      !ride.silent && h("small", null, t("The driver sees your answer at once.")),
      h("div", { class: "stack" }, contactRow(ride)),
    ],
  };
}
