// Starts the node of this page in its workers, and offers it to the app (`app/backend.js`).
// @ts-expect-error: only the bundle has the app at this path.
import { keysOf } from "/app/link.js";
// @ts-expect-error: only the bundle has the app at this path.
import { remembered } from "/app/settings.js";
import { keepBundle, ownBundle } from "./bundle.js";
import { watchSleep } from "./sleep.js";

/**
 * @typedef {import("../../hailmesh-app/web/backend.js").Backend} Backend
 * @typedef {import("../../hailmesh-app/web/backend.js").Trouble} Trouble
 * @typedef {Record<"node" | "map" | "pow", Worker>} Workers
 */

/** The node's time to send a withdrawal before its page stops. Chromium discards a page that takes 500 ms. */
const WITHDRAWAL_TIME_MS = 300;
/** A first search and price have the line and the processor for so long before a bundle is downloaded. */
const BUNDLE_DELAY_MS = 5_000;
/** After these the node must not go on. */
const FATAL_TROUBLES = ["elsewhere", "cleared", "failed"];
/** What the map's worker answers. */
const MAP_REQUEST_PATTERN = /^GET \/v1\/(map|places|route)\b/;

/** A driver whose page has run within this time is on shift. */
const SHIFT_BREAK_MS = 1_800_000;

const isDriver = location.pathname === "/drive";
const { root, hail } = keysOf(location.hash);
/** What the node's clock adds to the monotonic one of this page. */
let clockOrigin = Date.now() - performance.now();
/** @type {Workers | undefined} */
let workers;
/** @type {(workers: Workers) => void} */
let onStarted;
/** @type {Promise<Workers>} */
const started = new Promise(resolve => (onStarted = resolve));
/**
 * What takes the next message about each request.
 * @type {Map<number, (data: any) => void>}
 */
const calls = new Map();
let lastCall = 0;
/** @type {Promise<void> | undefined} */
let bundleDelay;
/** @type {(() => void)[]} */
const tickListeners = [watchSleep(wake)];

/** @type {Backend} */
const backend = {
  isInBrowser: true,
  isRider: !isDriver,
  start: () =>
    void start().catch(error => report(error.name === "AbortError" ? "elsewhere" : "storage", error.message)),
  fetch: request,
  now: () => Math.floor(performance.now() + clockOrigin),
  clock: "checking",
  trouble: "",
  detail: "",
  bundle: "",
  onchange: () => {},
  onwake: () => {},
  everySecond: listener => void tickListeners.push(listener),
  withdrawBeforeStop,
};
Object.assign(globalThis, { hailmeshBackend: backend });

/**
 * @param {Trouble} trouble
 * @param {string} detail
 */
function report(trouble, detail = "") {
  if (FATAL_TROUBLES.includes(backend.trouble) || backend.trouble === trouble) return;
  if (FATAL_TROUBLES.includes(trouble)) for (const worker of Object.values(workers ?? {})) worker.terminate();
  Object.assign(backend, { trouble, detail });
  backend.onchange();
}

/** @type {Backend["fetch"]} */
async function request(path, { method = "GET", headers, body, signal } = {}) {
  const [{ node, map }, bytes] = await Promise.all([started, new Response(body).arrayBuffer()]);
  signal?.throwIfAborted();
  const [id, operation] = [++lastCall, `${method} ${path}`];
  const worker = MAP_REQUEST_PATTERN.test(operation) ? map : node;
  if (operation === "PUT /v1/position") map.postMessage({ phone: { position: JSON.parse(String(body)) } });
  /** Returns whether the request was still open. */
  const cancel = () => (worker.postMessage({ cancel: id }), calls.delete(id));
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
    worker.postMessage({ id, method, path, headers: [...new Headers(headers)].flat(), body: new Uint8Array(bytes) });
  });
}

