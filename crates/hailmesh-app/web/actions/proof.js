// One file with all that was signed about a ride, as `hailmesh verify` reads it.
import { act, saveFile } from "../actions.js";
import { file } from "../api.js";

/** @param {import("./record.js").RideRecord} record */
export const saveProof = ({ ride, payment, details, itinerary }) =>
  act(async () => {
    /** @param {string} path */
    const part = async path => {
      const content = await file(`/v1/rides/${ride.ride_id}/${path}`);
      return btoa(String.fromCharCode(...new Uint8Array(await content.arrayBuffer())));
    };
    const proof = {
      receipt: await part("receipt"),
      change: itinerary.has_proof ? await part("change-proof") : undefined,
      correction: details.correction?.signed ? await part("correction-proof") : undefined,
      payment: payment.paid ? await part("payment-proof") : undefined,
    };
    saveFile(new Blob([JSON.stringify(proof)], { type: "application/octet-stream" }), `${ride.name ?? "ride"}.proof`);
  });
