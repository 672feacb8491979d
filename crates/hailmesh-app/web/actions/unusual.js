// The question about a sum that the node finds unusual. The app has no rule of its own for that.
import { act } from "../actions.js";
import { Refused } from "../api.js";
import { redraw, state } from "../store.js";

/** @import { Message } from "../schema.js" */

const UNUSUAL_CODES = ["sum_unusual", "taximeter_sum_unusual"];

/**
 * @typedef {object} SumQuestion
 * @property {Message} doubt it names the typed sum and the expected one
 * @property {() => Promise<void>} confirm sends the same sum again
 * @property {() => void} retype
 */

/** @type {(SumQuestion & { moment: string }) | null} */
let open = null;

/** A question lapses when its user leaves the page, or another ride needs the screen. */
const moment = () => `${state.page} ${state.ride?.ride_id} ${state.nextRide?.ride_id}`;

/** @returns {SumQuestion | null} */
export function sumQuestion() {
  if (open?.moment !== moment()) open = null;
  return open;
}

/**
 * As `act`, for work that signs a sum.
 * @param {(sure: true | undefined) => unknown} work `sure` is the query's parameter, once the user has been asked
 * @param {() => void} [onretype] leads to where the sum is typed, if that is not the present screen
 */
export const actOnSum = (work, onretype) =>
  act(async () => {
    try {
      await work(undefined);
    } catch (error) {
      if (!(error instanceof Refused && UNUSUAL_CODES.includes(error.said.code))) throw error;
      const close = () => void (open = null);
      open = {
        moment: moment(),
        doubt: error.said,
        confirm: () => {
          close();
          return act(() => work(true));
        },
        retype: () => {
          close();
          onretype?.();
          redraw();
        },
      };
    }
  });
