// What the pages about one ride share.
import { openRidePage, opened } from "../actions/record.js";
import { t } from "../say.js";
import { h } from "../view.js";

/** @param {string} rideId */
export const openReceipt = rideId => openRidePage("receipt", rideId);

/** What a page shows while it has no record. */
export const noRecord = () =>
  h("p", { role: "status" }, opened.id ? opened.problem || t("Loading…") : t("Choose a ride in your history."));
