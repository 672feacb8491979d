// The total of the sums that are being typed, as the node adds and rounds them.
import { problemOf } from "../actions.js";
import { now } from "../backend.js";
import { askNode } from "../client.js";
import { redraw } from "../store.js";
import { ridesAsOf } from "./record.js";

/** @import { RideJson, TotalJson } from "../schema.js" */

/**
 * @typedef {object} Preview
 * @property {TotalJson | null} sums null until the node has answered for these very figures
 * @property {string} problem
 */

const RETRY_INTERVAL_MS = 2_000;

let last = { figures: "", asOf: "", turn: 0, sums: /** @type {TotalJson | null} */ (null), problem: "" };

/** @type {(figures: unknown[], ask: () => Promise<TotalJson>) => Preview} */
function preview(given, ask) {
  const figures = JSON.stringify(given);
  if (figures !== last.figures) last = { figures, asOf: "", turn: 0, sums: null, problem: "" };
  const asOf = `${ridesAsOf()} ${last.problem && Math.floor(now() / RETRY_INTERVAL_MS)}`;
  if (asOf !== last.asOf) {
    const [own, turn] = [Object.assign(last, { asOf }), ++last.turn];
    ask()
      .then(
        sums => ({ sums, problem: "" }),
        error => ({ sums: null, problem: problemOf(error) }),
      )
      .then(answer => {
        if (turn === own.turn) Object.assign(own, answer);
        redraw();
      });
  }
  return last;
}

/** @type {(ride: RideJson, query: { meter?: number, extra: number }) => Preview} the sums are minor units */
export const billTotal = ({ ride_id: id }, query) =>
  preview([id, query], () => askNode("GET /v1/rides/{id}/bill-preview", { id, query }));

/** @type {(query: { currency: string, fare: number, extra: number }) => Preview} the sums are minor units */
export const correctionTotal = query => preview([query], () => askNode("GET /v1/money/total", { query }));
