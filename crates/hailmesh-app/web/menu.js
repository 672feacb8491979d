// The menu, and which function draws each page.
import { backend } from "./backend.js";
import { choicesScreen } from "./coop/choices.js";
import { complaintScreen } from "./coop/complaint.js";
import { enrolScreen } from "./coop/enrol.js";
import { coop } from "./coop/known.js";
import { membershipScreen } from "./coop/membership.js";
import { deviceScreen } from "./device.js";
import { driveScreen } from "./driver/index.js";
import { isDriver, set, state } from "./main.js";
import { nodeScreen } from "./node.js";
import { icon } from "./parts.js";
import { preferencesScreen } from "./preferences.js";
import { historyScreen } from "./ride/history.js";
import { messagesScreen } from "./ride/messages.js";
import { payeeScreen } from "./ride/payee.js";
import { receiptScreen } from "./ride/receipt.js";
import { rideScreen } from "./rider/index.js";
import { emergencyScreen } from "./safety/emergency.js";
import { t } from "./say.js";
import { h } from "./view.js";

/** @returns {Map<string, () => import("./screen.js").Screen>} the pages of this role, besides the ride itself */
const pages = () =>
  new Map(
    Object.entries({
      messages: messagesScreen,
      history: historyScreen,
      receipt: receiptScreen,
      emergency: emergencyScreen,
      settings: preferencesScreen,
      node: backend.isInBrowser ? deviceScreen : nodeScreen,
      ...(isDriver() && { money: driveScreen, car: driveScreen, payee: payeeScreen }),
      ...(coop() && isDriver() && { enrol: enrolScreen, member: membershipScreen }),
      ...(coop() && !isDriver() && { drivers: choicesScreen, complaint: complaintScreen }),
    }),
  );

/** @returns {import("./screen.js").Screen} */
export const currentScreen = () => (pages().get(state.page) ?? (isDriver() ? driveScreen : rideScreen))();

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

/**
 * @param {string} page
 * @param {string} sign
 * @param {string} text
 */
const link = (page, sign, text) =>
  h(
    "a",
    {
      href: `#${page}`,
      "aria-current": state.page === page ? "page" : null,
      onclick: (/** @type {Event} */ event) => {
        event.preventDefault();
        set({ page, menu: false, error: "" });
      },
    },
    icon(sign),
    text,
  );

export const menu = () =>
  h(
    "nav",
    { key: "menu", class: "menu" },
    link("", "go", isDriver() ? t("Drive") : t("Ride")),
    link("history", "clock", t("My rides")),
    isDriver() && [
      link("money", "chart", t("Earnings")),
      link("car", "car", t("My car")),
      link("payee", "wallet", t("Getting paid")),
    ],
    coop() && (isDriver() ? link("member", "person", t("Membership")) : link("drivers", "star", t("My drivers"))),
    link("settings", "sliders", t("Settings")),
    link("node", "signal", backend.isInBrowser ? t("This phone") : t("Connection and devices")),
  );
