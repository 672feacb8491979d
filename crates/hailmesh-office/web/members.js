// The list of members, with those first who need the clerk.

import { memberCard } from "./member.js";
import { endsSoon, firstEnd, stateTag } from "./papers.js";
import { box, button, counted, draw, el, field, folded, typed } from "./parts.js";

/** @typedef {import("./api.js").Member} Member */

/**
 * @param {import("./parts.js").Desk} desk
 * @returns {import("./parts.js").Screen & { open: (key?: string) => void }}
 */
export function members(desk) {
  const search = el("input", { type: "search", autocomplete: "off", dir: "auto" });
  const [total, list, opened] = [el("p", { class: "soft" }), el("ul", { class: "list" }), box("stack")];
  const overview = box("card", el("h2", {}, "Members"), total, field("Search by name, plate or licence", search), list);
  /** @type {Member[]} */
  let all = [];
  /** @type {ReturnType<typeof memberCard> | undefined} */
  let card;

  /** Shows one member, or the list. @param {string} [key] */
  function open(key) {
    const member = all.find((one) => one.key === key);
    card = member && memberCard(member, desk);
    opened.replaceChildren(...(card ? [button("‹ All members", "quiet back", () => open()), card.element] : []));
    show();
    opened.querySelector("h2")?.focus();
  }

  function show() {
    overview.hidden = Boolean(card);
    const current = all.find((one) => one.key === card?.key);
    if (current) card?.update(current);
    const driving = all.filter((one) => one.state === "member").length;
    total.textContent = `${driving} of ${all.length} may drive. Papers that end within two weeks come first.`;
    const found = all.filter((one) => matches(one, folded(search.value))).sort(byUrgency);
    draw(list, [found, all.length, new Date().toDateString()], () => [
      ...found.map((one) => row(one, () => desk.showMember(one.key))),
      found.length === 0 && el("li", { class: "soft" }, all.length ? "No member matches." : "Approved drivers appear here."),
    ]);
  }

  search.addEventListener("input", show);
  return {
    element: box("stack", overview, opened),
    open,
    update(office) {
      all = office.members;
      show();
    },
  };
}

/** @param {Member} member @param {string} wanted */
function matches({ serial, key, name, licence, vehicle }, wanted) {
  return wanted === String(serial) || wanted === key || [name, licence, vehicle.plate].some((text) => folded(text).includes(wanted));
}

/** @param {Member} a @param {Member} b */
function byUrgency(a, b) {
  /** @param {Member} member */
  const rank = (member) => (endsSoon(member) ? 0 : { ended: 1, member: 2, revoked: 3 }[member.state]);
  return rank(a) - rank(b) || (endsSoon(a) ? firstEnd(a).days - firstEnd(b).days : 0) || a.name.localeCompare(b.name);
}

/** @param {Member} member @param {() => void} pressed */
function row(member, pressed) {
  const details = el("small", {}, typed(member.vehicle.plate), " · ", typed(member.vehicle.model || member.vehicle.class));
  const item = button("", "item row", pressed);
  item.append(el("span", { class: "wide" }, el("b", {}, typed(member.name)), details));
  if (member.open_complaints) item.append(el("span", { class: "tag bad" }, counted(member.open_complaints, "complaint")));
  item.append(stateTag(member));
  return el("li", {}, item);
}
