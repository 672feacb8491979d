// Keeps a double tap from pressing the buttons of two screens.
import { mayBeLateTap } from "../actions/requests.js";
import { redraw, state } from "../store.js";

/** How long the main button of a new screen ignores taps. */
const TAP_GUARD_MS = 500;

let shown = { moment: "", isSteady: false };

/**
 * Whether a screen's main button is off. It lies where the last one was: a double tap on "Start the ride" must not
 * finish it.
 * @param {string} moment names the screen and its ride
 */
export function isOff(moment) {
  if (moment !== shown.moment) {
    const fresh = { moment, isSteady: false };
    shown = fresh;
    setTimeout(() => {
      fresh.isSteady = true;
      redraw();
    }, TAP_GUARD_MS);
  }
  return state.busy || !shown.isSteady || mayBeLateTap();
}
