// Between rides: the day so far, and going online and offline.
import { act, openPage } from "../actions.js";
import { canSound } from "../actions/alerts.js";
import { setHidesStart } from "../actions/driver.js";
import { whyLost } from "../actions/notices.js";
import { openRidePage } from "../actions/record.js";
import { mayBeLateTap } from "../actions/requests.js";
import { goOffline, goOnline, whyUnheard } from "../actions/shift.js";
import { streetAt } from "../actions/town.js";
import { conversations } from "../actions/unread.js";
import { boardItem, promiseReminder, upcoming } from "../booking/index.js";
import { memberWarnings, membershipItem } from "../coop/membership.js";
import { money } from "../money.js";
import { navigate } from "../navigate.js";
import { heading, item, toggle } from "../parts.js";
import { preferenceSwitch } from "../ride/preference-switch.js";
import { unpaidRow } from "../ride/collect.js";
import { contactRow, unread } from "../ride/messages.js";
import { unknownEnding } from "../ride/price.js";
import { problemButton } from "../ride/problem.js";
import { openReceipt } from "../ride/record.js";
import { hour, span, t, weekday } from "../say.js";
import { missingMapItem } from "../shell/map-page.js";
import { inAppWarning } from "../shell/storage.js";
import { state } from "../store.js";
import { h } from "../view.js";
import { demandSwitch } from "./demand.js";
import { besides, earned, earnedBy } from "./earned.js";
import { headingItem, headingNote } from "./heading.js";
import { LOW_SHEET, around } from "./on-map.js";
import { periodNote } from "./periods.js";
import { complaints, fact } from "./pieces.js";
import { absenceNote, shiftWarning, warnings } from "./warnings.js";

/** @import { AdviceJson, RideJson } from "../schema.js" */
/** @import { Screen } from "../screen.js" */

/** @returns {Screen} */
export function homeScreen() {
  const { market, from, ride, busy } = state;
  const isOn = market?.state !== "offline";
  return {
    chip: isOn ? standing() : t("You are offline"),
    things: around(),
    role: LOW_SHEET,
    scene: `online ${Boolean(from)}`,
    points: from ? [-0.003, 0.003].map(away => ({ lat: from.lat + away, lon: from.lon })) : [],
    sheet: [
      h(
        "div",
        { key: "home", class: "stack" },
        h(
          "div",
          { class: "stack" },
          absenceNote(),
          memberWarnings(),
          isOn ? [shiftWarning(), warnings()] : inAppWarning(),
        ),
        earlierMessage(),
        upcoming(),
        today(),
        headingNote(),
        periodNote(),
        unpaidRow(),
        ride && lastRide(ride),
        ride && state.messages && unread(ride, state.messages) > 0 && contactRow(ride),
        market?.advice && advice(market.advice),
      ),
      h(
        "div",
        null,
        openMatters(),
        !isOn && missingMapItem(),
        (!isOn || !state.hidesStart) && startSwitch(),
        !isOn && [
          preferenceSwitch(t("I take pickups up to an hour away"), "far_pickups"),
          preferenceSwitch(t("Offer me the next ride before a drop-off"), "next_ride"),
          demandSwitch(),
        ],
      ),
      h(
        "div",
        { class: "drive-foot" },
        isOn && promiseReminder(),
        isOn
          ? h("button", { disabled: busy || mayBeLateTap(), onclick: () => act(goOffline) }, t("Go offline"))
          : h("button", { class: "main", disabled: busy, onclick: beginWork }, t("Go online")),
      ),
    ],
  };
}

/** The newest of the earlier rides whose rider has written something that the driver has not read. */
function earlierMessage() {
  const earlier = conversations().filter(one => one.ride.ride_id !== state.ride?.ride_id);
  const written = earlier.find(one => unread(one.ride, one.messages) > 0)?.ride;
  if (!written) return null;
  const onclick = () => openRidePage("messages", written.ride_id);
  const text = t("New message: the ride of {time}", {
    time: `${weekday(written.created_ms)} ${hour(written.created_ms)}`,
  });
  return h("button", { key: "message", class: "unpaid", onclick }, text);
}

