// The places of a ride with stops, as a list and on the map.
import { streetAt } from "../actions/town.js";
import { icon } from "../parts.js";
import { t } from "../say.js";
import { h } from "../view.js";

/** @import { Point, WaypointJson } from "../schema.js" */

/** @param {WaypointJson} place */
export const waypointName = place => place.label || streetAt(place) || t("Point on the map");

/** @param {number} n */
export const stopCount = n => t("{n, plural, one {# stop} other {# stops}}", { n });

/**
 * @param {Point[]} stops
 * @param {Point | null | undefined} to
 * @param {number} passed stops before these
 */
export const routePins = (stops, to, passed = 0) => [
  ...stops.map((stop, at) => ({ ...stop, number: passed + at + 1 })),
  ...(to ? [{ ...to, square: true }] : []),
];

/**
 * @param {WaypointJson[]} stops
 * @param {{ passed?: number, onremove?: (at: number) => unknown }} more
 */
export const stopList = (stops, { passed = 0, onremove } = {}) =>
  h(
    "ol",
    { class: "stops", "aria-label": t("Stops") },
    stops
      .map(waypointName)
      .map((name, at) =>
        h(
          "li",
          { class: "row" },
          h("span", { class: "wide" }, t("Stop {n}: {name}", { n: passed + at + 1, name })),
          onremove &&
            h(
              "button",
              { class: "quiet", "aria-label": t("Remove {name}", { name }), onclick: () => onremove(at) },
              icon("close"),
            ),
        ),
      ),
  );
