// Chooses the labels that fit on the screen without overlap, and draws them.
import { distance } from "./features.js";
import { spriteOf } from "./sprites.js";

/** @import { Candidate } from "./candidates.js" */
/** @import { Viewport } from "./viewport.js" */

/** @typedef {Candidate & { box: Box }} Label */

/** The free space around a label. */
const MARGINS_PX = { arrow: 2, street: 4, other: 9 };
/** The least distance of two labels that say the same. */
const REPEAT_PX = { arrow: 30, other: 240 };
/** A label of the last frame ranks higher by so much, so that labels do not flicker while the map moves. */
const SHOWN_RANK_BONUS = 0.9;
/** A town's name may move up or down so far, to make room for a pin or a vehicle. */
const SHIFTS_PX = [0, -24, 24, -36, 36];
const SETTLEMENTS = ["city", "town", "village", "district"];
const [ROUTE_STEP_PX, ROUTE_WIDTH_PX] = [8, 4];

/** A rectangle on the screen, turned around its middle. */
export class Box {
  /**
   * @param {number[]} middle
   * @param {number} width
   * @param {number} height
   */
  constructor([x, y], width, height, angle = 0) {
    this.x = x;
    this.y = y;
    this.width = width;
    this.height = height;
    this.cos = Math.cos(angle);
    this.sin = Math.sin(angle);
  }

  /**
   * How far it reaches from its middle along a unit vector.
   * @param {number} dx
   * @param {number} dy
   */
  reach(dx, dy) {
    const { width, height, cos, sin } = this;
    return (width * Math.abs(cos * dx + sin * dy) + height * Math.abs(cos * dy - sin * dx)) / 2;
  }

  /**
   * By the separating axis theorem.
   * @param {Box} other
   * @param {number} margin
   */
  touches(other, margin) {
    /** @type {(dx: number, dy: number) => boolean} */
    const meets = (dx, dy) =>
      Math.abs((other.x - this.x) * dx + (other.y - this.y) * dy) < this.reach(dx, dy) + other.reach(dx, dy) + margin;
    return (
      meets(-this.sin, this.cos) &&
      meets(this.cos, this.sin) &&
      meets(-other.sin, other.cos) &&
      meets(other.cos, other.sin)
    );
  }
}

/**
 * @param {Candidate[]} candidates
 * @param {Viewport} view
 * @param {object} screen
 * @param {number[]} screen.room left, top, right and bottom of the space for labels
 * @param {Box[]} screen.markers
 * @param {number[][]} screen.route in pixels; only the names of towns and districts may cover it
 * @param {Label[]} screen.before the labels of the last frame
 * @returns {Label[]}
 */
export function placeLabels(candidates, view, { room: [left, top, right, bottom], markers, route, before }) {
  const shown = new Set(before.map(label => label.at));
  const rank = (/** @type {Candidate} */ one) => one.rank - (shown.has(one.at) ? SHOWN_RANK_BONUS : 0);
  const room = new Box([(left + right) / 2, (top + bottom) / 2], right - left, bottom - top);
  const withRoute = [...markers, ...boxesAlong(route).filter(box => box.touches(room, 0))];
  /** @type {Label[]} */
  const labels = [];
  for (const candidate of candidates.sort((a, b) => rank(a) - rank(b))) {
    const { style, text, at } = candidate;
    const [x, y] = view.pixelOf(at);
    if (x < left || x > right || y < top || y > bottom) continue;
    const repeatPx = REPEAT_PX[style === "arrow" ? style : "other"];
    if (labels.some(other => other.text === text && distance([x, y], [other.box.x, other.box.y]) < repeatPx)) continue;
    let angle = candidate.angle === undefined ? 0 : candidate.angle - view.bearing;
    if (style !== "arrow" && Math.cos(angle) < 0) angle += Math.PI;
    const { width, height, drop } = spriteOf(style, text);
    const [shifts, obstacles] = SETTLEMENTS.includes(style) ? [SHIFTS_PX, markers] : [[drop], withRoute];
    const boxes = shifts.map(shift => new Box([x, y + shift], width, height, angle));
    const box = boxes.find(one => !obstacles.some(other => one.touches(other, 0)));
    if (
      !box ||
      Math.min(x - left, right - x) < box.reach(1, 0) ||
      Math.min(box.y - top, bottom - box.y) < box.reach(0, 1)
    )
      continue;
    if (!labels.some(other => box.touches(other.box, Math.min(marginOf(style), marginOf(other.style)))))
      labels.push({ ...candidate, box });
  }
  return labels;
}

/** @param {string} style */
const marginOf = style => MARGINS_PX[style === "arrow" || style === "street" ? style : "other"];

/** @param {number[][]} line */
function boxesAlong(line) {
  const boxes = [];
  let a = line[0];
  for (const b of line) {
    if (distance(a, b) < ROUTE_STEP_PX) continue;
    const angle = Math.atan2(b[1] - a[1], b[0] - a[0]);
    boxes.push(new Box([(a[0] + b[0]) / 2, (a[1] + b[1]) / 2], distance(a, b), ROUTE_WIDTH_PX, angle));
    a = b;
  }
  return boxes;
}

/**
 * @param {CanvasRenderingContext2D} pen
 * @param {Label[]} labels
 * @param {number} ratio device pixels of a CSS pixel
 * @param {(name: string) => string} colour
 */
export function drawLabels(pen, labels, ratio, colour) {
  pen.save();
  for (const { style, text, box } of labels) {
    const image = spriteOf(style, text).image(ratio, colour);
    // On whole pixels, level text stays sharp.
    pen.setTransform(box.cos, box.sin, -box.sin, box.cos, Math.round(box.x * ratio), Math.round(box.y * ratio));
    pen.drawImage(image, -(image.width >> 1), -(image.height >> 1));
  }
  pen.restore();
}
