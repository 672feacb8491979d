// A place that is chosen by moving the map under a pin.
import { act, mapMiddle, nameOf } from "../main.js";
import { back, heading, icon } from "../parts.js";
import { t } from "../say.js";
import { h } from "../view.js";
import { pick, question, settle } from "./places.js";
import { around, known } from "./trip.js";

/**
 * @param {import("./trip.js").Question} what
 * @returns {import("../screen.js").Screen}
 */
export function pickScreen(what) {
  const use = () =>
    act(async () => {
      const at = mapMiddle();
      const street = await nameOf(at);
      await settle(what, { ...at, name: street === t("here") ? t("Point on the map") : street });
    });
  return {
    bar: back(() => pick("")),
    things: around(),
    overlay: h("span", { key: "pin", class: "pin", "aria-hidden": "true" }, icon("pin")),
    sheet: [
      heading(`pick ${what}`, what === "to" ? t("Choose on the map") : question(what)),
      h("p", { class: "soft" }, t("Move the map until the pin is right.")),
      h("button", { class: "main", disabled: known().busy, onclick: use }, t("Use this place")),
    ],
  };
}
