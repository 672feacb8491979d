// Tells a friend about the ride, in a text with a live link.
import { liveLink, stopSharing } from "../actions/live-link.js";
import { labelsOf, openAside } from "../actions/own-ride.js";
import { driverLines } from "../coop/driver.js";
import { heading } from "../parts.js";
import { dialled } from "../safety/number.js";
import { mapLink, placeLine, preview, sendButtons, vehicleLines } from "../safety/share.js";
import { t } from "../say.js";
import { remembered } from "../settings.js";
import { state } from "../store.js";
import { h } from "../view.js";

/** @import { RideJson } from "../schema.js" */
/** @import { Screen } from "../screen.js" */

/**
 * @param {RideJson} ride
 * @returns {Screen}
 */
export function sharingScreen(ride) {
  const link = liveLink(ride);
  const text = shareMessage(ride, link);
  const about = link
    ? t("Whoever has the link sees the vehicle move, until this ride ends or you stop sharing.")
    : t("A live link cannot be made now. This link shows one place and is not live.");
  return {
    sheet: [
      heading("share", t("Share my ride")),
      state.busy && !link
        ? h("p", { role: "status" }, t("Starting…"))
        : [h("p", null, about), preview(text), sendButtons(text, dialled(remembered("emergency-contact")))],
      h(
        "div",
        { class: "row ends wrap" },
        h("button", { class: "quiet", onclick: () => openAside(ride, "") }, t("Back to the ride")),
        link &&
          h("button", { class: "stop", disabled: state.busy, onclick: () => stopSharing(ride) }, t("Stop sharing")),
      ),
    ],
  };
}

/** @type {(ride: RideJson, link: string) => string} */
function shareMessage(ride, link) {
  const { seen_at: car, seen, pickup } = ride;
  const labels = labelsOf(ride);
  const isAboard = ride.state === "in_progress";
  const place =
    isAboard && car && seen
      ? placeLine(car, Date.parse(seen))
      : pickup && t("Pickup (not live): {link}", { link: mapLink(pickup) });
  return [
    isAboard ? t("I am on a Hailmesh ride.") : t("I am waiting for a Hailmesh ride."),
    ...driverLines(ride),
    ...vehicleLines(ride.vehicle),
    labels.pickup && t("From {name}", { name: labels.pickup }),
    labels.drop && t("To {name}", { name: labels.drop }),
    link ? t("Follow it live: {link}", { link }) : place,
  ]
    .filter(Boolean)
    .join("\n");
}
