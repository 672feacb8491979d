// Changes what a driver offers.
import { call, callWithWarning } from "../api.js";
import { rereadCoop } from "../coop/known.js";
import { known } from "./known.js";

/**
 * A driver who is offline stays so.
 * @param {Record<string, unknown>} change
 */
export async function changeOffer(change) {
  const state = known();
  const [profile, warning] = await callWithWarning("PUT", "/v1/offer?online=false", change);
  state.profile = profile;
  if (change.tariff) state.notices = warning ? [warning] : [];
  state.market = await call("GET", "/v1/state");
  await rereadCoop();
}
