// Riders' complaints, each with the receipt of its ride.

import { ask, reader } from "./api.js";
import { moment } from "./papers.js";
import { action, alertLine, box, button, counted, draw, el, facts, pager, typed } from "./parts.js";

/** @typedef {import("./api.js").Complaint} Complaint */
/** @typedef {import("./parts.js").Desk} Desk */

/** How long the browser may take to begin a download. */
const DOWNLOAD_MS = 60_000;

/** @param {Desk} desk @returns {import("./parts.js").Screen} */
export function complaints(desk) {
  const [open, closed, summary] = [list(false, desk), list(true, desk), el("summary")];
  const archive = el("details", {}, summary, closed.element);
  archive.addEventListener("toggle", desk.refresh);
  return {
    element: box("stack", open.element, archive),
    async load({ closed_complaints: count }) {
      archive.hidden = count === 0;
      summary.textContent = counted(count, "closed complaint");
      await open.load();
      if (archive.open) await closed.load();
    },
  };
}

/** @param {boolean} closed @param {Desk} desk */
function list(closed, desk) {
  const [cards, pages] = [box("stack"), pager(desk)];
  /** @type {ReturnType<typeof reader<import("./api.js").Page<Complaint>>>} */
  const read = reader();
  return {
    element: box("stack", cards, pages.element),
    async load() {
      const page = await read(["complaints"], { closed: String(closed), ...pages.query() });
      draw(cards, page.items, () => [...page.items.map((one) => card(one, desk)), !closed && page.total === 0 && nothingOpen()]);
      pages.show(page);
    },
  };
}

function nothingOpen() {
  const how = "A rider complains in the app, after a ride. The complaint comes straight here, not through the driver.";
  return box("card", el("h2", {}, "No open complaints"), el("p", { class: "soft" }, how));
}

/** @param {Complaint} complaint @param {Desk} desk */
function card(complaint, desk) {
  const alert = alertLine();
  async function close() {
    await ask("POST", ["complaints", complaint.id, "close"]);
    await desk.done(`Complaint ${complaint.id} is closed.`);
  }
  return el(
    "article",
    { class: "card" },
    el("div", {}, el("h2", {}, "About ", typed(complaint.name || "an erased member")), el("small", {}, `Complaint ${complaint.id} · ${moment(complaint.at)}`)),
    el("p", { class: "words", dir: "auto" }, complaint.text),
    facts([
      ["Rider's contact", complaint.contact ? typed(complaint.contact) : "None given"],
      ["Sent by", complaint.signed ? "The rider" : "Someone with the receipt"],
      ["Ride", complaint.ride],
      ["Agreed", moment(complaint.ride_at)],
      ["Fare", complaint.total ?? "None signed"],
    ]),
    alert,
    box(
      "row",
      button("Show member", "", () => desk.showMember(complaint.key)),
      action("Save receipt", "", alert, () => saveReceipt(complaint)),
      !complaint.closed && action("Close complaint", "quiet", alert, close),
    ),
  );
}

/** @param {Complaint} complaint */
async function saveReceipt({ id }) {
  const href = URL.createObjectURL(await (await ask("GET", ["complaints", id, "receipt"])).blob());
  el("a", { href, download: `complaint-${id}.receipt` }).click();
  setTimeout(() => URL.revokeObjectURL(href), DOWNLOAD_MS);
}
