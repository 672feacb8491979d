// The sticker for a member's car, with which a rider hails that car alone.

import { ask } from "./api.js";
import { box, button, dialog, el, plate, typed } from "./parts.js";

const SVG = "http://www.w3.org/2000/svg";
/** The white margin that a scanner needs, in modules. */
const QUIET_ZONE = 4;

/** @param {import("./api.js").Member} member @param {string} coop Its name. */
export async function showSticker(member, coop) {
  /** @type {{ qr: string[] }} */
  const { qr } = await (await ask("GET", ["members", member.serial, "sticker"])).json();
  const words = el("small", {}, "Scan to ride · ", el("span", { lang: "es" }, "Escanea y viaja"), " · ", el("span", { lang: "id" }, "Pindai dan pesan"));
  const sticker = box("sticker", el("p", {}, typed(coop)), qrCode(qr), el("b", {}, typed(member.name)), plate(member.vehicle), words);
  dialog("Sticker", (close) => box("stack", sticker, box("row", button("Print", "main", () => print()), button("Close", "quiet", close))));
  document.body.classList.add("with-sticker");
  sticker.closest("dialog")?.addEventListener("close", () => document.body.classList.remove("with-sticker"));
}

/** @param {string[]} rows A 1 is a dark module. */
function qrCode(rows) {
  const [svg, path] = [document.createElementNS(SVG, "svg"), document.createElementNS(SVG, "path")];
  const side = rows.length + 2 * QUIET_ZONE;
  svg.setAttribute("viewBox", `${-QUIET_ZONE} ${-QUIET_ZONE} ${side} ${side}`);
  svg.setAttribute("role", "img");
  svg.setAttribute("aria-label", "QR code");
  const squares = rows.flatMap((row, y) => [...row].map((module, x) => (module === "1" ? `M${x} ${y}h1v1h-1z` : "")));
  path.setAttribute("d", squares.join(""));
  svg.append(path);
  return svg;
}
