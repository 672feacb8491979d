// The boarding code that a driver has typed. The node keeps it while the rider's phone sleeps (P8.6).
import { act } from "../actions.js";
import { Refused } from "../api.js";
import { askNode } from "../client.js";
import { set } from "../store.js";
import { refresh } from "./refresh.js";

/** @import { Message, RideJson } from "../schema.js" */

const UNANSWERED = "rider_unreachable";

/** The ride whose code waits for the rider's phone. */
let waitingId = "";

/** @param {RideJson} ride */
export const isCodeWaiting = ride => waitingId === ride.ride_id;

/** @type {(ride: RideJson, code: string) => Promise<void>} */
export const sendCode = ({ ride_id: id }, code) =>
  act(async () => {
    waitingId = "";
    try {
      await askNode("POST /v1/rides/{id}/board", { id, body: { code } });
    } catch (error) {
      if (!(error instanceof Refused) || error.said.code !== UNANSWERED) throw error;
      waitingId = id;
    }
    await refresh();
  });

/**
 * Tells the driver that a code which had waited is wrong.
 * @param {Message} refusal
 */
export function hearCodeRefusal(refusal) {
  if (!waitingId || refusal.code === UNANSWERED) return;
  waitingId = "";
  set({ error: new Refused({ message: refusal }) });
}
