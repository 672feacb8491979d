// The bill is with the rider.
import { act } from "../actions.js";
import { isCutOff } from "../actions/connection.js";
import { sendBill } from "../actions/driver.js";
import { money } from "../money.js";
import { heading } from "../parts.js";
import { contactRow } from "../ride/messages.js";
import { t } from "../say.js";
import { remembered } from "../settings.js";
import { h } from "../view.js";
import { onTheWay } from "./on-map.js";
import { endAlone, topLine, troubles } from "./pieces.js";
import { isOff } from "./tap-guard.js";

/** @import { PricedRide } from "../ride-states.js" */
/** @import { Money } from "../schema.js" */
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
  const disabled = isOff(`bill ${ride.ride_id}`);
  const again = () => act(() => sendBill(ride, 0));
  return {
    ...onTheWay(ride),
    sheet: h(
      "div",
      { key: "bill", class: "stack drive-ride" },
      topLine(ride, ride.next?.action === "end" && endAlone(ride)),
      heading("billed", t("You asked for {price}", { price: money(total) })),
      h("p", { role: "status" }, isCutOff() ? t("Waiting for a connection…") : t("Waiting for the rider to agree…")),
      contactRow(ride),
      troubles(ride),
      toll && [
        h("small", null, t("The toll of {price} needs a tap on the rider’s phone.", { price: toll })),
        h("button", { disabled, onclick: again }, t("Send the bill without the toll")),
      ],
    ),
  };
}
