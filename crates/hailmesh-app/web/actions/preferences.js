// The switches that the node keeps for its user.
import { askNode } from "../client.js";
import { assign } from "../store.js";

/** @param {import("../schema.js").PreferencesJson} body the switches that change */
export const savePreferences = async body => assign({ preferences: await askNode("PUT /v1/preferences", { body }) });
