// The list of members, with those first who need the clerk.

import { reader } from "./api.js";
import { memberCard } from "./member.js";
import { stateTag } from "./papers.js";
import { box, button, className, draw, el, field, memberName, pager, typed } from "./parts.js";
import { t } from "./words.js";

/** @typedef {import("./api.js").Member} Member */

/**
 * @param {import("./parts.js").Shell} shell
 * @returns {import("./parts.js").Screen & { open: (key?: string) => void }}
 */
export function members(shell) {
  const search = el("input", { type: "search", autocomplete: "off", dir: "auto" });
  const [total, list, opened] = [el("p", { class: "soft" }), el("ul", { class: "list" }), box("stack")];
  const pages = pager(shell);
  const overview = box(
    "card",
    el("h2", {}, t("Members")),
    total,
    field(t("Search by name, plate or licence"), search),
    list,
    pages.element,
  );
  /** @type {ReturnType<typeof reader<import("./api.js").Page<Member>>>} */
  const readList = reader();
  /** @type {ReturnType<typeof reader<Member>>} */
  const readOne = reader();
  /** The key of the member that is open. @type {string | undefined} */
  let chosen;
  /** @type {ReturnType<typeof memberCard> | undefined} */
  let card;

  /** Shows one member, or the list, from the next load on. @param {string} [key] */
  function open(key) {
    [chosen, card, overview.hidden] = [key, undefined, Boolean(key)];
    opened.replaceChildren();
  }

  function back() {
    open();
    shell.refresh();
  }

  /** @param {string} key */
  async function loadOne(key) {
    const member = await readOne(["members", key]);
    if (member.key !== chosen) return;
    const isNew = !card;
    card ??= memberCard(member, shell);
    if (isNew) opened.replaceChildren(button(t("‹ All members"), "quiet back", back), card.element);
    const loading = card.update(member);
    if (isNew) opened.querySelector("h2")?.focus();
    await loading;
  }

  search.addEventListener("input", () => {
    pages.reset();
    shell.refresh();
  });
  return {
    element: box("stack", overview, opened),
    open,
    async load({ members: all, driving }) {
      if (chosen) return loadOne(chosen);
      const page = await readList(["members"], { search: search.value, ...pages.query() });
      total.textContent = t("{driving} of {all} may drive. Papers that end within two weeks come first.", {
        driving,
        all,
      });
      draw(list, [page.items, all, new Date().toDateString()], () => [
        ...page.items.map(one => row(one, () => shell.showMember(one.key))),
        page.total === 0 &&
          el("li", { class: "soft" }, all ? t("No member matches.") : t("Approved drivers appear here.")),
      ]);
      return pages.show(page);
    },
  };
}

/** @param {Member} member @param {() => void} pressed */
function row(member, pressed) {
  const details =
    !member.erased &&
    el("small", {}, typed(member.vehicle.plate), " · ", typed(member.vehicle.model || className(member.vehicle.class)));
  const item = button("", "item row", pressed);
  item.append(el("span", { class: "wide" }, el("b", {}, memberName(member)), details));
  if (member.open_complaints)
    item.append(
      el(
        "span",
        { class: "tag bad" },
        t("{n, plural, one {# complaint} other {# complaints}}", { n: member.open_complaints }),
      ),
    );
  item.append(stateTag(member));
  return el("li", {}, item);
}
