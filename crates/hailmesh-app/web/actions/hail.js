// A street hail, from the scan of a sticker to the refusal of a wrong car.
import { openPage } from "../actions.js";
import { backend } from "../backend.js";
import { askNode, isRefusal } from "../client.js";
import { t } from "../say.js";
import { remember } from "../settings.js";
import { redraw, state, trip, updateRide } from "../store.js";
import { quote } from "./quotes.js";
import { takeSticker } from "./sticker.js";

/** @import { RideJson } from "../schema.js" */

/** Takes the sticker of the address, now and whenever the address changes. */
export function watchStickers() {
  addEventListener("hashchange", () => {
    // The page reads the co-op's key only when it is loaded.
    if (backend.trouble === "profile") location.reload();
    else if (takeSticker()) {
      openPage("");
      quoteAgain();
    }
  });
  takeSticker();
}

function quoteAgain() {
  trip.quotes = null;
  if (state.to) quote();
  redraw();
}

export function forgetSticker() {
  remember("sticker", null);
  quoteAgain();
}

/** @param {RideJson} ride one whose car is not that of the sticker */
export async function refuseCar({ ride_id: id }) {
  const cancel = () => askNode("POST /v1/rides/{id}/cancel", { id, query: { fee: 0 } });
  const ride = await cancel().catch(async error => {
    if (!isRefusal(error, "fee_due")) throw error;
    // A rider who has objected owes no fee.
    const text = t("Your sticker is in another car, or with another driver.");
    await askNode("POST /v1/rides/{id}/dispute", { id, body: { text } });
    return cancel();
  });
  updateRide(ride);
}
