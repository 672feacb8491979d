// One member: its details and history, renewal, revocation and erasure.

import { ask } from "./api.js";
import { auditList } from "./audit.js";
import { dateFields, stateTag } from "./papers.js";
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
  form,
  memberName,
  plate,
  typed,
} from "./parts.js";
import { photoField } from "./photo.js";
import { showSticker } from "./sticker.js";
import { day, moment, t } from "./words.js";

/** @typedef {import("./api.js").Member} Member */
/** @typedef {import("./parts.js").Shell} Shell */

const REASON_CHARACTERS_MAX = 200;

/** @param {Member} first @param {Shell} shell */
export function memberCard(first, shell) {
  let member = first;
  const portrait = el("img", { class: "portrait", alt: t("The member's photograph"), hidden: "" });
  const [heading, state] = [el("h2", { tabindex: "-1" }), el("p")];
  const [details, renewal, alert] = [box("stack"), box("stack"), alertLine()];
  const actions = box(
    "row",
    action(t("Sticker for the car"), "", alert, () => showSticker(member, shell.name())),
    button(t("Revoke"), "stop", () => revoke(member, shell)),
  );
  const erasure = box(
    "row",
    button(t("Erase personal details"), "stop", () => erase(member, shell)),
  );
  const history = auditList(t("History"), shell, member.key);
  let renewals = 0;

  async function loadPortrait() {
    if (!member.has_photo) return;
    try {
      const photo = await (await ask("GET", ["members", member.serial, "photo"])).blob();
      portrait.src = URL.createObjectURL(photo);
      await portrait.decode().finally(() => URL.revokeObjectURL(portrait.src));
      portrait.hidden = false;
    } catch {
      alert.textContent = t("The photograph could not be loaded.");
    }
  }

  /** @param {Member} next */
  function update(next) {
    member = next;
    const isRevoked = member.state === "revoked";
    actions.hidden = isRevoked;
    erasure.hidden = !isRevoked || member.erased;
    if (member.erased) portrait.hidden = true;
    draw(heading, member.name, () => [memberName(member)]);
    draw(state, [member, new Date().toDateString()], () => [stateTag(member)]);
    draw(details, member, () => describe(member));
    draw(renewal, [isRevoked, renewals], () => [!isRevoked && renewalForm(member, renewed)]);
    return history.load();
  }

  async function renewed() {
    await shell.done(t("The papers of {name} are renewed.", { name: member.name }));
    renewals += 1;
    await Promise.all([update(member), loadPortrait()]);
  }

  loadPortrait();
  const card = box("card", box("row", portrait, box("wide", heading, state)), details, alert, actions, erasure);
  return { element: box("stack", card, renewal, history.element), update };
}

/** @param {Member} member */
function describe(member) {
  const { state, reason, vehicle, credential_until: until, refused_complaints: refused } = member;
  if (member.erased) return [el("p", {}, t("The personal details are erased. The member stays revoked."))];
  return [
    state === "revoked" && reason && el("p", {}, el("b", {}, t("Reason: {reason}", { reason }))),
    state === "revoked" && el("p", {}, t("To drive again, the driver enrols again.")),
    facts([
      [t("Licence number"), typed(member.licence)],
      [t("Plate"), plate(vehicle)],
      [t("Vehicle"), car(vehicle)],
      [t("Licence ends"), day(member.licence_ends)],
      [t("Insurance ends"), day(member.insurance_ends)],
      [t("Approved"), moment(member.approved_at)],
      [t("Credential until"), state === "revoked" ? t("Revoked") : until ? moment(until) : t("Not fetched yet")],
      [t("Serial"), String(member.serial)],
      [t("Open complaints"), String(member.open_complaints)],
    ]),
    refused > 0 &&
      el(
        "p",
        { class: "warning" },
        t(
          "A complaint was turned away {n, plural, one {# time} other {# times}}, because too many are open. Close some to make room.",
          { n: refused },
        ),
      ),
  ];
}

/** @param {Member} member @param {() => Promise<void>} renewed */
function renewalForm(member, renewed) {
  const [dates, photo] = [dateFields(member), photoField(t("Without a new photograph the present one stays."))];
  async function send() {
    await ask("POST", ["members", member.serial, "renew"], { ...dates.values(), photo: photo.value() });
    await renewed();
  }
  return box(
    "card",
    el("h3", {}, t("New papers or a new photograph")),
    form({ label: t("Renew"), send }, box("columns", dates.element, photo.element)),
  );
}

/** @param {Member} member @param {Shell} shell */
function revoke({ serial, name, vehicle }, shell) {
  dialog(t("Revoke a member"), close => {
    const reason = el("input", {
      required: "",
      maxlength: String(REASON_CHARACTERS_MAX),
      autocomplete: "off",
      dir: "auto",
    });
    async function send() {
      /** @type {Member} */
      const { warnings } = await (await ask("POST", ["members", serial, "revoke"], { reason: reason.value })).json();
      close();
      const isSure = warnings.every(one => one.member);
      const text = isSure
        ? t("{name} is revoked.", { name })
        : t("The revocation of {name} is stored, but may not stop the driver until the problem above is put right.", {
            name,
          });
      await shell.done(
        text,
        warnings.filter(one => one.member),
      );
    }
    return form(
      { label: t("Revoke for good"), style: "grave", beside: button(t("Cancel"), "quiet", close), send },
      el("h2", {}, t("Revoke {name}?", { name })),
      el(
        "p",
        {},
        t("Riders stop asking the car with the plate {plate}. This cannot be undone: the driver has to enrol again.", {
          plate: vehicle.plate,
        }),
      ),
      field(t("Reason, which the driver reads"), reason),
    );
  });
}

/** @param {Member} member @param {Shell} shell */
function erase({ serial, name }, shell) {
  dialog(t("Erase a member"), close => {
    const alert = alertLine();
    const confirm = action(t("Erase for good"), "grave", alert, async () => {
      await ask("POST", ["members", serial, "erase"]);
      close();
      await shell.done(
        t("The personal details of member {serial} are erased. Earlier backups still hold them.", {
          serial: String(serial),
        }),
      );
    });
    const keep = button(t("Cancel"), "quiet", close);
    keep.autofocus = true;
    const what = t(
      "Name, licence number, vehicle, photograph, reasons and closed complaints go. The member stays revoked, and you are still warned if the licence returns.",
    );
    return box(
      "stack",
      el("h2", {}, t("Erase the details of {name}?", { name })),
      el("p", {}, what),
      alert,
      box("row", confirm, keep),
    );
  });
}
