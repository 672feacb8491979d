// What a driver has earned. Only what a rider has signed counts; the rest is a claim.
import { now } from "../backend.js";
import { known } from "./known.js";

/**
 * The start of a day in this phone's time zone.
 * @param {number} back days before today
 */
export function midnight(back = 0) {
  const today = new Date(now());
  return new Date(today.getFullYear(), today.getMonth(), today.getDate() - back).getTime();
}

/**
 * What the driver claims beyond that which the rider has signed.
 * @param {import("./known.js").Summary} ride
 */
export const unsigned = ({ cost, claimed }) => Math.max(0, (claimed?.amount ?? 0) - (cost?.amount ?? 0));

/**
 * The rides of these times, and their sums in the currency of the latest.
 * @param {number} from
 */
export function earned(from, to = Infinity) {
  const { rides = [], profile } = known();
  const sumOf = (/** @type {import("./known.js").Summary} */ ride) => ride.cost ?? ride.claimed;
  const ended = rides.filter(one => one.role === "driver" && sumOf(one));
  const all = ended.filter(one => one.created_ms >= from && one.created_ms < to);
  const currency = (all[0] && sumOf(all[0])?.currency) ?? profile?.tariff?.currency ?? "USD";
  const same = all.filter(one => sumOf(one)?.currency === currency);
  return {
    all,
    completed: all.filter(one => one.state === "completed").length,
    signed: { amount: same.reduce((sum, one) => sum + (one.cost?.amount ?? 0), 0), currency },
    claimed: { amount: same.reduce((sum, one) => sum + unsigned(one), 0), currency },
  };
}
