// Asks before a step that ends a ride and cannot be taken back.
import { stepRide } from "../actions.js";
import { money } from "../money.js";
import { heading } from "../parts.js";
import { t } from "../say.js";
import { redraw, state } from "../store.js";
import { h } from "../view.js";
import { onTheWay } from "./on-map.js";
import { isOff } from "./tap-guard.js";

/** @import { RideJson } from "../schema.js" */
/** @import { Screen } from "../screen.js" */

/** @typedef {"cancel" | "no-show" | "end"} Ending */

/** @type {{ moment: string, ending: Ending } | null} */
let open = null;

/**
 * A question lapses when the ride moves on.
 * @param {RideJson} ride
 */
const momentOf = ride => `${ride.ride_id} ${ride.next?.action}`;

/**
 * @param {RideJson} ride
 * @param {Ending} ending
 */
export function askFirst(ride, ending) {
  open = { moment: momentOf(ride), ending };
  redraw();
}

/**
 * @param {RideJson} ride
 * @returns {Screen | null} null if nothing is asked
 */
export function questionScreen(ride) {
  if (open?.moment !== momentOf(ride)) return (open = null);
  const { ending } = open;
  const [title, outcome, yes, no] = wordsOf(ending);
  const disabled = isOff(`${ending} ${open.moment}`);
  const close = () => {
    open = null;
    redraw();
  };
  return {
    ...onTheWay(ride),
    onback: close,
    role: { role: "alertdialog", "aria-label": title },
    sheet: [
      heading(`ask ${ending}`, title),
      h("p", null, outcome),
      h("button", { class: "drive-end", disabled, onclick: () => stepRide(ending).then(close) }, yes),
      h("button", { class: "main", onclick: close }, no),
    ],
  };
}

/**
 * @param {Ending} ending
 * @returns {string[]} the question, what follows from a yes, and the two answers
 */
function wordsOf(ending) {
  if (ending === "cancel") {
    const outcome = t("The rider has to find another car, and you earn nothing.");
    return [t("Cancel this ride?"), outcome, t("Yes, cancel"), t("Keep the ride")];
  }
  if (ending === "end") {
    const outcome = t("You claim the agreed fare and the waiting, without tolls. The rider has not agreed to that.");
    return [t("End without the rider’s answer?"), outcome, t("Yes, end the ride"), t("Keep the ride")];
  }
  const fee = state.details?.no_show_fee;
  const outcome = fee?.amount
    ? t("The ride ends, and you claim {price}. It counts only if the rider agrees.", { price: money(fee) })
    : t("The ride ends, and you earn nothing.");
  return [t("Leave without the rider?"), outcome, t("Yes, leave"), t("Keep waiting")];
}
