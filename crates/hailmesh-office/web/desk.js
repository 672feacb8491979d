// The page of a clerk who is signed in: its head, its tabs and their screens.

import { applications } from "./applications.js";
import { complaints } from "./complaints.js";
import { members } from "./members.js";
import { endsSoon } from "./papers.js";
import { alertLine, box, button, el } from "./parts.js";

/** @typedef {import("./api.js").Office} Office */

/** @param {{ refresh: () => Promise<void>, signOut: () => void }} session */
export function deskPage({ refresh, signOut }) {
  const [name, trouble, report] = [el("h1", { dir: "auto" }), alertLine(), el("p", { class: "done", role: "status" })];

  /** @type {import("./parts.js").Desk} */
  const desk = {
    name: () => name.textContent ?? "",
    async done(text) {
      await refresh();
      report.textContent = text;
      scrollTo(0, 0);
    },
    showMember(key) {
      choose(memberScreen);
      memberScreen.open(key);
    },
  };

  const memberScreen = members(desk);
  const tabs = [
    tab("Enrol", applications(desk), (office) => office.waiting.length),
    tab("Members", memberScreen, (office) => office.members.filter(endsSoon).length),
    tab("Complaints", complaints(desk), (office) => office.complaints.filter((one) => !one.closed).length),
  ];

  /** @param {string} label @param {import("./parts.js").Screen} screen @param {(office: Office) => number} due */
  function tab(label, screen, due) {
    const count = el("span", { class: "count" });
    const handle = button(label, "", () => {
      // A second press leads from a member back to the list.
      if (screen === memberScreen && !screen.element.hidden) memberScreen.open();
      choose(screen);
    });
    handle.append(count);
    return { screen, handle, count, due };
  }

  /** @param {import("./parts.js").Screen} chosen */
  function choose(chosen) {
    report.textContent = "";
    for (const { screen, handle } of tabs) {
      screen.element.hidden = screen !== chosen;
      if (screen === chosen) handle.setAttribute("aria-current", "page");
      else handle.removeAttribute("aria-current");
    }
  }

  choose(tabs[0].screen);
  const poster = el("a", { class: "button quiet", href: "/poster", target: "_blank" }, "Poster");
  const head = el("header", {}, el("small", {}, "Staff"), poster, button("Sign out", "quiet", signOut), name);
  const screens = el("main", {}, ...tabs.map(({ screen }) => screen.element));
  screens.addEventListener("input", () => (report.textContent = ""));

  return {
    element: box("page", head, el("nav", {}, ...tabs.map(({ handle }) => handle)), trouble, report, screens),
    /** @param {string} why */
    failed(why) {
      const text = `${why} This page may be out of date, and keeps trying.`;
      if (trouble.textContent !== text) trouble.textContent = text;
    },
    /** @param {Office} office */
    update(office) {
      trouble.textContent = "";
      name.textContent = office.name;
      document.title = `Staff · ${office.name}`;
      for (const { screen, count, due } of tabs) {
        screen.update(office);
        count.textContent = String(due(office));
        count.hidden = due(office) === 0;
      }
    },
  };
}
