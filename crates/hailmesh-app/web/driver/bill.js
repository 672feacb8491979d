// The bill is with the rider, and the driver collects the fare.
import { act, openPage } from "../actions.js";
import { isCutOff } from "../actions/connection.js";
import { endUnsigned, sendBill } from "../actions/driver.js";
import { metresShortOf } from "../actions/guidance.js";
import { putOffBill } from "../actions/plan.js";
import { isDeskRide } from "../actions/record.js";
import { refresh } from "../actions/refresh.js";
import { collect } from "../actions/unpaid.js";
import { money } from "../money.js";
import { heading } from "../parts.js";
import { isListed, isOpen, isUnderWay } from "../ride-states.js";
import { collectPanel, tollInCash } from "../ride/collect.js";
import { correctButton, correctionPanel } from "../ride/correction.js";
import { contactRow, unread } from "../ride/messages.js";
import { passengerName } from "../ride/parties.js";
import { t } from "../say.js";
import { remembered } from "../settings.js";
import { state } from "../store.js";
import { h } from "../view.js";
import { onTheWay } from "./on-map.js";
import { driveOn, endAlone, place, topLine, troubles } from "./pieces.js";
import { requestStrip } from "./request.js";
import { isOff } from "./tap-guard.js";
import { askForSum } from "./taximeter.js";

/** @import { PricedRide } from "../ride-states.js" */
/** @import { Money, PaymentJson, RideDetailsJson, RideJson } from "../schema.js" */
/** @import { Screen } from "../screen.js" */

/**
 * @param {PricedRide} ride
 * @param {Money} total
 * @returns {Screen}
 */
export function billScreen(ride, total) {
  const last = remembered("toll");
  // The node may have sent a bill without the toll since.
  const hasToll = last?.id === ride.ride_id && (last.total ?? total.amount) === total.amount;
  const toll = hasToll && money({ ...total, amount: last.extra });
  const { payment, details } = state;
  // The agreed fare is owed without a further signature; an extra is not.
  const hasExtra = toll || (details?.bill?.extra.amount && (ride.taximeter || total.amount > ride.fare.amount));
  if (payment && !hasExtra) return collectScreen(ride, { ...payment, total, due: total }, details);
  const isDesk = isDeskRide(ride);
  const waiting = isDesk ? t("Waiting for the co-op's desk to agree…") : t("Waiting for the rider to agree…");
  const disabled = isOff(`bill ${ride.ride_id}`);
  const again = () => act(() => sendBill(ride, 0));
  return {
    ...onTheWay(ride),
    sheet: h(
      "div",
      { key: "bill", class: "stack drive-ride" },
      topLine(ride, ride.next?.action === "end" && endAlone(ride)),
      heading("billed", t("You asked for {price}", { price: money(total) })),
      h("p", { role: "status" }, isCutOff() ? t("Waiting for a connection…") : waiting),
      isUnderWay(state.nextRide) &&
        h("button", { class: "main", disabled, onclick: () => act(() => goOn(ride)) }, t("Go to the next rider")),
      driveOn(ride),
      retypeButton(ride, details, disabled),
      ride.silent && isListed(details, "end") && tollInCash(ride, disabled),
      contactRow(ride),
      troubles(ride),
      toll &&
        isListed(details, "complete") && [
          h(
            "small",
            null,
            isDesk
              ? t("The desk has to agree to the toll of {price}. The passenger cannot.", { price: toll })
              : t("The toll of {price} needs a tap on the rider’s phone.", { price: toll }),
          ),
          h("button", { disabled, onclick: again }, t("Send the bill without the toll")),
        ],
    ),
  };
}

/**
 * Replaces a taximeter's bill that the rider has not signed.
 * @type {(ride: RideJson, details: RideDetailsJson | null, disabled: boolean) => unknown}
 */
function retypeButton(ride, details, disabled) {
  const onclick = () => askForSum(ride, details?.bill?.extra.amount ?? 0, () => {});
  const mayRetype = ride.taximeter && isListed(details, "complete", false);
  return mayRetype && h("button", { disabled, onclick }, t("Correct the sum"));
}

/**
 * Leaves an open bill to wait in the background.
 * @param {RideJson} ride
 */
async function goOn(ride) {
  putOffBill(ride.ride_id);
  await refresh();
}

/**
 * @param {RideJson} ride one that has ended, or whose bill is not signed yet
 * @param {PaymentJson} payment
 * @param {RideDetailsJson | null} details
 * @returns {Screen}
 */
export function collectScreen(ride, payment, details) {
  const isPresent = state.ride?.ride_id === ride.ride_id;
  const isFare = isOpen(ride) || ride.state === "completed";
  const next = isPresent ? state.nextRide : state.ride;
  const request = next?.state === "requested" ? next : null;
  const disabled = isOff(`collect ${ride.ride_id} ${request?.ride_id} ${details?.correction?.asked?.total.amount}`);
  const later = () =>
    act(async () => {
      if (isOpen(ride) && isUnderWay(next)) return goOn(ride);
      if (isOpen(ride)) await endUnsigned(ride).then(refresh);
      collect(null);
    });
  const addCode = () => openPage("payee");
  const hasUnread = isPresent && state.messages && unread(ride, state.messages) > 0;
  // The node ends a ride some minutes after an unsigned bill, even if the rider is still on board.
  const isEarly = isFare && !ride.cost && metresShortOf(ride.drop) > 0;
  return {
    mayBeAboard: true,
    page: [
      h(
        "div",
        { class: "row ends" },
        heading("collect", isFare ? t("Collect the fare") : t("Collect the fee")),
        h("button", { disabled, onclick: later }, t("Later")),
      ),
      h("b", { dir: "auto" }, passengerName(ride)),
      hasUnread && contactRow(ride),
      driveOn(ride),
      correctionPanel(ride, details, disabled),
      collectPanel(ride, payment, details, disabled),
      retypeButton(ride, details, disabled) || correctButton(ride, details),
      isOpen(ride) && h("small", { role: "status" }, t("The rider has not agreed yet. You need not wait for that.")),
      isUnderWay(next) && h("p", { class: "drive-warning", role: "status" }, t("You have a new ride")),
      isEarly && place(ride.drop, isPresent ? state.messages?.drop : null),
      !hasUnread && isOpen(ride) && contactRow(ride),
      !payment.payee && h("button", { class: "quiet", onclick: addCode }, t("Add your bank's code for later rides")),
      request?.wanted && requestStrip(request, request.wanted, disabled),
    ],
  };
}
