// The rides of this node, newest first.
import { call } from "../api.js";
import { now } from "../backend.js";
import { isOpen, set, show, state, toStart } from "../main.js";
import { money } from "../money.js";
import { heading } from "../parts.js";
import { date, hour, t } from "../say.js";
import { h } from "../view.js";
import { unread, unreadMark } from "./messages.js";
import { openReceipt, outcome } from "./receipt.js";
import { problemOf, readRecord } from "./record.js";

/**
 * @typedef {import("./record.js").Ride} Ride
 * @typedef {import("./record.js").RideRecord} RideRecord
 */

/** So many rides are read at a time. */
const PAGE = 20;
/** Nothing is added to a ride that began so long ago, ms. */
const SETTLED = 48 * 3_600_000;

/** The rides that are shown. `starts` holds the `before` of each page that leads here, the first being empty. */
const list = {
  starts: [""],
  records: /** @type {RideRecord[] | null} */ (null),
  next: "",
  asOf: "",
  isReading: false,
  problem: "",
};

/** @param {string} start */
async function readPage(start) {
  /** @type {Map<string, Ride>} */
  const rides = new Map();
  let next = start;
  // A search that found no driver is no ride, so that a page of the node may hold none.
  do {
    const page = await call("GET", `/v1/rides?limit=${PAGE - rides.size}${next && `&before=${next}`}`);
    for (const ride of page.items) if (ride.agreement) rides.set(ride.ride_id, ride);
    next = page.next ?? "";
  } while (next && rides.size < PAGE);
  const settled = list.records?.filter(({ ride }) => !isOpen(ride) && ride.created_ms < now() - SETTLED);
  const records = [...rides.keys()].map(id => settled?.find(one => one.ride.ride_id === id) ?? readRecord(id));
  return { next, records: await Promise.all(records) };
}

async function read() {
  const { starts } = list;
  list.isReading = true;
  const page = await readPage(starts.at(-1) ?? "").catch(error => ({ problem: problemOf(error) }));
  if (starts === list.starts) Object.assign(list, { problem: "" }, page);
  list.isReading = false;
  show();
}

/** @param {string[]} starts */
function turnTo(starts) {
  Object.assign(list, { starts, records: null, next: "", asOf: "" });
  show();
}

export function historyScreen() {
  const asOf = String(state.market?.as_of_event);
  if (asOf !== list.asOf && !list.isReading) {
    list.asOf = asOf;
    read();
  }
  const { records, starts, next, problem } = list;
  const dates = [...new Set(records?.map(one => date(one.ride.created_ms)))];
  /** @param {string} day */
  const ridesOn = day => records?.filter(one => date(one.ride.created_ms) === day).map(row);
  const none = starts.length > 1 ? t("There are no older rides.") : t("No rides yet");
  return {
    bar: toStart(),
    page: [
      heading(`history ${starts.length}`, t("My rides")),
      problem && h("p", { class: "alert", role: "alert" }, problem),
      problem && h("button", { onclick: () => turnTo(starts) }, t("Try again")),
      !problem && !records?.length && h("p", { class: "soft", role: "status" }, records ? none : t("Loading…")),
      dates.map(day =>
        h("section", { class: "card rides" }, h("h2", null, day), h("ul", { class: "list" }, ridesOn(day))),
      ),
      h(
        "div",
        { class: "buttons" },
        starts.length > 1 && h("button", { onclick: () => turnTo(starts.slice(0, -1)) }, t("Newer rides")),
        next && h("button", { onclick: () => turnTo([...starts, next]) }, t("Older rides")),
      ),
    ],
  };
}

/** @param {RideRecord} record */
function row({ ride, messages, payment, from, to }) {
  const onclick = () => (isOpen(ride) ? set({ page: "" }) : openReceipt(ride.ride_id));
  const isClaim = !ride.cost?.amount && Boolean(ride.claimed?.amount);
  const sum = isClaim ? ride.claimed : (payment.paid?.amount ?? payment.due ?? ride.cost);
  const note = isClaim ? t("Claimed, not signed") : payment.paid && t("Paid");
  return h(
    "li",
    { key: ride.ride_id },
    h(
      "button",
      { class: "item", onclick },
      h(
        "span",
        { class: "wide" },
        h("b", null, h("bdi", null, to || from || ride.name)),
        " ",
        to && from && h("small", null, t("From {name}", { name: `\u2068${from}\u2069` })),
        " ",
        h("small", null, [hour(ride.created_ms), ride.name, outcome(ride)].filter(Boolean).join(" · ")),
        " ",
        unreadMark(unread(ride, messages)),
      ),
      " ",
      h("span", { class: "amount" }, sum?.amount ? h("b", null, money(sum)) : null, " ", h("small", null, note)),
    ),
  );
}
