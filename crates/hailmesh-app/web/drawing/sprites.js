// How labels look. Each is painted once, since text with an outline is slow to draw.

/** @typedef {{ font: string, colour: string, lineHeight?: number, icon?: string, wraps?: boolean }} Style */

const MAX_SPRITES = 600;
const [MAX_LINE_PX, MAX_LINES] = [110, 3];
const [HALO_PX, ICON_PX, LINE_HEIGHT_PX] = [2, 18, 13];
const ARROW = { width: 14, height: 8, path: "M1 4h11M9 1.5 12 4 9 6.5" };
/** The scripts that have no spaces between words. */
const UNSPACED = /[\p{scx=Han}\p{scx=Hira}\p{scx=Kana}\p{sc=Thai}\p{sc=Lao}\p{sc=Khmer}\p{sc=Myanmar}\p{sc=Tibetan}]/u;
/** Older browsers have none, and wrap only at spaces. */
const segmenter = Intl.Segmenter ? new Intl.Segmenter(undefined, { granularity: "word" }) : null;

/** @type {(colour: string, icon: string) => Style} an icon is a stroke in a square of 18 pixels */
const landmark = (colour, icon) => ({ font: "500 11px", colour, icon, wraps: true });

/** @type {Map<string, Style>} */
const STYLES = new Map([
  ["city", { font: "700 17px", colour: "ink", lineHeight: 19, wraps: true }],
  ["town", { font: "600 13px", colour: "ink", lineHeight: 15, wraps: true }],
  ["village", { font: "500 12px", colour: "ink", wraps: true }],
  ["district", { font: "600 10px", colour: "map-text", wraps: true }],
  ["street", { font: "500 11px", colour: "map-text" }],
  ["number", { font: "600 10px", colour: "map-text", lineHeight: 12 }],
  ["airport", landmark("map-transport", "M9 4v9M4.5 10 9 7.5l4.5 2.5M7 13.5h4")],
  ["transport", landmark("map-transport", "M6 13V5h6v8M6 9h6M6 11.5h6")],
  ["health", landmark("bad", "M9 5.5v7M5.5 9h7")],
  ["park", landmark("map-park", "M9 4.5 5.5 11h7zM9 11v3")],
  ["sight", landmark("map-sight", "M5 7l4-2.5L13 7zM6 7v5M9 7v5M12 7v5M5 12.5h8")],
  ["shop", landmark("map-transport", "M5.5 7.5h7v5h-7zM7 7a2 2.5 0 0 1 4 0")],
  ["hotel", landmark("map-sight", "M5 6v6M5 10.5h8M8 10V8h5v4")],
]);
const OTHER = landmark("map-text", "M8 9a1 1 0 1 0 2 0 1 1 0 1 0-2 0");

const newPen = () => /** @type {CanvasRenderingContext2D} */ (document.createElement("canvas").getContext("2d"));
const ruler = newPen();
ruler.textBaseline = "middle";
/** @type {Map<string, Sprite>} */
const sprites = new Map();

/**
 * @param {string} style of a place, or `street`, `number` or `arrow`
 * @param {string} text
 */
export function spriteOf(style, text) {
  if (sprites.size > MAX_SPRITES) sprites.clear();
  const key = `${style} ${text}`;
  const sprite = sprites.get(key) ?? new Sprite(style, text);
  sprites.set(key, sprite);
  return sprite;
}

class Sprite {
  #name;
  #style;
  #font;
  #lines;
  /** @type {{ look: string, canvas: HTMLCanvasElement } | null} */
  #painted = null;

