// The bill is with the rider.
import { call } from "../api.js";
import { isCutOff } from "../connection.js";
import { act } from "../main.js";
import { money } from "../money.js";
import { heading } from "../parts.js";
import { contactRow } from "../ride/messages.js";
import { t } from "../say.js";
import { remember, remembered } from "../settings.js";
import { h } from "../view.js";
import { known } from "./known.js";
import { onTheWay } from "./on-map.js";
import { endAlone, isOff, topLine, troubles } from "./pieces.js";

/** @typedef {import("./known.js").Ride} Ride */

/**
 * @param {Ride} ride
 * @param {number} extra tolls and agreed additions, minor units
 */
export async function sendBill({ ride_id: id }, extra) {
  // The answer waits some seconds for the rider's signature, and the bill is on the screen before.
  remember("toll", extra ? { id, extra } : null);
  /** @type {Ride} */
  const billed = await call("POST", `/v1/rides/${id}/complete`, { extra });
  remember("toll", extra ? { id, extra, total: billed.total?.amount } : null);
  known().ride = billed;
}

/**
 * @param {Ride} ride
 * @param {import("./known.js").Money} total
 * @returns {import("../screen.js").Screen}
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
