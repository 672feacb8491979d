// Where labels could be at a zoom, and which matter most.
import { distance, distanceToBounds } from "./features.js";
import { spriteOf } from "./sprites.js";

/** @import { Features, Line, Place } from "./features.js" */
/** @import { Viewport } from "./viewport.js" */

/**
 * @typedef {object} Candidate
 * @property {string} style
 * @property {string} text
 * @property {number[]} at on the whole map; the same array in each frame
 * @property {number} rank the least is placed first
 * @property {number} [angle] of its road, radians clockwise from east
 */

/** Below this zoom a tile with every street is too small to hold a name, so the overview names the roads. */
export const STREET_NAMES_ZOOM = 14.5;
/** By class of road: the least zoom of each style. */
const MIN_ZOOMS = {
  street: [Infinity, 16, 15, 14, 12.5, 12, 12],
  number: [Infinity, Infinity, Infinity, Infinity, 12, 11, 10],
  arrow: [Infinity, 17, 16, 16, 15.5, 15.5, 15.5],
};
/** The distance of candidates along a road. */
const STEPS_PX = { street: 24, number: 60, arrow: 70 };
/** Added to the least zoom. Arrows yield to all names. */
const RANKS = { street: 1.5, number: 4.5, arrow: 10 };
/** How much of a name must lie along its road, and how far that may bend away. */
const [MIN_COVERED_SHARE, MAX_BEND_PX] = [0.6, 5];
const MIN_ROAD_PX = 28;

/** @type {WeakMap<Line, { zoom: number, candidates: Candidate[] }>} */
const known = new WeakMap();

/**
 * @param {Viewport} view
 * @param {Features[]} placeTiles
 * @param {Features[]} roadTiles
 * @returns {Candidate[]}
 */
export function candidatesIn(view, placeTiles, roadTiles) {
  const seen = view.bounds();
  const zoom = Math.round(view.zoom * 2) / 2;
  const isSeen = (/** @type {Place | Candidate} */ { at }) => distanceToBounds(at, seen) === 0;
  const places = placeTiles.flatMap(tile =>
    tile.places().filter(place => place.minZoom <= view.zoom + 0.5 && isSeen(place)),
  );
  /** @type {Candidate[]} */
  const all = places.map(place => ({ ...place, rank: place.minZoom }));
  /** @type {(style: keyof typeof MIN_ZOOMS, lines: (tile: Features) => Line[]) => void} */
  const add = (style, lines) => {
    if (zoom < Math.min(...MIN_ZOOMS[style])) return;
    for (const line of roadTiles.flatMap(lines)) {
      const { bounds, roadClass } = line;
      if (bounds[0] > seen[2] || bounds[1] > seen[3] || bounds[2] < seen[0] || bounds[3] < seen[1]) continue;
      if (zoom < MIN_ZOOMS[style][roadClass]) continue;
      let found = known.get(line);
      if (found?.zoom !== zoom) known.set(line, (found = { zoom, candidates: along(line, style, zoom) }));
      all.push(...found.candidates.filter(isSeen));
    }
  };
  add("street", tile => tile.names());
  add("number", tile => tile.numbers());
  add("arrow", tile => tile.oneWays());
  return all;
}

/**
 * The stretches of a road that are straight enough, from its middle outwards.
 * @type {(line: Line, style: keyof typeof MIN_ZOOMS, zoom: number) => Candidate[]}
 */
function along({ points, text, roadClass }, style, zoom) {
  const scale = 256 * 2 ** zoom;
  let length = 0;
  const reached = points.map((point, at) => (length += at && distance(points[at - 1], point) * scale));
  if (length < MIN_ROAD_PX) return [];
  const pointAt = (/** @type {number} */ pixels) => {
    const next = reached.findIndex(one => one > pixels);
    const share = (pixels - reached[next - 1]) / (reached[next] - reached[next - 1]);
    return points[next - 1].map((from, axis) => from + (points[next][axis] - from) * share);
  };
  const half = style === "street" ? (spriteOf(style, text).width * MIN_COVERED_SHARE) / 2 : 4;
  const candidates = [];
  for (let away = 0; away + half + 1 < length / 2; away += STEPS_PX[style]) {
    for (const middle of new Set([length / 2 - away, length / 2 + away])) {
      const [a, b] = [pointAt(middle - half), pointAt(middle + half)];
      const onChord = (/** @type {number} */ share) => a.map((from, axis) => from + (b[axis] - from) * share);
      const bendPx = (/** @type {number} */ share) =>
        distance(onChord(share), pointAt(middle + (2 * share - 1) * half)) * scale;
      if ([0.5, 0.25, 0.75].some(share => bendPx(share) > MAX_BEND_PX)) continue;
      const angle = style === "number" ? undefined : Math.atan2(b[1] - a[1], b[0] - a[0]);
      candidates.push({ style, text, at: onChord(0.5), angle, rank: MIN_ZOOMS[style][roadClass] + RANKS[style] });
    }
  }
  return candidates;
}
