// Tells a friend about the ride, in a text that needs no app.
import { labelsOf, openAside } from "../actions/booking.js";
import { driverLines } from "../coop/driver.js";
import { heading } from "../parts.js";
import { dialled } from "../safety/number.js";
import { mapLink, placeLine, preview, sendButtons, vehicleLines } from "../safety/share.js";
import { t } from "../say.js";
import { remembered } from "../settings.js";
import { h } from "../view.js";

/** @import { RideJson } from "../schema.js" */
/** @import { Screen } from "../screen.js" */

/**
 * @param {RideJson} ride
 * @returns {Screen}
 */
export function sharingScreen(ride) {
  const text = shareMessage(ride);
  return {
    sheet: [
      heading("share", t("Share my ride")),
      h("p", null, t("Only the person that you send it to reads it. The link shows one place and is not live.")),
      preview(text),
      sendButtons(text, dialled(remembered("emergency-contact"))),
      h("button", { class: "quiet", onclick: () => openAside(ride, "") }, t("Back to the ride")),
    ],
  };
}

/** @param {RideJson} ride */
function shareMessage(ride) {
  const { name, seen_at: car, seen, pickup } = ride;
  const labels = labelsOf(ride);
  const isAboard = ride.state === "in_progress";
  return [
    isAboard
      ? t("I am on the Hailmesh ride {name}.", { name })
      : t("I am waiting for the Hailmesh ride {name}.", { name }),
    ...driverLines(ride),
    ...vehicleLines(ride.vehicle),
    labels.pickup && t("From {name}", { name: labels.pickup }),
    labels.drop && t("To {name}", { name: labels.drop }),
    isAboard && car && seen
      ? placeLine(car, Date.parse(seen))
      : pickup && t("Pickup (not live): {link}", { link: mapLink(pickup) }),
    t("The driver's key: {key}", { key: ride.counterparty }),
  ]
    .filter(Boolean)
    .join("\n");
}
