// Takes or chooses a photograph, and cuts a small square out of it. The original never leaves the browser.

import { alertLine, box, el } from "./parts.js";
import { t } from "./words.js";

const SIDE_PX = 480;
const JPEG_QUALITY = 0.9;
/** How far an arrow key moves the picture, as a part of the square. */
const ARROW_STEP = 0.05;
/** @type {Record<string, [number, number] | undefined>} */
const ARROW_MOVES = {
  ArrowLeft: [-ARROW_STEP, 0],
  ArrowRight: [ARROW_STEP, 0],
  ArrowUp: [0, -ARROW_STEP],
  ArrowDown: [0, ARROW_STEP],
};

/** The part of a form for a photograph. Its `value` is a JPEG in Base64, if one was chosen. @param {string} hint */
export function photoField(hint) {
  const [crop, alert] = [cropper(), alertLine()];

  /** @param {string} label @param {Record<string, string>} more */
  function source(label, more) {
    const input = el("input", { type: "file", accept: "image/*", ...more });
    input.addEventListener("change", async () => {
      const file = input.files?.[0];
      if (!file) return;
      try {
        crop.show(await createImageBitmap(file));
        alert.textContent = "";
      } catch {
        alert.textContent = t("This browser cannot read that file as a picture. Choose a JPEG or a PNG.");
      }
      // The same file may be chosen again.
      input.value = "";
    });
    return el("label", { class: "button" }, label, input);
  }

  const sources = box("row", source(t("Take a photo"), { capture: "environment" }), source(t("Choose a file"), {}));
  return { element: box("stack", crop.element, sources, el("small", {}, hint), alert), value: crop.value };
}

/** A square window on a picture, which is dragged and enlarged. */
function cropper() {
  const label = t("The photograph as riders see it. Drag it or use the arrow keys to move it.");
  const size = { width: String(SIDE_PX), height: String(SIDE_PX) };
  const canvas = el("canvas", { class: "crop", role: "img", "aria-label": label, tabindex: "0", ...size });
  const zoom = el("input", { type: "range", min: "1", max: "4", step: "0.05", value: "1" });
  const element = box(
    "stack",
    canvas,
    el("label", { class: "zoom" }, t("Drag the face to the middle, and zoom"), zoom),
  );
  element.hidden = true;
  /** @type {ImageBitmap | undefined} */
  let picture;
  // The middle of the window, in pixels of the picture.
  let [x, y] = [0, 0];

  /** Moves the picture by parts of the window, as far as it fills that. */
  function paint(right = 0, down = 0) {
    const context = canvas.getContext("2d");
    if (!picture || !context) return;
    const side = Math.min(picture.width, picture.height) / zoom.valueAsNumber;
    x = Math.min(Math.max(x - right * side, side / 2), picture.width - side / 2);
    y = Math.min(Math.max(y - down * side, side / 2), picture.height - side / 2);
    // A JPEG would show transparent pixels as black.
    context.fillStyle = "#fff";
    context.fillRect(0, 0, SIDE_PX, SIDE_PX);
    context.imageSmoothingQuality = "high";
    context.drawImage(picture, x - side / 2, y - side / 2, side, side, 0, 0, SIDE_PX, SIDE_PX);
  }

  let pointer = { x: 0, y: 0 };
  zoom.addEventListener("input", () => paint());
  canvas.addEventListener("pointerdown", event => {
    canvas.setPointerCapture(event.pointerId);
    pointer = event;
  });
  canvas.addEventListener("pointermove", event => {
    if (!event.isPrimary || !canvas.hasPointerCapture(event.pointerId)) return;
    paint((event.x - pointer.x) / canvas.clientWidth, (event.y - pointer.y) / canvas.clientHeight);
    pointer = event;
  });
  canvas.addEventListener("keydown", event => {
    const step = ARROW_MOVES[event.key];
    if (!step) return;
    event.preventDefault();
    paint(...step);
  });

  return {
    element,
    /** @param {ImageBitmap} next */
    show(next) {
      picture?.close();
      [picture, x, y] = [next, next.width / 2, next.height / 2];
      zoom.value = "1";
      element.hidden = false;
      paint();
    },
    value: () => picture && canvas.toDataURL("image/jpeg", JPEG_QUALITY).split(",")[1],
  };
}
