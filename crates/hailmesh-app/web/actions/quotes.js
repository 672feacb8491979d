// What the cars around would charge.
import { pause } from "../actions.js";
import { Refused } from "../api.js";
import { now } from "../backend.js";
import { askNode, isRefusal } from "../client.js";
import { desk, redraw, set, setTrip, state, trip } from "../store.js";
import { instantsOf } from "../town-time.js";
import { readCoop } from "./refresh.js";
import { hailed } from "./sticker.js";
import { plannedRoute } from "./stops.js";

/** @import { Point } from "../schema.js" */
/** @import { Place } from "../store.js" */

/** Right after a start the node has heard few cars, so that "none" is said only after this time. */
const OFFER_WAIT_MS = 5_000;
/** The pause after an answer with cars, and after one without. */
const [QUOTE_INTERVAL_MS, EMPTY_QUOTE_INTERVAL_MS] = [4_000, 400];

/** @param {Point} point */
export const sure = ({ lat, lon }) => ({ lat, lon, sure: true });

/** What the vehicle must be and have. */
export const needs = (kind = trip.kind) => ({
  class: kind,
  seats: kind === "two-wheeler" ? 1 : trip.seats,
  features: trip.hasNoCash ? ["transfers"] : [],
});

/** The time in the booking form, since a ride's price depends on its hour. */
function bookedStart() {
  const { isLater, when } = trip;
  const at = isLater && when && desk.timeZone && instantsOf(`${when.day}T${when.time}`, desk.timeZone).at(0);
  return at ? new Date(at).toISOString() : undefined;
}

/**
 * The prices for the chosen class. A sticker does not say the class of its vehicle, so each of the co-op's is tried.
 * @param {Place} from
 * @param {Place} to
 * @param {boolean} probe whether the node connects to the best cars, so that an order is agreed sooner
 */
async function prices(from, to, probe) {
  const classes = state.coop?.fares.map(one => one.class) ?? [trip.kind];
  const chosen = classes.includes(trip.kind) ? trip.kind : classes[0];
  const answers = [];
  const planned = plannedRoute(from, to);
  for (const kind of hailed() ? new Set([chosen, ...classes]) : [chosen]) {
    const body = { from: sure(from), to: sure(planned.to), via: planned.via, ...needs(kind), allow_taximeter: true };
    const answer = await askNode("POST /v1/quotes", {
      query: { hail: hailed()?.key, probe, pickup_at: bookedStart() },
      body,
    });
    if (answer.items.length || answer.explain.passed_over) return { kind, answer };
    answers.push(answer);
  }
  if (state.coop && answers[0].explain.excluded.level) await readCoop();
  return { kind: chosen, answer: answers[0] };
}

/** @param {Partial<typeof trip>} change of something that the price depends on */
export function requote(change) {
  setTrip({ ...change, quotes: null, choice: "", showsAll: false });
  quote();
}

/** Whether the screen shows cars with their times to the pickup. A hail and a booking show no such time. */
const canProbe = () => Boolean(trip.quotes?.items.length) && !hailed() && !trip.isLater;

/** Counts the calls of `quote`: a later one ends the earlier. */
let round = 0;

/** Asks the node for prices until the user has decided: cars come and go. */
export async function quote() {
  const { from, to } = state;
  const [own, began] = [(round += 1), now()];
  const isWanted = () => own === round && state.to === to && state.from === from && !state.ride;
  while (from && to && isWanted()) {
    const probe = canProbe();
    // On a slow line, the roads of the ride may take longer than one request.
    const found = await prices(from, to, probe).catch(error =>
      error instanceof Refused && !isRefusal(error, "timeout") ? error : null,
    );
    if (!isWanted()) return;
    if (found instanceof Refused) {
      Object.assign(trip, { stops: [], isReturn: false });
      return set({ to: null, error: found });
    }
    // A node that does not answer may come back.
    if (found) {
      const { items, explain } = found.answer;
      if (items.length || explain.passed_over || trip.isLater || now() - began > OFFER_WAIT_MS)
        trip.quotes = found.answer;
      trip.kind = found.kind;
    }
    redraw();
    if (!probe && canProbe()) continue;
    await pause(found?.answer.items.length ? QUOTE_INTERVAL_MS : EMPTY_QUOTE_INTERVAL_MS);
  }
}
