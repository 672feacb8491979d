// The rides of this node, newest first.
import { openPage, problemOf } from "../actions.js";
import { readHistory } from "../actions/record.js";
import { money } from "../money.js";
import { heading } from "../parts.js";
import { isOpen } from "../ride-states.js";
import { date, hour, t } from "../say.js";
import { toStart } from "../shell/bar.js";
import { redraw, state } from "../store.js";
import { h } from "../view.js";
import { unread, unreadMark } from "./messages.js";
import { outcome } from "./receipt.js";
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
  if (starts === list.starts) Object.assign(list, { problem: "" }, page);
  list.isReading = false;
  redraw();
}

/** @param {string[]} starts */
function turnTo(starts) {
  Object.assign(list, { starts, records: null, next: "", asOf: "" });
  redraw();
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
  const onclick = () => (isOpen(ride) ? openPage("") : openReceipt(ride.ride_id));
  const isClaim = !payment.paid && !ride.cost?.amount && Boolean(ride.claimed?.amount);
  const sum = isClaim ? ride.claimed : (payment.paid?.amount ?? payment.due ?? ride.cost);
  const isUnpaid = ride.role === "driver" && Boolean(payment.due?.amount);
  const note = isClaim ? t("Claimed, not agreed") : payment.paid ? t("Paid") : isUnpaid && t("Not paid");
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
