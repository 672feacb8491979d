// What the pages about one ride share.
import { openRidePage, opened } from "../actions/record.js";
import { t } from "../say.js";
import { h } from "../view.js";

/** @param {string} rideId */
export const openReceipt = rideId => openRidePage("receipt", rideId);

/** What a page shows while it has no record. */
export const noRecord = () =>
  h("p", { role: "status" }, opened.id ? opened.problem || t("Loading…") : t("Choose a ride in your history."));

/**
 * A field of a form, whose text `readMoney` reads.
 * @type {(name: string, label: string, currency: string, attributes: object) => unknown}
 */
export const sumField = (name, label, currency, attributes) =>
  h(
    "label",
    { class: "sum-field" },
    label,
    h("input", { name, dir: "ltr", inputmode: "decimal", autocomplete: "off", placeholder: currency, ...attributes }),
  );
