// The audit log: who did what, and when.

import { reader } from "./api.js";
import { box, button, draw, el, pager, typed } from "./parts.js";
import { fromOffice, moment, t } from "./words.js";

/** @typedef {import("./api.js").Entry} Entry */
/** @typedef {import("./parts.js").Shell} Shell */

/** @param {string} title @param {Shell} shell @param {string} [member] A key, for the entries of that member alone. */
export function auditList(title, shell, member) {
  const [list, pages] = [el("ul", { class: "list" }), pager(shell)];
  /** @type {ReturnType<typeof reader<import("./api.js").Page<Entry>>>} */
  const read = reader();
  return {
    element: box("card", el(member ? "h3" : "h2", {}, title), list, pages.element),
    async load() {
      const page = await read(["audit"], { ...(member && { member }), ...pages.query() });
      draw(list, page.items, () => [
        ...page.items.map(one => row(one, member ? undefined : shell)),
        page.total === 0 && el("li", { class: "soft" }, t("Nothing is recorded.")),
      ]);
      pages.show(page);
    },
  };
}

/** @param {Entry} entry @param {Shell} [shell] With it the row names its member, and leads there. */
function row({ at, by, action, serial, key, name, detail, message, count }, shell) {
  const act = fromOffice({ code: action, args: {}, text: action });
  const what = count > 1 ? t("{act}, {count} times", { act, count }) : act;
  const more = message ? fromOffice(message) : detail;
  const whom = shell && serial !== null ? [": ", typed(name ?? t("serial {serial}", { serial: String(serial) }))] : [];
  const text = box(
    "wide",
    el("b", {}, what, ...whom),
    more && el("small", {}, typed(more)),
    el("small", {}, typed(fromOffice(by)), ` · ${moment(at)}`),
  );
  return el("li", { class: "row" }, text, shell && key && button(t("Show"), "quiet", () => shell.showMember(key)));
}