/** A driver who has switched the hiding off sees that all the time, since the next shift may begin at home. */
function startSwitch() {
  const change = (/** @type {boolean} */ isAtRank) => act(() => setHidesStart(!isAtRank));
  return [
    toggle(t("I start at a rank"), !state.hidesStart, change),
    !state.hidesStart &&
      h("p", { class: "soft" }, t("Everyone can see where your shift begins. Switch this off at home.")),
  ];
}

function standing() {
  if (whyUnheard()) return t("Riders do not see you");
  return canSound() ? t("You are online") : t("Tap for sound");
}

function today() {
  const sum = earned().today;
  const { total, completed } = sum;
  const { riders = 0, drivers = 0 } = state.market ?? {};
  return [
    h(
      "div",
      { class: "row ends" },
      heading("online", h("span", { class: "lead" }, t("Today"), " "), h("span", { class: "big" }, money(total))),
      h("button", { class: "quiet", onclick: () => openPage("history") }, t("Earnings")),
    ),
    Boolean(besides(sum)) && h("p", { class: "soft" }, besides(sum)),
    h(
      "div",
      { class: "facts" },
      fact(completed, t("{n, plural, one {ride} other {rides}}", { n: completed })),
      fact(riders, t("{n, plural, one {person waits} other {people wait}}", { n: riders })),
      fact(drivers, t("{n, plural, one {car nearby} other {cars nearby}}", { n: drivers })),
    ),
  ];
}

/** A driver without prices chooses them first. */
const beginWork = () => (state.profile && !state.profile.tariff ? openPage("car") : act(goOnline));

function openMatters() {
  const { profile, coop } = state;
  const why = t("Riders cannot tell which car is yours: say which one you drive, and what a ride costs.");
  return h(
    "ul",
    { class: "list" },
    boardItem(),
    state.market?.state !== "offline" && headingItem(),
    !(profile?.vehicle?.plate && profile.tariff) && item("car", t("My car"), why, () => openPage("car"), null),
    coop?.member?.application && membershipItem(),
  );
}

/**
 * Where cars are short, for a car that is too far away to be asked from there.
 * @param {AdviceJson} place
 */
function advice(place) {
  const why = t("Many riders wait for a car {time} away.", { time: span(place.drive_ms) });
  const street = streetAt(place);
  return h(
    "div",
    { class: "row ends", role: "status" },
    h("p", null, why, street && h("b", { class: "drive-line", dir: "auto" }, street)),
    navigate(place),
  );
}

/**
 * How the ride that has just ended went.
 * @param {RideJson} ride
 */
function lastRide(ride) {
  const sentences = [whyLost(ride) || ending(ride), earnedBy(ride.ride_id)].filter(Boolean);
  // A driver who is on the way must not miss it.
  const look = { role: "status", class: Boolean(whyLost(ride)) && "drive-warning" };
  return [
    sentences.length > 0 && h("p", look, sentences.join(" ")),
    complaints(ride),
    ride.history.some(one => one.state === "firm") &&
      h(
        "div",
        { class: "row ends wrap tight" },
        h("button", { class: "quiet", onclick: () => openReceipt(ride.ride_id) }, t("Receipt")),
        problemButton(ride, "quiet"),
      ),
  ];
}

/** @param {RideJson} ride */
function ending({ state, cancelled_by: by, history }) {
  const isTakenBack = ["request_withdrawn", "no_longer_free"].includes(history.at(-1)?.message?.code ?? "");
  if (state === "completed" || state === "declined" || by === "rider" || isTakenBack) return "";
  if (by) return t("You have cancelled.");
  if (state === "unknown") return unknownEnding();
  if (state === "no_show") return t("You and the rider did not meet.");
  return state === "expired" ? t("The request has run out.") : t("The ride has ended.");
}
