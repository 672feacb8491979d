// Where vehicles are drawn, which way they point, and how each class looks from above.
import { distance, distanceToBounds } from "./features.js";
import { Glide } from "./glide.js";

/** @import { Features, RoadPoint } from "./features.js" */
/** @import { Pose } from "./glide.js" */

/**
 * @typedef {object} Vehicle
 * @property {number[]} at on the whole map
 * @property {string | number} [id] one that has an id, or is `mine`, glides and points the way it has moved
 * @property {boolean} [mine]
 * @property {string} [kind] its class
 * @property {boolean} [isRough] only its area is known, so it is drawn on the street nearest to the middle of that
 * @property {boolean} [busy]
 * @property {number} [turn] of one without an id: radians clockwise from east
 */

/** A shorter move may be the noise of a fix, and turns nothing: 10 m at the equator. */
const MIN_TURNING_MOVE = 1 / 4_000_000;
/** How far a street may be from the middle of an area: 2 km at the equator. */
const MAX_STREET_DISTANCE = 1 / 20_000;

/** @type {(body: string, dark: string) => Path2D[]} the front is up */
const shape = (body, dark) => [new Path2D(body), new Path2D(dark)];
const CAR = shape(
  "M-6.5-8q0-6 6.5-6t6.5 6v18q0 3.5-4 3.5h-5q-4 0-4-3.5z",
  "M-5-5.5q5-3 10 0l-1 4h-8zM-4 7h8l.5 3q-4.5 1.5-9 0zM-9-4.5h2.5v2H-9zM6.5-4.5H9v2H6.5z",
);
const VAN = shape(
  "M-7.5-11q0-5 5-5h5q5 0 5 5v25q0 2-2 2h-11q-2 0-2-2z",
  "M-6-10.5q6-2.5 12 0l-1 4H-5zM-4-3h1v14h-1zM3-3h1v14H3zM-5 13H5v1.5H-5zM-10-9h2.5v2H-10zM7.5-9H10v2H7.5z",
);
const MOTORBIKE = shape(
  "M0-10q3 0 3 4h3l-.5 7q0 2-2.5 3v5q-3 3-6 0V4q-2.5-1-2.5-3L-6-6h3q0-4 3-4z",
  "M-1.5-15h3v6h-3zM-1.5 9h3v6h-3zM-8-7.5H8v2H-8zM-3-.5a3 3 0 1 0 6 0 3 3 0 1 0-6 0",
);
const THREE_WHEELER = shape(
  "M-3.5-9q3.5-3 7 0L7 0v9q0 2-2 2H-5q-2 0-2-2V0z",
  "M-1.5-14h3v4h-3zM-3-6.5h6l1 3h-8zM-9.5 3H-7v7h-2.5zM7 3h2.5v7H7z",
);
const SHAPES = new Map([
  ["large", VAN],
  ["wheelchair", VAN],
  ["two-wheeler", MOTORBIKE],
  ["three-wheeler", THREE_WHEELER],
]);

export class Fleet {
  /** @type {Map<string | number, { glide: Glide, turnedAt: number[], heading?: number }>} */
  #tracks = new Map();

  /** @param {number} now */
  isMovingAt(now) {
    return [...this.#tracks.values()].some(track => track.glide.isMovingAt(now));
  }

  /**
   * @param {Vehicle[]} vehicles
   * @param {object} frame
   * @param {number} frame.now
   * @param {Features[]} frame.tiles those that are here: a download would tell the relay where a car is
   * @param {(at: number[]) => boolean} frame.isWater
   * @param {Pose} [frame.followed] takes the place of the vehicle that is `mine`
   * @returns {(Vehicle & Pose)[]}
   */
  place(vehicles, { now, tiles, isWater, followed }) {
    const before = this.#tracks;
    this.#tracks = new Map();
    return vehicles.flatMap(vehicle => {
      const { at, mine, isRough, turn = 0, id = mine ? "mine" : undefined } = vehicle;
      if (mine && followed) return { ...vehicle, ...followed };
      let pose = { x: at[0], y: at[1], heading: turn + Math.PI / 2 };
      const street = isRough && nearestStreet(tiles, at);
      if (isRough && !street && isWater(at)) return [];
      if (street) pose = street;
      if (id === undefined || isRough) return { ...vehicle, ...pose };
      let { glide, turnedAt = at, heading } = before.get(id) ?? {};
      if (distance(turnedAt, at) > MIN_TURNING_MOVE)
        [heading, turnedAt] = [Math.atan2(at[0] - turnedAt[0], turnedAt[1] - at[1]), at];
      pose.heading = heading ?? nearestStreet(tiles, turnedAt)?.heading ?? 0;
      (glide ??= new Glide(pose)).moveTo(pose);
      this.#tracks.set(id, { glide, turnedAt, heading });
      return { ...vehicle, ...glide.poseAt(now) };
    });
  }
}

/** @type {(tiles: Features[], to: number[]) => RoadPoint | null} */
function nearestStreet(tiles, to) {
  const away = (/** @type {Features} */ tile) => distanceToBounds(to, tile.bounds);
  let [nearest, limit] = [/** @type {RoadPoint | null} */ (null), MAX_STREET_DISTANCE];
  for (const tile of tiles.filter(one => away(one) < limit).sort((a, b) => away(a) - away(b))) {
    const point = away(tile) < limit && tile.roadPoint(to);
    if (point && point.distance < limit) [nearest, limit] = [point, point.distance];
  }
  return nearest;
}

/**
 * Draws it around the origin, heading up.
 * @param {CanvasRenderingContext2D} pen
 * @param {Vehicle} vehicle
 * @param {(name: string) => string} colour
 */
export function drawVehicle(pen, { kind = "", busy }, colour) {
  const [body, dark] = SHAPES.get(kind) ?? CAR;
  // The light edge shows the wheels on a dark map.
  [pen.strokeStyle, pen.lineWidth] = ["#fff", 1.5];
  pen.stroke(dark);
  pen.lineWidth = 3;
  pen.stroke(body);
  pen.fillStyle = colour(busy ? "act" : "signal");
  pen.fill(body);
  pen.fillStyle = pen.strokeStyle = colour("on-signal");
  pen.lineWidth = 1.2;
  pen.stroke(body);
  pen.fill(dark);
}
