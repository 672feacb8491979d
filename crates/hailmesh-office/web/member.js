// One member: its details and history, renewal, revocation and erasure.

import { ask } from "./api.js";
import { auditList } from "./audit.js";
import { dateFields, day, moment, stateTag } from "./papers.js";
import { action, alertLine, box, button, car, counted, dialog, draw, el, facts, field, form, plate, typed } from "./parts.js";
import { photoField } from "./photo.js";
import { showSticker } from "./sticker.js";

/** @typedef {import("./api.js").Member} Member */
/** @typedef {import("./parts.js").Desk} Desk */

const REASON_CHARACTERS_MAX = 200;

/** @param {Member} first @param {Desk} desk */
export function memberCard(first, desk) {
  let member = first;
  const portrait = el("img", { class: "portrait", alt: "The member's photograph", hidden: "" });
  const [heading, state] = [el("h2", { tabindex: "-1" }), el("p")];
  const [details, renewal, alert] = [box("stack"), box("stack"), alertLine()];
  const actions = box(
    "row",
    action("Sticker for the car", "", alert, () => showSticker(member, desk.name())),
    button("Revoke", "stop", () => revoke(member, desk)),
  );
  const erasure = box("row", button("Erase personal details", "stop", () => erase(member, desk)));
  const history = auditList("History", desk, member.key);
  let renewals = 0;

  async function loadPortrait() {
    if (!member.has_photo) return;
    try {
      const photo = await (await ask("GET", ["members", member.serial, "photo"])).blob();
      portrait.src = URL.createObjectURL(photo);
      await portrait.decode().finally(() => URL.revokeObjectURL(portrait.src));
      portrait.hidden = false;
    } catch {
      alert.textContent = "The photograph could not be loaded.";
    }
  }

  /** @param {Member} next */
  function update(next) {
    member = next;
    const isRevoked = member.state === "revoked";
    actions.hidden = isRevoked;
    erasure.hidden = !isRevoked || member.erased;
    if (member.erased) portrait.hidden = true;
    draw(heading, member.name, () => [typed(member.name || `Member ${member.serial}`)]);
    draw(state, [member, new Date().toDateString()], () => [stateTag(member)]);
    draw(details, member, () => describe(member));
    draw(renewal, [isRevoked, renewals], () => [!isRevoked && renewalForm(member, renewed)]);
    return history.load();
  }

  async function renewed() {
    await desk.done(`The papers of ${member.name} are renewed.`);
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
  if (member.erased) return [el("p", {}, "The personal details are erased. The member stays revoked.")];
  return [
    state === "revoked" && reason && el("p", {}, el("b", {}, "Reason: ", typed(reason))),
    state === "revoked" && el("p", {}, "To drive again, the driver enrols again."),
    facts([
      ["Licence number", typed(member.licence)],
      ["Plate", plate(vehicle)],
      ["Vehicle", car(vehicle)],
      ["Licence ends", day(member.licence_ends)],
      ["Insurance ends", day(member.insurance_ends)],
      ["Approved", moment(member.approved_at)],
      ["Credential until", state === "revoked" ? "Revoked" : until ? moment(until) : "Not fetched yet"],
      ["Serial", String(member.serial)],
      ["Open complaints", String(member.open_complaints)],
    ]),
    refused > 0 && el("p", { class: "warning" }, `A complaint was turned away ${counted(refused, "time")}, because too many are open. Close some to make room.`),
  ];
}

/** @param {Member} member @param {() => Promise<void>} renewed */
function renewalForm(member, renewed) {
  const [dates, photo] = [dateFields(member), photoField("Without a new photograph the present one stays.")];
  async function send() {
    await ask("POST", ["members", member.serial, "renew"], { ...dates.values(), photo: photo.value() });
    await renewed();
  }
  return box("card", el("h3", {}, "New papers or a new photograph"), form({ label: "Renew", send }, box("columns", dates.element, photo.element)));
}

/** @param {Member} member @param {Desk} desk */
function revoke({ serial, name, vehicle }, desk) {
  dialog("Revoke a member", (close) => {
    const reason = el("input", { required: "", maxlength: String(REASON_CHARACTERS_MAX), autocomplete: "off", dir: "auto" });
    async function send() {
      /** @type {Member} */
      const { warnings } = await (await ask("POST", ["members", serial, "revoke"], { reason: reason.value })).json();
      close();
      const isSure = warnings.every((one) => one.member);
      const text = isSure ? `${name} is revoked.` : `The revocation of ${name} is stored, but may not stop the driver until the problem above is put right.`;
      await desk.done(text, warnings.filter((one) => one.member));
    }
    return form(
      { label: "Revoke for good", style: "grave", beside: button("Cancel", "quiet", close), send },
      el("h2", {}, "Revoke ", typed(name), "?"),
      el("p", {}, "Riders stop asking the car with the plate ", typed(vehicle.plate), ". This cannot be undone: the driver has to enrol again."),
      field("Reason, which the driver reads", reason),
    );
  });
}

/** @param {Member} member @param {Desk} desk */
function erase({ serial, name }, desk) {
  dialog("Erase a member", (close) => {
    const alert = alertLine();
    const confirm = action("Erase for good", "grave", alert, async () => {
      await ask("POST", ["members", serial, "erase"]);
      close();
      await desk.done(`The personal details of member ${serial} are erased. Earlier backups still hold them.`);
    });
    const keep = button("Cancel", "quiet", close);
    keep.autofocus = true;
    const what = "Name, licence number, vehicle, photograph, reasons and closed complaints go. The member stays revoked, and you are still warned if the licence returns.";
    return box("stack", el("h2", {}, "Erase the details of ", typed(name), "?"), el("p", {}, what), alert, box("row", confirm, keep));
  });
}
