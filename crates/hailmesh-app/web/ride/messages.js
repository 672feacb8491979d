// The conversation of a rider and a driver.
import { act } from "../actions.js";
import { fix } from "../actions/position.js";
import { isDeskRide, openRecord, openRidePage, sendMessage } from "../actions/record.js";
import { callCoop } from "../coop/pieces.js";
import { heading } from "../parts.js";
import { isOpen } from "../ride-states.js";
import { hour, t } from "../say.js";
import { remember, remembered } from "../settings.js";
import { leavePage } from "../shell/bar.js";
import { isDriver, redraw, state } from "../store.js";
import { h } from "../view.js";
import { callLink, numberPart } from "./phone.js";
import { phrasesFor, wording } from "./phrases.js";
import { noRecord } from "./record.js";

/** @import { MessageJson, MessagesJson, RideJson } from "../schema.js" */

/** A driver who is faster than a walker gets no field to type in. */
const MAX_TYPING_SPEED_M_PER_S = 2;
/** From so few messages on, the user is told how many are left. */
const LOW_MESSAGE_COUNT = 5;
/** For so many rides the app remembers how much was read. */
const MAX_READ_COUNTS = 100;

/** What is being written. It outlasts a look at the map, and a drive between two stops. */
const draft = { rideId: "", text: "" };

/** @returns {Record<string, number | undefined>} how many of the other side's messages were read, by ride */
const readCounts = () => remembered("messages-read") ?? {};

/** @param {MessagesJson} messages */
const received = messages => messages.items.filter(one => !one.own).length;

/**
 * How many messages are new. Once the rider is on board, those about the pickup are not.
 * @type {(ride: RideJson, messages: MessagesJson) => number}
 */
export function unread(ride, messages) {
  const boardedMs = Date.parse(ride.history.find(step => step.state === "in_progress")?.at ?? "") || 0;
  const unopened = messages.items.filter(one => !one.own).slice(readCounts()[ride.ride_id] ?? 0);
  return unopened.filter(one => Date.parse(one.at) >= boardedMs).length;
}

/** @type {(ride: RideJson, messages: MessagesJson) => void} */
export function markRead(ride, messages) {
  if (document.hidden || !unread(ride, messages)) return;
  const counts = Object.entries({ ...readCounts(), [ride.ride_id]: received(messages) });
  remember("messages-read", Object.fromEntries(counts.slice(-MAX_READ_COUNTS)));
}

/** @param {number} n */
export const unreadMark = n =>
  n > 0 && h("span", { class: "unread" }, t("{n, plural, one {# new} other {# new}}", { n }));

/**
 * The buttons Message and Call, and the latest message.
 * @param {RideJson} ride
 * @param {MessagesJson | null} [messages] those of the present ride, unless given
 * @param {boolean} [showsLatest] false where the screen has the latest message elsewhere
 */
export function contactRow(ride, messages = state.messages, showsLatest = true) {
  const fresh = messages ? unread(ride, messages) : 0;
  const onclick = () => openRidePage("messages", ride.ride_id);
  return h(
    "div",
    { key: "contact", class: "contact" },
    h("div", { class: "buttons" }, h("button", { onclick }, t("Message"), " ", unreadMark(fresh)), callLink(messages)),
    showsLatest && messages && preview(ride, messages),
  );
}

/**
 * The latest message of the present ride, while it is unread or has not arrived.
 * @param {RideJson} ride
 */
export function latestMessage(ride) {
  const { messages } = state;
  const latest = messages?.items.at(-1);
  return messages && (unread(ride, messages) > 0 || (latest?.own && !latest.delivered)) && preview(ride, messages);
}

/** @type {(ride: RideJson, messages: MessagesJson) => unknown} */
function preview(ride, messages) {
  const latest = messages.items.at(-1);
  if (!latest) return null;
  return h(
    "p",
    { key: "latest", class: unread(ride, messages) ? "latest fresh" : "latest", role: "status" },
    h("small", null, author(ride, latest), latest.own && !latest.delivered && ` · ${undelivered(latest)}`),
    " ",
    h("span", { dir: "auto" }, wording(latest)),
  );
}

/** @param {MessageJson} message */
const undelivered = ({ posted }) => (posted ? t("Sent, waits for the other phone") : t("Not delivered"));

/** @type {(ride: RideJson, message: MessageJson) => string} */
function author(ride, { own }) {
  if (own) return t("You");
  return isDeskRide(ride) ? t("Desk") : isDriver() ? t("Rider") : t("Driver");
}

