// A member's own page, and what the home screen says of the membership.
import { act, openPage } from "../actions.js";
import { changeOffer } from "../actions/driver.js";
import { now } from "../backend.js";
import { ineligibility } from "../from-node.js";
import { card, heading, item } from "../parts.js";
import { qrCode } from "../ride/bank.js";
import { date, hour, t } from "../say.js";
import { toStart } from "../shell/bar.js";
import { state } from "../store.js";
import { h } from "../view.js";
import { openEnrolment } from "./enrol.js";
import { checkButton, declinedNote, lastDay, portrait, problemNote, vehicleLine } from "./pieces.js";
import { standingScreen, waiting, waitingTitle } from "./standing.js";

/** @import { MemberJson } from "../schema.js" */
/** @import { Screen } from "../screen.js" */

/** A credential lasts a week and is renewed daily. With less than this left, renewals have failed. */
const CREDENTIAL_WARNING_MS = 3 * 86_400_000;

/** @param {string} time */
const moment = time => ({ date: date(Date.parse(time)), time: hour(Date.parse(time)) });

const openMembership = () => openPage("member");

/** @returns {Screen} */
export function membershipScreen() {
  const { member, name = "" } = state.coop ?? {};
  const standing = standingScreen();
  if (standing || !member) return { ...standing, bar: toStart() };
  const { application, vehicle, sticker, papers_end: end, credential_until: until } = member;
  return {
    bar: toStart(),
    page: [
      heading("member", t("Member of {coop}", { coop: name })),
      h("div", { key: "warnings", class: "stack coop-some" }, memberWarnings(), declinedNote()),
      application && [h("h2", null, waitingTitle(application)), waiting(application)],
      card(
        t("What your riders see"),
        h("div", { class: "row" }, portrait(member.photo), h("b", { class: "coop-name", dir: "auto" }, member.name)),
        vehicle && vehicleLine(vehicle),
        !application && h("button", { onclick: openEnrolment }, t("Another vehicle")),
      ),
      sticker &&
        card(
          t("Your sticker"),
          h("p", null, t("A rider in the street scans it, and asks only you. The staff print it for your vehicle.")),
          qrCode(sticker, t("Your sticker")),
        ),
      card(
        t("Your papers"),
        end && h("p", null, t("Licence and insurance count until {date}.", { date: lastDay(end) })),
        until &&
          h("small", null, t("Your member pass lasts until {date}, {time}. The app renews it daily.", moment(until))),
        !application && problemNote(),
        checkButton(),
      ),
    ],
  };
}

/** The line of the home screen that leads to the page. */
export function membershipItem() {
  const { member, name = "" } = state.coop ?? {};
  if (!member) return null;
  const note = member.application ? t("Another vehicle waits for a clerk") : member.vehicle?.plate;
  return item("person", t("Member of {coop}", { coop: name }), note, openMembership, null);
}

/** @type {(what: string, remedy: string, button?: unknown) => unknown} */
const warning = (what, remedy, button) =>
  h(
    "div",
    { class: "drive-warning", role: "status" },
    h("p", null, h("b", { class: "drive-line" }, what), " ", remedy),
    button,
  );

/** What keeps riders from asking a member, or soon will, each with its way out. */
export function memberWarnings() {
  const { member, problem } = state.coop ?? {};
  if (!member) return null;
  const { papers_end: end, credential_until: until } = member;
  const lastsToEnd = end && until && Date.parse(until) >= Date.parse(end) - 60_000;
  return [
    flawWarning(member),
    member.ends_soon &&
      end &&
      warning(
        t("Your licence or insurance ends on {date}.", { date: lastDay(end) }),
        t("Show the new papers to a clerk before then."),
      ),
    problem &&
      until &&
      !lastsToEnd &&
      Date.parse(until) - now() < CREDENTIAL_WARNING_MS &&
      warning(
        t("Your member pass ends on {date} at {time}.", moment(until)),
        t("The app gets no new one from the co-op. Check your internet, or tell the staff."),
      ),
  ];
}

/** @param {MemberJson} member */
function flawWarning({ flaw, vehicle }) {
  if (!flaw || !state.profile) return null;
  const what = t("Riders do not ask you.");
  const why = ineligibility(flaw.name) ?? flaw.text;
  if (flaw.name === "outside_band") {
    const change = h("button", { onclick: () => openPage("car") }, t("Change my prices"));
    return warning(what, why, change);
  }
  if (!vehicle) return warning(what, why);
  const { class: kind, plate, model, colour } = vehicle;
  const restore = () => act(() => changeOffer({ class: kind, vehicle: { plate, model, colour } }));
  return warning(what, why, h("button", { onclick: restore }, t("Switch back to {plate}", { plate })));
}
