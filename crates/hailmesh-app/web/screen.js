// What a screen gives to main.js, which lays it out.

/** @import { Point } from "./schema.js" */

/**
 * @typedef {object} Screen
 * @property {unknown} [bar] the start of the top bar; the menu's button without it
 * @property {() => void} [onback] what the browser's Back does on a step of the main screen
 * @property {unknown} [chip] a short text at the end of the bar
 * @property {boolean} [mayBeAboard] keeps Emergency after the end of a ride, while two may still share the car
 * @property {unknown} [sheet] what lies over the map
 * @property {unknown} [more] the end of the sheet, which a phone shows only after a tap on the sheet's handle
 * @property {unknown} [page] what covers the map, in place of a sheet
 * @property {Record<string, unknown>} [things] cars, pins, areas, cells and the line on the map
 * @property {string} [scene] when it changes, the map shows `points` even if its user has moved it
 * @property {Point[]} [points] what the map shows
 * @property {Point & { heading: number }} [follow] in place of `points`: the map follows this car, heading up
 * @property {unknown} [overlay]
 * @property {Record<string, unknown>} [role] attributes of the sheet
 */

export {};
