// The map: streets that the node has on its disk, and the cars and places of a screen on top. Without a
// map of the town the ground is plain, and all else works.
import { call } from "./api.js";
import { STREET_NAMES_ZOOM, candidatesIn } from "./drawing/candidates.js";
import { Features, UNITS, pointsOf } from "./drawing/features.js";
import { Glide } from "./drawing/glide.js";
import { Box, drawLabels, placeLabels } from "./drawing/labels.js";
import { Fleet, drawVehicle } from "./drawing/vehicles.js";
import { Viewport, rotated } from "./drawing/viewport.js";

/** Levels of the squares that a node has. */
const [FAR, CLOSE] = [11, 14];
/** Width of a painted tile, CSS pixels at its own zoom, and how many are kept beside those that are seen. */
const TILE = 512;
const TILES = 12;
/** After painting tiles for so long, the page gets as much time for its user, ms. */
const PAINT_BUDGET_MS = 20;
/** How far the map shows behind the round corners of a sheet, pixels. */
const SHEET_CORNER_PX = 32;
/** The height of the credit at the foot of the map, and the space that labels leave for a pin or a vehicle. */
const [CREDIT_PX, MARKER_PX] = [16, 28];
/** After this time a square that did not come is asked for again, ms. */
const AGAIN = 5_000;
/** Units of the whole map in which a made-up city is drawn: pixels at zoom 14. */
const CITY = 256 * 2 ** 14;
const ZOOM = [10, 18.5];
/** Below this zoom the cars of others are dots. */
const DOTS_ZOOM = 13;
const FOLLOW_ZOOM = 17;
/** How far down the free space a followed car is. */
const FOLLOW_HEIGHT = 0.75;
/** A map that a person has moved follows the car again after this time. */
const FOLLOW_PAUSE_MS = 5_000;
/** Between the frames of a movement the page rests so many times as long as a frame took, and at least so long. */
const [REST_FACTOR, MIN_REST_MS] = [3, 20];
/** Width of each class of road at zoom 16, pixels: paths, service, streets, … motorways, railways. */
const WIDTH = [1.5, 4, 7, 8.5, 10, 11, 12, 1.5];

/** Where a point is on the whole map, 0 to 1. */
const spot = ({ lat, lon }) => [
  (lon + 180) / 360,
  (1 - Math.asinh(Math.tan((lat * Math.PI) / 180)) / Math.PI) / 2,
];

export class TownMap {
  /** Cars, pins, areas and a line, as the screen says; all have `lat` and `lon`. */
  things = { cars: [], pins: [], areas: [], line: [] };
  /** Streets of a made-up city, from `streets()`. */
  streets = null;
  /** Maps that always show the same part. */
  twins = [];
  hasTown = false;
  /** Whether the node downloads squares when they are asked for. */
  isInPieces = false;
  /** Whether a person has chosen what is seen. */
  wasMoved = false;
  /** Free space at the edges that a sheet does not cover, pixels. A negative `left` is at the right edge. */
  free = { top: 0, left: 0, bottom: 0 };
  /** What the last frame showed. */
  view = null;
  labels = [];
  vehicles = [];
  #fleet = new Fleet();
  #at = [0.5, 0.4];
  #zoom = 15;
  #bearing = 0;
  #followed = null;
  #followPause = null;
  #nextFrame = null;
  #squares = new Map();
  #tiles = new Map();
  #ground = { seen: "", canvas: document.createElement("canvas") };
  #asked = false;
  #isPaused = false;
  /** The places for which a node in this browser downloads squares, as a query. */
  #focus = "";

  /** @param {HTMLCanvasElement} canvas */
  constructor(canvas) {
    this.canvas = canvas;
    this.#follow();
    new ResizeObserver(() => this.draw()).observe(canvas);
    matchMedia("(prefers-color-scheme: dark)").addEventListener("change", () => {
      this.#tiles.clear();
      this.draw();
    });
  }

  /** The map of the town is new. */
  renew(hasTown) {
    this.hasTown = hasTown;
    this.#squares.clear();
    this.#tiles.clear();
    this.draw();
  }

  /** The point under the pin in the middle of the free space. */
  middle() {
    const [x, y] = this.#at;
    return { lat: (Math.atan(Math.sinh(Math.PI * (1 - 2 * y))) * 180) / Math.PI, lon: x * 360 - 180 };
  }

