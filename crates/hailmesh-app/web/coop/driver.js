// Who drives a rider, and who vouches for that.
import { driverOf } from "../actions/drivers.js";
import { looksOf } from "../safety/share.js";
import { t } from "../say.js";
import { h } from "../view.js";
import { plateOf, portrait } from "./pieces.js";

/** @import { RideJson } from "../schema.js" */

/**
 * The driver and the vehicle, with what is not known of them yet.
 * @param {RideJson} ride
 * @param {"" | "large"} size
 */
export function driverCard(ride, size = "") {
  const [driver, { vehicle }] = [driverOf(ride), ride];
  const missing = !driver?.checked
    ? t("The vehicle is not checked yet. Do not get in before it is.")
    : !driver.photo && t("The driver's photograph has not come yet.");
  return h(
    "section",
    { key: "driver", class: "lines", "aria-label": t("Your driver") },
    h(
      "div",
      { class: "row coop-driver" },
      portrait(driver?.photo, size),
      h(
        "div",
        { class: "wide lines" },
        h("b", { class: "coop-name" }, h("bdi", null, driver?.name ?? t("Your driver"))),
        driver?.coop &&
          !driver.revoked &&
          h("span", { class: "coop-vouched" }, t("Member of {coop}", { coop: driver.coop })),
        h("div", { class: "row wrap coop-vehicle" }, plateOf(vehicle?.plate), h("bdi", null, looksOf(vehicle))),
      ),
    ),
    missing && h("p", { class: "caution", role: "status" }, missing),
  );
}

/**
 * The driver, for a message to a friend.
 * @param {RideJson | null} ride
 * @returns {string[]}
 */
export function driverLines(ride) {
  const { name, coop: vouches, revoked } = driverOf(ride) ?? {};
  return [
    name ? t("Driver: {name}", { name }) : "",
    vouches && !revoked ? t("Member of {coop}", { coop: vouches }) : "",
  ];
}
