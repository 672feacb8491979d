// Calls between a rider and a driver: the other side's number, and giving one's own.
import { act } from "../actions.js";
import { readPayee } from "../actions/driver.js";
import { isDeskRide, sendMessage } from "../actions/record.js";
import { t } from "../say.js";
import { isDriver, redraw, state } from "../store.js";
import { h } from "../view.js";

/** @import { MessagesJson, RideJson } from "../schema.js" */

/** The form for one's own number; `typed` is null while it is closed. */
const own = { rideId: "", typed: /** @type {string | null} */ (null), given: "" };

/**
 * The other side's number, or else empty. Other signs than `+` and digits would make codes that change a phone's
 * settings.
 * @param {Pick<MessagesJson, "phone"> | null} messages
 */
export const phoneOf = messages => messages?.phone?.match(/^\+?\d+$/)?.[0] ?? "";

/** @param {Pick<MessagesJson, "phone"> | null} messages */
export function callLink(messages) {
  const phone = phoneOf(messages);
  if (!phone) return null;
  return h("a", { class: "button", href: `tel:${phone}` }, t("Call"), " ", h("span", { dir: "ltr" }, phone));
}

/** The attributes of a field for a phone number, which people write with spaces, dashes and brackets. */
export const numberField = () => ({
  type: "tel",
  dir: "ltr",
  autocomplete: "tel",
  pattern: String.raw`[ \(]*\+?[ \(]*(\d[ \(\)\.\-]*){6,15}`,
  title: t("6 to 15 digits, perhaps after a +"),
  "aria-label": t("Your phone number"),
});

/** @param {RideJson} ride */
export function numberPart(ride) {
  if (own.rideId !== ride.ride_id) Object.assign(own, { rideId: ride.ride_id, typed: null, given: "" });
  if (own.given) {
    return h("small", { role: "status" }, t("You gave your number {number}.", { number: `\u2066${own.given}\u2069` }));
  }
  if (own.typed === null) return h("button", { class: "quiet", onclick: openForm }, t("Give my number"));
  /** @param {SubmitEvent} event */
  const give = event => {
    event.preventDefault();
    const phone = (own.typed ?? "").trim();
    act(async () => {
      await sendMessage(ride, { phone });
      own.given = phone;
    });
  };
  /** @param {{ target: HTMLInputElement }} event */
  const oninput = event => (own.typed = event.target.value);
  const field = { ...numberField(), required: true, focus: true, value: own.typed };
  const reader = isDriver()
    ? t("The rider sees this number and can call you.")
    : t("The driver sees this number and can call you.");
  return h(
    "form",
    { class: "inline", onsubmit: give },
    h("small", null, isDeskRide(ride) ? t("The co-op's desk reads this, not the passenger.") : reader),
    h("input", { ...field, oninput }),
    h("button", null, t("Give")),
    h("button", { type: "button", class: "quiet", onclick: () => showForm(null) }, t("Cancel")),
  );
}

async function openForm() {
  const kept = isDriver() ? await readPayee().catch(() => null) : state.me;
  showForm(kept?.phone ?? "");
}

/** @param {string | null} typed */
function showForm(typed) {
  own.typed = typed;
  redraw();
}
