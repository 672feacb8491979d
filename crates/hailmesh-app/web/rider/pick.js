// A place that is chosen by moving the map under a pin.
import { act } from "../actions.js";
import { pick, settle } from "../actions/places.js";
import { placeAt } from "../actions/town.js";
import { back, heading, icon } from "../parts.js";
import { t } from "../say.js";
import { map } from "../shell/town-map.js";
import { state } from "../store.js";
import { h } from "../view.js";
import { carsAround, question } from "./pieces.js";

/** @import { Screen } from "../screen.js" */
/** @import { PlacePurpose } from "../store.js" */

/**
 * @param {PlacePurpose} what
 * @returns {Screen}
 */
export function pickScreen(what) {
  const use = () =>
    act(async () => {
      await settle(what, await placeAt(map.middle(), t("Point on the map")));
    });
  const onback = () => pick("");
  return {
    bar: back(onback),
    onback,
    things: carsAround(),
    overlay: h("span", { key: "pin", class: "pin", "aria-hidden": "true" }, icon("pin")),
    sheet: [
      heading(`pick ${what}`, what === "to" ? t("Choose on the map") : question(what)),
      h("p", { class: "soft" }, t("Move the map until the pin is right.")),
      h("button", { class: "main", disabled: state.busy, onclick: use }, t("Use this place")),
    ],
  };
}
