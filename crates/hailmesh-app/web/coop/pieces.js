// What several screens of a co-op show.
import { act } from "../actions.js";
import { askCoop } from "../actions/coop.js";
import { now } from "../backend.js";
import { language } from "../language.js";
import { card, icon } from "../parts.js";
import { dialled } from "../safety/number.js";
import { looksOf } from "../safety/share.js";
import { fromNode, hour, t } from "../say.js";
import { state, wasDeclined } from "../store.js";
import { h } from "../view.js";

/** @import { MemberVehicleJson } from "../schema.js" */

/** @returns {Record<string, string>} */
export const classNames = () => ({
  standard: t("Car"),
  "two-wheeler": t("Motorbike"),
  "three-wheeler": t("Three-wheeler"),
  large: t("Large car"),
  premium: t("Premium"),
  wheelchair: t("Wheelchair"),
});

/** @param {string} kind a class of vehicle */
export const className = kind => classNames()[kind] ?? kind;

/**
 * A driver's photograph, or an outline in its place.
 * @param {string | null | undefined} photo a data URL
 */
export const portrait = (photo, size = "") =>
  photo
    ? h("img", { class: `coop-photo ${size}`, src: photo, alt: t("Photograph of the driver") })
    : h("span", { class: `coop-photo ${size}` }, icon("person"));

/** @param {string | undefined} plate */
export const plateOf = plate => plate && h("span", { class: "plate", dir: "auto" }, plate);

/** @param {MemberVehicleJson} vehicle */
export const vehicleLine = vehicle =>
  h(
    "div",
    { class: "row wrap coop-vehicle" },
    plateOf(vehicle.plate),
    h("span", null, className(vehicle.class), looksOf(vehicle) && [" · ", h("bdi", null, looksOf(vehicle))]),
  );

/** The number at which the co-op takes complaints, to dial. */
export function complaintNumber() {
  const { complaint_number: number, name } = state.coop ?? {};
  if (!number) return null;
  const text = t("Complaints to {coop}: {number}", { coop: name ?? "", number: `\u2066${number}\u2069` });
  if (!dialled(number)) return h("p", null, text);
  return h("a", { class: "button coop-call", href: `tel:${dialled(number)}` }, text);
}

/** The number of the co-op's office, to dial. */
export function callCoop() {
  const { office_number: number, name } = state.coop ?? {};
  if (!number || !dialled(number)) return null;
  const text = t("Call {coop}: {number}", { coop: name ?? "", number: `\u2066${number}\u2069` });
  return h("a", { class: "button coop-call", href: `tel:${dialled(number)}` }, text);
}

/** Where and when a driver shows papers. */
export function officeCard() {
  const { office_address: address, office_hours: hours, office_number: number, name = "" } = state.coop ?? {};
  const unknown = t("{coop} has given no address. Ask the person who gave you this link.", { coop: name });
  return card(
    t("Where to find a clerk"),
    address ? h("b", { dir: "auto" }, address) : !number && h("p", null, unknown),
    hours && h("p", { dir: "auto" }, hours),
    callCoop(),
  );
}

/** Why the node has no news of the co-op. */
export function problemNote() {
  const problem = state.coop?.problem;
  if (!problem) return null;
  const away = t("The co-op cannot be reached now. The app goes on trying.");
  return h(
    "p",
    { class: "caution", role: "status" },
    problem.name === "unreachable" ? away : fromNode(problem.message),
  );
}

export const declinedNote = () =>
  wasDeclined() &&
  h("p", { class: "caution", role: "status" }, t("The staff have declined your application. Ask them what to change."));

/** When the user last had the co-op asked, and it answered. */
let checkedAt = 0;

const check = () =>
  act(async () => {
    checkedAt = 0;
    await askCoop("refresh");
    if (!state.coop?.problem) checkedAt = now();
  });

/** Asks the co-op at once. */
export const checkButton = (look = "") =>
  h(
    "div",
    { class: "lines" },
    h("button", { class: look, disabled: state.busy, onclick: check }, t("Check now")),
    h("small", { role: "status" }, checkedAt > 0 && t("Checked at {time}.", { time: hour(checkedAt) })),
  );

/**
 * The day that the clerk has entered: papers end with a day in UTC.
 * @param {string} end
 */
export const lastDay = end =>
  new Intl.DateTimeFormat(language.locale, { dateStyle: "long", timeZone: "UTC" }).format(Date.parse(end) - 1);
