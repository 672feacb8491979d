// The rides of this node, newest first.
import { isClaimOpen, isPaid, movementsOf } from "../account.js";
import { openPage, problemOf } from "../actions.js";
import { readHistory, ridesAsOf } from "../actions/record.js";
import { readOlderStars, starsOf } from "../actions/stars.js";
import { isCorrectionAsked } from "../actions/unsettled.js";
import { money } from "../money.js";
import { heading } from "../parts.js";
import { isListed, isOpen } from "../ride-states.js";
import { date, hour, t } from "../say.js";
import { toStart } from "../shell/bar.js";
import { redraw, state } from "../store.js";
import { h } from "../view.js";
import { accountWords, how } from "./balance.js";
import { unread, unreadMark } from "./messages.js";
import { priceOf, priceWords } from "./price.js";
import { outcome, timeOf } from "./receipt.js";
import { openReceipt } from "./record.js";

/** @import { RideRecord } from "../actions/record.js" */

/** The rides that are shown. `starts` holds the `before` of each page that leads here, the first being empty. */
const list = {
  starts: [""],
  records: /** @type {RideRecord[] | null} */ (null),
  next: "",
  asOf: "",
  isReading: false,
  problem: "",
};

async function read() {
  const { starts } = list;
  list.isReading = true;
  const page = await readHistory(starts.at(-1) ?? "", list.records ?? []).catch(error => ({
    problem: problemOf(error),
  }));
  if ("records" in page) await readOlderStars(page.records.map(one => one.ride)).catch(() => {});
  if (starts === list.starts) Object.assign(list, { problem: "" }, page);
  list.isReading = false;
  redraw();
}

/** @param {string[]} starts */
function turnTo(starts) {
  Object.assign(list, { starts, records: null, next: "", asOf: "" });
  redraw();
}

/** @param {{ title?: string, above?: unknown, below?: unknown }} around what a driver's page adds to the list */
export function historyScreen({ title = t("My rides"), above, below } = {}) {
  const asOf = ridesAsOf();
  if (asOf !== list.asOf && !list.isReading) {
    list.asOf = asOf;
    read();
  }
  const { records, starts, next, problem } = list;
  const dates = [...new Set(records?.map(one => date(timeOf(one))))];
  /** @param {string} day */
  const ridesOn = day => records?.filter(one => date(timeOf(one)) === day).map(row);
  const none = starts.length > 1 ? t("There are no older rides.") : t("No rides yet");
  return {
    bar: toStart(),
    page: [
      heading(`history ${starts.length}`, title),
      starts.length === 1 && above,
      // One element, so that a form below the list keeps what was typed.
      h(
        "div",
        { class: "stack" },
        problem && h("p", { class: "alert", role: "alert" }, problem),
        problem && h("button", { onclick: () => turnTo(starts) }, t("Try again")),
        !problem && !records?.length && h("p", { class: "soft", role: "status" }, records ? none : t("Loading…")),
        dates.map(day =>
          h("section", { class: "card rides" }, h("h2", null, day), h("ul", { class: "list" }, ridesOn(day))),
        ),
      ),
      h(
        "div",
        { class: "buttons" },
        starts.length > 1 && h("button", { onclick: () => turnTo(starts.slice(0, -1)) }, t("Newer rides")),
        next && h("button", { onclick: () => turnTo([...starts, next]) }, t("Older rides")),
      ),
      below,
    ],
  };
}

/** @param {RideRecord} record */
function row(record) {
  const { ride, messages, payment, details, from, to } = record;
  const onclick = () =>
    isOpen(ride) ? openPage(ride.ride_id === state.nextRide?.ride_id ? "next" : "") : openReceipt(ride.ride_id);
  const price = priceOf(ride);
  const words = priceWords(price);
  const { account } = payment;
  const received = isPaid(payment) && !account?.refunded && account?.paid;
  const hasSum = !isOpen(ride) && ride.state !== "unknown" && Boolean(price.sum?.amount);
  const figure = received ? money(received) : hasSum && words.figure;
  const isDriverSigned = ride.role === "driver" && Boolean(payment.paid) && !ride.cost;
  const reference = ride.name && t("Ref. {name}", { name: ride.name });
  return h(
    "li",
    { key: ride.ride_id },
    h(
      "button",
      { class: "item", onclick },
      h(
        "span",
        { class: "wide" },
        h("b", null, h("bdi", null, to || from || t("Point on the map"))),
        " ",
        to && from && h("small", null, t("From {name}", { name: `\u2068${from}\u2069` })),
        " ",
        h("small", null, [hour(timeOf(record)), outcome(ride), reference].filter(Boolean).join(" · ")),
        " ",
        isDriverSigned && h("small", null, t("Only you have signed this sum")),
        " ",
        ["correction", "discount"].includes(price.basis) && h("small", null, words.line),
        " ",
        isCorrectionAsked(details) && h("small", null, h("mark", null, t("A correction waits for your answer"))),
        " ",
        isListed(details, "confirm-refund", false) && h("small", null, h("mark", null, t("Confirm your refund"))),
        " ",
        starRow(starsOf(ride)),
        " ",
        unreadMark(unread(ride, messages)),
      ),
      " ",
      h("span", { class: "amount" }, figure && h("b", null, figure), " ", h("small", null, standing(record))),
    ),
  );
}

/**
 * What stands below the sum of a ride.
 * @param {RideRecord} record
 */
function standing({ ride, payment }) {
  const [{ account }, [first, ...further]] = [payment, movementsOf(payment)];
  if (isPaid(payment) && !further.length) return t("Paid {how}", how(first?.method));
  if (!first && isClaimOpen(ride, payment)) return priceWords(priceOf(ride)).remark;
  const words = accountWords(account, ride.role);
  return account?.balance.sum ? h("mark", null, words) : first && words;
}

/** @param {number | null | undefined} n */
function starRow(n) {
  if (!n) return null;
  const label = t("{n, plural, one {# star} other {# stars}}", { n });
  return h("span", { class: "drive-stars", role: "img", "aria-label": label }, "★".repeat(n).padEnd(5, "☆"));
}
