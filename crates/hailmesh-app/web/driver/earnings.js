// What the week and the day have brought.
import { act, download, openPage } from "../actions.js";
import { goOffline } from "../actions/shift.js";
import { unpaidRide } from "../actions/unpaid.js";
import { statementCard } from "../coop/statement.js";
import { money, roughly } from "../money.js";
import { heading } from "../parts.js";
import { openReceipt } from "../ride/record.js";
import { day, hour, span, t, weekday } from "../say.js";
import { toStart } from "../shell/bar.js";
import { state } from "../store.js";
import { h } from "../view.js";
import { besides, earned } from "./earned.js";

/** @import { EarnedJson, EarnedRideJson, Money } from "../schema.js" */
/** @import { Screen } from "../screen.js" */

/** A shorter time online tells nothing of an hour. */
const MIN_ONLINE_MS = 900_000;

/** @returns {Screen} */
export function earningsScreen() {
  const { busy, market } = state;
  const end = async () => {
    await goOffline();
    openPage("");
  };
  return {
    bar: toStart(),
    page: [
      heading("money", t("Earnings")),
      week(),
      market?.state !== "offline" &&
        h("button", { class: "main", disabled: busy, onclick: () => act(end) }, t("End the shift")),
      today(),
      statementCard(),
      h("button", { class: "quiet", onclick: () => act(saveTable) }, t("Save as a table (CSV)")),
    ],
  };
}

function week() {
  const { week: sum, days } = earned();
  const most = Math.max(1, ...days.map(one => one.sum.amount));
  const time = onlineSince(days[0]?.at ?? Infinity);
  const anHour = () => roughly({ ...sum.total, amount: (sum.total.amount * 3_600_000) / time });
  return h(
    "section",
    { class: "card" },
    h("p", { class: "soft" }, t("This week")),
    total(sum.total, sum.completed),
    apart(sum),
    time > MIN_ONLINE_MS &&
      h("small", null, t("{time} online, {price} an hour", { time: span(time), price: anHour() })),
    h(
      "div",
      { class: "bars", role: "img", "aria-label": days.map(one => `${day(one.at)}: ${money(one.sum)}`).join(", ") },
      days.map(({ at, sum: { amount } }) =>
        h("div", null, h("i", { style: { "--tall": `${(amount / most) * 90}px` } }), h("small", null, weekday(at))),
      ),
    ),
  );
}

function today() {
  const { today: sum, rides } = earned();
  return h(
    "section",
    { class: "card" },
    h("div", { class: "row ends" }, h("h2", null, t("Today")), h("b", null, money(sum.total))),
    apart(sum),
    rides.length ? h("ul", { class: "list" }, rides.map(line)) : h("p", { class: "soft" }, t("No rides yet")),
  );
}

/**
 * @param {Money} sum
 * @param {number} n rides
 */
const total = (sum, n) =>
  h(
    "p",
    { class: "row ends" },
    h("span", { class: "big" }, money(sum)),
    h("b", null, t("{n, plural, one {# ride} other {# rides}}", { n })),
  );

/** @param {EarnedJson} sum */
const apart = sum => Boolean(besides(sum)) && h("small", null, besides(sum));

/** @param {EarnedRideJson} ride */
function line(ride) {
  const { total: sum, tip, claimed, state: stage } = ride;
  const ending = stage === "completed" ? t("Fare") : stage === "no_show" ? t("Did not meet") : t("Cancelled");
  return h(
    "li",
    null,
    h(
      "button",
      { class: "item", onclick: () => openReceipt(ride.ride_id) },
      hour(ride.created_ms),
      h("span", { class: "wide soft" }, ending),
      h(
        "span",
        { class: "drive-sum" },
        (sum.amount > 0 || !claimed.amount) && h("b", null, money(sum)),
        tip.amount > 0 && h("small", null, t("and a tip of {tip}", { tip: money(tip) })),
        unpaidRide(ride.ride_id) && h("small", null, t("Not paid")),
        claimed.amount > 0 && h("small", null, t("{price}, not agreed", { price: money(claimed) })),
      ),
    ),
  );
}

/**
 * @param {number} from
 * @returns {number} ms
 */
const onlineSince = from =>
  state.hours.reduce((sum, one) => sum + Math.max(0, one.to_ms - Math.max(one.from_ms, from)), 0);

/** All rides, for other programs. */
const saveTable = () => download("/v1/export?anonymous=true", "hailmesh.csv");
