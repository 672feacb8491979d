// The sheet over the map. Its handle shows on a phone whenever the sheet has more than fits, and expands it.
import { icon } from "../parts.js";
import { t } from "../say.js";
import { redraw } from "../store.js";
import { h } from "../view.js";

/** @import { Screen } from "../screen.js" */

/** The key of the heading whose sheet the user has expanded. Another screen begins with a low sheet again. */
let expandedFor = "";

/**
 * @param {any} content
 * @returns {string} empty without a heading
 */
function headingKey(content) {
  if (Array.isArray(content)) return content.map(headingKey).find(Boolean) ?? "";
  return content?.tag === "h1" ? content.props.key : content?.children ? headingKey(content.children) : "";
}

/**
 * @param {Screen} screen
 * @param {unknown} news what stands above every screen
 */
export function sheetOf({ sheet, more, role }, news) {
  const key = headingKey(sheet) || "untitled";
  if (expandedFor !== key) expandedFor = "";
  const isExpanded = Boolean(expandedFor);
  /** @param {Event} event a swipe on the handle counts as a tap */
  const toggle = event => {
    event.preventDefault();
    expandedFor = isExpanded ? "" : key;
    redraw();
    const shown = document.querySelector(".sheet");
    shown?.scrollTo(0, isExpanded ? 0 : shown.scrollHeight);
  };
  const handle = { class: "handle", "aria-label": t("More"), "aria-expanded": String(isExpanded) };
  return h(
    "main",
    { class: "sheet", ...role, "data-expanded": isExpanded },
    h("button", { ...handle, onclick: toggle, ontouchend: toggle }, icon("up")),
    news,
    sheet,
    h("div", { key: "more", class: "more stack" }, more),
  );
}

/**
 * Call it after each drawing.
 * @param {HTMLElement | null} sheet
 */
export function placeHandle(sheet) {
  if (!sheet) return;
  const hasMore = sheet.scrollHeight > sheet.clientHeight + 1 || sheet.querySelector(".more")?.hasChildNodes();
  sheet.toggleAttribute("data-has-more", Boolean(hasMore));
  sheet.style.setProperty("--sheet-top", `${sheet.getBoundingClientRect().top}px`);
}
