// Asks before a step that cannot be taken back.
import { stepRide } from "../actions.js";
import { metresShortOf } from "../actions/guidance.js";
import { fix } from "../actions/position.js";
import { money } from "../money.js";
import { heading } from "../parts.js";
import { t, way } from "../say.js";
import { redraw, state } from "../store.js";
import { h } from "../view.js";
import { onTheWay } from "./on-map.js";
import { isOff } from "./tap-guard.js";

/** @import { RideJson } from "../schema.js" */
/** @import { Screen } from "../screen.js" */

/** @typedef {"cancel" | "no-show" | "end" | "board-unconfirmed" | "arrive" | "finish"} Step */

/** @type {{ moment: string, step: Step, take: () => Promise<void>, awayM: number } | null} */
let open = null;

/**
 * A question lapses when the ride moves on.
 * @param {RideJson} ride
 */
const momentOf = ride => `${ride.ride_id} ${ride.next?.action}`;

/**
 * @param {RideJson} ride
 * @param {"cancel" | "no-show" | "end" | "board-unconfirmed"} ending
 */
export function askFirst(ride, ending) {
  open = { moment: momentOf(ride), step: ending, take: () => stepRide(ending), awayM: 0 };
  redraw();
}

/**
 * Takes a step at once at its place, and asks first far from there.
 * @param {RideJson} ride
 * @param {"arrive" | "finish"} step
 * @param {() => Promise<void>} take
 */
export function askIfFar(ride, step, take) {
  // The node's position is older than a good fix of this phone, but may be the only one.
  const byNode = step === "arrive" && fix.quality !== "good" && state.details?.pickup_away_m;
  const awayM = byNode || metresShortOf(step === "arrive" ? ride.pickup : ride.drop);
  if (!awayM || (step === "arrive" && state.details?.at_pickup)) return void take();
  open = { moment: momentOf(ride), step, take, awayM };
  redraw();
}

/**
 * @param {RideJson} ride
 * @returns {Screen | null} null if nothing is asked
 */
export function questionScreen(ride) {
  if (open?.moment !== momentOf(ride)) return (open = null);
  const { step, take, awayM } = open;
  const [title, outcome, yes, no] = wordsOf(step, way(awayM), Boolean(ride.taximeter));
  const disabled = isOff(`${step} ${open.moment}`);
  const close = () => {
    // Another question may be open by the time a step has its answer.
    if (open?.take === take) open = null;
    redraw();
  };
  return {
    ...onTheWay(ride),
    onback: close,
    role: { role: "alertdialog", "aria-label": title },
    sheet: [
      heading(`ask ${step}`, title),
      h("p", null, outcome),
      h("button", { class: "drive-end", disabled, onclick: () => take().then(close) }, yes),
      h("button", { class: "main", onclick: close }, no),
    ],
  };
}

/**
 * @param {Step} step
 * @param {string} distance from the place of the step
 * @param {boolean} isByTaximeter
 * @returns {string[]} the question, what follows from a yes, and the two answers
 */
function wordsOf(step, distance, isByTaximeter) {
  if (step === "arrive") {
    const fact = t("The pickup is still {distance} away.", { distance });
    const outcome = `${fact} ${t("Waiting counts only once your car is there.")}`;
    return [t("Are you at the pickup?"), outcome, t("Yes, I have arrived"), t("Drive on")];
  }
  if (step === "finish") {
    const fact = t("The destination is still {distance} away.", { distance });
    return [t("Finish the ride here?"), fact, t("Yes, send the bill"), t("Drive on")];
  }
  if (step === "board-unconfirmed") {
    const outcome = t("If somebody else is in your car, the rider owes you nothing.");
    return [t("Start without a code?"), outcome, t("Yes, start the ride"), t("Back")];
  }
  if (step === "cancel") {
    const outcome = t("The rider has to find another car, and you earn nothing.");
    return [t("Cancel this ride?"), outcome, t("Yes, cancel"), t("Keep the ride")];
  }
  if (step === "end") {
    const outcome = isByTaximeter
      ? t("You claim the taximeter's sum, without tolls. The rider has not agreed to that.")
      : t("You claim the agreed fare and the waiting, without tolls. The rider has not agreed to that.");
    return [t("End without the rider’s answer?"), outcome, t("Yes, end the ride"), t("Keep the ride")];
  }
  const fee = state.details?.no_show_fee;
  const outcome = fee?.amount
    ? t("The ride ends, and you claim {price}. It counts only if the rider agrees.", { price: money(fee) })
    : t("The ride ends, and you earn nothing.");
  return [t("Leave without the rider?"), outcome, t("Yes, leave"), t("Keep waiting")];
}
