// A ride that found no driver, was cancelled, or ended without a bill that both have signed.
import { lastRequested, requestedAs } from "../actions/own-ride.js";
import { endTrip, lookAgain } from "../actions/rider.js";
import { doubtOf } from "../actions/which-car.js";
import { afterRide } from "../coop/choices.js";
import { callCoop } from "../coop/pieces.js";
import { money } from "../money.js";
import { heading } from "../parts.js";
import { isDenied } from "../ride-states.js";
import { accountWords } from "../ride/balance.js";
import { correctionNote, undeliveredNote } from "../ride/correction.js";
import { contactRow } from "../ride/messages.js";
import { carLine } from "../ride/parties.js";
import { payPanel } from "../ride/pay.js";
import { priceLine, unknownEnding } from "../ride/price.js";
import { problemButton } from "../ride/problem.js";
import { openReceipt } from "../ride/record.js";
import { isSumAsked, settlement } from "../ride/settlement.js";
import { fromNode, t } from "../say.js";
import { state } from "../store.js";
import { h } from "../view.js";
import { refusal } from "./asking.js";
import { carsAround, reason } from "./pieces.js";

/** @import { RideJson } from "../schema.js" */
/** @import { Screen } from "../screen.js" */

/**
 * @param {RideJson} ride
 * @returns {Screen}
 */
export function endedScreen(ride) {
  const { payment, details } = state;
  // A reload has forgotten the destination that was chosen.
  const to =
    state.to ??
    requestedAs(ride)?.to ??
    (ride.drop && { ...ride.drop, name: requestedAs(ride)?.drop || t("Destination") });
  const owes = Boolean(ride.cost?.amount);
  const isOpenMatter = owes || Boolean(ride.claimed?.amount || payment?.paid);
  const isCalledOff = ride.cancelled_by || (ride.corrected && ride.state !== "completed");
  const driver = !ride.no_match && !isOpenMatter && state.coop && afterRide(ride);
  const mayAskAgain = to && (ride.no_match || (isCalledOff && !isOpenMatter));
  const { own, others } = settlement(ride, payment, details);
  const isAsked = isSumAsked(ride, payment, details) || Boolean(doubtOf(ride));
  const why = details?.refused ? refusal(details) : !isStopped(ride) && ride.no_match && whyNoCar(ride, ride.no_match);
  return {
    mayBeAboard: ride.history.some(one => one.state === "in_progress"),
    role: { class: "sheet tall" },
    things: carsAround(),
    sheet: [
      heading("ended", title(ride)),
      own ?? [isOpenMatter && carLine(ride), h("p", null, why || due(ride))],
      payment?.paid && h("p", { class: "balance", role: "status" }, accountWords(payment.account, ride.role)),
      correctionNote(details),
      others,
      h(
        "div",
        { class: "stack" },
        isOpenMatter && !details?.correction?.asked && payPanel(ride, state),
        isOpenMatter && contactRow(ride),
        driver,
        isOpenMatter && undeliveredNote(details),
      ),
      mayAskAgain && h("button", { class: !isAsked && "main", onclick: () => lookAgain(to) }, t("Look again")),
      ride.no_match && !isStopped(ride) && callCoop(),
      h("button", { class: !mayAskAgain && !isAsked && "main", onclick: endTrip }, t("Done")),
      !ride.no_match &&
        h(
          "div",
          { class: "row ends wrap tight" },
          isOpenMatter && h("button", { class: "quiet", onclick: () => openReceipt(ride.ride_id) }, t("Receipt")),
          problemButton(ride, "quiet"),
        ),
    ],
  };
}

/**
 * Whether the order has run out while its last ride has nothing to tell, as after a long absence.
 * @param {RideJson | null} ride
 */
export const hasOrderLapsed = ride =>
  state.order?.order_state === "failed" && (!ride || (ride.state === "cancelled" && !ride.claimed && !ride.corrected));

/**
 * No car is fetched for a rider who may have gone long ago.
 * @returns {Screen}
 */
export function lapsedScreen() {
  const to = state.to ?? lastRequested()?.to;
  return {
    things: carsAround(),
    sheet: [
      heading("lapsed", t("Do you still need a car?")),
      state.ride?.cancelled_by === "driver" && h("p", { class: "caution" }, t("The driver has cancelled")),
      h("p", null, t("No car is coming, and the search has stopped."), " ", t("It costs nothing.")),
      h("button", { class: "main", onclick: () => lookAgain(to) }, t("Look again")),
      h("button", { onclick: endTrip }, t("Done")),
      state.ride && problemButton(state.ride, "quiet"),
    ],
  };
}

/**
 * @param {RideJson} ride
 * @param {Parameters<typeof reason>[0]} noMatch
 */
function whyNoCar({ history }, noMatch) {
  const last = history.at(-1)?.message;
  if (last?.code === "clock_jumped") return fromNode(last);
  return reason(noMatch, t("No free driver was near. The search has stopped."));
}

/**
 * After a driver has cancelled, `cancelled_by` goes on naming that driver.
 * @param {RideJson} ride
 */
const isStopped = ride => ride.no_match && ride.state === "cancelled";

/** @param {RideJson} ride */
function title(ride) {
  if (ride.no_match) return isStopped(ride) ? t("You stopped asking") : t("No driver took the ride");
  if (ride.state === "unknown") return t("Ending unknown");
  if (ride.corrected && ride.state !== "completed" && !ride.cancelled_by) return t("The ride did not take place");
  if (isDenied(ride) || ride.state === "no_show") return t("You and the driver did not meet");
  if (ride.cancelled_by === "driver") return t("The driver has cancelled");
  return ride.cancelled_by === "rider" ? t("You have cancelled") : t("The ride has ended");
}

/** @param {RideJson} ride */
function due(ride) {
  const { state: stage, cost, claimed } = ride;
  const sum = cost?.amount ? cost : claimed;
  if (!sum && stage === "completed") return priceLine(ride);
  if (stage === "unknown") return unknownEnding();
  if (!sum?.amount) return t("It costs nothing.");
  const price = money(sum);
  if (stage === "completed" || state.details?.correction?.signed || ride.price?.basis === "discount")
    return priceLine(ride);
  if (state.payment?.paid) return t("The fee is {price}.", { price });
  return stage === "no_show"
    ? t("You owe the driver {price} for not coming.", { price })
    : t("You owe the driver {price} for cancelling.", { price });
}
