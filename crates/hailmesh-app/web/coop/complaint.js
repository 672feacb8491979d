// A rider's complaint. It goes to the co-op with the receipt, and not through the driver.
import { act } from "../actions.js";
import { complain, followDriver } from "../actions/drivers.js";
import { openRecord, openRidePage } from "../actions/record.js";
import { LIMITS } from "../limits.js";
import { heading } from "../parts.js";
import { noRecord } from "../ride/record.js";
import { date, hour, t } from "../say.js";
import { leavePage } from "../shell/bar.js";
import { state } from "../store.js";
import { h } from "../view.js";
import { complaintNumber, plateOf } from "./pieces.js";

/** @import { RideJson, VouchedJson } from "../schema.js" */
/** @import { Screen } from "../screen.js" */

/** @param {string} stage */
const stageText = stage =>
  ({
    waiting: t("Your complaint is kept, and the app tries until the co-op has it."),
    sent: t("The co-op has your complaint."),
    refused: t("The co-op did not take your complaint. Try again, or talk to its staff."),
  })[stage];

/**
 * The way to the form, or how the complaint stands.
 * @param {RideJson} ride
 * @param {VouchedJson} driver
 */
export const complaintButton = (ride, { complaint }) => [
  complaint && h("p", { class: complaint === "sent" ? "confirmed" : "caution", role: "status" }, stageText(complaint)),
  (!complaint || complaint === "refused") &&
    h("button", { onclick: () => openRidePage("complaint", ride.ride_id) }, t("Complain to the co-op")),
];

/** @returns {Screen} */
export function complaintScreen() {
  const ride = openRecord()?.ride;
  const title = heading("complaint", t("Complain to {coop}", { coop: state.coop?.name ?? "" }));
  if (!ride) return { bar: leavePage(), page: [title, noRecord()] };
  const { complaint, name } = followDriver(ride) ?? {};
  const isOpen = !complaint || complaint === "refused";
  return {
    bar: leavePage(),
    page: [
      title,
      h(
        "div",
        { key: "ride", class: "stack" },
        h(
          "div",
          { class: "row wrap coop-vehicle" },
          plateOf(ride.vehicle?.plate),
          name && h("b", null, h("bdi", null, name)),
          h("span", { class: "soft" }, `${date(ride.created_ms)}, ${hour(ride.created_ms)}`),
        ),
        complaint &&
          h("p", { class: complaint === "sent" ? "confirmed" : "caution", role: "status" }, stageText(complaint)),
      ),
      isOpen ? form(ride) : h("button", { class: "main", onclick: () => history.back() }, t("Done")),
      complaintNumber(),
    ],
  };
}

/** @param {RideJson} ride */
function form(ride) {
  /** @param {SubmitEvent & { target: HTMLFormElement }} event */
  const send = event => {
    event.preventDefault();
    const said = Object.fromEntries(new FormData(event.target));
    act(() => complain(ride, said));
  };
  const text = { name: "text", dir: "auto", maxlength: LIMITS.ComplaintJson.text, required: true };
  const contact = { name: "contact", dir: "auto", maxlength: LIMITS.ComplaintJson.contact, value: state.me.phone };
  return h(
    "form",
    { key: "complaint", class: "card form single coop-complaint", onsubmit: send },
    h("small", null, t("The staff get your words and the receipt of this ride. The driver's app gets nothing.")),
    h("label", null, t("What happened?"), h("textarea", text)),
    h("label", null, t("Your phone or email, if you want an answer"), h("input", contact)),
    h("button", { class: "main", disabled: state.busy }, t("Send to the co-op")),
  );
}
