// Marks parts of a translated sentence: plates, which must not break across lines, and commands.
import { h } from "./view.js";

/**
 * @param {string} text
 * @param {unknown[]} plates
 */
export function withPlates(text, ...plates) {
  const escaped = plates.filter(Boolean).map(plate => String(plate).replace(/[\\^$.*+?()[\]{}|]/g, "\\$&"));
  const parts = escaped.length ? text.split(new RegExp(`(${escaped.join("|")})`)) : [text];
  return h(
    "span",
    null,
    parts.map((part, at) => (at % 2 ? h("bdi", { class: "unbroken" }, part) : part)),
  );
}

/** @param {string} text whose commands stand between backticks */
export const withCommands = text =>
  text.split("`").map((part, at) => (at % 2 ? h("code", { dir: "ltr" }, part) : part));