  /**
   * @param {string} name
   * @param {string} text
   */
  constructor(name, text) {
    this.#name = name;
    this.#style = STYLES.get(name) ?? OTHER;
    const { font, icon, wraps, lineHeight = LINE_HEIGHT_PX } = this.#style;
    ruler.font = this.#font = `${font} system-ui, sans-serif`;
    let bottom = HALO_PX + (icon ? ICON_PX : 0);
    this.#lines = (wraps ? wrapped(text) : [text]).map(line => {
      // Stacked signs, as in Khmer and Tibetan, reach beyond the usual height of a line.
      const { width, actualBoundingBoxAscent, actualBoundingBoxDescent } = ruler.measureText(line);
      const y = bottom + Math.max((lineHeight + 1) / 2, actualBoundingBoxAscent);
      bottom = y + Math.max((lineHeight - 1) / 2, actualBoundingBoxDescent);
      return { line, width, y };
    });
    const textWidth = Math.ceil(Math.max(ICON_PX, ...this.#lines.map(line => line.width)));
    this.width = name === "arrow" ? ARROW.width : textWidth + (name === "number" ? 4 : 2) * HALO_PX;
    this.height = name === "arrow" ? ARROW.height : Math.ceil(bottom) + HALO_PX;
    /** How far its middle is below its place, which an icon marks. */
    this.drop = icon && name !== "arrow" ? (this.height - ICON_PX) / 2 : 0;
  }

  /**
   * @param {number} ratio device pixels of a CSS pixel
   * @param {(name: string) => string} colour
   */
  image(ratio, colour) {
    const look = `${ratio} ${colour("map-halo")}`;
    if (this.#painted?.look === look) return this.#painted.canvas;
    const pen = newPen();
    [pen.canvas.width, pen.canvas.height] = [Math.ceil(this.width * ratio), Math.ceil(this.height * ratio)];
    pen.scale(ratio, ratio);
    this.#paint(pen, colour);
    this.#painted = { look, canvas: pen.canvas };
    return pen.canvas;
  }

  /**
   * @param {CanvasRenderingContext2D} pen
   * @param {(name: string) => string} colour
   */
  #paint(pen, colour) {
    const { icon } = this.#style;
    Object.assign(pen, { font: this.#font, textAlign: "center", textBaseline: "middle", lineWidth: 1.3 });
    pen.lineJoin = pen.lineCap = "round";
    [pen.fillStyle, pen.strokeStyle] = [colour("map-halo"), colour("map-arrow")];
    if (this.#name === "arrow") return pen.stroke(new Path2D(ARROW.path));
    if (this.#name === "number") {
      pen.roundRect(1, 1, this.width - 2, this.height - 2, 3);
      pen.fill();
      pen.stroke();
    }
    [pen.fillStyle, pen.strokeStyle] = [colour(this.#style.colour), colour("map-halo")];
    pen.translate((this.width - ICON_PX) / 2, 0);
    if (icon) {
      pen.arc(ICON_PX / 2, ICON_PX / 2, ICON_PX / 2 - 0.7, 0, 2 * Math.PI);
      pen.fill();
      pen.stroke();
      pen.stroke(new Path2D(icon));
    }
    pen.lineWidth = 3;
    this.#lines.forEach(({ line, y }) => {
      if (this.#name !== "number") pen.strokeText(line, ICON_PX / 2, y);
      pen.fillText(line, ICON_PX / 2, y);
    });
  }
}

/**
 * The parts of a text between which a line may end, with a space before the first. Punctuation stays with its word.
 * @param {string} text without spaces
 */
function wordsOf(text) {
  if (!segmenter || !UNSPACED.test(text)) return [` ${text}`];
  const words = [" "];
  for (const { segment } of segmenter.segment(text)) {
    const last = words.length - 1;
    const begins = /^[\p{Lo}\p{LC}\p{N}\p{Ps}\p{Pi}]/u.test(segment) && !/[ \p{Ps}\p{Pi}]$/u.test(words[last]);
    if (begins) words.push(segment);
    else words[last] += segment;
  }
  return words;
}

/** @param {string} text */
function wrapped(text) {
  /** @type {string[]} */
  const lines = [];
  for (const word of text.split(" ").flatMap(wordsOf)) {
    const fits = lines.length > 0 && ruler.measureText(`${lines.at(-1)}${word}`).width <= MAX_LINE_PX;
    lines.push(fits ? `${lines.pop()}${word}` : word.trimStart());
  }
  if (lines.length > MAX_LINES) lines[MAX_LINES - 1] += "…";
  return lines.slice(0, MAX_LINES);
}
