// Riders' complaints, each with the receipt of its ride.

import { ask } from "./api.js";
import { moment } from "./papers.js";
import { action, alertLine, box, button, counted, draw, el, facts, typed } from "./parts.js";

/** @typedef {import("./api.js").Complaint} Complaint */
/** @typedef {import("./parts.js").Desk} Desk */

/** How long the browser may take to begin a download. */
const DOWNLOAD_MS = 60_000;

/** @param {Desk} desk @returns {import("./parts.js").Screen} */
export function complaints(desk) {
  const [open, closed, summary] = [box("stack"), box("stack"), el("summary")];
  const archive = el("details", {}, summary, closed);
  return {
    element: box("stack", open, archive),
    update(office) {
      const newest = office.complaints.toSorted((a, b) => Date.parse(b.at) - Date.parse(a.at));
      const [waiting, over] = [newest.filter((one) => !one.closed), newest.filter((one) => one.closed)];
      const names = office.members.map(({ serial, key, name }) => ({ serial, key, name }));
      /** @param {Complaint} one */
      const cardOf = (one) => card(one, names.find(({ serial }) => serial === one.member), desk);
      draw(open, [waiting, names], () => (waiting.length ? waiting.map(cardOf) : [nothingOpen()]));
      draw(closed, [over, names], () => over.map(cardOf));
      archive.hidden = over.length === 0;
      summary.textContent = counted(over.length, "closed complaint");
    },
  };
}

function nothingOpen() {
  const how = "A rider complains in the app, after a ride. The complaint comes straight here, not through the driver.";
  return box("card", el("h2", {}, "No open complaints"), el("p", { class: "soft" }, how));
}

/** @param {Complaint} complaint @param {{ key: string, name: string } | undefined} driver @param {Desk} desk */
function card(complaint, driver, desk) {
  const alert = alertLine();
  async function close() {
    await ask("POST", ["complaints", complaint.id, "close"]);
    await desk.done(`Complaint ${complaint.id} is closed.`);
  }
  return el(
    "article",
    { class: "card" },
    el("div", {}, el("h2", {}, "About ", typed(driver?.name ?? "a member")), el("small", {}, `Complaint ${complaint.id} · ${moment(complaint.at)}`)),
    el("p", { class: "words", dir: "auto" }, complaint.text),
    facts([
      ["Rider's contact", complaint.contact ? typed(complaint.contact) : "None given"],
      ["Ride", complaint.ride],
      ["Agreed", moment(complaint.ride_at)],
      ["Fare", complaint.total ?? "None signed"],
    ]),
    alert,
    box(
      "row",
      driver && button("Show member", "", () => desk.showMember(driver.key)),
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
