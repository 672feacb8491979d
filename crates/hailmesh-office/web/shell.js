// The page of a clerk who is signed in: its head, its tabs and their screens.

import { reader } from "./api.js";
import { applications } from "./applications.js";
import { auditList } from "./audit.js";
import { complaints } from "./complaints.js";
import { deskAlerts } from "./desk-alerts.js";
import { pushSwitch } from "./desk-push.js";
import { desk } from "./desk.js";
import { members } from "./members.js";
import { action, alertLine, box, button, draw, el, languageField, warningLine } from "./parts.js";
import { timeWarnings, useTown } from "./town-time.js";
import { fromOffice, t } from "./words.js";

/** @typedef {import("./api.js").Summary} Summary */

/** @param {{ refresh: () => Promise<void>, signOut: () => Promise<void>, redraw: () => void }} session */
export function signedInPage({ refresh, signOut, redraw }) {
  const [name, trouble, report] = [el("h1", { dir: "auto" }), alertLine(), el("p", { class: "done", role: "status" })];
  const [who, officeWarnings, actWarnings, leaving] = [
    el("small", {}, t("Staff")),
    box("stack"),
    box("stack"),
    alertLine(),
  ];
  /** @type {ReturnType<typeof reader<Summary>>} */
  const readSummary = reader();
  /** @type {ReturnType<typeof reader<import("./desk-api.js").DeskSummary>>} */
  const readDesk = reader();
  let bookingsWaiting = 0;

  /** @type {import("./parts.js").Shell} */
  const shell = {
    name: () => name.textContent ?? "",
    refresh,
    async done(text, warnings = []) {
      await refresh();
      report.textContent = text;
      actWarnings.replaceChildren(...warnings.map(one => warningLine(one, shell)));
      scrollTo(0, 0);
    },
    showMember(key) {
      choose(memberScreen);
      memberScreen.open(key);
      refresh();
    },
  };

  const [memberScreen, deskScreen] = [members(shell), desk(shell)];
  const alerts = deskAlerts(() => {
    choose(deskScreen);
    deskScreen.openFirst();
  });
  const tabs = [
    tab(t("Enrol"), applications(shell), summary => summary.waiting),
    tab(t("Desk"), deskScreen, () => bookingsWaiting),
    tab(t("Members"), memberScreen, summary => summary.ending_soon),
    tab(t("Complaints"), complaints(shell), summary => summary.open_complaints),
    tab(t("Log"), auditList(t("Audit log"), shell), () => 0),
  ];

  /** @param {string} label @param {import("./parts.js").Screen} screen @param {(summary: Summary) => number} due */
  function tab(label, screen, due) {
    const count = el("span", { class: "count" });
    const handle = button(label, "", () => {
      // A second press leads from a member back to the list.
      if (screen === memberScreen && !screen.element.hidden) memberScreen.open();
      choose(screen);
      if (screen === deskScreen) deskScreen.beginCall();
      refresh();
    });
    handle.append(count);
    return { screen, handle, count, due };
  }

  /** @param {import("./parts.js").Screen} chosen */
  function choose(chosen) {
    report.textContent = "";
    actWarnings.replaceChildren();
    // The entry of the browser's history outlasts a reload.
    history.replaceState({ tab: tabs.findIndex(({ screen }) => screen === chosen) }, "");
    for (const { screen, handle } of tabs) {
      screen.element.hidden = screen !== chosen;
      if (screen === chosen) handle.setAttribute("aria-current", "page");
      else handle.removeAttribute("aria-current");
    }
  }

  choose((tabs[history.state?.tab] ?? tabs[0]).screen);
  const poster = el("a", { class: "button quiet", href: "/poster", target: "_blank" }, t("Poster"));
  const head = el("header", {}, who, poster, action(t("Sign out"), "quiet", leaving, signOut), name);
  const screens = el("main", {}, ...tabs.map(({ screen }) => screen.element));
  screens.addEventListener("input", () => (report.textContent = ""));

  return {
    element: box(
      "page",
      head,
      el("nav", {}, ...tabs.map(({ handle }) => handle)),
      leaving,
      trouble,
      alerts.element,
      alerts.soundOffer,
      officeWarnings,
      report,
      actWarnings,
      screens,
      pushSwitch(),
      languageField(redraw),
    ),
    isAtDesk: () => !deskScreen.element.hidden,
    beginCall: () => tabs.find(({ screen }) => screen === deskScreen)?.handle.click(),
    /** @param {string} why */
    failed(why) {
      const text = t("{why} This page may be out of date, and keeps trying.", { why });
      if (trouble.textContent !== text) trouble.textContent = text;
    },
    /** Loads the counts, and what the open screen shows. */
    async load() {
      const [summary, ofDesk] = await Promise.all([readSummary(["summary"]), readDesk(["desk", "summary"])]).catch(
        error => {
          if (alerts.element.isConnected) alerts.showSilence();
          throw error;
        },
      );
      bookingsWaiting = ofDesk.waiting;
      useTown(ofDesk);
      alerts.show(ofDesk);
      deskScreen.prepare(ofDesk);
      const { clerk, warnings } = summary;
      name.textContent = summary.name;
      who.textContent = clerk ? t("Staff · {clerk}", { clerk }) : t("Staff");
      const ofTime = [ofDesk.zone_misfit && fromOffice(ofDesk.zone_misfit), ...timeWarnings()];
      draw(officeWarnings, [clerk, warnings, ofTime], () => [
        ...ofTime.map(text => text && el("p", { class: "warning" }, text)),
        !clerk &&
          el(
            "p",
            { class: "warning" },
            t(
              "You use the token for programs. It stays in this browser's history, and the audit log cannot name you. Ask for a sign-in link of your own.",
            ),
          ),
        ...warnings.map(one => warningLine(one, shell)),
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
