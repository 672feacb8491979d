// The browser's Back undoes a step of a request, and does not leave a ride or a shift: that would end a node that runs
// in this page. For that the main screen gets a second entry in the history, the guard.
import { isOpen } from "../ride-states.js";
import { isDriver, state } from "../store.js";

/** @type {(() => void) | undefined} */
let stepBack;
let isOnGuard = false;
/** Whether Back has just left the guard, which may be needed again. */
let isReturning = false;

const isEngaged = () => (isDriver() ? isOpen(state.ride) || state.market?.state === "free" : state.ride !== null);
const needsGuard = () => !state.page && (Boolean(stepBack) || isEngaged());

/** @param {(() => void) | undefined} onback that of the screen which has just been drawn */
export function guardHistory(onback) {
  stepBack = onback;
  if (needsGuard() && !isReturning && !history.state?.isGuard) {
    history.replaceState({ isBelowGuard: true }, "");
    history.pushState({ isGuard: true }, "");
  }
  isOnGuard = Boolean(history.state?.isGuard);
}

/** Call it at each `popstate`, before anything is drawn. */
export function followBack() {
  isReturning = false;
  if (!isOnGuard || !history.state?.isBelowGuard) return;
  // The guard is left over from an earlier request.
  if (state.node && !needsGuard() && !state.menu) return history.back();
  isReturning = true;
  if (!state.menu) stepBack?.();
  isReturning = needsGuard();
  // Chrome's Back skips a page that adds an entry without a tap, so the same guard is used again.
  if (isReturning) history.forward();
}
