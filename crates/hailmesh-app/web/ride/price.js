// The words for what a ride costs. A sum comes with its basis, so that no screen prints an estimate as a price.
import { money } from "../money.js";
import { t } from "../say.js";
import { state } from "../store.js";
import { h } from "../view.js";

/** @import { BookingJson, Money, PriceJson, RideDetailsJson, RideJson } from "../schema.js" */

/** @typedef {PriceJson & { taximeter?: boolean }} Price a taximeter's sum is no agreed price */

/**
 * @typedef {object} PriceWords
 * @property {string} figure for a narrow column, such as "about $5.00"
 * @property {string} remark what stands beside the figure; empty for a fixed price
 * @property {string} line both in one, with the period
 */

/**
 * @param {Price} price
 * @returns {PriceWords}
 */
export function priceWords({ basis, sum, period, taximeter }) {
  /** @type {(figure: string, remark: string, line: string) => PriceWords} */
  const words = (figure, remark, line) => ({ figure, remark, line: period ? `${line} (${period})` : line });
  if (!sum) return words(t("By the taximeter"), "", t("By the taximeter"));
  const price = money(sum);
  switch (basis) {
    case "agreed":
      return taximeter
        ? words(price, t("by the taximeter"), t("By the taximeter: {price}", { price }))
        : words(price, "", t("Agreed price: {price}", { price }));
    case "limit":
      return words(t("at most {price}", { price }), t("By the meter"), t("By the meter, at most {price}", { price }));
    case "claim":
      return words(price, t("Claimed, not agreed"), t("Claimed, not agreed: {price}", { price }));
    case "correction":
      return words(price, t("Corrected"), t("Corrected: {price}", { price }));
    case "discount":
      return words(price, t("Lowered by the driver"), t("Lowered by the driver: {price}", { price }));
    default:
      return words(
        t("about {price}", { price }),
        t("by the taximeter"),
        t("About {price}, by the taximeter", { price }),
      );
  }
}

/**
 * The price of a ride, a quote or a booking. A change has only sums, and so may a stored copy of a booked ride.
 * @param {Partial<Pick<RideJson, "price" | "fare" | "cost" | "claimed" | "taximeter" | "period"> & Pick<BookingJson, "fare_basis">>} priced
 * @returns {Price}
 */
export function priceOf({ price, fare, fare_basis: basis, cost, claimed, taximeter, period }) {
  if (price) return { ...price, taximeter };
  if (basis) return { basis, sum: fare, taximeter };
  if (claimed?.amount) return { basis: "claim", sum: claimed };
  return cost
    ? { basis: "agreed", sum: cost, taximeter }
    : { basis: taximeter ? "estimate" : "agreed", sum: fare, period };
}

/** @param {Parameters<typeof priceOf>[0]} priced */
export const priceFigure = priced => priceWords(priceOf(priced)).figure;

/**
 * The price of the present ride, with what its meter shows.
 * @param {RideJson} ride
 */
export function priceLine(ride) {
  const { figure, line } = priceWords(priceOf(ride));
  const sum = state.details?.metered_fare;
  return sum ? `${meterLine(sum)}, ${figure}${ride.period ? ` (${ride.period})` : ""}` : line;
}

/** What stands in place of a sum for a ride in the state `unknown`. */
export const unknownEnding = () =>
  t("This record was restored from a copy, so it does not show how the ride ended or what it cost.");

/** @param {Money} sum */
export const meterLine = sum => t("By the meter: {price} so far", { price: money(sum) });

/**
 * The fare before a change of the route.
 * @type {(ride: RideJson, fare: Money) => string}
 */
export const soFarLine = ({ taximeter }, fare) =>
  taximeter
    ? t("Estimate so far: {price}", { price: money(fare) })
    : t("Agreed so far: {price}", { price: money(fare) });

/**
 * What stands beside a sum from the taximeter.
 * @param {RideJson} ride
 */
export const estimateNote = ({ estimate }) =>
  estimate ? t("By the taximeter. The estimate was {price}.", { price: money(estimate) }) : t("By the taximeter");

/**
 * By how much the driver's bill or claim is above the agreed fare, as the node has it.
 * @param {RideJson} ride
 * @returns {string} empty if it is not
 */
export const excessWords = ({ account, fare }) =>
  account?.excess && fare
    ? t("That is {more} more than the {price} that you agreed on.", { more: money(account.excess), price: money(fare) })
    : "";

/**
 * The parts of a bill or a correction that has more than one, each in a line of its own.
 * @type {(ride: RideJson, details: RideDetailsJson | null) => unknown}
 */
export function billLines({ taximeter, price }, details) {
  // A lower sum replaces the bill and all its parts.
  const bill = price?.basis === "discount" ? null : details?.bill;
  if (!bill || !(bill.waiting.amount || bill.extra.amount)) return null;
  /** @type {(name: string, sum: Money, sign?: string) => unknown} */
  const line = (name, sum, sign = "") =>
    sum.amount > 0 && h("p", { class: "row ends" }, name, " ", h("b", null, sign + money(sum)));
  return h(
    "div",
    { key: "bill" },
    line(taximeter ? t("Taximeter") : t("Fare"), bill.ride),
    line(t("Waiting"), bill.waiting),
    line(t("Toll or extra"), bill.extra),
    line(t("Discount"), bill.discount, "−"),
  );
}
