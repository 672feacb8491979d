// Runs the node, and answers the page's requests to its API.
import { SiteClock } from "./clock.js";
import { Office } from "./coop.js";
import { Home } from "./home.js";
import { freshMap, freshTown, keptMap, keptOffset, keptTown } from "./town.js";

/**
 * @typedef {import("./town.js").Town} Town
 * @typedef {{ id: number, method: string, path: string, headers: string[], body: Uint8Array }} Call
 * @typedef {{ head(status: number, headers: string[]): void, piece(bytes: Uint8Array): void, cancelled: Promise<void> }} Answer
 *
 * @typedef {object} WebNode what `src/lib.rs` exports
 * @property {(method: string, path: string, headers: string[], body: Uint8Array, answer: Answer) => Promise<void>} call
 * @property {(bytes: Uint8Array) => Promise<void>} addMap
 * @property {(address: string) => Promise<void>} addRelay
 * @property {() => Promise<void>} reconnect
 * @property {() => string | undefined} mapHash
 */

/** Made by `deploy/bundle`. */
const BINDINGS_PATH = "./node.js";
/** How often the relay is asked for news of the town, and how soon again after a failure. */
const [TOWN_POLL_INTERVAL_MS, RETRY_DELAY_MS] = [60_000, 3_000];
/** The paths whose answers depend on the map. */
const MAP_PATH_PATTERN = /^\/v1\/(map|places|quotes|route)/;
/** Reading a map keeps the thread busy for seconds. Connections and the first offers get this long before it. */
const MAP_LOAD_DELAY_MS = 2_000;
/** Within this time the node has noticed that its clock has moved. */
const CLOCK_NOTICE_DELAY_MS = 1_200;

/** @type {Map<number, () => void>} */
const cancels = new Map();
/** @type {Promise<{ node: WebNode, home: Home, hasMap: Promise<void> }> | undefined} */
let running;
let hasNode = false;

const clock = new SiteClock((isTimeKnown, hasMoved) => {
  postMessage({ time: clock.now(), isTimeKnown });
  // With its time wrong the node has dropped offers, and others its own. Nodes that connect exchange them.
  if (hasMoved && hasNode) setTimeout(reconnect, CLOCK_NOTICE_DELAY_MS);
});
// `src/host.rs` reads it.
Object.assign(globalThis, { hailmeshNow: clock.now });

const reconnect = async () => (await running)?.node.reconnect();

/** A clock that moves has the node reconnect by itself. */
async function wake() {
  if (!(await clock.wake())) await reconnect();
}

async function currentTown() {
  const town = await clock.setBy(freshTown);
  clock.useRelays(town.relays.slice(1));
  return town;
}

/**
 * @param {boolean} isDriver
 * @param {string | undefined} root the key in the link of a co-op
 */
async function start(isDriver, root) {
  const module = fetch("./node_bg.wasm");
  const loading = import(BINDINGS_PATH).then(async glue => (await glue.default({ module_or_path: module }), glue));
  const home = new Home(isDriver ? "hailmesh-driver" : "hailmesh-rider", trouble => postMessage({ trouble }));
  // A site may have got a co-op since the last visit.
  const kept = await keptTown().then(town => (root && town?.profile?.signer !== root ? undefined : town));
  clock.useRelays(kept?.relays.slice(1) ?? []);
  const timing = clock.start(await keptOffset());
  const [town, glue, secret] = await Promise.all([
    or("download", kept ?? currentTown()),
    or("download", loading),
    or("storage", home.take()),
    timing,
  ]);
  const network = { ...town.settings.network, listen: [], mdns: false, bootstrap: town.relays };
  // A person holds the phone, and decides.
  const settings = { ...town.settings, network, driver: { ...town.settings.driver, accept: "ask" } };
  const office = new Office(root, town.profile);
  await or("profile", (async () => glue.WebNode.join(home, office))());
  hasNode = true;
  /** @type {WebNode} */
  const node = await or("failed", glue.WebNode.start(isDriver, JSON.stringify(settings), secret, home, office));
  /** @type {Promise<void>} */
  const hasMap = new Promise(settled => follow(node, town, !kept, settled));
  return { node, home, hasMap };
}

/**
 * Names the trouble if a step of the start fails.
 * @template T
 * @param {string} trouble
 * @param {T | Promise<T>} step
 * @returns {Promise<T>}
 */
async function or(trouble, step) {
  try {
    return await step;
  } catch (error) {
    postMessage({ trouble, detail: error instanceof Error ? error.message : String(error) });
    return new Promise(() => {});
  }
}

/**
 * Gives the node its map and the relays that its own knows, for as long as it runs.
 * @param {WebNode} node
 * @param {Town} town
 * @param {boolean} isFresh
 * @param {() => void} settled called once the node has a map, or will not get one soon
 */
async function follow(node, town, isFresh, settled) {
  /** @param {ArrayBuffer | null} bytes */
  const add = bytes => bytes && node.addMap(new Uint8Array(bytes)).then(settled, () => {});
  const kept = await keptMap();
  if (kept) await new Promise(resolve => setTimeout(resolve, MAP_LOAD_DELAY_MS));
  await add(kept);
  for (; ; isFresh = false) {
    let pause = TOWN_POLL_INTERVAL_MS;
    try {
      if (!isFresh) town = await currentTown();
      for (const relay of town.relays.slice(1)) await node.addRelay(relay);
      // A node that has a map gets the new one at its next start.
      const signed = node.mapHash();
      if (signed) await add(await freshMap(`/map/${signed}`));
      else if (town.map && signed === undefined) await add(await freshMap(town.map));
      postMessage({ bundle: town.bundle });
    } catch {
      pause = RETRY_DELAY_MS;
    }
    settled();
    await new Promise(resolve => setTimeout(resolve, pause));
  }
}

/** @param {Call} call */
async function answer({ id, method, path, headers, body }) {
  if (!running) return;
  /** @type {Promise<void>} */
  const cancelled = new Promise(resolve => cancels.set(id, resolve));
  try {
    const { node, home, hasMap } = await running;
    if (MAP_PATH_PATTERN.test(path)) await hasMap;
    await node.call(method, path, headers, body, {
      head: (status, headers) => postMessage({ id, status, headers }),
      piece: bytes => postMessage({ id, bytes }),
      cancelled,
    });
    if (method !== "GET") await home.documentsWritten();
    postMessage({ id, end: true });
  } catch (error) {
    postMessage({ id, end: true, failure: String(error) });
  }
  cancels.delete(id);
}

onmessage = async ({ data }) => {
  if ("isDriver" in data) running = start(data.isDriver, data.root);
  else if (data.reconnect) await reconnect();
  else if (data.wake) await wake();
  else if (data.cancel) cancels.get(data.cancel)?.();
  else await answer(data);
};
