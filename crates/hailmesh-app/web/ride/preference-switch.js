// A switch that the node keeps for its user.
import { prefer } from "../actions/preferences.js";
import { toggle } from "../parts.js";
import { state } from "../store.js";

/** @type {(text: string, name: keyof import("../schema.js").PreferencesJson) => unknown} */
export const preferenceSwitch = (text, name) =>
  toggle(text, Boolean(state.preferences[name]), (/** @type {boolean} */ isOn) => prefer({ [name]: isOn }));
