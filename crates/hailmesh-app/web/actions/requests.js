// The requests on which a driver decides: their ring, and the answer.
import { act } from "../actions.js";
import { backend, now } from "../backend.js";
import { askNode, isRefusal } from "../client.js";
import { t } from "../say.js";
import { isDriver, pendingChange, redraw, state, subscribe, updateRide } from "../store.js";
import { endAlert, overrideSilentMode, ring } from "./alerts.js";
import { noteLateYes } from "./notices.js";

/** @import { RideJson } from "../schema.js" */

const RING_INTERVAL_S = 2;
/** A change waits in silence after this time: its driver may have no hand free. */
const CHANGE_RING_S = 10;
/** A driver who had decided on a request may tap so long after it has gone. */
const LATE_TAP_MS = 1_500;

/** @param {RideJson | null} ride */
export const isRequest = ride => ride?.state === "requested" && Boolean(ride.wanted);

/** @type {number | null} */
let lateTapTimer = null;

/** Whether a tap now may be meant for a request that has gone. What lies in the place of its buttons is off. */
export const mayBeLateTap = () => lateTapTimer !== null;

/** A request has left the screen without an answer. */
export function noteRequestGone() {
  clearTimeout(lateTapTimer ?? undefined);
  lateTapTimer = setTimeout(() => {
    lateTapTimer = null;
    redraw();
  }, LATE_TAP_MS);
}

/**
 * @param {RideJson} request the one that the driver sees, which the store may have replaced already
 * @param {"accept" | "decline" | "counter"} answer
 * @param {{ fare: number }} [body]
 */
export const answerRequest = ({ ride_id: id }, answer, body) =>
  act(async () => {
    try {
      updateRide(await askNode(`POST /v1/rides/{id}/${answer}`, { id, body }));
    } catch (error) {
      if (!isRefusal(error, "wrong_state")) throw error;
      if (answer !== "decline") noteLateYes(id);
    }
  });

function isWaiting() {
  const { busy, gone } = state;
  const ride = state.nextRide ?? state.ride;
  if (!isDriver() || busy || gone) return false;
  return Boolean(pendingChange()) || (isRequest(ride) && Date.parse(ride?.wanted?.until ?? "") > now());
}

/** @type {number | null} seconds for which requests have rung */
let rungFor = null;

/** A request or a change rings until it is answered or gone. Its first ring is the alert that announces it. */
function followRequest() {
  const rings = isWaiting();
  if (rings === (rungFor !== null)) return;
  rungFor = rings ? 0 : null;
  overrideSilentMode(rings);
  if (!rings) [t("Someone wants a ride"), t("The rider asks for a change")].forEach(endAlert);
}
subscribe(followRequest);
backend.everySecond(() => {
  followRequest();
  if (rungFor !== null && ++rungFor % RING_INTERVAL_S === 0 && (!pendingChange() || rungFor < CHANGE_RING_S)) ring();
});
