// Smooth movement between positions that come seconds apart.

/**
 * A place on the whole map, 0 to 1 from its north-west corner, and a heading in radians clockwise from north.
 * @typedef {{ x: number, y: number, heading: number }} Pose
 */

/** A move lasts as long as the wait for it did, but no longer than this. */
const MAX_MOVE_MS = 1_500;
const MAX_TURN_MS = 700;
/** A longer move is shown at once: 1 km at the equator. */
const MAX_MOVE = 1 / 40_000;

const reducedMotion = matchMedia("(prefers-reduced-motion: reduce)");

export class Glide {
  #from;
  #startedAt = performance.now();
  #durationMs = 0;

  /** @param {Pose} pose */
  constructor(pose) {
    this.#from = this.target = pose;
  }

  /** @param {Pose} target */
  moveTo(target) {
    const { x, y, heading } = this.target;
    if (target.x === x && target.y === y && target.heading === heading) return;
    const now = performance.now();
    const isJump = reducedMotion.matches || Math.hypot(target.x - x, target.y - y) > MAX_MOVE;
    this.#from = this.poseAt(now);
    this.#durationMs = isJump ? 0 : Math.min(now - this.#startedAt, MAX_MOVE_MS);
    [this.target, this.#startedAt] = [target, now];
  }

  /** @param {number} now */
  isMovingAt(now) {
    return now < this.#startedAt + this.#durationMs && this.#durationMs > 0;
  }

  /**
   * @param {number} now by `performance.now()`
   * @returns {Pose}
   */
  poseAt(now) {
    if (!this.isMovingAt(now)) return this.target;
    const [from, to, elapsedMs] = [this.#from, this.target, Math.max(0, now - this.#startedAt)];
    const moved = elapsedMs / this.#durationMs;
    const turned = Math.min(1, Math.max(moved, elapsedMs / MAX_TURN_MS));
    const shorterTurn = Math.atan2(Math.sin(to.heading - from.heading), Math.cos(to.heading - from.heading));
    return {
      x: from.x + (to.x - from.x) * moved,
      y: from.y + (to.y - from.y) * moved,
      heading: from.heading + shorterTurn * turned,
    };
  }
}
