// What the week and the day have brought.
import { file } from "../api.js";
import { statementCard } from "../coop/statement.js";
import { act, set, toStart } from "../main.js";
import { money } from "../money.js";
import { heading } from "../parts.js";
import { openReceipt } from "../ride/receipt.js";
import { day, hour, span, t, weekday } from "../say.js";
import { goOffline } from "../shift.js";
import { h } from "../view.js";
import { known } from "./known.js";
import { earned, midnight, unsigned } from "./sums.js";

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
  const days = [6, 5, 4, 3, 2, 1, 0].map(back => ({
    at: midnight(back),
    sum: earned(midnight(back), midnight(back - 1)).signed,
  }));
  const most = Math.max(1, ...days.map(one => one.sum.amount));
  const { signed, claimed, completed } = earned(midnight(6));
  const time = onlineSince(midnight(6));
  const anHour = () => money({ ...signed, amount: Math.round((signed.amount * 3_600_000) / time) });
  return h(
    "section",
    { class: "card" },
    h("p", { class: "soft" }, t("This week")),
    total(signed, completed),
    claims(claimed),
    time > TELLING && h("small", null, t("{time} online, {price} an hour", { time: span(time), price: anHour() })),
    h(
      "div",
      { class: "bars", role: "img", "aria-label": days.map(one => `${day(one.at)}: ${money(one.sum)}`).join(", ") },
      days.map(({ at, sum }) =>
        h("div", null, h("i", { style: { "--tall": `${(sum.amount / most) * 90}px` } }), h("small", null, weekday(at))),
      ),
    ),
  );
}

function today() {
  const { all, signed, claimed } = earned(midnight());
  return h(
    "section",
    { class: "card" },
    h("div", { class: "row ends" }, h("h2", null, t("Today")), h("b", null, money(signed))),
    claims(claimed),
    all.length ? h("ul", { class: "list" }, all.map(line)) : h("p", { class: "soft" }, t("No rides yet")),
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

/** @param {import("./known.js").Money} sum */
const claims = sum =>
  sum.amount > 0 && h("small", null, t("Not counted: {price} that riders have not signed.", { price: money(sum) }));

/** @param {import("./known.js").Summary} ride */
function line(ride) {
  const { cost, claimed, state } = ride;
  const open = claimed && money({ ...claimed, amount: unsigned(ride) });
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
        cost && h("b", null, money(cost)),
        open && h("small", null, t("{price}, not signed", { price: open })),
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
