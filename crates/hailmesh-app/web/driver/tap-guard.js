// Keeps a double tap from pressing the buttons of two screens.
import { mayBeLateTap } from "../actions/requests.js";
import { redraw, state } from "../store.js";

/** How long the main button of a new screen ignores taps. */
const TAP_GUARD_MS = 500;

/** @type {Map<string, { isSteady: boolean }>} the moments of the last drawing that had any */
let shown = new Map();
/** @type {typeof shown} those of the drawing under way */
let drawing = new Map();

/**
 * Whether a screen's main button is off. It lies where the last one was: a double tap on "Start the ride" must not
 * finish it.
 * @param {string} moment names the screen and its ride
 */
export function isOff(moment) {
  if (!drawing.size) queueMicrotask(() => ([shown, drawing] = [drawing, new Map()]));
  const guard = drawing.get(moment) ?? shown.get(moment) ?? newGuard();
  drawing.set(moment, guard);
  return state.busy || !guard.isSteady || mayBeLateTap();
}

function newGuard() {
  const guard = { isSteady: false };
  setTimeout(() => {
    guard.isSteady = true;
    redraw();
  }, TAP_GUARD_MS);
  return guard;
}
