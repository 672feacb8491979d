// What the app knows of its co-op. No event tells of a change, so it asks again and again.
import { Refused, call } from "../api.js";
import { now } from "../backend.js";
import { refreshSoon, show } from "../main.js";

/**
 * @typedef {Record<import("../driver/known.js").Price, number>} Prices in minor units
 * @typedef {{ class: string, usual: Prices, least: Prices, most: Prices }} Fares
 * @typedef {{ class: string, plate: string, model: string, colour: string }} Vehicle
 * @typedef {Vehicle & { name: string, licence: string, code: string | null }} Application
 *
 * @typedef {object} Member how a driver stands with the co-op
 * @property {"stranger" | "member" | "ended" | "revoked"} state
 * @property {Application | null} application
 * @property {string | null} reason why it is revoked, in the staff's words, or that they have declined an application
 * @property {boolean} declined
 * @property {string | null} name
 * @property {string | null} photo
 * @property {Vehicle | null} vehicle
 * @property {string | null} credential_until
 * @property {string | null} papers_end
 * @property {boolean} ends_soon
 * @property {{ name: string, text: string } | null} flaw
 * @property {{ link: string, qr: string[] } | null} sticker
 *
 * @typedef {object} Coop
 * @property {string} name
 * @property {string} link
 * @property {string} currency
 * @property {string | null} emergency_number
 * @property {string | null} complaint_number
 * @property {boolean} street_hails
 * @property {Fares[]} fares
 * @property {{ name: string, text: string } | null} problem
 * @property {Record<string, number | undefined>} passed_over
 * @property {Member | null} member none for a rider
 */

/** How often it asks while an application waits, and how often otherwise, ms. */
const [SOON, AGAIN] = [2_000, 6_000];

/** @type {Coop | null} */
let current = null;
let askedAt = 0;
/** Counts the answers that the user has caused: a question from before one has an older answer. */
let turn = 0;
/** @type {Application | null} */
let applied = null;

/** @returns {Coop | null} none where the node has no co-op */
export const coop = () => current;

/** The last application that this page has seen, unless it is approved. */
export const lastApplication = () => applied;

export const wasDeclined = () => current?.member?.declined ?? false;

/** @param {Coop | null} next */
function take(next) {
  const [before, after] = [current?.member, next?.member];
  current = next;
  applied = after?.application ?? (wasDeclined() ? applied : null);
  if (!before || !after) return;
  const isSame = JSON.stringify([before.state, before.vehicle]) === JSON.stringify([after.state, after.vehicle]);
  // With an approval the node changes its offer.
  if (!isSame || before.flaw?.name !== after.flaw?.name) refreshSoon();
}

/** What cannot be read now stays as it was. */
export async function readCoop() {
  const own = turn;
  askedAt = now();
  try {
    const next = await call("GET", "/v1/coop");
    if (own === turn) take(next);
  } catch (error) {
    if (error instanceof Refused && error.code === "not_found") take(null);
  }
}

/**
 * @param {"enrolment" | "refresh"} operation
 * @param {object} [body]
 */
export async function askCoop(operation, body) {
  const next = await call("POST", `/v1/coop/${operation}`, body);
  turn += 1;
  take(next);
}

/** Reads it at once, if there is one. */
export const rereadCoop = () => current && readCoop().then(show);

export function followCoop() {
  setInterval(() => {
    if (!document.hidden && (current?.member?.application || now() - askedAt >= AGAIN)) rereadCoop();
  }, SOON);
}

/** Whether a driver may go online: with a valid credential, or without a co-op. */
export function mayDrive() {
  const member = current?.member;
  if (!member) return true;
  return member.state === "member" && !["no_credential", "ended", "revoked"].includes(member.flaw?.name ?? "");
}

/** The co-op's root key as the end of a link; empty without a co-op. */
export const rootHash = () => (current ? new URL(current.link).hash : "");
