// A switch that the node keeps for its user.
import { act } from "../actions.js";
import { savePreferences } from "../actions/preferences.js";
import { toggle } from "../parts.js";
import { isDriver, state } from "../store.js";

/**
 * A switch that was never set is on for a driver, and off for a rider, whose consent it gives.
 * @type {(text: string, name: keyof import("../schema.js").PreferencesJson) => unknown}
 */
export const preferenceSwitch = (text, name) =>
  toggle(text, state.preferences[name] ?? isDriver(), (/** @type {boolean} */ isOn) =>
    act(() => savePreferences({ [name]: isOn })),
  );
