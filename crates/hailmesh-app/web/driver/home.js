// Between rides: the day so far, and going online and offline.
import { act, openPage } from "../actions.js";
import { canSound } from "../actions/alerts.js";
import { changeOffer, setHidesStart } from "../actions/driver.js";
import { whyLost } from "../actions/notices.js";
import { mayBeLateTap } from "../actions/requests.js";
import { goOffline, goOnline, whyUnheard } from "../actions/shift.js";
import { streetAt } from "../actions/town.js";
import { backend } from "../backend.js";
import { boardItem, upcoming } from "../booking/index.js";
import { memberWarnings, membershipItem } from "../coop/membership.js";
import { money } from "../money.js";
import { navigate } from "../navigate.js";
import { heading, item, toggle } from "../parts.js";
import { unpaidRow } from "../ride/collect.js";
import { contactRow, unread } from "../ride/messages.js";
import { span, t } from "../say.js";
import { inAppWarning } from "../shell/storage.js";
import { state } from "../store.js";
import { h } from "../view.js";
import { demandSwitch } from "./demand.js";
import { besides, earned, earnedBy } from "./earned.js";
import { around } from "./on-map.js";
import { complaints, fact } from "./pieces.js";
import { absenceNote, hiddenPageNote, shiftWarning, warnings } from "./warnings.js";

/** @import { PriceName } from "../money.js" */
/** @import { AdviceJson, RideJson } from "../schema.js" */
/** @import { Screen } from "../screen.js" */

/** @returns {Screen} */
export function homeScreen() {
  const { market, from, profile, ride, busy } = state;
  const isOn = market?.state !== "offline";
  const ask = (/** @type {boolean} */ isAsked) => act(() => changeOffer({ accept: isAsked ? "ask" : "auto" }));
  return {
    chip: isOn ? standing() : t("You are offline"),
    things: around(),
    scene: `online ${Boolean(from)}`,
    points: from ? [-0.005, 0.005].map(away => ({ lat: from.lat + away, lon: from.lon })) : [],
    sheet: [
      h(
        "div",
        { key: "home", class: "stack" },
        today(),
        unpaidRow(),
        upcoming(),
        absenceNote(),
        memberWarnings(),
        isOn ? [shiftWarning(), warnings()] : inAppWarning(),
        ride && lastRide(ride),
        ride && state.messages && unread(ride, state.messages) > 0 && contactRow(ride),
        market?.advice && advice(market.advice),
        isOn && backend.isInBrowser && h("p", { class: "soft" }, hiddenPageNote()),
      ),
      h(
        "div",
        null,
        prices(),
        toggle(t("Ask me before each ride"), profile?.accept === "ask", ask),
        (!isOn || !state.hidesStart) && startSwitch(),
        !isOn && demandSwitch(),
      ),
      h(
        "div",
        { class: "drive-foot" },
        isOn
          ? h("button", { disabled: busy || mayBeLateTap(), onclick: () => act(goOffline) }, t("Go offline"))
          : h("button", { class: "main", disabled: busy, onclick: () => act(goOnline) }, t("Go online")),
      ),
    ],
  };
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
      h("button", { class: "quiet", onclick: () => openPage("money") }, t("Earnings")),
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

function prices() {
  const { tariff, vehicle } = state.profile ?? {};
  const price = (/** @type {PriceName} */ name) =>
    tariff?.currency ? money({ amount: tariff[name] ?? 0, currency: tariff.currency }) : "–";
  const rates = t("{base} + {km}/km + {min}/min", { base: price("base"), km: price("per_km"), min: price("per_min") });
  const change = h("span", { class: "soft" }, t("Change"));
  return [
    !vehicle?.plate &&
      h("p", null, t("Riders cannot tell which car is yours: say which one you drive, and what a ride costs.")),
    h(
      "ul",
      { class: "list" },
      boardItem(),
      item("car", rates, t("You charge"), () => openPage("car"), change),
      membershipItem(),
    ),
  ];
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
  return [sentences.length > 0 && h("p", look, sentences.join(" ")), complaints(ride)];
}

/** @param {RideJson} ride */
function ending({ state, cancelled_by: by, history }) {
  const isTakenBack = ["request_withdrawn", "no_longer_free"].includes(history.at(-1)?.message?.code ?? "");
  if (state === "completed" || state === "declined" || by === "rider" || isTakenBack) return "";
  if (by) return t("You have cancelled.");
  if (state === "no_show") return t("You and the rider did not meet.");
  return state === "expired" ? t("The request has run out.") : t("The ride has ended.");
}
