// The page about the town's map: what it is for, and how to get one.
import { act, openPage } from "../actions.js";
import { importMap } from "../actions/town.js";
import { backend } from "../backend.js";
import { withCommands } from "../marks.js";
import { heading, item } from "../parts.js";
import { t } from "../say.js";
import { redraw, state } from "../store.js";
import { h } from "../view.js";
import { toStart } from "./bar.js";

/** @import { Screen } from "../screen.js" */

/** How the last import stands. */
const upload = { isUnderWay: false, isFitDropped: false };

/** @param {HTMLInputElement} input */
const importChosen = input =>
  act(async () => {
    const extract = input.files?.[0];
    if (!extract) return;
    upload.isUnderWay = true;
    redraw();
    try {
      upload.isFitDropped = Boolean((await importMap(extract)).is_fit_dropped);
    } finally {
      upload.isUnderWay = false;
      input.value = "";
    }
  });

function status() {
  if (upload.isUnderWay) return t("Reading the file. A large town takes some minutes.");
  if (!state.town)
    return t("Without a map, the app shows no streets, finds no names, and prices rides by the straight line.");
  return t("{n, plural, one {# place} other {# places}} can be found by name.", { n: state.town.places });
}

/** Leads to this page from a first screen, while the node has no map. */
export function missingMapItem() {
  if (state.town || backend.isInBrowser) return null;
  const why = t("With it you find streets by name. What you look for stays on this device.");
  return item("pin", t("Add the map of your town"), why, () => openPage("map"), null).children;
}

/** @returns {Screen} */
export function mapScreen() {
  const onchange = (/** @type {{ target: HTMLInputElement }} */ event) => importChosen(event.target);
  return {
    bar: toStart(),
    page: [
      heading("map", t("Map of your town")),
      h("p", { role: "status" }, status()),
      h(
        "div",
        { class: "alerts" },
        upload.isFitDropped &&
          h(
            "p",
            { class: "alert", role: "alert" },
            withCommands(
              t(
                "The driving times of your recorded trips do not suit the new map. `hailmesh map import --trips` fits them again.",
              ),
            ),
          ),
      ),
      h(
        "section",
        { class: "card" },
        h(
          "ol",
          { class: "stack steps" },
          h("li", null, t("Download your town from extract.bbbike.org or download.geofabrik.de, as a .osm.pbf file.")),
          h("li", null, t("Choose that file here. It stays on this machine.")),
        ),
        h(
          "label",
          { class: "button" },
          t("Choose a file"),
          h("input", { type: "file", accept: ".pbf,.osm", class: "hidden", disabled: state.busy, onchange }),
        ),
      ),
      !state.town && h("p", { class: "soft" }, withCommands(t("To try Hailmesh without a map, run `hailmesh demo`."))),
    ],
  };
}
