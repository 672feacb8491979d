// What the app asks of its co-op. No event tells of a change, so it polls.
import { now } from "../backend.js";
import { askNode } from "../client.js";
import { redraw, state } from "../store.js";
import { coopReading, readCoop, useCoop } from "./refresh.js";

/** How often it asks while an application waits, and how often otherwise. */
const [APPLICATION_POLL_INTERVAL_MS, POLL_INTERVAL_MS] = [2_000, 6_000];

/**
 * @param {"enrolment" | "refresh"} operation
 * @param {object} [body]
 */
export async function askCoop(operation, body) {
  const coop = await askNode(`POST /v1/coop/${operation}`, { body });
  coopReading.turn += 1;
  useCoop(coop);
}

/** Reads it at once, if there is one. */
export const rereadCoop = () => state.coop && readCoop().then(redraw);

export function followCoop() {
  setInterval(() => {
    const isDue = state.coop?.member?.application || now() - coopReading.at >= POLL_INTERVAL_MS;
    if (!document.hidden && isDue) rereadCoop();
  }, APPLICATION_POLL_INTERVAL_MS);
}
