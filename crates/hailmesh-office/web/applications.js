// Approves and declines applications. Only its code opens one: a stranger can apply under a driver's name, but
// cannot put that application's code on the driver's phone.

import { ask } from "./api.js";
import { dateFields, moment } from "./papers.js";
import { action, alertLine, box, button, car, counted, dialog, draw, el, facts, field, folded, form, plate, typed } from "./parts.js";
import { photoField } from "./photo.js";

/** @typedef {import("./api.js").Application} Application */
/** @typedef {import("./api.js").Member} Member */
/** @typedef {import("./parts.js").Desk} Desk */

const CODE_LENGTH = 6;
/** A flood of applications makes the list no longer than this. */
const LISTED_MAX = 50;

/** @param {Desk} desk @returns {import("./parts.js").Screen} */
export function applications(desk) {
  const code = el("input", { class: "code", autocomplete: "off", autocapitalize: "characters", spellcheck: "false", maxlength: "20" });
  const hint = el("p", { class: "soft", role: "status" });
  const [opened, warnings, summary, list] = [box("stack"), box("stack"), el("summary"), el("ul", { class: "list" })];
  const all = el("details", { class: "card" }, summary, list);
  /** @type {import("./api.js").Office} */
  let office = { name: "", waiting: [], members: [], complaints: [] };

  /** @type {Desk} */
  const clearing = {
    ...desk,
    done(text) {
      code.value = "";
      show();
      return desk.done(text);
    },
  };

  function show() {
    const { waiting, members } = office;
    const wanted = folded(code.value);
    const found = waiting.find((one) => folded(one.code) === wanted);
    const member = members.find((one) => one.serial === found?.member);
    // A revoked driver may come back with another phone.
    const twin =
      members.find((one) => one.serial === found?.same_licence) ??
      members.findLast((one) => found && one !== member && folded(one.licence) === folded(found.licence));
    hint.textContent = wanted.length >= CODE_LENGTH
      ? "No application has this code. Compare it with the driver's phone, which must be online."
      : "The driver opens the co-op's link, taps Drive, fills in the form and shows you the code.";
    hint.hidden = Boolean(found);
    draw(opened, found?.code, () => [found && approval(found, member, warnings, clearing)]);
    draw(warnings, [member, twin], () => [member && changeWarning(member), twin && licenceWarning(twin, desk)]);

    all.hidden = waiting.length === 0;
    summary.textContent = `${counted(waiting.length, "application")} waiting`;
    const newest = waiting.toSorted((a, b) => Date.parse(b.at) - Date.parse(a.at)).slice(0, LISTED_MAX);
    draw(list, [newest, waiting.length], () => [
      ...newest.map((one) => row(one, desk)),
      waiting.length > LISTED_MAX && el("li", { class: "soft" }, "These are the newest. A code finds the others too."),
    ]);
  }

  code.addEventListener("input", show);
  return {
    element: box("stack", box("card", el("h2", {}, "Enrol a driver"), field("Code on the driver's phone", code), hint), opened, all),
    update(next) {
      office = next;
      show();
    },
  };
}

/** @param {Application} application @param {Member | undefined} member @param {Node} warnings @param {Desk} desk */
function approval(application, member, warnings, desk) {
  const { code, name, licence, vehicle, at } = application;
  const hasPhoto = Boolean(member?.has_photo) && member?.state !== "revoked";
  const photo = photoField(hasPhoto ? "Without a new photograph the present one stays." : "Riders see this photograph before they board.");
  const dates = dateFields(member);

  async function send() {
    if (!photo.value() && !hasPhoto) throw new Error("Take a photo of the driver first.");
    await ask("POST", ["applications", code, "approve"], { photo: photo.value(), ...dates.values() });
    await desk.done(`${name} is approved. The driver's phone shows it in a moment.`);
  }

  const beside = button("Decline", "stop", () => decline(application, desk));
  return box(
    "card",
    el("h2", {}, typed(name)),
    warnings,
    el("p", { class: "soft" }, "The driver has typed all of this. Compare it with the licence, the insurance and the vehicle."),
    facts([["Licence number", typed(licence)], ["Plate", plate(vehicle)], ["Vehicle", car(vehicle)], ["Applied", moment(at)]]),
    form({ label: "Approve", beside, send }, box("columns", photo.element, dates.element)),
  );
}

/** @param {Member} member */
function changeWarning(member) {
  const who = [typed(member.name), ", plate ", typed(member.vehicle.plate)];
  return member.state === "revoked"
    ? el("p", { class: "warning" }, "This phone was revoked as ", ...who, ". ", member.reason && typed(`Reason: ${member.reason}`))
    : el("p", { class: "warning" }, "This phone belongs to ", ...who, ". Approving replaces those details.");
}

/** @param {Member} twin @param {Desk} desk */
function licenceWarning(twin, desk) {
  const advice = twin.state === "revoked"
    ? [". That member was revoked. ", twin.reason && typed(`Reason: ${twin.reason}`)]
    : [". If this is a new phone, revoke that member, or the old phone can still take rides."];
  const text = el("p", { class: "wide" }, "A member has the same licence number: ", typed(twin.name), ", plate ", typed(twin.vehicle.plate), ...advice);
  return box("warning row", text, button("Show member", "", () => desk.showMember(twin.key)));
}

/** @param {Application} application @param {Desk} desk */
function row(application, desk) {
  const who = box("wide", el("b", {}, typed(application.name)), el("small", {}, typed(application.vehicle.plate), ` · ${moment(application.at)}`));
  return el("li", { class: "row" }, who, button("Decline", "stop", () => decline(application, desk)));
}

/** @param {Application} application @param {Desk} desk */
function decline({ code, name }, desk) {
  dialog("Decline an application", (close) => {
    const alert = alertLine();
    const confirm = action("Decline", "grave", alert, async () => {
      await ask("DELETE", ["applications", code]);
      close();
      await desk.done(`The application of ${name} is declined.`);
    });
    const keep = button("Keep it", "quiet", close);
    keep.autofocus = true;
    const question = el("h2", {}, "Decline the application of ", typed(name), "?");
    return box("stack", question, el("p", {}, "The driver can apply again with corrected details."), alert, box("row", confirm, keep));
  });
}
