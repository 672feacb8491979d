// The menu: a line for each page that screens.js gives one.
import { openPage } from "../actions.js";
import { icon } from "../parts.js";
import { offeredPages } from "../screens.js";
import { state } from "../store.js";
import { h } from "../view.js";

/**
 * @param {string} page
 * @param {{ icon: string, label: string }} line
 */
const link = (page, line) =>
  h(
    "a",
    {
      href: `#${page}`,
      "aria-current": state.page === page ? "page" : null,
      onclick: (/** @type {Event} */ event) => {
        event.preventDefault();
        openPage(page);
      },
    },
    icon(line.icon),
    line.label,
  );

export const menu = () =>
  h(
    "nav",
    { key: "menu", class: "menu" },
    offeredPages().map(([name, page]) => page.menu && link(name, page.menu)),
  );
