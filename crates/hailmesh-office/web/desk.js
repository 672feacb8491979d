// The page of a clerk who is signed in: its head, its tabs and their screens.

import { reader } from "./api.js";
import { applications } from "./applications.js";
import { auditList } from "./audit.js";
import { complaints } from "./complaints.js";
import { members } from "./members.js";
import { action, alertLine, box, button, draw, el, warningLine } from "./parts.js";

/** @typedef {import("./api.js").Summary} Summary */

const TOKEN_WARNING =
  "You use the token for programs. It stays in this browser's history, and the audit log cannot name you. Ask for a sign-in link of your own.";

/** @param {{ refresh: () => Promise<void>, signOut: () => Promise<void> }} session */
export function deskPage({ refresh, signOut }) {
  const [name, trouble, report] = [el("h1", { dir: "auto" }), alertLine(), el("p", { class: "done", role: "status" })];
  const [who, officeWarnings, actWarnings, leaving] = [el("small", {}, "Staff"), box("stack"), box("stack"), alertLine()];
  /** @type {ReturnType<typeof reader<Summary>>} */
  const readSummary = reader();

  /** @type {import("./parts.js").Desk} */
  const desk = {
    name: () => name.textContent ?? "",
    refresh,
    async done(text, warnings = []) {
      await refresh();
      report.textContent = text;
      actWarnings.replaceChildren(...warnings.map((one) => warningLine(one, desk)));
      scrollTo(0, 0);
    },
    showMember(key) {
      choose(memberScreen);
      memberScreen.open(key);
      refresh();
    },
  };

  const memberScreen = members(desk);
  const tabs = [
    tab("Enrol", applications(desk), (summary) => summary.waiting),
    tab("Members", memberScreen, (summary) => summary.ending_soon),
    tab("Complaints", complaints(desk), (summary) => summary.open_complaints),
    tab("Log", auditList("Audit log", desk), () => 0),
  ];

  /** @param {string} label @param {import("./parts.js").Screen} screen @param {(summary: Summary) => number} due */
  function tab(label, screen, due) {
    const count = el("span", { class: "count" });
    const handle = button(label, "", () => {
      // A second press leads from a member back to the list.
      if (screen === memberScreen && !screen.element.hidden) memberScreen.open();
      choose(screen);
      refresh();
    });
    handle.append(count);
    return { screen, handle, count, due };
  }

  /** @param {import("./parts.js").Screen} chosen */
  function choose(chosen) {
    report.textContent = "";
    actWarnings.replaceChildren();
    for (const { screen, handle } of tabs) {
      screen.element.hidden = screen !== chosen;
      if (screen === chosen) handle.setAttribute("aria-current", "page");
      else handle.removeAttribute("aria-current");
    }
  }

  choose(tabs[0].screen);
  const poster = el("a", { class: "button quiet", href: "/poster", target: "_blank" }, "Poster");
  const head = el("header", {}, who, poster, action("Sign out", "quiet", leaving, signOut), name);
  const screens = el("main", {}, ...tabs.map(({ screen }) => screen.element));
  screens.addEventListener("input", () => (report.textContent = ""));

  return {
    element: box("page", head, el("nav", {}, ...tabs.map(({ handle }) => handle)), leaving, trouble, officeWarnings, report, actWarnings, screens),
    /** @param {string} why */
    failed(why) {
      const text = `${why} This page may be out of date, and keeps trying.`;
      if (trouble.textContent !== text) trouble.textContent = text;
    },
    /** Loads the counts, and what the open screen shows. */
    async load() {
      const summary = await readSummary(["summary"]);
      const { clerk, warnings } = summary;
      name.textContent = summary.name;
      who.textContent = clerk ? `Staff · ${clerk}` : "Staff";
      draw(officeWarnings, [clerk, warnings], () => [
        !clerk && el("p", { class: "warning" }, TOKEN_WARNING),
        ...warnings.map((one) => warningLine(one, desk)),
      ]);
      for (const { count, due } of tabs) {
        count.textContent = String(due(summary));
        count.hidden = due(summary) === 0;
      }
      await tabs.find(({ screen }) => !screen.element.hidden)?.screen.load(summary);
      trouble.textContent = "";
    },
  };
}
