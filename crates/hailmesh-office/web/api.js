// The staff API, and the secret that this page holds for it. No storage has the secret: the app's pages could read it.

import { fromOffice, t } from "./words.js";

/** @typedef {{ class: string, plate: string, model: string, colour: string }} Vehicle */

/** @typedef {import("./words.js").Message} Message */

/**
 * `member` is a key; without one it is about the office.
 * @typedef {{ kind: string, message: Message, member: string | null }} Warning
 */

/**
 * @typedef {object} Application
 * @property {string} code
 * @property {string} at
 * @property {string} name
 * @property {string} licence
 * @property {Vehicle} vehicle
 * @property {Warning[]} warnings
 */

/**
 * @typedef {object} Member
 * @property {number} serial It changes with the vehicle or the name, and the key stays.
 * @property {string} key
 * @property {string} name
 * @property {string} licence
 * @property {Vehicle} vehicle
 * @property {"member" | "ended" | "revoked"} state
 * @property {string | null} reason
 * @property {string} licence_ends
 * @property {string} insurance_ends
 * @property {string} approved_at
 * @property {string | null} credential_until
 * @property {boolean} has_photo
 * @property {number} open_complaints
 * @property {number} refused_complaints
 * @property {boolean} erased
 * @property {Warning[]} warnings Of the act that has returned it.
 */

/**
 * @typedef {object} Complaint
 * @property {number | string} id
 * @property {string} at
 * @property {string} key
 * @property {string} name
 * @property {boolean} signed
 * @property {string} ride
 * @property {string} ride_at
 * @property {string | null} total What binds the rider now, with its currency.
 * @property {boolean} corrected
 * @property {boolean} has_payment
 * @property {import("./balance.js").Balance} [balance]
 * @property {string} text
 * @property {string} contact
 * @property {boolean} closed
 */

/**
 * @typedef {object} Entry Of the audit log.
 * @property {string} at
 * @property {Message} by
 * @property {string} action A code.
 * @property {number | null} serial
 * @property {string | null} key
 * @property {string | null} name
 * @property {string} detail
 * @property {Message | null} message The detail as a code.
 * @property {number} count
 */

/**
 * @typedef {object} Summary
 * @property {string} name
 * @property {string | null} clerk None with the token for programs.
 * @property {number} waiting
 * @property {number} members
 * @property {number} driving
 * @property {number} ending_soon
 * @property {number} open_complaints
 * @property {number} closed_complaints
 * @property {Warning[]} warnings
 */

/**
 * @template Item
 * @typedef {{ items: Item[], page: number, pages: number, total: number }} Page
 */

const REQUEST_TIMEOUT_MS = 30_000;

/** What the co-op has answered instead. The status is 0 if it has not answered. */
export class Refusal extends Error {
  /** @param {number} status @param {string} detail @param {string} [code] That of the office's message. */
  constructor(status, detail, code) {
    super(detail);
    this.status = status;
    this.code = code;
  }
}

// The office puts the secret of this browser's session into the page.
const given = document.querySelector("meta[name=session]");
let token = given?.getAttribute("content") ?? "";
given?.remove();

try {
  // Where a browser may still have the token for programs.
  localStorage.removeItem("hailmesh-staff");
} catch {
  // The browser forbids storage.
}

export const hasToken = () => token !== "";

/** Holds a secret for as long as the page is open; the empty one forgets it. @param {string} next */
export function keepToken(next) {
  token = next;
}

/** Spends the code of a sign-in link. @param {string} code @throws {Refusal} */
export async function signInWith(code) {
  token = (await (await send("POST", "/staff/sign-in", {}, { code })).json()).token;
}

/**
 * @param {"GET" | "POST" | "DELETE"} method
 * @param {(string | number)[]} path The parts after /staff/api/.
 * @param {object} [body]
 * @throws {Refusal}
 */
export const ask = (method, path, body) => send(method, urlOf(path), { authorization: `Bearer ${token}` }, body);

/** Reads a resource of the map. The app's map.js imports this. @param {"GET"} method @param {string} path */
export async function call(method, path) {
  const answer = await send(method, `/staff/api/desk${path}`, { authorization: `Bearer ${token}` });
  return answer.status === 204 ? null : answer.json();
}

/**
 * Makes a function that reads a document again and again. It is sent only when it has changed, and a late answer
 * gives way to a newer one. The function throws a Refusal.
 * @template Document
 * @returns {(path: string[], query?: Record<string, string>) => Promise<Document>}
 */
export function reader() {
  /** @type {{ turn: number, tag: string, document: Document } | undefined} */
  let kept;
  let turns = 0;
  return async (path, query) => {
    const [turn, known] = [++turns, kept];
    const url = query ? `${urlOf(path)}?${new URLSearchParams(query)}` : urlOf(path);
    const answer = await send("GET", url, {
      authorization: `Bearer ${token}`,
      ...(known && { "if-none-match": known.tag }),
    });
    const document = known && answer.status === 304 ? known.document : await answer.json();
    if (!kept || kept.turn < turn) kept = { turn, tag: answer.headers.get("etag") ?? "", document };
    return kept.document;
  };
}

/** @param {(string | number)[]} path */
const urlOf = path => `/staff/api/${path.map(encodeURIComponent).join("/")}`;

/** @param {string} method @param {string} url @param {Record<string, string>} headers @param {object} [body] */
async function send(method, url, headers, body) {
  const deadline = new AbortController();
  setTimeout(() => deadline.abort(), REQUEST_TIMEOUT_MS);
  const answer = await fetch(url, {
    method,
    headers: { ...headers, ...(body && { "content-type": "application/json" }) },
    body: body && JSON.stringify(body),
    cache: "no-store",
    signal: deadline.signal,
  }).catch(() => {
    throw new Refusal(0, t("The co-op's machine does not answer. Check the connection."));
  });
  if (answer.ok || answer.status === 304) return answer;
  const refusal = await answer.json().catch(() => null);
  const { status } = answer;
  throw new Refusal(
    status,
    refusal?.message ? fromOffice(refusal.message) : t("The co-op's machine answers with error {status}.", { status }),
    refusal?.message?.code,
  );
}
