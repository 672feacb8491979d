// Which part of the whole map a canvas shows.

/**
 * @param {number[]} vector
 * @param {number} angle radians, clockwise on the screen
 */
export function rotated([x, y], angle) {
  const [sin, cos] = [Math.sin(angle), Math.cos(angle)];
  return [x * cos - y * sin, x * sin + y * cos];
}

export class Viewport {
  /**
   * @param {object} view
   * @param {number[]} view.at a place on the whole map, 0 to 1 from its north-west corner
   * @param {number[]} view.centre the pixel at which that is
   * @param {number} view.zoom
   * @param {number} view.bearing the direction that is up, radians clockwise from north
   * @param {number} view.width
   * @param {number} view.height without what a sheet covers
   */
  constructor({ at, centre, zoom, bearing, width, height }) {
    this.at = at;
    this.centre = centre;
    this.zoom = zoom;
    this.bearing = bearing;
    this.width = width;
    this.height = height;
    /** The width of the whole map, pixels. */
    this.scale = 256 * 2 ** zoom;
  }

  /** @param {number[]} place on the whole map */
  pixelOf([x, y]) {
    const [right, down] = rotated([x - this.at[0], y - this.at[1]], -this.bearing);
    return [this.centre[0] + right * this.scale, this.centre[1] + down * this.scale];
  }

  /** West, north, east and south of all that is seen, on the whole map. */
  bounds() {
    const corners = [0, this.width].flatMap(x =>
      [0, this.height].map(y => rotated([x - this.centre[0], y - this.centre[1]], this.bearing)),
    );
    const [xs, ys] = [0, 1].map(axis => corners.map(corner => this.at[axis] + corner[axis] / this.scale));
    return [Math.min(...xs), Math.min(...ys), Math.max(...xs), Math.max(...ys)];
  }
}