  /**
   * Keeps a car in view, heading up. `null` ends that.
   * @param {{ lat: number, lon: number, heading?: number | null } | null} position degrees clockwise from north
   */
  follow(position) {
    if (position) {
      const [x, y] = spot(position);
      const heading = Number.isFinite(position.heading) ? (position.heading * Math.PI) / 180 : (this.#followed?.target.heading ?? 0);
      (this.#followed ??= new Glide({ x, y, heading })).moveTo({ x, y, heading });
    } else if (this.#followed) {
      [this.#followed, this.#bearing] = [null, 0];
      this.#endFollowPause();
    }
    this.draw();
  }

  #endFollowPause() {
    clearTimeout(this.#followPause);
    [this.#followPause, this.wasMoved] = [null, false];
    this.draw();
  }

  /** Shows all these points beside the sheet. */
  show(points) {
    if (!points.length || this.#followed) return;
    const all = points.map(spot);
    const [xs, ys] = [all.map(one => one[0]), all.map(one => one[1])];
    const [wide, high] = [Math.max(...xs) - Math.min(...xs), Math.max(...ys) - Math.min(...ys)];
    const { width, height } = this.canvas.getBoundingClientRect();
    const room = [width - Math.abs(this.free.left) - 80, height - this.free.top - this.free.bottom - 80];
    const scale = Math.min(Math.max(room[0], 80) / wide, Math.max(room[1], 30) / high);
    this.#at = [(Math.max(...xs) + Math.min(...xs)) / 2, (Math.max(...ys) + Math.min(...ys)) / 2];
    this.#zoom = Math.min(16, Math.max(ZOOM[0], Math.log2(scale / 256)));
    this.draw();
  }

  /** Draws with the next frame, however often it is asked for. */
  draw() {
    if (this.#asked) return;
    this.#asked = true;
    requestAnimationFrame(() => {
      this.#asked = false;
      this.#paint();
    });
  }

  get #scale() {
    return 256 * 2 ** this.#zoom;
  }

  #move(dx, dy) {
    [dx, dy] = rotated([dx, dy], this.#bearing);
    this.#look([this.#at[0] + dx / this.#scale, this.#at[1] + dy / this.#scale], this.#zoom);
  }

  #zoomBy(steps) {
    this.#look(this.#at, Math.min(ZOOM[1], Math.max(ZOOM[0], this.#zoom + steps)));
  }

  #look(at, zoom) {
    this.wasMoved = true;
    clearTimeout(this.#followPause);
    if (this.#followed) this.#followPause = setTimeout(() => this.#endFollowPause(), FOLLOW_PAUSE_MS);
    for (const map of [this, ...this.twins]) {
      [map.#at, map.#zoom] = [at, zoom];
      map.draw();
    }
  }

  /** Fingers, mouse and keys. */
  #follow() {
    const { canvas } = this;
    const fingers = new Map();
    canvas.onpointerdown = event => {
      canvas.setPointerCapture(event.pointerId);
      fingers.set(event.pointerId, [event.clientX, event.clientY]);
    };
    canvas.onpointermove = event => {
      const before = fingers.get(event.pointerId);
      if (!before) return;
      const now = [event.clientX, event.clientY];
      const other = [...fingers].find(([id]) => id !== event.pointerId)?.[1];
      if (other) {
        const apart = at => Math.max(20, Math.hypot(at[0] - other[0], at[1] - other[1]));
        this.#zoomBy(Math.log2(apart(now) / apart(before)));
      }
      const share = other ? 0.5 : 1;
      this.#move((before[0] - now[0]) * share, (before[1] - now[1]) * share);
      fingers.set(event.pointerId, now);
    };
    canvas.onpointerup = canvas.onpointercancel = event => fingers.delete(event.pointerId);
    canvas.onwheel = event => {
      event.preventDefault();
      this.#zoomBy(-event.deltaY / 300);
    };
    canvas.onkeydown = event => {
      const steps = { ArrowLeft: [-80, 0], ArrowRight: [80, 0], ArrowUp: [0, -80], ArrowDown: [0, 80] };
      if (steps[event.key]) this.#move(...steps[event.key]);
      else if (event.key === "+" || event.key === "-") this.#zoomBy(event.key === "+" ? 0.5 : -0.5);
      else return;
      event.preventDefault();
    };
  }

  #paint() {
    const { canvas, free } = this;
    const { width, height } = canvas.getBoundingClientRect();
    const ratio = devicePixelRatio || 1;
    if (canvas.width !== Math.round(width * ratio) || canvas.height !== Math.round(height * ratio)) {
      canvas.width = Math.round(width * ratio);
      canvas.height = Math.round(height * ratio);
    }
    const pen = canvas.getContext("2d");
    const css = getComputedStyle(document.documentElement);
    const colours = {};
    const colour = name => (colours[name] ??= css.getPropertyValue(`--${name}`).trim());
    const centre = [(width + free.left) / 2, (height + free.top - free.bottom) / 2];
    const now = performance.now();
    const followed = this.#followed?.poseAt(now);
    if (followed) centre[1] = free.top + (height - free.top - free.bottom) * FOLLOW_HEIGHT;
    if (followed && !this.#followPause) [this.#at, this.#zoom, this.#bearing] = [[followed.x, followed.y], FOLLOW_ZOOM, followed.heading];
    const seenHeight = height - Math.max(0, free.bottom - SHEET_CORNER_PX);
    const view = new Viewport({ at: this.#at, centre, zoom: this.#zoom, bearing: this.#bearing, width, height: seenHeight });
    this.view = view;
    const place = point => view.pixelOf(spot(point));
    pen.setTransform(ratio, 0, 0, ratio, 0, 0);
    pen.fillStyle = colour("map-land");
    pen.fillRect(0, 0, width, height);
    const candidates = this.hasTown ? this.#town(pen, view, ratio, colour) : [];
    if (this.streets) pen.drawImage(this.#painted(width, height, centre, ratio, colour), 0, 0, width, height);
    const tiles = [...this.#squares.values()].flatMap(one => one.data?.features ?? []);
    const cars = this.things.cars.map(car => ({ ...car, at: spot(car) }));
    this.vehicles = this.#fleet.place(cars, { now, tiles, followed, isWater: at => this.#isWater(pen, at) });
    const captions = this.#things(pen, place, colour);
    this.#placeLabels(candidates, captions, place, height);
    drawLabels(pen, this.labels, ratio, colour);
    this.#markers(pen, place, colour);
    if (this.#followed?.isMovingAt(now) || this.#fleet.isMovingAt(now)) this.#animate(now);
  }

  #isWater(pen, at) {
    return [CLOSE, FAR].some(level => {
      const [x, y] = at.map(share => share * 2 ** level);
      const water = this.#squares.get(`${level}/${Math.floor(x)}/${Math.floor(y)}`)?.data?.areas.water;
      const point = pen.getTransform().transformPoint({ x: (x % 1) * UNITS, y: (y % 1) * UNITS });
      return water && pen.isPointInPath(water, point.x, point.y, "evenodd");
    });
  }

  /** Labels make no room for the traffic of a simulated city, or they would flicker. */
  #placeLabels(candidates, captions, place, height) {
    const { view, free, things } = this;
    const vehicles = this.vehicles.filter(car => car.mine || (car.isRough && view.zoom >= DOTS_ZOOM)).map(car => view.pixelOf([car.x, car.y]));
    const pins = things.pins.filter(pin => !pin.small).map(place);
    this.labels = placeLabels(candidates, view, {
      room: [Math.max(0, free.left), free.top, view.width + Math.min(0, free.left), height - free.bottom - CREDIT_PX],
      markers: [...captions, ...[...vehicles, ...pins].map(at => new Box(at, MARKER_PX, MARKER_PX))],
      route: things.isRoute ? things.line.map(place) : [],
      before: this.labels,
    });
  }

  /** The first timer runs once the browser has rendered the frame, which takes longer than the calls to the pen. */
  #animate(began) {
    clearTimeout(this.#nextFrame);
    this.#nextFrame = setTimeout(() => {
      this.#nextFrame = setTimeout(() => this.draw(), Math.max(MIN_REST_MS, (performance.now() - began) * REST_FACTOR));
    });
  }

  /** The streets of a made-up city. They are painted again only if something else is seen of them. */
  #painted(width, height, centre, ratio, colour) {
    const { seen, canvas } = this.#ground;
    const now = [width, height, ratio, ...centre, ...this.#at, this.#zoom, colour("map-road")].join();
    if (seen === now) return canvas;
    this.#ground.seen = now;
    [canvas.width, canvas.height] = [width * ratio, height * ratio];
    const pen = canvas.getContext("2d");
    const { path, from } = this.streets;
    const unit = (this.#scale / CITY) * ratio;
    const shift = n => centre[n] * ratio + (from[n] - this.#at[n]) * this.#scale * ratio;
    pen.setTransform(unit, 0, 0, unit, shift(0), shift(1));
    const wide = WIDTH[2] * 2 ** ((this.#zoom - 16) * 0.7) * ratio;
    for (const [name, more] of [["map-edge", 2 * ratio], ["map-road", 0]]) {
      pen.strokeStyle = colour(name);
      pen.lineWidth = (wide + more) / unit;
      pen.stroke(path);
    }
    return canvas;
  }

  /** The painted tiles that can be seen. Returns the labels that they may have. */
  #town(pen, view, ratio, colour) {
    const level = Math.min(17, Math.round(this.#zoom) - 1);
    const size = this.#scale / 2 ** level;
    const origin = [-this.#at[0] * this.#scale, -this.#at[1] * this.#scale];
    const began = performance.now();
    const [west, north, east, south] = view.bounds().map(edge => Math.floor(edge * 2 ** level));
    const [seen, overview] = [new Set(), new Set()];
    if (this.isInPieces) this.#refocus();
    pen.save();
    pen.translate(...view.centre);
    pen.rotate(-view.bearing);
    for (let x = west; x <= east; x++) {
      for (let y = north; y <= south; y++) {
        const squares = this.#under(level, x, y);
        const isNew = !this.#tiles.has(`${level}/${x}/${y}`);
        if (squares.every(one => one.data) && !(isNew && this.#isPaused)) {
          const tile = this.#tile(level, x, y, squares, ratio, colour);
          pen.drawImage(tile, origin[0] + x * size, origin[1] + y * size, size + 0.5, size + 0.5);
          if (isNew) this.#pauseAfter(performance.now() - began);
        }
        for (const one of squares) seen.add(one);
        if (level > FAR && this.#zoom < STREET_NAMES_ZOOM) overview.add(this.#square(FAR, x >> (level - FAR), y >> (level - FAR)));
      }
    }
    pen.restore();
    const kept = (east - west + 1) * (south - north + 1) + TILES;
    for (const key of [...this.#tiles.keys()].slice(0, -kept)) this.#tiles.delete(key);
    const features = squares => [...squares].flatMap(one => one.data?.features ?? []);
    return candidatesIn(view, features(seen), features(overview.size ? overview : seen));
  }

  /** @param {number} spentMs */
  #pauseAfter(spentMs) {
    if (spentMs < PAINT_BUDGET_MS) return;
    this.#isPaused = true;
    setTimeout(() => {
      this.#isPaused = false;
      this.draw();
    }, spentMs);
  }

  /** The edges of the screen would tell the relay more than the ends of a trip, or the middle. */
  #refocus() {
    const { pins, line } = this.things;
    const shown = (!this.wasMoved && [pins, line].find(all => all.length > 1)) || [this.middle()];
    const [from, to] = [shown[0], shown.at(-1)].map(({ lat, lon }) => `${lat.toFixed(5)},${lon.toFixed(5)}`);
    this.#focus = `?from=${from}&to=${to}`;
  }

  /** The squares of the node that a tile shows. */
  #under(level, x, y) {
    const source = level >= 12 ? CLOSE : FAR;
    const [from, count] =
      level >= source ? [n => n >> (level - source), 1] : [n => n << (source - level), 2 ** (source - level)];
    const all = [];
    for (let i = 0; i < count; i++)
      for (let j = 0; j < count; j++) all.push(this.#square(source, from(x) + i, from(y) + j));
    // The overview stands in for what is not downloaded.
    if (source === CLOSE && all.some(one => one.isDeferred))
      all.unshift(this.#square(FAR, x >> (level - FAR), y >> (level - FAR)));
    return all;
  }

  #square(level, x, y) {
    const key = `${level}/${x}/${y}`;
    let square = this.#squares.get(key);
    if (!square) {
      square = { level, x, y, data: null };
      this.#squares.set(key, square);
    }
    if (!square.isAsked && (!square.data || (square.isDeferred && square.focus !== this.#focus))) {
      Object.assign(square, { isAsked: true, focus: this.#focus });
      const settle = () => {
        square.isAsked = false;
        this.draw();
      };
      call("GET", `/v1/map/squares/${key}${this.#focus}`)
        .then(found => {
          if (square.isDeferred && !found?.deferred) this.#tiles.clear();
          square.isDeferred = found?.deferred;
          square.data = prepared(found ?? { roads: [], areas: [] }, square);
          settle();
        })
        .catch(() => setTimeout(settle, AGAIN));
    }
    return square;
  }

  #tile(level, x, y, squares, ratio, colour) {
    const key = `${level}/${x}/${y}`;
    const known = this.#tiles.get(key);
    // The tile that was seen last is dropped last.
    if (this.#tiles.delete(key)) return this.#tiles.set(key, known).get(key);
    const tile = document.createElement("canvas");
    tile.width = tile.height = TILE * ratio;
    const pen = tile.getContext("2d");
    const zoom = level + 1;
    for (const square of squares) {
      // Pixels of a unit, and where the square begins in the tile.
      const unit = (TILE * ratio * 2 ** (level - square.level)) / UNITS;
      const at = (n, of) => (of * 2 ** (level - square.level) - n) * TILE * ratio;
      pen.setTransform(unit, 0, 0, unit, at(x, square.x), at(y, square.y));
      const { areas, roads } = square.data;
      if (square.level > squares[0].level && !square.isDeferred) pen.clearRect(0, 0, UNITS, UNITS);
      for (const kind of ["green", "water", "building"]) {
        pen.fillStyle = colour(`map-${kind}`);
        if (areas[kind] && (kind !== "building" || zoom > 14)) pen.fill(areas[kind], "evenodd");
      }
      pen.lineJoin = pen.lineCap = "round";
      const width = kind => (WIDTH[kind] * 2 ** ((zoom - 16) * 0.7) * ratio) / unit;
      const stroke = (kind, name, more) => {
        pen.strokeStyle = colour(name);
        pen.lineWidth = width(kind) + (more * ratio) / unit;
        pen.stroke(roads[kind]);
      };
      if (roads[7]) stroke(7, "map-rail", 0);
      if (roads[0] && zoom > 15) stroke(0, "map-edge", 0);
      const kinds = [1, 2, 3, 4, 5, 6].filter(kind => roads[kind] && (kind > 1 || zoom > 14));
      for (const kind of kinds) if (kind > 2 || zoom > 14) stroke(kind, kind > 3 ? "map-major-edge" : "map-edge", kind > 5 ? 2.5 : 1.5);
      for (const kind of kinds) stroke(kind, kind > 5 ? "map-motorway" : kind > 3 ? "map-major" : "map-road", kind > 5 ? 1 : 0);
    }
    this.#tiles.set(key, tile);
    return tile;
  }

  #things(pen, place, colour) {
    const { areas, line, cells = [] } = this.things;
    pen.lineJoin = "round";
    if (line.length > 1) {
      pen.beginPath();
      line.forEach((point, at) => pen[at ? "lineTo" : "moveTo"](...place(point)));
      pen.setLineDash(this.things.isRoute ? [] : [2, 9]);
      pen.lineCap = "round";
      pen.lineWidth = this.#followed && this.things.isRoute ? 9 : 5;
      pen.strokeStyle = colour("act");
      pen.stroke();
      pen.setLineDash([]);
    }
    for (const area of areas) {
      const metre = this.#scale / (40_075_017 * Math.cos((area.lat * Math.PI) / 180));
      pen.beginPath();
      pen.arc(...place(area), area.metres * metre, 0, 7);
      pen.globalAlpha = 0.15;
      pen.fillStyle = colour("act");
      pen.fill();
      pen.globalAlpha = 1;
      pen.lineWidth = 1.5;
      pen.strokeStyle = colour("act");
      pen.stroke();
    }
    for (const cell of cells) {
      pen.beginPath();
      for (const corner of cell.outline) pen.lineTo(...place(corner));
      pen.closePath();
      pen.fillStyle = pen.strokeStyle = colour(cell.isPale ? "ink" : "act");
      pen.globalAlpha = cell.isPale ? 0.1 : 0.45;
      pen.fill();
      pen.globalAlpha = 1;
      pen.lineWidth = 2;
      pen.stroke();
    }
    return cells.map(cell => this.#label(pen, cell, place, colour));
  }

  #markers(pen, place, colour) {
    const { pins } = this.things;
    const cars = this.vehicles;
    const placeCar = car => this.view.pixelOf([car.x, car.y]);
    // From afar, whole cars would hide the town.
    const size = Math.min(1, 2 ** ((this.#zoom - 15) / 2));
    const isFar = this.#zoom < DOTS_ZOOM;
    const dots = (points, name, far) => {
      pen.fillStyle = colour(name);
      pen.beginPath();
      for (const [x, y] of points) {
        pen.moveTo(x + far, y);
        pen.arc(x, y, far, 0, 7);
      }
      [pen.strokeStyle, pen.lineWidth] = [colour("on-signal"), 1.5];
      if (name === "signal") pen.stroke();
      pen.fill();
    };
    if (isFar) {
      dots(cars.filter(car => !car.busy).map(placeCar), "signal", 5 * size);
      dots(cars.filter(car => car.busy).map(placeCar), "act", 5 * size);
    }
    dots(pins.filter(pin => pin.small).map(place), "ink", 6 * size);
    for (const pin of pins) {
      if (pin.small) continue;
      const [x, y] = place(pin);
      pen.beginPath();
      if (pin.square) pen.rect(x - 8, y - 8, 16, 16);
      else pen.arc(x, y, pin.number ? 11 : 9, 0, 7);
      pen.fillStyle = colour("ink");
      pen.strokeStyle = colour("sheet");
      pen.lineWidth = 4;
      pen.stroke();
      pen.fill();
      if (!pin.number) continue;
      Object.assign(pen, { font: "700 14px system-ui, sans-serif", textAlign: "center", textBaseline: "middle", fillStyle: colour("sheet") });
      pen.fillText(pin.number, x, y + 1);
    }
    for (const car of isFar ? cars.filter(one => one.mine) : cars) {
      const [x, y] = placeCar(car);
      const big = car.mine ? 1.25 : size;
      pen.save();
      pen.translate(x, y);
      pen.rotate(car.heading - this.#bearing);
      pen.scale(big, big);
      if (car.mine && car.isRough) pen.globalAlpha = 0.6;
      drawVehicle(pen, car, colour);
      pen.restore();
    }
  }

  #label(pen, { centre, outline, label, isAbove, isPale }, place, colour) {
    const room = this.canvas.clientWidth - 16;
    pen.font = "600 14px system-ui, sans-serif";
    pen.textAlign = "center";
    pen.textBaseline = "middle";
    const wide = Math.min(pen.measureText(label).width + 16, room);
    const ys = outline.map(corner => place(corner)[1]);
    const x = Math.max(8 + wide / 2, Math.min(place(centre)[0], 8 + room - wide / 2));
    const y = isAbove ? Math.min(...ys) - 20 : Math.max(...ys) + 20;
    pen.beginPath();
    pen.roundRect(x - wide / 2, y - 12, wide, 24, 8);
    pen.fillStyle = colour(isPale ? "ink" : "act");
    pen.fill();
    pen.fillStyle = colour("sheet");
    pen.fillText(label, x, y, wide - 16);
    return new Box([x, y], wide, 24);
  }
}

/** Streets for `TownMap.streets`. @param {{lat: number, lon: number}[][]} lines */
export function streets(lines) {
  const path = new Path2D();
  const from = spot(lines[0][0]);
  for (const line of lines)
    line.forEach((point, at) => {
      const [x, y] = spot(point);
      path[at ? "lineTo" : "moveTo"]((x - from[0]) * CITY, (y - from[1]) * CITY);
    });
  return { path, from };
}

/** A square as paths, one for each class, and its features. */
function prepared(tile, square) {
  const { roads, areas } = tile;
  const found = { roads: {}, areas: {}, features: new Features({ ...tile, areas: [] }, square) };
  const trace = (path, all) => all.forEach((point, at) => path[at ? "lineTo" : "moveTo"](...point));
  for (const [kind, , line] of roads) trace((found.roads[kind] ??= new Path2D()), pointsOf(line));
  for (const [kind, rings] of areas) {
    const path = (found.areas[kind] ??= new Path2D());
    for (const ring of rings) {
      trace(path, pointsOf(ring));
      path.closePath();
    }
  }
  return found;
}
