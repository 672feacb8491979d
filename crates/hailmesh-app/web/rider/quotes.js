// What the cars around would charge, and why there are none.
import { Refused, call } from "../api.js";
import { now } from "../backend.js";
import { hailQuery, hailed } from "../coop/hail.js";
import { coop, readCoop } from "../coop/known.js";
import { refusal } from "../coop/welcome.js";
import { set, show } from "../main.js";
import { money } from "../money.js";
import { t } from "../say.js";
import { known, trip } from "./trip.js";

/** Right after a start the node has heard few cars, so that "none" is said only after this time, ms. */
const LISTEN = 5_000;

/** @param {import("../screen.js").Point} point */
export const sure = ({ lat, lon }) => ({ lat, lon, sure: true });

/** What the vehicle must be and have. */
export const needs = (kind = trip.kind) => ({
  class: kind,
  seats: kind === "two-wheeler" ? 1 : trip.seats,
  features: trip.hasNoCash ? ["transfers"] : [],
});

/**
 * The prices for the chosen class. A sticker does not say the class of its vehicle, so each of the co-op's is tried.
 * @param {import("../screen.js").Point} from
 * @param {import("../screen.js").Point} to
 */
async function prices(from, to) {
  const classes = coop()?.fares.map(one => one.class) ?? [trip.kind];
  const chosen = classes.includes(trip.kind) ? trip.kind : classes[0];
  const answers = [];
  for (const kind of hailed() ? new Set([chosen, ...classes]) : [chosen]) {
    const wish = { from: sure(from), to: sure(to), ...needs(kind) };
    const answer = await call("POST", `/v1/quotes${hailQuery()}`, wish).catch(why => why);
    if (!answer.explain || answer.items.length || answer.explain.passed_over) return { kind, answer };
    answers.push(answer);
  }
  if (coop() && answers[0].explain.excluded.level) await readCoop();
  return { kind: chosen, answer: answers[0] };
}

/** Counts the calls of `quote`: a later one ends the earlier. */
let round = 0;

/** Asks the node for prices until the user has decided: cars come and go. */
export async function quote() {
  const { from, to } = known();
  const [own, began] = [(round += 1), now()];
  const isWanted = () => own === round && known().to === to && known().from === from && !known().ride;
  while (from && to && isWanted()) {
    const { kind, answer } = await prices(from, to);
    if (!isWanted()) return;
    trip.kind = kind;
    if (answer instanceof Refused) return set({ to: null, error: answer.message });
    // A node that does not answer may come back.
    const { items = [], explain } = answer;
    if (explain && (items.length || explain.passed_over || now() - began > LISTEN)) trip.quotes = answer;
    trip.currency = items[0]?.fare.currency ?? answer.currency ?? trip.currency;
    show();
    await new Promise(done => setTimeout(done, items.length ? 4_000 : 400));
  }
}

/**
 * Why no car can be had.
 * @param {import("./trip.js").Explain} explain
 */
export function reason({ peers, passed_over: dear, heard, in_range: near, asked, excluded }) {
  if (!peers) return t("You are not connected to others. Check your internet connection.");
  if (dear) return t("The other cars cost {price} or more.", { price: money(dear) });
  if (hailed() && asked) return t("Its driver did not take the ride.");
  if (hailed()) return t("It is not free, or the co-op does not vouch for it. Do not get in without a booking.");
  if (!heard) return t("No driver is near. The app goes on looking.");
  if (!near) return t("The nearest cars are too far away.");
  if (asked) return t("The drivers near you did not take it.");
  if (refusal(excluded)) return refusal(excluded);
  if (excluded.features) return t("The drivers near you take only cash.");
  if (excluded.seats) return t("The cars near you have too few seats.");
  if (excluded.class) return t("Only other kinds of vehicle are near.");
  return t("Cars are near, but none of them takes such a ride now.");
}