function withdrawBeforeStop() {
  const call = { id: ++lastCall, method: "DELETE", path: "/v1/offer", headers: [], body: new Uint8Array() };
  workers?.node.postMessage(call);
  // The worker runs only until the page returns from this event, and no answer can arrive during it.
  const end = performance.now() + WITHDRAWAL_TIME_MS;
  while (performance.now() < end);
}

/** The page has slept: its time may be behind, and its connections dead. */
function wake() {
  if (!workers) return;
  backend.clock = "checking";
  workers.node.postMessage({ wake: true });
  backend.onwake();
}

function watchNetwork() {
  // Without a network a socket may stay open, and the node would count a peer that hears nothing.
  for (const sign of ["online", "offline"])
    addEventListener(sign, () => workers?.node.postMessage({ reconnect: true }));
}

/** @param {Worker} map is told whether data costs money. Only Chromium says so. */
function watchMetering(map) {
  const { connection } = /** @type {{ connection?: EventTarget & { saveData: boolean, type?: string } }} */ (navigator);
  const isMetered = () => Boolean(connection?.saveData) || ["cellular", "bluetooth"].includes(connection?.type ?? "");
  const tell = () => map.postMessage({ phone: { isMetered: isMetered() } });
  connection?.addEventListener("change", tell);
  tell();
}

/** @param {MessageEvent} event */
function onMessage({ data }) {
  if ("trouble" in data) report(data.trouble, data.detail);
  else if (data.tick) for (const listener of tickListeners) listener();
  else if ("time" in data) {
    clockOrigin = data.time - performance.now();
    backend.clock = data.isTimeKnown ? "known" : "guessed";
  } else if (data.bundle) {
    backend.bundle ||= data.bundle;
    bundleDelay ??= new Promise(resolve => setTimeout(resolve, BUNDLE_DELAY_MS));
    // The worker names it again in a minute.
    bundleDelay.then(() => keepBundle(data.bundle)).catch(() => {});
  } else calls.get(data.id)?.(data);
}

/** @returns {Workers} */
function startWorkers() {
  const compiling = WebAssembly.compileStreaming(fetch("/node/node_bg.wasm"));
  const [node, map, pow] = ["worker", "map-worker", "pow-worker"].map(name => {
    const worker = new Worker(`/node/${name}.js`, { type: "module" });
    worker.onerror = event => report(event.message ? "failed" : "download", event.message);
    worker.onmessage = onMessage;
    compiling.then(module => worker.postMessage({ module })).catch(error => report("download", error.message));
    return worker;
  });
  for (const [field, worker] of Object.entries({ mapPort: map, powPort: pow })) {
    const { port1, port2 } = new MessageChannel();
    node.postMessage({ [field]: port1 }, [port1]);
    worker.postMessage({ port: port2 }, [port2]);
  }
  node.postMessage({ isDriver, root });
  watchMetering(map);
  return { node, map, pow };
}

/** Whether a member on shift has opened the co-op's poster. The app's own link for a ride has a query. */
function isPosterOnShift() {
  const isPoster = !isDriver && root && !hail && !location.search;
  return isPoster && !remembered("has-ride") && Date.now() - (remembered("shift") ?? 0) < SHIFT_BREAK_MS;
}

async function start() {
  if (isPosterOnShift()) return location.replace(`/drive${location.hash}`);
  // A link that opens behind another tab leaves that one its node.
  while (document.hidden) await new Promise(resolve => addEventListener("visibilitychange", resolve, { once: true }));
  backend.bundle = (await ownBundle()) || "";
  // The newest tab wins: on a phone the older one is asleep and could not hand over. `home.js` makes that safe.
  await navigator.locks.request(isDriver ? "hailmesh-driver" : "hailmesh-rider", { steal: true }, () => {
    onStarted((workers = startWorkers()));
    watchNetwork();
    return new Promise(() => {});
  });
}

const manifest = isDriver ? "/drive.webmanifest" : "/ride.webmanifest";
document.head.append(Object.assign(document.createElement("link"), { rel: "manifest", href: manifest }));
