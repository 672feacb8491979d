// The staff API, and the token that this browser keeps for it.

/** @typedef {{ class: string, plate: string, model: string, colour: string }} Vehicle */

/**
 * @typedef {object} Application
 * @property {string} code
 * @property {string} at
 * @property {string} name
 * @property {string} licence
 * @property {Vehicle} vehicle
 * @property {number | null} member The serial of the member that it would change.
 * @property {number | null} same_licence The serial of another member with this licence who is not revoked.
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
 */

/**
 * @typedef {object} Complaint
 * @property {number | string} id
 * @property {string} at
 * @property {number} member
 * @property {string} ride
 * @property {string} ride_at
 * @property {string | null} total
 * @property {string} text
 * @property {string} contact
 * @property {boolean} closed
 */

/** @typedef {{ name: string, waiting: Application[], members: Member[], complaints: Complaint[] }} Office */

const STORED_AS = "hailmesh-staff";
const TIMEOUT_MS = 30_000;

/** What the co-op has answered instead. The status is 0 if it has not answered. */
export class Refusal extends Error {
  /** @param {number} status @param {string} detail */
  constructor(status, detail) {
    super(detail);
    this.status = status;
  }
}

let token = "";
try {
  token = localStorage.getItem(STORED_AS) ?? "";
} catch {
  // The browser forbids storage, so a sign-in lasts as long as the page.
}

export const hasToken = () => token !== "";

/** Keeps a token; the empty one signs out. @param {string} next */
export function keepToken(next) {
  token = next;
  try {
    if (next) localStorage.setItem(STORED_AS, next);
    else localStorage.removeItem(STORED_AS);
  } catch {
    // As above.
  }
}

/** Calls back when another tab signs in or out. @param {() => void} changed */
export function followToken(changed) {
  addEventListener("storage", (event) => {
    if (event.key !== STORED_AS && event.key !== null) return;
    token = event.newValue ?? "";
    changed();
  });
}

/**
 * @param {"GET" | "POST" | "DELETE"} method
 * @param {(string | number)[]} path The parts after /staff/api/.
 * @param {object} [body]
 * @throws {Refusal}
 */
export async function ask(method, path, body) {
  const answer = await fetch(`/staff/api/${path.map(encodeURIComponent).join("/")}`, {
    method,
    headers: { authorization: `Bearer ${token}`, ...(body && { "content-type": "application/json" }) },
    body: body && JSON.stringify(body),
    cache: "no-store",
    signal: AbortSignal.timeout(TIMEOUT_MS),
  }).catch(() => {
    throw new Refusal(0, "The co-op's machine does not answer. Check the connection.");
  });
  if (answer.ok) return answer;
  const refusal = await answer.json().catch(() => null);
  throw new Refusal(answer.status, refusal?.detail ?? `The co-op's machine answers with error ${answer.status}.`);
}
