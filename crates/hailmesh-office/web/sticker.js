// The sticker for a member's car, with which a rider hails that car alone.

import { ask } from "./api.js";
import { box, button, dialog, el, plate, typed } from "./parts.js";
import { t } from "./words.js";

const SVG_NAMESPACE = "http://www.w3.org/2000/svg";
/** The white margin that a scanner needs, in modules. */
const QUIET_ZONE_MODULES = 4;

/** @param {import("./api.js").Member} member @param {string} coop Its name. */
export async function showSticker(member, coop) {
  /** @type {{ qr: string[], words: { language: string, text: string }[] }} */
  const { qr, words } = await (await ask("GET", ["members", member.serial, "sticker"])).json();
  const invitation = el("small", {}, ...words.map(({ language, text }) => el("bdi", { lang: language }, text)));
  const sticker = box(
    "sticker",
    el("p", {}, typed(coop)),
    qrCode(qr),
    el("b", {}, typed(member.name)),
    plate(member.vehicle),
    invitation,
  );
  dialog(t("Sticker"), close =>
    box(
      "stack",
      sticker,
      box(
        "row",
        button(t("Print"), "main", () => print()),
        button(t("Close"), "quiet", close),
      ),
    ),
  );
  document.body.classList.add("with-sticker");
  sticker.closest("dialog")?.addEventListener("close", () => document.body.classList.remove("with-sticker"));
}

/** @param {string[]} rows A 1 is a dark module. */
function qrCode(rows) {
  const [svg, path] = [document.createElementNS(SVG_NAMESPACE, "svg"), document.createElementNS(SVG_NAMESPACE, "path")];
  const side = rows.length + 2 * QUIET_ZONE_MODULES;
  svg.setAttribute("viewBox", `${-QUIET_ZONE_MODULES} ${-QUIET_ZONE_MODULES} ${side} ${side}`);
  svg.setAttribute("role", "img");
  svg.setAttribute("aria-label", t("QR code"));
  const squares = rows.flatMap((row, y) => [...row].map((module, x) => (module === "1" ? `M${x} ${y}h1v1h-1z` : "")));
  path.setAttribute("d", squares.join(""));
  svg.append(path);
  return svg;
}
