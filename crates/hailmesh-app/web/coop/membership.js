// A member's own page, and what the home screen says of the membership.
import { now } from "../backend.js";
import { known } from "../driver/known.js";
import { changeOffer } from "../driver/offer.js";
import { language } from "../language.js";
import { act, set, toStart } from "../main.js";
import { card, heading, item } from "../parts.js";
import { qrCode } from "../ride/bank.js";
import { date, fromNode, hour, t } from "../say.js";
import { h } from "../view.js";
import { openEnrolment } from "./enrol.js";
import { coop } from "./known.js";
import { checkButton, declinedNote, portrait, problemNote, vehicleLine } from "./pieces.js";
import { standingScreen, waiting, waitingTitle } from "./standing.js";

/** @typedef {import("./known.js").Member} Member */

/** A credential lasts a week and is renewed daily. With less than this left, renewals have failed, ms. */
const SHORT = 3 * 86_400_000;

/**
 * The day that the clerk has entered: papers end with a day in UTC.
 * @param {string} end
 */
export const lastDay = end =>
  new Intl.DateTimeFormat(language.locale, { dateStyle: "long", timeZone: "UTC" }).format(Date.parse(end) - 1);

/** @param {string} time */
const moment = time => ({ date: date(Date.parse(time)), time: hour(Date.parse(time)) });

const openMembership = () => set({ page: "member", error: "" });

/** @returns {import("../screen.js").Screen} */
export function membershipScreen() {
  const { member, name = "" } = coop() ?? {};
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
          h("small", null, t("Your credential lasts until {date}, {time}. The app renews it daily.", moment(until))),
        !application && problemNote(),
        checkButton(),
      ),
    ],
  };
}

/** The line of the home screen that leads to the page. */
export function membershipItem() {
  const { member, name = "" } = coop() ?? {};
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
  const { member, problem } = coop() ?? {};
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
      Date.parse(until) - now() < SHORT &&
      warning(
        t("Your credential ends on {date} at {time}.", moment(until)),
        t("The app gets no new one from the co-op. Check your internet, or tell the staff."),
      ),
  ];
}

/**
 * Whether the next offer fits. While a driver is offline, `flaw` speaks of the last one.
 * @param {Member["vehicle"]} vehicle
 */
function willFit(vehicle) {
  const { market, profile } = known();
  const band = coop()?.fares.find(one => one.class === vehicle?.class);
  const { tariff, vehicle: offered, class: kind } = profile ?? {};
  if (market?.state !== "offline" || !band || !tariff) return false;
  const prices = /** @type {import("../driver/known.js").Price[]} */ (Object.keys(band.usual));
  const isInBand = prices.every(name => band.least[name] <= tariff[name] && tariff[name] <= band.most[name]);
  return isInBand && kind === vehicle?.class && offered?.plate === vehicle?.plate;
}

/** @param {Member} member */
function flawWarning({ flaw, vehicle }) {
  if (!flaw || !known().profile || willFit(vehicle)) return null;
  const what = t("Riders do not ask you.");
  if (flaw.name === "outside_band") {
    const change = h("button", { onclick: () => set({ page: "car", error: "" }) }, t("Change my prices"));
    return warning(what, fromNode(flaw.text), change);
  }
  if (!vehicle) return warning(what, fromNode(flaw.text));
  const { class: kind, plate, model, colour } = vehicle;
  const restore = () => act(() => changeOffer({ class: kind, vehicle: { plate, model, colour } }));
  return warning(what, fromNode(flaw.text), h("button", { onclick: restore }, t("Switch back to {plate}", { plate })));
}
