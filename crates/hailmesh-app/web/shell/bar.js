// The buttons at the start of the top bar.
import { openPage } from "../actions.js";
import { back, icon } from "../parts.js";
import { t } from "../say.js";
import { set, state } from "../store.js";
import { h } from "../view.js";

export const toStart = () => back(() => openPage(""));

/** Leads from a page about one ride or booking to where it was opened. */
export const leavePage = () =>
  back(() => (history.state?.rideId || history.state?.bookingId ? history.back() : openPage("")));

export const menuButton = () =>
  h(
    "button",
    {
      class: "chip",
      "aria-label": t("Menu"),
      "aria-expanded": String(state.menu),
      onclick: () => set({ menu: !state.menu }),
    },
    icon("menu"),
  );
