// Talks to the node that serves this page, and to nobody else.
import { backend } from "./backend.js";

const KEY = "hailmesh";
/** The node says something at least every 15 s. After this time the connection is dead, ms. */
const SILENCE = 40_000;
let token = null;

/** A browser may forbid storage: then the page is signed in until it is closed. */
function memory(change) {
  try {
    return change(localStorage);
  } catch {
    return null;
  }
}

/** Whether this browser is signed in. A link in the address is used up first. */
export async function signIn() {
  if (backend.isInBrowser) return true;
  token = memory(store => store.getItem(KEY));
  const code = location.hash.match(/^#join=(\w+)$/)?.[1];
  if (code) {
    history.replaceState(null, "", "/");
    const device = navigator.userAgentData?.platform || navigator.platform || "browser";
    try {
      const joined = await call("POST", "/v1/sessions", { code, device });
      token = joined.token;
      memory(store => store.setItem(KEY, token));
    } catch (error) {
      // A used link does no harm to a browser that is signed in already.
      if (!token) throw error;
    }
  }
  return token !== null;
}

export function signOut() {
  token = null;
  memory(store => store.removeItem(KEY));
}

/** What the node refuses, in its own words. */
export class Refused extends Error {
  constructor(problem) {
    super(problem.detail);
    this.code = problem.code;
    this.said = problem.message ?? { code: "other", args: {}, text: problem.detail };
  }
}

async function send(method, path, { body, headers, signal } = {}) {
  const isFile = body instanceof Blob;
  const said = body === undefined || isFile ? {} : { "content-type": "application/json" };
  const response = await backend.fetch(path, {
    method,
    headers: { ...said, ...headers, ...(token && { authorization: `Bearer ${token}` }) },
    body: body === undefined || isFile ? body : JSON.stringify(body),
    signal,
  });
  if (response.ok) return response;
  throw new Refused(await response.json().catch(() => ({ code: "internal", detail: response.statusText })));
}

/**
 * Calls the API.
 * @param {string} method
 * @param {string} path
 * @param {any} [body]
 * @param {Record<string, string>} [headers]
 */
export async function call(method, path, body, headers) {
  const response = await send(method, path, { body, headers });
  return response.status === 204 ? null : response.json();
}

/** A file that the node makes. */
export const file = async path =>
  (await send("GET", path, { headers: { accept: "application/octet-stream" } })).blob();

/**
 * Follows the events of the node from this one on, until the connection ends.
 * @param {number} after
 * @param {AbortSignal} signal
 * @param {(event: any) => void} each
 */
export async function events(after, signal, each) {
  const response = await send("GET", "/v1/events", { headers: { "last-event-id": String(after) }, signal });
  const reader = response.body.pipeThrough(new TextDecoderStream()).getReader();
  try {
    await frames(reader, each);
  } finally {
    // A browser has six connections to a node: a handler that throws must not keep one.
    reader.cancel().catch(() => {});
  }
}

async function frames(reader, each) {
  for (let text = ""; ; ) {
    const patience = setTimeout(() => reader.cancel(), SILENCE);
    const { done, value } = await reader.read().finally(() => clearTimeout(patience));
    if (done) return;
    const whole = (text + value).split("\n\n");
    text = whole.pop();
    for (const frame of whole) {
      const data = frame.split("\n").filter(line => line.startsWith("data:"));
      if (data.length) each(JSON.parse(data.map(line => line.slice(5)).join("")));
    }
  }
}
