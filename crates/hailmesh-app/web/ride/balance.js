// The words for who owes whom, and for the money that has changed hands.
import { money } from "../money.js";
import { t } from "../say.js";
import { h } from "../view.js";

/** @import { AccountJson, BalanceJson, MovementJson, RideJson } from "../schema.js" */

/**
 * @param {BalanceJson | null | undefined} balance
 * @param {RideJson["role"]} role of the reader
 * @returns {string} empty while the ride has no sum
 */
export function balanceWords(balance, role) {
  if (!balance?.sum) return balance?.state === "settled" ? t("Settled") : "";
  const sum = money(balance.sum);
  if (balance.state === "rider_owes") return t("{sum} left to pay", { sum });
  if (balance.state !== "driver_owes") return t("Claimed, not agreed: {price}", { price: sum });
  return role === "driver" ? t("You owe the rider {sum}", { sum }) : t("The driver owes you {sum}", { sum });
}

/**
 * As {@link balanceWords}, but "Paid" for a ride whose payments settle it without a refund.
 * @type {(account: AccountJson | null | undefined, role: RideJson["role"]) => string}
 */
export const accountWords = (account, role) =>
  account?.is_paid && !account.refunded ? t("Paid") : balanceWords(account?.balance, role);

/**
 * @param {MovementJson["method"]} method
 * @returns {{ how: string }} the argument of a sentence, such as "in cash"
 */
export function how(method) {
  /** @type {Record<string, string | undefined>} */
  const words = { cash: t("in cash"), transfer: t("by transfer"), card: t("by card"), account: t("on account") };
  return { how: words[method ?? ""] ?? "" };
}

/** @param {Pick<MovementJson, "kind" | "method">} movement */
export const movementName = ({ kind, method }) =>
  kind === "refund" ? t("Given back {how}", how(method)) : t("Received {how}", how(method));

/**
 * What the driver has recorded, each in a line of its own.
 * @param {MovementJson[]} movements
 */
export const movementRows = movements =>
  movements.map(one => h("p", { class: "row ends" }, movementName(one), " ", h("b", null, money(one.sum))));

/**
 * Names the tip within the payments of a paid ride, since a mistyped payment makes one too.
 * @param {AccountJson | null | undefined} account
 */
export const tipNote = account =>
  account?.is_paid &&
  account.tip.amount > 0 &&
  h("small", { class: "below" }, t("Of the payment, {tip} counts as a tip.", { tip: money(account.tip) }));
