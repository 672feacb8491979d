// Approves and declines applications. Only its code opens one: a stranger can apply under a driver's name, but
// cannot put that application's code on the driver's phone.

import { ask, reader } from "./api.js";
import { dateFields, moment } from "./papers.js";
import { action, alertLine, box, button, car, counted, dialog, draw, el, facts, field, folded, form, pager, plate, typed, warningLine } from "./parts.js";
import { photoField } from "./photo.js";

/** @typedef {import("./api.js").Application} Application */
/** @typedef {import("./api.js").Member} Member */
/** @typedef {import("./parts.js").Desk} Desk */

const CODE_LENGTH = 6;

/** @param {Desk} desk @returns {import("./parts.js").Screen} */
export function applications(desk) {
  const code = el("input", { class: "code", autocomplete: "off", autocapitalize: "characters", spellcheck: "false", maxlength: "20" });
  const hint = el("p", { class: "soft", role: "status" });
  const [opened, warnings, summary, list] = [box("stack"), box("stack"), el("summary"), el("ul", { class: "list" })];
  const pages = pager(desk);
  const all = el("details", { class: "card" }, summary, list, pages.element);
  /** @type {ReturnType<typeof reader<import("./api.js").Page<Application>>>[]} */
  const [readOne, readAll] = [reader(), reader()];
  /** @type {ReturnType<typeof reader<Member>>} */
  const readMember = reader();

  /** @type {Desk} */
  const clearing = {
    ...desk,
    done(text, warned) {
      code.value = "";
      return desk.done(text, warned);
    },
  };

  async function loadOne() {
    const wanted = folded(code.value);
    const isWhole = wanted.length >= CODE_LENGTH;
    const found = isWhole ? (await readOne(["applications"], { code: wanted })).items.at(0) : undefined;
    const changed = found?.warnings.find(({ kind }) => kind === "changes_member")?.member;
    const member = changed ? await readMember(["members", changed]) : undefined;
    if (wanted !== folded(code.value)) return;
    hint.textContent = isWhole
      ? "No application has this code. Compare it with the driver's phone, which must be online."
      : "The driver opens the co-op's link, taps Drive, fills in the form and shows you the code.";
    hint.hidden = Boolean(found);
    draw(opened, found?.code, () => [found && approval(found, member, warnings, clearing)]);
    draw(warnings, found?.warnings, () => found?.warnings.map((one) => warningLine(one, desk)) ?? []);
  }

  code.addEventListener("input", desk.refresh);
  all.addEventListener("toggle", desk.refresh);
  return {
    element: box("stack", box("card", el("h2", {}, "Enrol a driver"), field("Code on the driver's phone", code), hint), opened, all),
    async load({ waiting }) {
      all.hidden = waiting === 0;
      summary.textContent = `${counted(waiting, "application")} waiting`;
      await loadOne();
      if (!all.open) return;
      const page = await readAll(["applications"], pages.query());
      draw(list, page.items, () => page.items.map((one) => row(one, desk)));
      pages.show(page);
    },
  };
}

/** @param {Application} application @param {Member | undefined} member @param {Node} warnings @param {Desk} desk */
function approval(application, member, warnings, desk) {
  const { code, name, licence, vehicle, at } = application;
  const hasPhoto = Boolean(member?.has_photo);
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
