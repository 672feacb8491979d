// Messages about a driver's earlier rides, such as one about a lost bag.
import { askNode } from "../client.js";
import { redraw, state } from "../store.js";

/** @import { MessagesJson, RideJson } from "../schema.js" */

/** @typedef {{ ride: RideJson, messages: MessagesJson }} Conversation */

/** So many of the week's latest rides are read. */
const MAX_RIDES = 60;

/** @type {Conversation[]} */
let found = [];

/** The recent rides whose rider has written, newest first. */
export const conversations = () => found;

/** What cannot be read now stays as it was. */
export async function findUnread() {
  const recent = state.earnings?.rides ?? [];
  const read = await Promise.all(recent.slice(0, MAX_RIDES).map(one => readIfWritten(one.ride_id))).catch(() => found);
  found = read.flatMap(one => one ?? []);
  redraw();
}

/**
 * @param {string} id
 * @returns {Promise<Conversation | null>}
 */
async function readIfWritten(id) {
  const messages = await askNode("GET /v1/rides/{id}/messages", { id });
  return messages.items.some(one => !one.own) ? { ride: await askNode("GET /v1/rides/{id}", { id }), messages } : null;
}
