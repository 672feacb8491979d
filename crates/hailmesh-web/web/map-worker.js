// Reads the map, for the page and for the node.
import { instantiate, serveApi, serveNode } from "./messages.js";
import { keepOnly, pieces } from "./pieces.js";
import { keepMap, keptMap } from "./town.js";

/**
 * @typedef {import("./town.js").MapChoice} MapChoice
 *
 * @typedef {object} WebMap what `src/map.rs` exports
 * @property {import("./messages.js").Call} call
 * @property {(trip: string) => Promise<string | undefined>} estimateTrip
 * @property {(lat: number, lon: number) => void} prefetch
 * @property {() => string[]} downloads
 * @property {() => boolean} learns
 * @property {() => Uint8Array} times
 */

/** The pieces that nobody has asked for wait so long after the start, and after a break. */
const BACKGROUND_DELAY_MS = 20_000;

const loading = instantiate();
/** @type {{ choice: MapChoice, map: WebMap } | undefined} */
let open;
/** @type {() => void} */
let onOpened;
/** @type {Promise<void>} */
const opened = new Promise(resolve => (onOpened = resolve));
/** What the page has said last. */
const phone = { isMetered: true, position: /** @type {{ lat: number, lon: number } | null} */ (null) };

const currentMap = async () => (await opened, /** @type {WebMap} */ (open?.map));
const prefetch = () => phone.position && open?.map.prefetch(phone.position.lat, phone.position.lon);

/** @param {MapChoice} choice */
async function use(choice) {
  if (JSON.stringify(choice) === JSON.stringify(open?.choice)) return;
  const hash = choice.manifest ?? choice.pack;
  if (hash) pieces.fetch(hash, !choice.manifest);
  const bytes = hash ? new Uint8Array((await pieces.read(hash)) ?? new ArrayBuffer(0)) : undefined;
  open = { choice, map: await (await loading).WebMap.open(bytes, pieces, choice.speedKmh) };
  prefetch();
  onOpened();
  if (!hash) return;
  completeLater(open.map, hash);
  await keepMap(choice);
}

/**
 * Downloads the rest of a map, whenever the connection is not metered.
 * @param {WebMap} map
 * @param {string} hash of its manifest or pack
 */
async function completeLater(map, hash) {
  const mayDownload = () => open?.map === map && !phone.isMetered;
  for (let isFirst = true; ; isFirst = false) {
    await new Promise(resolve => setTimeout(resolve, BACKGROUND_DELAY_MS));
    if (open?.map !== map) return;
    if (!isFirst && phone.isMetered) continue;
    if (await keepOnly([hash, ...map.downloads()], mayDownload).catch(() => false)) return;
  }
}

const restored = keptMap()
  .then(choice => choice && use(choice))
  .catch(() => {});

serveApi(async (...call) => (await currentMap()).call(...call));
serveNode({
  loaded: async () => void (await loading),
  estimate: async trip => (await currentMap()).estimateTrip(trip),
  /** Opens a map, if one is given, and says which is open. */
  async open(choice) {
    await restored;
    if (choice) await use(choice);
    return open && { ...open.choice, learns: open.map.learns(), times: open.map.times() };
  },
});
addEventListener("message", ({ data }) => {
  Object.assign(phone, data.phone);
  if (data.phone) prefetch();
});
