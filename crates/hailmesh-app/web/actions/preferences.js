// The switches that the node keeps for its user.
import { act } from "../actions.js";
import { askNode } from "../client.js";
import { assign } from "../store.js";

/** @param {import("../schema.js").PreferencesJson} body the switches that change */
export const prefer = body => act(async () => assign({ preferences: await askNode("PUT /v1/preferences", { body }) }));
