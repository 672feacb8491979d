// The handshake and the receipt of a visitor's own ride.
import { language } from "../language.js";
import { t } from "../say.js";
import { h } from "../view.js";

/** @import { Point } from "../schema.js" */

/**
 * @typedef {{ kind: "REQUEST" | "ACCEPT" | "CONFIRM" | "ACK", issued_ms: number }} SignedMessage
 *
 * @typedef {object} Visit
 * @property {"rider" | "driver"} role
 * @property {{ name: string, messages: SignedMessage[], verified_total: string | null, is_over: boolean }} handshake
 * @property {(Point | null)[] | null} ends the pickup and the destination of an open ride
 * @property {Point[]} line the present drive of its car
 */

/** @param {SignedMessage["kind"]} kind */
const meaning = kind =>
  ({
    REQUEST: t("the rider asks"),
    ACCEPT: t("binds the driver"),
    CONFIRM: t("binds the rider"),
    ACK: t("the ride is confirmed"),
  })[kind];

/** @param {number} ms since 1970 */
const exactTime = ms =>
  new Intl.DateTimeFormat(language.locale, {
    hour: "2-digit",
    minute: "2-digit",
    second: "2-digit",
    fractionalSecondDigits: 3,
    hourCycle: "h23",
  }).format(ms);

/** @param {SignedMessage} message */
const messageRow = ({ kind, issued_ms: issued }) =>
  h("tr", null, h("td", null, h("b", null, kind)), h("td", null, meaning(kind)), h("td", null, exactTime(issued)));

/** @param {Visit["handshake"]} handshake */
function outcome({ verified_total: total, is_over: isOver }) {
  if (total) return h("p", { class: "verified" }, t("Receipt verified: {total}, signed by both.", { total }));
  return h(
    "small",
    null,
    isOver
      ? t("The ride has ended without a bill that both have signed.")
      : t("The receipt follows when both have signed the bill."),
  );
}

/** @param {Visit} visit */
export function visitCard({ role, handshake }) {
  const { name } = handshake;
  const title = role === "rider" ? t("Your ride {name}", { name }) : t("Your drive {name}", { name });
  return h(
    "section",
    { key: role, class: "visit", "aria-label": title },
    h("h2", null, title),
    h("table", null, h("tbody", null, handshake.messages.map(messageRow))),
    outcome(handshake),
  );
}
