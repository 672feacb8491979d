// What a driver sees in place of "Go online": the form, the code for the clerk, or why driving has stopped.
import { now } from "../backend.js";
import { heading } from "../parts.js";
import { t } from "../say.js";
import { mayDrive, state, wasDeclined } from "../store.js";
import { h } from "../view.js";
import { enrolScreen, openEnrolment } from "./enrol.js";
import { checkButton, declinedNote, lastDay, officeCard, problemNote, vehicleLine } from "./pieces.js";

/** @import { ApplicationJson, MemberJson } from "../schema.js" */
/** @import { Screen } from "../screen.js" */

/** @returns {Screen | null} none for a driver who may drive */
export function standingScreen() {
  const { member, name = "" } = state.coop ?? {};
  if (!member || mayDrive()) return null;
  const { state: standing, application, papers_end: end } = member;
  if (application && standing !== "member") {
    return { page: [heading(`waiting ${Boolean(application.code)}`, waitingTitle(application)), waiting(application)] };
  }
  if (standing === "stranger") return enrolScreen();
  // A credential also ends while the papers count, if it is not renewed.
  const hasPapers = !end || (standing !== "ended" && Date.parse(end) > now());
  const content = standing === "revoked" ? revoked(member, name) : hasPapers ? lapsed(name) : ended(end, name);
  return { chip: t("Riders do not see you"), page: content };
}

/** @param {ApplicationJson} application */
export const waitingTitle = ({ code }) =>
  code ? t("Show this code to a clerk") : t("Your application is not sent yet");

/**
 * An application that waits for a clerk.
 * @param {ApplicationJson} application
 */
export function waiting(application) {
  const { code, name, licence } = application;
  return h(
    "div",
    { key: "waiting", class: "stack" },
    code
      ? [
          h("output", { class: "coop-code", "aria-label": t("Your code"), dir: "ltr" }, code),
          h("p", null, t("Bring your driving licence and your insurance to {coop}.", { coop: state.coop?.name ?? "" })),
          h("p", { class: "soft", role: "status" }, t("This page goes on by itself when you are approved.")),
        ]
      : h("p", { role: "status" }, t("It is kept. Your code appears here as soon as the co-op has it.")),
    problemNote(),
    officeCard(),
    h(
      "section",
      { class: "card" },
      h("p", null, h("b", { class: "below" }, h("bdi", null, name)), t("Licence {number}", { number: licence })),
      vehicleLine(application),
      h("button", { onclick: openEnrolment }, t("Correct the details")),
    ),
  );
}

/** @type {(member: MemberJson, name: string) => unknown} */
const revoked = ({ reason }, name) => [
  heading("revoked", t("Your membership is revoked")),
  h(
    "section",
    { class: "card" },
    h("p", null, t("{coop} does not vouch for you any more, so riders do not ask you.", { coop: name })),
    declinedNote(),
    reason &&
      !wasDeclined() &&
      h("p", { class: "caution" }, h("small", { class: "below" }, t("The staff say")), h("bdi", null, reason)),
    h("p", null, t("Talk to the staff. If they take you back, enrol again. Your rides and receipts stay yours.")),
  ),
  problemNote(),
  officeCard(),
  h("button", { onclick: openEnrolment }, t("Enrol again")),
];

/** @type {(end: string, name: string) => unknown} */
const ended = (end, name) => [
  heading("papers", t("Your licence or insurance has ended")),
  h(
    "section",
    { class: "card" },
    h("p", null, t("Its last day was {date}.", { date: lastDay(end) })),
    h("p", null, t("Show the new papers to a clerk of {coop}. Then you can go online again.", { coop: name })),
  ),
  problemNote(),
  officeCard(),
  checkButton("main"),
];

/** @param {string} name */
const lapsed = name => [
  heading("lapsed", t("You need a new member pass")),
  h(
    "section",
    { class: "card" },
    h("p", null, t("It shows riders that you are a member, and the app has not got a new one from the co-op.")),
    h("p", null, t("Check your internet. If that does not help, tell the staff of {coop}.", { coop: name })),
  ),
  problemNote(),
  officeCard(),
  checkButton("main"),
];
