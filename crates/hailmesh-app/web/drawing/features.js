// The roads and places of a tile, as labels and vehicles need them. Each list is made when it is first read.

/**
 * What `GET /v1/map/squares` answers.
 * @typedef {object} TileJson
 * @property {[number, string, number[]][]} roads
 * @property {number[]} [one_way]
 * @property {[number, string][]} [numbers]
 * @property {[number, string, string, number, number][]} [labels]
 */

/**
 * Points and bounds are on the whole map, 0 to 1.
 * @typedef {{ roadClass: number, text: string, points: number[][], bounds: number[] }} Line
 * @typedef {{ minZoom: number, style: string, text: string, at: number[] }} Place
 * @typedef {import("./glide.js").Pose & { distance: number }} RoadPoint
 */

/** The width of a tile. */
export const UNITS = 4096;
/** The overview lacks the shortest pieces of a road, so ends are joined across a gap of so many units. */
const MAX_GAP_UNITS = 24;
const MAX_KEPT_ROAD_POINTS = 256;

/** @type {(a: number[], b: number[]) => number} */
export const distance = (a, b) => Math.sqrt((b[0] - a[0]) ** 2 + (b[1] - a[1]) ** 2);

/** @type {(point: number[], bounds: number[]) => number} */
export const distanceToBounds = ([x, y], [west, north, east, south]) =>
  Math.max(west - x, x - east, north - y, y - south, 0);

/** @param {number[]} steps differences from point to point, x before y */
export function pointsOf(steps) {
  const points = [];
  for (let at = 0, x = 0, y = 0; at < steps.length; at += 2) points.push([(x += steps[at]), (y += steps[at + 1])]);
  return points;
}

/**
 * @template T
 * @param {() => T} make
 */
function lazy(make) {
  /** @type {T | undefined} */
  let value;
  return () => (value ??= make());
}

export class Features {
  #tile;
  #unit;
  /** @type {Map<string, RoadPoint | null>} */
  #roadPoints = new Map();

  /**
   * @param {TileJson} tile
   * @param {{ level: number, x: number, y: number }} position
   */
  constructor(tile, { level, x, y }) {
    this.#tile = tile;
    this.#unit = 1 / 2 ** level / UNITS;
    this.bounds = [x, y, x + 1, y + 1].map(edge => edge / 2 ** level);
  }

  /** @type {() => Place[]} */
  places = lazy(() =>
    (this.#tile.labels ?? []).map(([minZoom, style, text, x, y]) => ({
      minZoom,
      style,
      text,
      at: this.#onMap([x, y]),
    })),
  );

  names = lazy(() =>
    this.#joined(
      this.#tile.roads.flatMap(([kind, name], at) => (name && kind > 0 && kind < 7 ? this.#line(at, name) : [])),
    ),
  );

  numbers = lazy(() => this.#joined((this.#tile.numbers ?? []).map(([at, number]) => this.#line(at, number))));

  oneWays = lazy(() => (this.#tile.one_way ?? []).map(at => this.#line(at, "")));

  #streets = lazy(() => this.#tile.roads.flatMap(([kind], at) => (kind > 1 && kind < 7 ? this.#line(at, "") : [])));

  /**
   * The nearest point of a street, and the street's direction there.
   * @param {number[]} to
   */
  roadPoint(to) {
    if (this.#roadPoints.size > MAX_KEPT_ROAD_POINTS) this.#roadPoints.clear();
    if (!this.#roadPoints.has(`${to}`)) this.#roadPoints.set(`${to}`, nearestOn(this.#streets(), to));
    return this.#roadPoints.get(`${to}`);
  }

  /** @param {number[]} point in units */
  #onMap([x, y]) {
    return [this.bounds[0] + x * this.#unit, this.bounds[1] + y * this.#unit];
  }

  /**
   * @param {number} index
   * @param {string} text
   */
  #line(index, text) {
    const [roadClass = 0, , steps = []] = this.#tile.roads[index] ?? [];
    return lineOf(
      roadClass,
      text,
      pointsOf(steps).map(point => this.#onMap(point)),
    );
  }

  /**
   * A street comes in many pieces, most of them shorter than its name.
   * @param {Line[]} lines
   */
  #joined(lines) {
    /** @type {Map<string, Line[]>} */
    const byText = new Map();
    for (const line of lines.filter(one => one.points.length > 1))
      byText.get(line.text)?.push(line) ?? byText.set(line.text, [line]);
    const joined = [];
    for (const [text, pieces] of byText) {
      const roadClass = Math.max(...pieces.map(piece => piece.roadClass));
      const rest = new Set(pieces.map(piece => piece.points));
      for (const points of rest) {
        rest.delete(points);
        extend(points, rest, MAX_GAP_UNITS * this.#unit);
        extend(points.reverse(), rest, MAX_GAP_UNITS * this.#unit);
        joined.push(lineOf(roadClass, text, points));
      }
    }
    return joined;
  }
}

/** @type {(roadClass: number, text: string, points: number[][]) => Line} */
function lineOf(roadClass, text, points) {
  const [xs, ys] = [0, 1].map(axis => points.map(point => point[axis]));
  return { roadClass, text, points, bounds: [Math.min(...xs), Math.min(...ys), Math.max(...xs), Math.max(...ys)] };
}

/**
 * Moves the pieces that continue a line to its end. One that leads back is the other carriageway.
 * @param {number[][]} points
 * @param {Set<number[][]>} pieces
 * @param {number} maxGap
 */
function extend(points, pieces, maxGap) {
  for (let count = 0; count < points.length;) {
    count = points.length;
    const [before, end] = points.slice(-2);
    for (const piece of pieces) {
      if (distance(end, piece[piece.length - 1]) < Math.min(maxGap, distance(end, piece[0]))) piece.reverse();
      const [a, b] = piece;
      const leadsOn = (b[0] - a[0]) * (end[0] - before[0]) + (b[1] - a[1]) * (end[1] - before[1]) > 0;
      if (!leadsOn || distance(end, a) > maxGap) continue;
      points.push(...piece);
      pieces.delete(piece);
      break;
    }
  }
}

/** @type {(lines: Line[], to: number[]) => RoadPoint | null} */
function nearestOn(lines, to) {
  /** @type {RoadPoint | null} */
  let nearest = null;
  for (const { points, bounds } of lines) {
    if (nearest && distanceToBounds(to, bounds) > nearest.distance) continue;
    for (let at = 1; at < points.length; at++) {
      const [a, b] = [points[at - 1], points[at]];
      const [dx, dy] = [b[0] - a[0], b[1] - a[1]];
      const share = Math.min(1, Math.max(0, ((to[0] - a[0]) * dx + (to[1] - a[1]) * dy) / (dx * dx + dy * dy) || 0));
      const [x, y] = [a[0] + share * dx, a[1] + share * dy];
      const away = distance([x, y], to);
      if (!nearest || away < nearest.distance) nearest = { x, y, heading: Math.atan2(dx, -dy), distance: away };
    }
  }
  return nearest;
}
