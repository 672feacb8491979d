// Help with a ride: Emergency, a correction, an ending, a complaint to the co-op, a message, or an objection.
import { stepRide } from "../actions.js";
import { followDriver } from "../actions/drivers.js";
import { openAside } from "../actions/own-ride.js";
import { complaintButton } from "../coop/complaint.js";
import { heading } from "../parts.js";
import { isListed, isOpen, objections } from "../ride-states.js";
import { correctButton } from "../ride/correction.js";
import { contactRow } from "../ride/messages.js";
import { openEmergency } from "../safety/emergency.js";
import { t } from "../say.js";
import { state } from "../store.js";
import { h } from "../view.js";

/** @import { RideJson } from "../schema.js" */
/** @import { Screen } from "../screen.js" */

/** @param {RideJson} ride */
export const problemButton = ride => [
  h("button", { class: "quiet", onclick: () => openAside(ride, "problem") }, t("Help")),
  objections(ride).some(one => one.by === "rider") &&
    h("small", { role: "status" }, t("The driver sees what you wrote, and the receipt keeps it.")),
];

/**
 * @param {RideJson} ride
 * @returns {Screen}
 */
export function problemScreen(ride) {
  const { busy, details } = state;
  const mayEnd = ride.state === "in_progress" && isListed(details, "end", false);
  const back = h("button", { type: "button", onclick: () => openAside(ride, "") }, t("Back"));
  /** @param {unknown} text */
  const dispute = async text => {
    await stepRide("dispute", { body: { text } });
    if (!state.error) openAside(ride, "");
  };
  /** @param {SubmitEvent} event */
  const send = event => {
    event.preventDefault();
    dispute(new FormData(/** @type {HTMLFormElement} */ (event.target)).get("text"));
  };
  const noCar = t("There is no car here");
  const driver = !isOpen(ride) && ride.has_receipt && followDriver(ride);
  return {
    role: { class: "sheet tall" },
    sheet: [
      heading("problem", t("Help")),
      h(
        "div",
        { class: "afraid stack" },
        h("p", null, t("Afraid or in danger? Use Emergency: the driver is not told.")),
        h("button", { class: "emergency", onclick: openEmergency }, t("Open Emergency")),
      ),
      h(
        "div",
        { class: "stack" },
        correctButton(ride, details),
        mayEnd && h("button", { disabled: busy, onclick: () => stepRide("end") }, t("End without the driver")),
        driver && complaintButton(ride, driver),
        !isOpen(ride) && contactRow(ride),
      ),
      !isListed(details, "dispute")
        ? back
        : h(
            "form",
            { class: "stack", onsubmit: send },
            h("p", { id: "readers", class: "caution" }, t("The driver reads this at once, and the receipt keeps it.")),
            ride.state === "arrived" &&
              h("button", { type: "button", disabled: busy, onclick: () => dispute(noCar) }, noCar),
            h(
              "label",
              null,
              t("What happened?"),
              h("textarea", {
                name: "text",
                dir: "auto",
                maxlength: "200",
                required: true,
                "aria-describedby": "readers",
              }),
            ),
            h("div", { class: "pair second" }, back, h("button", { disabled: busy }, t("Send to the driver"))),
          ),
    ],
  };
}
