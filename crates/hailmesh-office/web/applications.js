// Approves and declines applications. Only its code opens one: a stranger can apply under a driver's name, but
// cannot put that application's code on the driver's phone.

import { ask, reader } from "./api.js";
import { dateFields } from "./papers.js";
import {
  action,
  alertLine,
  box,
  button,
  car,
  dialog,
  draw,
  el,
  facts,
  field,
  folded,
  form,
  pager,
  plate,
  typed,
  warningLine,
} from "./parts.js";
import { photoField } from "./photo.js";
import { moment, t } from "./words.js";

/** @typedef {import("./api.js").Application} Application */
/** @typedef {import("./api.js").Member} Member */
/** @typedef {import("./parts.js").Shell} Shell */

const CODE_LENGTH = 6;

/** @param {Shell} shell @returns {import("./parts.js").Screen} */
export function applications(shell) {
  const code = el("input", {
    class: "code",
    autocomplete: "off",
    autocapitalize: "characters",
    spellcheck: "false",
    maxlength: "20",
  });
  const hint = el("p", { class: "soft", role: "status" });
  const [opened, warnings, summary, list] = [box("stack"), box("stack"), el("summary"), el("ul", { class: "list" })];
  const pages = pager(shell);
  const all = el("details", { class: "card" }, summary, list, pages.element);
  /** @type {ReturnType<typeof reader<import("./api.js").Page<Application>>>[]} */
  const [readOne, readAll] = [reader(), reader()];
  /** @type {ReturnType<typeof reader<Member>>} */
  const readMember = reader();

  /** @type {Shell} */
  const clearing = {
    ...shell,
    done(text, warned) {
      code.value = "";
      return shell.done(text, warned);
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
      ? t("No application has this code. Compare it with the driver's phone, which must be online.")
      : t("The driver opens the co-op's link, taps Drive, fills in the form and shows you the code.");
    hint.hidden = Boolean(found);
    draw(opened, found?.code, () => [found && approval(found, member, warnings, clearing)]);
    draw(warnings, found?.warnings, () => found?.warnings.map(one => warningLine(one, shell)) ?? []);
  }

  code.addEventListener("input", shell.refresh);
  all.addEventListener("toggle", shell.refresh);
  return {
    element: box(
      "stack",
      box("card", el("h2", {}, t("Enrol a driver")), field(t("Code on the driver's phone"), code), hint),
      opened,
      all,
    ),
    async load({ waiting }) {
      all.hidden = waiting === 0;
      summary.textContent = t("{n, plural, one {# application} other {# applications}} waiting", { n: waiting });
      await loadOne();
      if (!all.open) return;
      const page = await readAll(["applications"], pages.query());
      draw(list, page.items, () => page.items.map(one => row(one, shell)));
      pages.show(page);
    },
  };
}

/** @param {Application} application @param {Member | undefined} member @param {Node} warnings @param {Shell} shell */
function approval(application, member, warnings, shell) {
  const { code, name, licence, vehicle, at } = application;
  const hasPhoto = Boolean(member?.has_photo);
  const photo = photoField(
    hasPhoto
      ? t("Without a new photograph the present one stays.")
      : t("Riders see this photograph before they board."),
  );
  const dates = dateFields(member);

  async function send() {
    if (!photo.value() && !hasPhoto) throw new Error(t("Take a photo of the driver first."));
    await ask("POST", ["applications", code, "approve"], { photo: photo.value(), ...dates.values() });
    await shell.done(t("{name} is approved. The driver's phone shows it in a moment.", { name }));
  }

  const beside = button(t("Decline"), "stop", () => decline(application, shell));
  return box(
    "card",
    el("h2", {}, typed(name)),
    warnings,
    el(
      "p",
      { class: "soft" },
      t("The driver has typed all of this. Compare it with the licence, the insurance and the vehicle."),
    ),
    facts([
      [t("Licence number"), typed(licence)],
      [t("Plate"), plate(vehicle)],
      [t("Vehicle"), car(vehicle)],
      [t("Applied"), moment(at)],
    ]),
    form({ label: t("Approve"), beside, send }, box("columns", photo.element, dates.element)),
  );
}

/** @param {Application} application @param {Shell} shell */
function row(application, shell) {
  const who = box(
    "wide",
    el("b", {}, typed(application.name)),
    el("small", {}, typed(application.vehicle.plate), ` · ${moment(application.at)}`),
  );
  return el(
    "li",
    { class: "row" },
    who,
    button(t("Decline"), "stop", () => decline(application, shell)),
  );
}

/** @param {Application} application @param {Shell} shell */
function decline({ code, name }, shell) {
  dialog(t("Decline an application"), close => {
    const alert = alertLine();
    const confirm = action(t("Decline"), "grave", alert, async () => {
      await ask("DELETE", ["applications", code]);
      close();
      await shell.done(t("The application of {name} is declined.", { name }));
    });
    const keep = button(t("Keep it"), "quiet", close);
    keep.autofocus = true;
    const question = el("h2", {}, t("Decline the application of {name}?", { name }));
    return box(
      "stack",
      question,
      el("p", {}, t("The driver can apply again with corrected details.")),
      alert,
      box("row", confirm, keep),
    );
  });
}
