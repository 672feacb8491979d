// Where the node runs: on the machine that serves this page, or in this browser (`hailmesh-web`).

/**
 * Why a node in this browser does not run; empty while it does.
 * @typedef {"" | "download" | "storage" | "cleared" | "elsewhere" | "profile" | "failed"} Trouble
 *
 * @typedef {object} Backend
 * @property {boolean} isInBrowser
 * @property {boolean} [isRider] whether a node in this browser is a rider's, which is known before it runs
 * @property {() => void} [start] starts a node in this browser; requests wait for that
 * @property {(path: string, request?: RequestInit) => Promise<Response>} fetch asks the API
 * @property {() => number} now the node's time, ms since 1970
 * @property {"known" | "checking" | "guessed"} clock whether a node in this browser has its time from its site
 * @property {Trouble} trouble
 * @property {string} detail what the browser or the node says of the trouble
 * @property {string} bundle the hash of the code that runs
 * @property {() => void} onchange called when the trouble changes
 * @property {() => void} onwake called when a node in this browser runs again after the browser had stopped it
 * @property {(listener: () => void) => void} everySecond with a node in this browser, also while the page is hidden
 * @property {() => void} [withdrawBeforeStop] takes a node in this browser offline, in the last event of its page
 */

/** The `Date` of an answer has whole seconds, and takes time to arrive: smaller differences mean nothing. */
const CLOCK_TOLERANCE_MS = 5_000;

/** How far the clock of a node on another machine is ahead of this one, ms. */
let offset = 0;
/** A person who sets the clock leaves the page for that. */
let isOffsetDue = true;
addEventListener("visibilitychange", () => (isOffsetDue = true));

/** @type {Backend["fetch"]} */
async function askOverHttp(path, request) {
  const sent = Date.now();
  const response = await fetch(path, request);
  const [time, received] = [Date.parse(response.headers.get("date") ?? ""), Date.now()];
  // No cache keeps that answer.
  if (isOffsetDue && path === "/v1/node" && time && Math.abs(received - sent) < CLOCK_TOLERANCE_MS) {
    offset = Math.abs(time - received) > CLOCK_TOLERANCE_MS ? time - received : 0;
    isOffsetDue = false;
  }
  return response;
}

/** @type {Backend} */
export const backend = Reflect.get(globalThis, "hailmeshBackend") ?? {
  isInBrowser: false,
  fetch: askOverHttp,
  now: () => Date.now() + offset,
  clock: "known",
  trouble: "",
  detail: "",
  bundle: "",
  onchange: () => {},
  onwake: () => {},
  everySecond: listener => void setInterval(listener, 1_000),
};

/** The node's time, ms since 1970. The phone's own clock may be days off, and may jump. */
export const now = () => backend.now();