const isMoving = () =>
  isDriver() && ["good", "poor"].includes(fix.quality) && (fix.speed ?? 0) > MAX_TYPING_SPEED_M_PER_S;

export function messagesScreen() {
  const record = openRecord();
  const title = heading("messages", t("Messages"));
  if (!record) return { bar: leavePage(), page: [title, noRecord()] };
  const { ride, messages } = record;
  if (draft.rideId !== ride.ride_id) Object.assign(draft, { rideId: ride.ride_id, text: "" });
  markRead(ride, messages);
  const canSend = messages.supported && messages.left > 0;
  const mayType = !isMoving();
  const isLeftWaiting = !isDriver() && !isOpen(ride) && messages.items.some(one => one.own && !one.delivered);
  return {
    bar: leavePage(),
    page: [
      h("div", { class: "row ends wrap" }, title, canSend && mayType && numberPart(ride)),
      h("div", { class: "buttons" }, callLink(messages), isLeftWaiting && callCoop()),
      h(
        "div",
        { class: "talk", role: "log", tabindex: "0", "aria-label": t("Messages") },
        h(
          "ul",
          null,
          messages.items.map(one => bubble(ride, one)),
        ),
      ),
      h("div", { class: "compose" }, canSend ? composer(ride, messages, mayType) : whyClosed(messages)),
    ],
  };
}

/** @type {(ride: RideJson, message: MessageJson) => unknown} */
function bubble(ride, message) {
  const { own, delivered, at } = message;
  const arrived = isDeskRide(ride) ? t("Delivered to the desk") : t("Delivered");
  return h(
    "li",
    { class: own ? "own" : "other" },
    h("span", { class: "hidden" }, author(ride, message)),
    h("p", { dir: "auto" }, wording(message)),
    h(
      "small",
      { class: own && !delivered && !message.posted ? "undelivered" : null },
      hour(Date.parse(at)),
      own && ` · ${delivered ? arrived : undelivered(message)}`,
    ),
  );
}

/** @param {MessagesJson} messages */
function whyClosed({ supported }) {
  const tooOld = isDriver()
    ? t("The rider's app is too old for messages, so the rider gets none of yours.")
    : t("The driver's app is too old for messages, so the driver gets none of yours.");
  const over = t("No more messages can be sent. A ride allows only so many, until 24 hours after its end.");
  return h("p", { role: "status" }, supported ? over : tooOld);
}

/** @param {RideJson} ride that of the open page */
function readers(ride) {
  if (isDeskRide(ride)) return t("The co-op's desk reads this, not the passenger.");
  if (openRecord()?.itinerary.pickup_at) return t("Rider and driver read this. The co-op can, too.");
  return isDriver() ? t("Only the rider reads this.") : t("Only the driver reads this.");
}

/** @type {(ride: RideJson, messages: MessagesJson, mayType: boolean) => unknown} */
function composer(ride, { left }, mayType) {
  /** @param {string} phrase */
  const button = phrase =>
    h("button", { onclick: () => act(() => sendMessage(ride, { phrase })) }, wording({ phrase }));
  const few =
    left <= LOW_MESSAGE_COUNT && t("{n, plural, one {# message is left.} other {# messages are left.}}", { n: left });
  return [
    h("div", { class: "phrases", role: "group", "aria-label": t("Quick messages") }, phrasesFor(ride).map(button)),
    h("small", null, readers(ride), " ", few),
    mayType ? textForm(ride) : h("p", { role: "status" }, t("You are moving. Stop to type a message.")),
  ];
}

/** @param {RideJson} ride */
function textForm(ride) {
  /** @param {SubmitEvent} event */
  const send = event => {
    event.preventDefault();
    const typed = draft.text;
    const text = typed.trim();
    if (text) {
      act(async () => {
        await sendMessage(ride, { text });
        // What was typed meanwhile is the beginning of the next message.
        if (draft.text.startsWith(typed)) draft.text = draft.text.slice(typed.length);
      });
    }
  };
  const field = { value: draft.text, dir: "auto", autocomplete: "off", enterkeyhint: "send", required: true };
  const label = t("Your message");
  /** @param {{ target: HTMLInputElement }} event */
  const oninput = event => {
    draft.text = event.target.value;
    redraw();
  };
  return h(
    "form",
    { class: "inline", onsubmit: send },
    h("input", { ...field, "aria-label": label, placeholder: label, oninput }),
    h("button", { class: "strong" }, t("Send")),
  );
}
