// A change of the route on the way: the rider's draft with its price, and the driver's answer.
import { act, problemOf } from "../actions.js";
import { askNode, pointParameter } from "../client.js";
import { redraw, set, state, subscribe, trip } from "../store.js";
import { asideOf, openAside } from "./own-ride.js";
import { stopsAhead, useItinerary } from "./stops.js";

/** @import { ChangeQuoteJson, RideJson, WaypointJson } from "../schema.js" */

/**
 * @typedef {object} Draft
 * @property {WaypointJson[]} via the stops ahead
 * @property {WaypointJson} [to] none while the destination stays
 * @property {number} passed how many stops were behind the car when it was edited last
 * @property {boolean} isEdited
 * @property {ChangeQuoteJson | null} quote
 */

/** @type {Draft} */
let draft = { via: [], passed: 0, isEdited: false, quote: null };

export const changeDraft = () => draft;

/** @param {RideJson} ride */
export function beginChange(ride) {
  draft = { via: stopsAhead(), passed: state.itinerary?.passed ?? 0, isEdited: false, quote: null };
  Object.assign(trip, { seeks: "to", picking: "" });
  openAside(ride, "change");
}

/** @param {Partial<Draft>} edit */
export async function editChange(edit) {
  /** @type {Draft} */
  const edited = (draft = { ...draft, isEdited: true, quote: null, ...edit });
  set({ error: "" });
  if (!edited.isEdited) return;
  try {
    const body = { via: edited.via, to: edited.to };
    edited.quote = await askNode("POST /v1/rides/{id}/change-quote", { id: state.ride?.ride_id, body });
    redraw();
  } catch (error) {
    if (edited === draft) set({ error: problemOf(error) });
  }
}

/** A stop that the car passes while its rider edits must not be driven to, and paid for, again. */
subscribe(() => {
  const { ride, itinerary } = state;
  if (!ride || asideOf(ride) !== "change" || !itinerary || itinerary.passed <= draft.passed) return;
  const behind = itinerary.via.slice(draft.passed, itinerary.passed).map(pointParameter);
  const via = draft.via.filter(stop => !behind.includes(pointParameter(stop)));
  editChange({ via, passed: itinerary.passed, isEdited: draft.isEdited });
});

/**
 * Signs the total that the screen shows. A driver whose node takes no changes gets a message instead.
 * @param {RideJson} ride
 * @param {ChangeQuoteJson} quote
 */
export const sendChange = (ride, { total, supported }) =>
  act(async () => {
    const [id, body] = [ride.ride_id, { via: draft.via, to: draft.to }];
    try {
      const sent = supported
        ? askNode("POST /v1/rides/{id}/change", { id, body: { ...body, total: total.amount } })
        : askNode("POST /v1/rides/{id}/change-message", { id, body });
      useItinerary(id, await sent);
    } catch (error) {
      // The price may be another by now.
      await editChange({});
      throw error;
    }
    openAside(ride, "");
  });

/**
 * @param {RideJson} ride
 * @param {number} number of the change that the driver sees
 * @param {"accept" | "decline"} answer
 */
export const answerChange = ({ ride_id: id }, number, answer) =>
  act(async () => useItinerary(id, await askNode(`POST /v1/rides/{id}/changes/{number}/${answer}`, { id, number })));
