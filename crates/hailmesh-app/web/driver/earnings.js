// A driver's list of rides, below what the week has brought.
import { act, download } from "../actions.js";
import { pollStars, weekStars } from "../actions/stars.js";
import { statementCard } from "../coop/statement.js";
import { money, roughly } from "../money.js";
import { historyScreen } from "../ride/history.js";
import { day, span, t, weekday } from "../say.js";
import { state } from "../store.js";
import { h } from "../view.js";
import { besides, earned } from "./earned.js";

/** @import { Money } from "../schema.js" */
/** @import { Screen } from "../screen.js" */

/** A shorter time online tells nothing of an hour. */
const MIN_ONLINE_MS = 900_000;

/** @returns {Screen} */
export function earningsScreen() {
  pollStars();
  const table = h("button", { onclick: () => act(saveTable) }, t("Save as a table (CSV)"));
  return historyScreen({ title: t("My rides and earnings"), above: week(), below: statementCard() ?? table });
}

function week() {
  const { week: sum, days } = earned();
  const stars = weekStars();
  const most = Math.max(1, ...days.map(one => one.sum.amount));
  const time = onlineSince(days[0]?.at ?? Infinity);
  const anHour = () => roughly({ ...sum.total, amount: (sum.total.amount * 3_600_000) / time });
  return h(
    "section",
    { class: "card drive-week" },
    h("p", { class: "soft" }, t("This week")),
    total(sum.total, sum.completed),
    Boolean(besides(sum)) && h("small", null, besides(sum)),
    stars && h("b", null, t("★ {average} on average, from {n, plural, one {# rating} other {# ratings}}", stars)),
    time > MIN_ONLINE_MS &&
      h("small", null, t("{time} online, {price} an hour", { time: span(time), price: anHour() })),
    h(
      "div",
      { class: "bars", role: "img", "aria-label": days.map(one => `${day(one.at)}: ${money(one.sum)}`).join(", ") },
      days.map(({ at, sum: { amount } }) =>
        h("div", null, h("i", { style: { "--tall": `${(amount / most) * 48}px` } }), h("small", null, weekday(at))),
      ),
    ),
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

/**
 * @param {number} from
 * @returns {number} ms
 */
const onlineSince = from =>
  state.hours.reduce((sum, one) => sum + Math.max(0, one.to_ms - Math.max(one.from_ms, from)), 0);

/** All rides, for other programs. */
const saveTable = () => download("/v1/export?anonymous=true", "hailmesh.csv");
