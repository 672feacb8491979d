// Who owes whom after a ride. The office strikes the balance, and this page only names it.

import { money, t } from "./words.js";

/**
 * @typedef {{ state: "settled" } | { state: "rider_owes" | "driver_owes" | "claimed", sum: import("./words.js").Money }} Balance
 */

/**
 * The words for a balance; none if the office does not know it.
 * @param {Balance | undefined} balance @param {boolean} [hasPayment] Whether the driver has recorded a payment.
 */
export function balanceName(balance, hasPayment = false) {
  switch (balance?.state) {
    case "settled":
      return hasPayment ? t("Paid") : t("Settled");
    case "rider_owes":
      return t("{sum} left to pay", { sum: money(balance.sum) });
    case "driver_owes":
      return t("The driver owes the passenger {sum}", { sum: money(balance.sum) });
    case "claimed":
      return t("The driver claims {sum}", { sum: money(balance.sum) });
    default:
      return undefined;
  }
}
