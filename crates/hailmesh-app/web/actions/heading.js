// Where a driver is going.
import { openPage } from "../actions.js";
import { askNode } from "../client.js";
import { remembered } from "../settings.js";
import { assign } from "../store.js";

/** Whether the driver wants to go offline at the goal. */
export const goesOffline = () => remembered("offline-at-goal") === true;

/** @param {{ name: string, lat: number, lon: number }} place */
export async function headFor({ name, lat, lon }) {
  const body = { to: { lat, lon, sure: true }, name, go_offline: goesOffline() };
  assign({ heading: (await askNode("PUT /v1/offer/heading", { body })).heading ?? null });
  openPage("");
}

export async function endHeading() {
  await askNode("DELETE /v1/offer/heading");
  assign({ heading: null });
}
