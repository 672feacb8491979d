// Runs the node, and answers the page's requests to its API.
import { SiteClock } from "./clock.js";
import { Office } from "./coop.js";
import { Home } from "./home.js";
import { instantiate, otherWorker, serveApi } from "./messages.js";
import { askMap, followMap, useMap } from "./signed-map.js";
import { useTimeSlices } from "./time-slices.js";
import { freshTown, keptOffset, keptTown } from "./town.js";

/**
 * @typedef {import("./town.js").Town} Town
 *
 * @typedef {object} WebNode what `src/lib.rs` exports
 * @property {import("./messages.js").Call} call
 * @property {(learns: boolean, times: Uint8Array) => Promise<void>} renewMap
 * @property {(address: string) => Promise<void>} addRelay
 * @property {() => Promise<void>} reconnect
 * @property {() => Promise<boolean>} isHalted
 * @property {(profile?: string, certificate?: string) => string[] | undefined} signedMap
 * @property {() => number} speedKmh
 */

/** How often the relay is asked for news of the town, and how soon again after a failure. */
const [TOWN_POLL_INTERVAL_MS, RETRY_DELAY_MS] = [60_000, 3_000];
/** Within this time the node has noticed that its clock has moved. */
const CLOCK_NOTICE_DELAY_MS = 1_200;
/** How often a halted node is asked whether it has resumed, once a write has worked again. */
const RESUME_POLL_INTERVAL_MS = 100;

useTimeSlices();
const loading = instantiate();
const askSolver = otherWorker("powPort");
/** @type {Promise<{ node: WebNode, home: Home }> | undefined} */
let running;
let hasNode = false;
let writeCount = 0;
let isTroubleShown = false;

const clock = new SiteClock((isTimeKnown, hasMoved) => {
  postMessage({ time: clock.now(), isTimeKnown });
  // With its time wrong the node has dropped offers, and others its own. Nodes that connect exchange them.
  if (hasMoved && hasNode) setTimeout(reconnect, CLOCK_NOTICE_DELAY_MS);
});
// `src/host.rs` and `src/remote.rs` call them.
Object.assign(globalThis, {
  hailmeshNow: clock.now,
  hailmeshEstimate: askMap.bind(null, "estimate"),
  hailmeshSolve: askSolver.bind(null, "solve"),
});

const reconnect = async () => (await running)?.node.reconnect();

/** A clock that moves has the node reconnect by itself. */
async function wake() {
  if (!(await clock.wake())) await reconnect();
}

/**
 * A site without a partner falls back on the relays that have dialled it.
 * @param {Town} town
 */
const otherRelays = ({ partners, relays }) => (partners?.length ? partners : relays.slice(1));

async function currentTown() {
  const town = await clock.setBy(freshTown);
  clock.useRelays(otherRelays(town));
  return town;
}

/**
 * Tells the page how the latest write has gone. A trouble ends only when the node has resumed, because a halted node
 * refuses every tap, and one write that works does not resume it.
 * @param {string} trouble is empty if the write has worked
 */
async function reportWrite(trouble) {
  const write = ++writeCount;
  if (!trouble) {
    if (!isTroubleShown) return;
    while (write === writeCount && (await (await running)?.node.isHalted()))
      await new Promise(resolve => setTimeout(resolve, RESUME_POLL_INTERVAL_MS));
    if (write !== writeCount) return;
  }
  isTroubleShown = Boolean(trouble);
  postMessage({ trouble });
}

/**
 * @param {boolean} isDriver
 * @param {string | undefined} root the key in the link of a co-op
 */
async function start(isDriver, root) {
  const home = new Home(isDriver ? "hailmesh-driver" : "hailmesh-rider", reportWrite);
  // A site may have got a co-op since the last visit.
  const kept = await keptTown().then(town => (root && town?.profile?.signer !== root ? undefined : town));
  clock.useRelays(kept ? otherRelays(kept) : []);
  const timing = clock.start(await keptOffset());
  const [town, glue, secret] = await Promise.all([
    or("download", kept ?? currentTown()),
    or("download", loading),
    or("storage", home.take()),
    or("download", Promise.all([askMap("loaded"), askSolver("loaded")])),
    timing,
  ]);
  const bootstrap = [town.relays[0], ...(town.partners ?? [])];
  const network = { ...town.settings.network, listen: [], mdns: false, bootstrap };
  // A person holds the phone, and decides.
  const settings = { ...town.settings, network, driver: { ...town.settings.driver, accept: "ask" } };
  const office = new Office(root, town.profile);
  await or("profile", (async () => glue.WebNode.join(home, office))());
  hasNode = true;
  /** @type {WebNode} */
  const node = await or("failed", glue.WebNode.start(isDriver, JSON.stringify(settings), secret, home, office));
  follow(node, town, !kept);
  // Browsers slow the timers of a hidden page down to one a minute, but not those of its workers.
  setInterval(() => postMessage({ tick: true }), 1_000);
  return { node, home };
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
 */
async function follow(node, town, isFresh) {
  await addRelays(node, town).catch(() => {});
  await useMap(node);
  for (; ; isFresh = false) {
    let pause = TOWN_POLL_INTERVAL_MS;
    try {
      if (!isFresh) town = await currentTown();
      await addRelays(node, town);
      postMessage({ bundle: town.bundle });
    } catch {
      pause = RETRY_DELAY_MS;
    }
    await followMap(node, town).catch(() => (pause = RETRY_DELAY_MS));
    await new Promise(resolve => setTimeout(resolve, pause));
  }
}

/** @type {(node: WebNode, town: Town) => Promise<void>} */
async function addRelays(node, town) {
  for (const relay of otherRelays(town)) await node.addRelay(relay);
}

serveApi(async (method, ...rest) => {
  const { node, home } = await /** @type {NonNullable<typeof running>} */ (running);
  await node.call(method, ...rest);
  if (method !== "GET") await home.documentsWritten();
});

onmessage = async ({ data }) => {
  if ("isDriver" in data) running = start(data.isDriver, data.root);
  else if (data.reconnect) await reconnect();
  else if (data.wake) await wake();
};
