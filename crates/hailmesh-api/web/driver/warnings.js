// What keeps a phone from doing a driver's work, each with its way out.
import { fix } from "../position.js";
import { t, way } from "../say.js";
import { needsTap, prepare } from "../shift.js";
import { h } from "../view.js";

/** For a driver who is online or has a ride. */
export const warnings = () => [
  position(),
  needsTap() && h("button", { class: "quiet", onclick: prepare }, t("Tap to keep the screen on")),
];

function position() {
  switch (fix.quality) {
    case "unasked":
      return warning(t("Riders do not see where this phone is."), t("Use my position"));
    case "searching":
      return h("p", { class: "soft", role: "status" }, t("Finding your position…"));
    case "refused":
      return warning(`${t("The browser may not tell your position, and riders need it.")} ${wayOut()}`, t("Try again"));
    case "lost":
      return warning(t("This phone finds no position. Switch on its location."), t("Try again"));
    case "poor": {
      const off = t("Your position is poor, up to {way} off, and is not sent.", { way: way(fix.accuracy) });
      return warning(`${off} ${t("Allow the precise location, or drive into the open.")}`);
    }
    default:
      return null;
  }
}

const wayOut = () =>
  /iPhone|iPad/.test(navigator.userAgent)
    ? t("In Settings, open Privacy, Location Services, Safari Websites, and allow it. Then load this page again.")
    : t("Tap the sign beside the address of this page, then Permissions, and allow Location.");

/**
 * @param {string} text
 * @param {string} [remedy] the name of the button that asks the browser
 */
const warning = (text, remedy) =>
  h(
    "div",
    { class: "drive-warning", role: "status" },
    h("p", null, text),
    remedy && h("button", { onclick: prepare }, remedy),
  );
