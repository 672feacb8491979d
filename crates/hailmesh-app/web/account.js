// What the node's account says of a ride's money. The app shows these sums, and adds or compares none.

/** @import { Money, MovementJson, PaymentJson, RideJson } from "./schema.js" */

/** @typedef {Pick<PaymentJson, "account" | "paid"> | null | undefined} Paying an old copy of a booked ride has no account */

/** @param {Paying} payment */
export const isPaid = payment => Boolean(payment?.account?.is_paid);

/**
 * The payments and refunds, the oldest first.
 * @param {Paying} payment
 * @returns {MovementJson[]}
 */
export function movementsOf(payment) {
  if (payment?.account) return payment.account.movements;
  const paid = payment?.paid;
  return paid ? [{ kind: "payment", sum: paid.amount, method: paid.method, at: paid.at, signers: "driver" }] : [];
}

/**
 * @param {PaymentJson | null} payment
 * @returns {Money | null} null if nothing is known to be left
 */
export const leftToPay = payment =>
  payment?.rest ?? (payment?.due?.amount && !payment.account && !payment.paid ? payment.due : null);

/**
 * @param {Paying} payment
 * @returns {Money | null} what the driver has to give back
 */
export function toRefund(payment) {
  const balance = payment?.account?.balance;
  return (balance?.state === "driver_owes" && balance.sum) || null;
}

/**
 * Whether the driver claims a sum that the rider has neither signed nor paid.
 * @type {(ride: RideJson, payment: PaymentJson | null) => boolean}
 */
export const isClaimOpen = ({ claimed }, payment) =>
  Boolean(claimed && (payment?.account ? payment.account.due?.amount : !payment?.paid));
