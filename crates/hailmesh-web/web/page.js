// Starts the node of this page in a worker, and offers it to the app (`app/backend.js`).
// @ts-expect-error: only the bundle has the app at this path.
import { keysOf } from "/app/link.js";
import { keepBundle, ownBundle } from "./bundle.js";

/**
 * @typedef {import("../../hailmesh-app/web/backend.js").Backend} Backend
 * @typedef {import("../../hailmesh-app/web/backend.js").Trouble} Trouble
 */

/** A page that was hidden for so long may have slept, and its connections may be dead. */
const MIN_SLEEP_MS = 3_000;
/** After these the node must not go on. */
const FATAL_TROUBLES = ["elsewhere", "cleared", "failed"];

const isDriver = location.pathname === "/drive";
const { root } = keysOf(location.hash);
/** What the node's clock adds to the monotonic one of this page. */
let clockOrigin = Date.now() - performance.now();
/** @type {Worker | undefined} */
let worker;
/** @type {(worker: Worker) => void} */
let onStarted;
/** @type {Promise<Worker>} */
const started = new Promise(resolve => (onStarted = resolve));
/**
 * What takes the next message about each request.
 * @type {Map<number, (data: any) => void>}
 */
const calls = new Map();
let lastCall = 0;

/** @type {Backend} */
const backend = {
  isInBrowser: true,
  fetch: request,
  now: () => Math.floor(performance.now() + clockOrigin),
  clock: "checking",
  trouble: "",
  detail: "",
  bundle: "",
  onchange: () => {},
};
Object.assign(globalThis, { hailmeshBackend: backend });

/**
 * @param {Trouble} trouble
 * @param {string} detail
 */
function report(trouble, detail = "") {
  if (FATAL_TROUBLES.includes(backend.trouble) || backend.trouble === trouble) return;
  if (FATAL_TROUBLES.includes(trouble)) worker?.terminate();
  Object.assign(backend, { trouble, detail });
  backend.onchange();
}

/** @type {Backend["fetch"]} */
async function request(path, { method = "GET", headers, body, signal } = {}) {
  const [node, bytes] = await Promise.all([started, new Response(body).arrayBuffer()]);
  signal?.throwIfAborted();
  const id = ++lastCall;
  /** Returns whether the request was still open. */
  const cancel = () => (node.postMessage({ cancel: id }), calls.delete(id));
  return new Promise((resolve, reject) => {
    const stream = new ReadableStream({
      cancel: () => void cancel(),
      start(pieces) {
        /** @param {unknown} error */
        const fail = error => (pieces.error(error), reject(error));
        signal?.addEventListener("abort", () => cancel() && fail(signal.reason));
        calls.set(id, data => {
          if (data.status) {
            const head = new Headers();
            for (let at = 0; at < data.headers.length; at += 2) head.append(data.headers[at], data.headers[at + 1]);
            resolve(new Response(data.status === 204 ? null : stream, { status: data.status, headers: head }));
          } else if (data.bytes) pieces.enqueue(data.bytes);
          else if (calls.delete(id) && data.failure) fail(new Error(data.failure));
          else pieces.close();
        });
      },
    });
    node.postMessage({ id, method, path, headers: [...new Headers(headers)].flat(), body: new Uint8Array(bytes) });
  });
}

function watchSleep() {
  let hiddenAt = Date.now();
  addEventListener("visibilitychange", () => {
    if (document.hidden) hiddenAt = Date.now();
    else if (Math.abs(Date.now() - hiddenAt) >= MIN_SLEEP_MS) {
      backend.clock = "checking";
      worker?.postMessage({ wake: true });
    }
  });
  // Without a network a socket may stay open, and the node would count a peer that hears nothing.
  for (const sign of ["online", "offline"]) addEventListener(sign, () => worker?.postMessage({ reconnect: true }));
}

async function start() {
  const manifest = isDriver ? "/drive.webmanifest" : "/ride.webmanifest";
  document.head.append(Object.assign(document.createElement("link"), { rel: "manifest", href: manifest }));
  // A link that opens behind another tab leaves that one its node.
  while (document.hidden) await new Promise(resolve => addEventListener("visibilitychange", resolve, { once: true }));
  backend.bundle = (await ownBundle()) || "";
  // The newest tab wins: on a phone the older one is asleep and could not hand over. `home.js` makes that safe.
  await navigator.locks.request(isDriver ? "hailmesh-driver" : "hailmesh-rider", { steal: true }, () => {
    worker = new Worker("/node/worker.js", { type: "module" });
    worker.onerror = event => report(event.message ? "failed" : "download", event.message);
    worker.onmessage = ({ data }) => {
      if ("trouble" in data) report(data.trouble, data.detail);
      else if ("time" in data) {
        clockOrigin = data.time - performance.now();
        backend.clock = data.isTimeKnown ? "known" : "guessed";
      } else if (data.bundle) {
        backend.bundle ||= data.bundle;
        // The worker names it again in a minute.
        keepBundle(data.bundle).catch(() => {});
      } else calls.get(data.id)?.(data);
    };
    worker.postMessage({ isDriver, root });
    onStarted(worker);
    watchSleep();
    return new Promise(() => {});
  });
}

start().catch(error => report(error.name === "AbortError" ? "elsewhere" : "storage", error.message));
