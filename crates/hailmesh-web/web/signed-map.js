// Tells the map's worker which map to read: with a co-op, only one that its profile vouches for.
import { otherWorker } from "./messages.js";
import { townOf } from "./town.js";

/**
 * @typedef {import("./town.js").Town} Town
 * @typedef {import("./town.js").MapChoice} MapChoice
 * @typedef {import("./worker.js").WebNode} WebNode
 */

export const askMap = otherWorker("mapPort");
/** @type {(MapChoice & { learns: boolean, times: Uint8Array }) | undefined} */
let open;

/**
 * @param {WebNode} node
 * @param {Omit<MapChoice, "speedKmh">} [hashes] without them, the map of the last visit
 */
export async function useMap(node, hashes) {
  const before = JSON.stringify(open);
  open = await askMap("open", hashes && { ...hashes, speedKmh: node.speedKmh() });
  if (open && JSON.stringify(open) !== before) await node.renewMap(open.learns, open.times);
}

/**
 * Opens the map of a town. Where that fails the earlier one stays; without one, questions are answered without a map.
 * @param {WebNode} node
 * @param {Town} town
 */
export async function followMap(node, town) {
  try {
    const hashes = await hashesOf(node, town);
    if (hashes.pack) await useMap(node, hashes);
  } finally {
    if (!open) await useMap(node, {});
  }
}

/** @type {(node: WebNode, town: Town) => Promise<Omit<MapChoice, "speedKmh">>} */
async function hashesOf(node, town) {
  /** @param {Town} site */
  const check = site => node.signedMap(JSON.stringify(town.profile), JSON.stringify(site.map_certificate));
  const [signed, manifest] = [check(town), town.map_manifest];
  if (!signed) return { pack: town.map?.split("/").at(-1), manifest };
  const [office, pack, certified] = signed;
  const known = open?.pack === pack ? open.manifest : undefined;
  if (!pack || !manifest || [certified, known].includes(manifest)) return { pack, manifest: manifest ?? known };
  // A second relay has no key of the co-op.
  const fromOffice = await townOf(office).then(check, () => undefined);
  return { pack, manifest: fromOffice?.[2] === manifest ? manifest : known };
}
