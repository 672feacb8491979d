// What a driver offers, bills and is paid to.
import { callWithWarning } from "../api.js";
import { askNode } from "../client.js";
import { remember } from "../settings.js";
import { assign } from "../store.js";
import { rereadCoop } from "./coop.js";

/** @import { DriverCardJson, ProfileJson, RideJson } from "../schema.js" */

/**
 * A driver who is offline stays so.
 * @param {ProfileJson} change
 */
export async function changeOffer(change) {
  const [profile, warnings] = await callWithWarning("PUT", "/v1/offer?online=false", change);
  assign({ profile });
  if (change.tariff) assign({ notices: warnings });
  assign({ market: await askNode("GET /v1/state") });
  await rereadCoop();
}

/** @param {boolean} hidden whether offers name only a coarse cell where the shift begins */
export async function setHidesStart(hidden) {
  assign({ hidesStart: (await askNode("PUT /v1/offer/start", { body: { hidden } })).hidden });
}

/**
 * @param {RideJson} ride
 * @param {number} extra tolls and agreed additions, minor units
 */
export async function sendBill({ ride_id: id }, extra) {
  // The answer waits some seconds for the rider's signature, and the bill is on the screen before.
  remember("toll", extra ? { id, extra } : null);
  const ride = await askNode("POST /v1/rides/{id}/complete", { id, body: { extra } });
  remember("toll", extra ? { id, extra, total: ride.total?.amount } : null);
  assign({ ride });
}

export const readPayee = () => askNode("GET /v1/payee");

/** @param {DriverCardJson} change */
export const savePayee = change => askNode("PUT /v1/payee", { body: change });
