// Riders' complaints, each with the receipt of its ride.

import { ask, reader } from "./api.js";
import { balanceName } from "./balance.js";
import { action, alertLine, box, button, draw, el, knownFacts, pager, save, typed } from "./parts.js";
import { moment, t } from "./words.js";

/** @typedef {import("./api.js").Complaint} Complaint */
/** @typedef {import("./parts.js").Shell} Shell */

/** @param {Shell} shell @returns {import("./parts.js").Screen} */
export function complaints(shell) {
  const [open, closed, summary] = [list(false, shell), list(true, shell), el("summary")];
  const archive = el("details", {}, summary, closed.element);
  archive.addEventListener("toggle", shell.refresh);
  return {
    element: box("stack", open.element, archive),
    async load({ closed_complaints: count }) {
      archive.hidden = count === 0;
      summary.textContent = t("{n, plural, one {# closed complaint} other {# closed complaints}}", { n: count });
      await open.load();
      if (archive.open) await closed.load();
    },
  };
}

/** @param {boolean} closed @param {Shell} shell */
function list(closed, shell) {
  const [cards, pages] = [box("stack"), pager(shell)];
  /** @type {ReturnType<typeof reader<import("./api.js").Page<Complaint>>>} */
  const read = reader();
  return {
    element: box("stack", cards, pages.element),
    async load() {
      const page = await read(["complaints"], { closed: String(closed), ...pages.query() });
      draw(cards, page.items, () => [
        ...page.items.map(one => card(one, shell)),
        !closed && page.total === 0 && nothingOpen(),
      ]);
      pages.show(page);
    },
  };
}

function nothingOpen() {
  const how = t(
    "A rider complains in the app, after a ride. The complaint comes straight here, not through the driver.",
  );
  return box("card", el("h2", {}, t("No open complaints")), el("p", { class: "soft" }, how));
}

/** @param {Complaint} complaint @param {Shell} shell */
function card(complaint, shell) {
  const [alert, id] = [alertLine(), String(complaint.id)];
  const about = complaint.name ? t("About {name}", { name: complaint.name }) : t("About an erased member");
  async function close() {
    await ask("POST", ["complaints", complaint.id, "close"]);
    await shell.done(t("Complaint {id} is closed.", { id }));
  }
  return el(
    "article",
    { class: "card" },
    el("div", {}, el("h2", {}, about), el("small", {}, t("Complaint {id}", { id }), ` · ${moment(complaint.at)}`)),
    el("p", { class: "words", dir: "auto" }, complaint.text),
    knownFacts([
      [t("Rider's contact"), complaint.contact ? typed(complaint.contact) : t("None given")],
      [t("Sent by"), complaint.signed ? t("The rider") : t("Someone with the receipt")],
      [t("Ride"), complaint.ride],
      [t("Agreed"), moment(complaint.ride_at)],
      [t("Fare"), fare(complaint)],
      [t("Balance"), balanceName(complaint.balance, complaint.has_payment)],
    ]),
    alert,
    box(
      "row",
      button(t("Show member"), "", () => shell.showMember(complaint.key)),
      action(t("Save receipt"), "", alert, () => saveReceipt(complaint)),
      !complaint.closed && action(t("Close complaint"), "quiet", alert, close),
    ),
  );
}

/** @param {Complaint} complaint */
function fare({ total, corrected }) {
  if (total === null) return t("None signed");
  return corrected ? t("{sum}, corrected", { sum: total }) : total;
}

/** @param {Complaint} complaint */
async function saveReceipt({ id }) {
  save(`complaint-${id}.json`, await (await ask("GET", ["complaints", id, "proof"])).blob());
}
