// A route as a line that is measured in metres from its start.
import { bearing, metres, offset } from "../distance.js";

/** @import { Point, RouteJson } from "../schema.js" */

/**
 * @typedef {NonNullable<RouteJson["steps"]>[number]} Step
 * @typedef {Step & { atM: number }} Manoeuvre
 * @typedef {{ from: Point, to: Point, atM: number, lengthM: number, heading: number }} Segment
 * @typedef {Point & { atM: number, awayM: number, heading: number }} Projection the point of a segment that is nearest to a place
 */

/** The drawn vehicle glides behind its fix, so the line begins up to this far before that. */
const TRAIL_M = 20;

export class Course {
  /** @type {Segment[]} */
  #segments = [];
  /** @type {Manoeuvre[]} */
  #steps = [];
  lengthM = 0;

  /** @param {Step[]} steps */
  constructor(steps) {
    for (const step of steps) {
      this.#steps.push({ ...step, atM: this.lengthM });
      const points = step.geometry.coordinates.map(([lon, lat]) => ({ lat, lon }));
      for (const [index, to] of points.slice(1).entries()) {
        const [from, lengthM] = [points[index], metres(points[index], to)];
        if (lengthM) this.#segments.push({ from, to, atM: this.lengthM, lengthM, heading: bearing(from, to) });
        this.lengthM += lengthM;
      }
    }
    /** Those that ask something of a driver. The last is the arrival. */
    this.manoeuvres = this.#steps.filter(step => !["depart", "new name"].includes(step.maneuver.type));
  }

  /**
   * @param {Point} place
   * @param {number} fromM
   * @param {number} untilM
   * @returns {Projection[]} one for each segment of that part
   */
  project(place, fromM, untilM) {
    const part = this.#segments.filter(one => one.atM + one.lengthM >= fromM && one.atM <= untilM);
    return part.map(({ from, to, atM, lengthM, heading }) => {
      const [[east, north], [x, y]] = [offset(from, to), offset(from, place)];
      const alongM = Math.min(Math.max((x * east + y * north) / lengthM, 0, fromM - atM), lengthM, untilM - atM);
      const share = alongM / lengthM;
      const point = { lat: from.lat + (to.lat - from.lat) * share, lon: from.lon + (to.lon - from.lon) * share };
      return { ...point, atM: atM + alongM, awayM: metres(point, place), heading };
    });
  }

  /** @param {number} atM */
  lineFrom(atM) {
    const rest = this.#segments.filter(one => one.atM + one.lengthM >= atM);
    if (!rest.length) return [];
    const startM = Math.max(rest[0].atM, atM - TRAIL_M);
    return [...this.project(rest[0].from, startM, startM).slice(-1), ...rest.map(one => one.to)];
  }

  /** @param {number} atM */
  msFrom(atM) {
    const shareLeft = (/** @type {Manoeuvre} */ step) =>
      Math.min(1, Math.max(0, 1 - (atM - step.atM) / (step.distance || 1)));
    return this.#steps.reduce((sum, step) => sum + step.duration * 1_000 * shareLeft(step), 0);
  }
}
