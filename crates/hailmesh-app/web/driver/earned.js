// What a driver has earned in the last seven days, as the node has summed it.
import { money } from "../money.js";
import { balanceWords } from "../ride/balance.js";
import { t } from "../say.js";
import { state } from "../store.js";

/** @import { EarnedJson } from "../schema.js" */

/** The week, its days, and today. Each sum is that in the currency of its newest ride. */
export function earned() {
  const { earnings, profile } = state;
  const nothing = { amount: 0, currency: profile?.tariff?.currency ?? "USD" };
  const first = (/** @type {EarnedJson[]} */ totals = []) =>
    totals[0] ?? { completed: 0, total: nothing, tips: nothing, claimed: nothing };
  const last = earnings?.periods.at(-1);
  return {
    week: first(earnings?.totals),
    days: (earnings?.periods ?? []).map(({ from_ms: at, totals }) => ({ at, sum: first(totals).total })),
    today: first(last?.totals),
  };
}

/**
 * What a sum leaves out, and its part from the taximeter.
 * @param {EarnedJson} sum
 * @returns {string} empty if nothing
 */
export const besides = ({ tips, claimed, taximeter_sum: metered, left_to_pay: left, to_refund: owed }) =>
  [
    metered && t("{price} of it by the taximeter.", { price: money(metered) }),
    tips.amount && t("Plus {tips} in tips.", { tips: money(tips) }),
    left?.amount && t("Riders have {price} left to pay.", { price: money(left) }),
    owed?.amount && t("You owe riders {price}.", { price: money(owed) }),
    claimed.amount && t("Not counted: {price} that riders have not agreed to.", { price: money(claimed) }),
  ]
    .filter(Boolean)
    .join(" ");

/**
 * What one ride has brought.
 * @param {string} rideId
 * @returns {string} empty if nothing
 */
export function earnedBy(rideId) {
  const ride = state.earnings?.rides.find(one => one.ride_id === rideId);
  if (!ride) return "";
  const [price, tip] = [ride.total, ride.tip].map(money);
  const sentences = [
    ride.tip.amount
      ? t("You earned {price} and a tip of {tip}.", { price, tip })
      : ride.total.amount && t("You earned {price}.", { price }),
    ride.corrected && t("That sum was corrected."),
    ride.balance?.sum && ride.balance.state !== "claimed" && `${balanceWords(ride.balance, "driver")}.`,
    ride.claimed.amount && t("You claim {price}, not agreed by the rider.", { price: money(ride.claimed) }),
  ];
  return sentences.filter(Boolean).join(" ");
}
