// The map behind all screens.
import { backend } from "../backend.js";
import { TownMap } from "../map.js";

/** @import { MapJson } from "../schema.js" */

export const map = new TownMap(/** @type {HTMLCanvasElement} */ (document.getElementById("map")));
map.isInPieces = backend.isInBrowser;

/** @type {MapJson | null} */
let shownTown = null;

/** @param {MapJson | null} town the streets are read anew when it is another one */
export function useTownMap(town) {
  if (town !== shownTown) map.renew(town !== null);
  shownTown = town;
}
