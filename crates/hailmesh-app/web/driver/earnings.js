// What the week and the day have brought.
import { file } from "../api.js";
import { statementCard } from "../coop/statement.js";
import { act, set, toStart } from "../main.js";
import { money, roughly } from "../money.js";
import { heading } from "../parts.js";
import { openReceipt } from "../ride/receipt.js";
import { day, hour, span, t, weekday } from "../say.js";
import { goOffline } from "../shift.js";
import { h } from "../view.js";
import { besides, earned } from "./earned.js";
import { known } from "./known.js";

/** A shorter time online tells nothing of an hour, ms. */
const TELLING = 900_000;

/** @returns {import("../screen.js").Screen} */
export function earningsScreen() {
  const { busy, market } = known();
  const end = async () => {
    await goOffline();
    set({ page: "" });
  };
  return {
    bar: toStart(),
    page: [
      heading("money", t("Earnings")),
      week(),
      market.state !== "offline" &&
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
    time > TELLING && h("small", null, t("{time} online, {price} an hour", { time: span(time), price: anHour() })),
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
 * @param {import("./known.js").Money} sum
 * @param {number} n rides
 */
const total = (sum, n) =>
  h(
    "p",
    { class: "row ends" },
    h("span", { class: "big" }, money(sum)),
    h("b", null, t("{n, plural, one {# ride} other {# rides}}", { n })),
  );

/** @param {import("./earned.js").Sum} sum */
const apart = sum => Boolean(besides(sum)) && h("small", null, besides(sum));

/** @param {import("./earned.js").EarnedRide} ride */
function line(ride) {
  const { total: sum, tip, claimed, state } = ride;
  const ending = state === "completed" ? ride.name : state === "no_show" ? t("Did not meet") : t("Cancelled");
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
        claimed.amount > 0 && h("small", null, t("{price}, not signed", { price: money(claimed) })),
      ),
    ),
  );
}

/**
 * @param {number} from
 * @returns {number} ms
 */
const onlineSince = from =>
  (known().hours ?? []).reduce((sum, one) => sum + Math.max(0, one.to_ms - Math.max(one.from_ms, from)), 0);

/** All rides, for other programs. */
async function saveTable() {
  const url = URL.createObjectURL(await file("/v1/export?anonymous=true"));
  Object.assign(document.createElement("a"), { href: url, download: "hailmesh.csv" }).click();
  URL.revokeObjectURL(url);
}
