// A rider's live link, by which others follow the ride.
import { act } from "../actions.js";
import { backend } from "../backend.js";
import { askNode } from "../client.js";
import { redraw } from "../store.js";
import { openAside } from "./own-ride.js";

/** @import { RideJson } from "../schema.js" */

/** A link ends with its agreement, and with a bill. */
let known = { stage: "", url: "" };

/** @param {RideJson} ride */
const stageOf = ride => `${ride.agreement} ${Boolean(ride.total)}`;

/**
 * @param {RideJson} ride
 * @returns {string} empty while the ride is not shared, and until the node has answered
 */
export function liveLink(ride) {
  if (known.stage !== stageOf(ride)) {
    const asked = (known = { stage: stageOf(ride), url: "" });
    askNode("GET /v1/rides/{id}/live-link", { id: ride.ride_id }).then(
      ({ url }) => (asked.url = url ?? "") && redraw(),
      () => {},
    );
  }
  return known.url;
}

/**
 * Opens the screen for sharing. Where no link can be made, that offers a text with a fixed place.
 * @param {RideJson} ride
 * @param {"share" | "passenger"} aside
 */
export const startSharing = (ride, aside = "share") =>
  act(async () => {
    openAside(ride, aside);
    const body = backend.isInBrowser ? { site: location.origin } : {};
    const made = await askNode("PUT /v1/rides/{id}/live-link", { id: ride.ride_id, body }).catch(() => null);
    if (made?.url) known = { stage: stageOf(ride), url: made.url };
  });

/** @param {RideJson} ride */
export const stopSharing = ride =>
  act(async () => {
    try {
      await askNode("DELETE /v1/rides/{id}/live-link", { id: ride.ride_id });
    } finally {
      known = { stage: "", url: "" };
      openAside(ride, "");
    }
  });
