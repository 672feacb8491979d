// The boarding code that a driver has typed. The node keeps it while the rider's phone sleeps (P8.6).
import { act } from "../actions.js";
import { Refused } from "../api.js";
import { askNode } from "../client.js";
import { set, state } from "../store.js";
import { refresh, refreshSoon } from "./refresh.js";

/** @import { Message, RideJson } from "../schema.js" */

const UNANSWERED = "rider_unreachable";

/** Whether the page waits for the answer to a code, and so learns of a refusal itself. */
let isAsking = false;

/**
 * Whether the rider's phone leaves a code unanswered.
 * @param {RideJson} ride
 */
export const isCodeWaiting = ride => (isAsking ? Boolean(ride.silent) : Boolean(state.details?.code_waiting));

/** @type {(ride: RideJson, code: string) => Promise<void>} */
export const sendCode = ({ ride_id: id }, code) => {
  isAsking = true;
  return act(async () => {
    try {
      await askNode("POST /v1/rides/{id}/board", { id, body: { code } });
    } catch (error) {
      if (!(error instanceof Refused) || error.said.code !== UNANSWERED) throw error;
    } finally {
      await refresh().finally(() => (isAsking = false));
    }
  });
};

/**
 * Tells the driver that a code which had waited is wrong.
 * @param {Message} refusal
 */
export function hearCodeRefusal(refusal) {
  if (isAsking || refusal.code === UNANSWERED) return;
  refreshSoon();
  // A ride that has begun has no field for another code. Its rider is asked instead.
  if (state.ride?.state !== "in_progress") set({ error: new Refused({ message: refusal }) });
}
