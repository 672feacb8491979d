// The audit log: who did what, and when.

import { reader } from "./api.js";
import { moment } from "./papers.js";
import { box, button, draw, el, pager, typed } from "./parts.js";

/** @typedef {import("./api.js").Entry} Entry */
/** @typedef {import("./parts.js").Desk} Desk */

/** @param {string} title @param {Desk} desk @param {string} [member] A key, for the entries of that member alone. */
export function auditList(title, desk, member) {
  const [list, pages] = [el("ul", { class: "list" }), pager(desk)];
  /** @type {ReturnType<typeof reader<import("./api.js").Page<Entry>>>} */
  const read = reader();
  return {
    element: box("card", el(member ? "h3" : "h2", {}, title), list, pages.element),
    async load() {
      const page = await read(["audit"], { ...(member && { member }), ...pages.query() });
      draw(list, page.items, () => [
        ...page.items.map((one) => row(one, member ? undefined : desk)),
        page.total === 0 && el("li", { class: "soft" }, "Nothing is recorded."),
      ]);
      pages.show(page);
    },
  };
}

/** @param {Entry} entry @param {Desk} [desk] With it the row names its member, and leads there. */
function row({ at, actor, action, serial, key, name, detail, count }, desk) {
  const what = action[0].toUpperCase() + action.slice(1).replaceAll("_", " ") + (count > 1 ? `, ${count} times` : "");
  const whom = desk && serial !== null ? [": ", typed(name ?? `serial ${serial}`)] : [];
  const text = box("wide", el("b", {}, what, ...whom), detail && el("small", {}, typed(detail)), el("small", {}, typed(actor), ` · ${moment(at)}`));
  return el("li", { class: "row" }, text, desk && key && button("Show", "quiet", () => desk.showMember(key)));
}
