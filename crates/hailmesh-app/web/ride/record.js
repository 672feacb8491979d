// What the node knows of one ride, also of an old one, and the pages that show it.
import { call } from "../api.js";
import { refreshSoon, set, show, state } from "../main.js";
import { back } from "../parts.js";
import { fromNode, t } from "../say.js";
import { h } from "../view.js";

/**
 * @typedef {import("../money.js").Money} Money
 * @typedef {{ lat: number, lon: number }} Point
 *
 * @typedef {object} Ride
 * @property {string} ride_id
 * @property {string | null} name
 * @property {string} role
 * @property {string} state
 * @property {number} created_ms
 * @property {string | null} [agreement]
 * @property {string | null} [counterparty]
 * @property {string | null} cancelled_by
 * @property {Money | null} fare
 * @property {Money | null} cost what the rider has signed
 * @property {Money | null} claimed what only the driver has signed
 * @property {{ no_show_fee: number } | null} [tariff]
 * @property {boolean} [has_receipt]
 * @property {Point | null} [pickup]
 * @property {Point | null} [drop]
 * @property {{ plate: string, model: string, colour: string } | null} [vehicle]
 * @property {{ by: string, text: string }[]} [disputes]
 *
 * @typedef {{ own: boolean, at: string, phrase: string | null, text: string, delivered: boolean }} Message
 *
 * @typedef {object} Messages
 * @property {Message[]} items
 * @property {boolean} supported
 * @property {number} left
 * @property {string | null} phone
 * @property {string | null} pickup
 * @property {string | null} drop
 *
 * @typedef {object} Payee
 * @property {string} scheme
 * @property {string} name
 * @property {string} account
 * @property {string} code
 * @property {boolean} has_amount
 * @property {string | null} link
 * @property {string[]} qr
 *
 * @typedef {object} Payment
 * @property {Money | null} total
 * @property {Money | null} tip
 * @property {Money | null} due
 * @property {Money | null} cash
 * @property {number | null} cash_step
 * @property {Payee | null} payee
 * @property {{ amount: Money, method: string, at: string } | null} paid
 * @property {boolean} supported
 *
 * @typedef {object} Details
 * @property {boolean} asking
 * @property {boolean} refused
 * @property {string | null} refused_until
 * @property {boolean} out_of_reach
 * @property {string[]} objections
 * @property {Record<"ride" | "waiting" | "extra" | "discount", Money> | null} bill
 * @property {Money[]} settled the bills that the rider declined before it signed a fare
 *
 * @typedef {{ ride: Ride, messages: Messages, payment: Payment, details: Details, from: string, to: string }} RideRecord
 */

/** The ride of the open page. It is read again after each event of the node. */
const opened = { id: "", asOf: "", turn: 0, record: /** @type {RideRecord | null} */ (null), problem: "" };

/**
 * Opens a page about one ride. The browser's history keeps which one, for Back and for a reload.
 * @param {"messages" | "receipt" | "complaint"} page
 * @param {string} rideId
 */
export function openPage(page, rideId) {
  history.pushState({ rideId }, "", `#${page}`);
  opened.asOf = "";
  state.page = page;
  set({ error: "" });
}

/** The button that leads to where the page was opened. */
export const leavePage = () => back(() => (history.state?.rideId ? history.back() : set({ page: "", error: "" })));

/** @returns {RideRecord | null} the ride of the open page; null until it is read */
export function openRecord() {
  const id = history.state?.rideId ?? state.ride?.ride_id ?? "";
  const asOf = `${id} ${state.market?.as_of_event}`;
  if (id !== opened.id) Object.assign(opened, { id, record: null, problem: "" });
  if (id && asOf !== opened.asOf) {
    opened.asOf = asOf;
    readOpened(id);
  }
  return opened.record;
}

/** What a page shows while it has no record. */
export const noRecord = () =>
  h("p", { role: "status" }, opened.id ? opened.problem || t("Loading…") : t("Choose a ride in your history."));

/** @param {string} id */
async function readOpened(id) {
  const turn = ++opened.turn;
  const read = await readRecord(id).then(
    record => ({ record, problem: "" }),
    error => ({ problem: problemOf(error) }),
  );
  if (turn !== opened.turn || id !== opened.id) return;
  Object.assign(opened, read);
  show();
}

/** @param {Error & { code?: string }} error */
export const problemOf = error => (error.code ? fromNode(error.message) : t("This could not be loaded."));

/**
 * @param {string} id
 * @returns {Promise<RideRecord>}
 */
export async function readRecord(id) {
  const parts = ["", "/messages", "/payment", "/details"].map(part => call("GET", `/v1/rides/${id}${part}`));
  const [ride, messages, payment, details] = await Promise.all(parts);
  const [from, to] = await Promise.all([placeName(messages.pickup, ride.pickup), placeName(messages.drop, ride.drop)]);
  return { ride, messages, payment, details, from, to };
}

/**
 * The rider's own name of a place, or else its street, or else its position.
 * @param {string | null} label
 * @param {Point | null} point
 * @returns {Promise<string>}
 */
async function placeName(label, point) {
  if (label || !point) return label ?? "";
  const near = state.town && (await call("GET", `/v1/places/street?point=${point.lat},${point.lon}`).catch(() => null));
  return near?.street ?? `${point.lat.toFixed(4)}, ${point.lon.toFixed(4)}`;
}

/**
 * Calls an operation whose answer is the ride's messages or its payment, and shows that answer everywhere.
 * @param {Ride} ride
 * @param {"messages" | "tip" | "paid"} operation
 * @param {object} body
 */
export async function change({ ride_id: id }, operation, body) {
  const answer = await call("POST", `/v1/rides/${id}/${operation}`, body);
  const part = operation === "messages" ? "messages" : "payment";
  if (state.ride?.ride_id === id) state[part] = answer;
  if (opened.id === id && opened.record) opened.record[part] = answer;
  // A reading that is under way may be older than this answer.
  opened.asOf = "";
  refreshSoon();
}

/** @type {(ride: Ride, claimed: Money) => Promise<void>} */
export async function agreeToClaim({ ride_id: id }, { amount }) {
  await call("POST", `/v1/rides/${id}/accept?total=${amount}`);
  opened.asOf = "";
  refreshSoon();
}
