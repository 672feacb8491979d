// A switch that the node keeps for its user.
import { act } from "../actions.js";
import { savePreferences } from "../actions/preferences.js";
import { toggle } from "../parts.js";
import { state } from "../store.js";

/**
 * A switch that was never set is on.
 * @type {(text: string, name: keyof import("../schema.js").PreferencesJson) => unknown}
 */
export const preferenceSwitch = (text, name) =>
  toggle(text, state.preferences[name] ?? true, (/** @type {boolean} */ isOn) =>
    act(() => savePreferences({ [name]: isOn })),
  );
