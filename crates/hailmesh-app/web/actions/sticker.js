// The sticker that a rider has scanned. It names the only driver to ask.
import { keysOf } from "../link.js";
import { t } from "../say.js";
import { remember, remembered } from "../settings.js";
import { isDriver, rootHash, state } from "../store.js";
import { requestedAs } from "./own-ride.js";

/** @import { RideJson } from "../schema.js" */

/** @typedef {{ root: string, key: string, at: number }} Sticker */

/** After this time the car of a sticker is gone. */
const STICKER_LIFETIME_MS = 1_800_000;

export function takeSticker() {
  const { root, hail } = keysOf(location.hash);
  if (root?.length !== 64 || hail === undefined) return false;
  remember("sticker", { root: `#${root}`, key: hail.slice(0, 65), at: Date.now() });
  // Back and a reload do not hail again.
  history.replaceState(null, "", `#${root}`);
  return true;
}

/** @returns {Sticker | null} */
export function sticker() {
  const kept = remembered("sticker");
  return state.coop && !isDriver() && kept?.at > Date.now() - STICKER_LIFETIME_MS ? kept : null;
}

/**
 * @param {Sticker} scanned
 * @returns {string} why it cannot be used; empty if it can
 */
export function stickerFault({ root, key }) {
  const { name = "", street_hails: isAllowed } = state.coop ?? {};
  if (root !== rootHash() || !/^[0-9a-f]{64}$/.test(key)) {
    return t("This is no sticker of {coop}. Do not get into that car.", { coop: name });
  }
  return isAllowed ? "" : t("{coop} allows no rides hailed in the street. Book a car here.", { coop: name });
}

/** @returns {Sticker | null} the one whose driver alone is asked */
export function hailed() {
  const scanned = sticker();
  return scanned && !stickerFault(scanned) ? scanned : null;
}

/**
 * A sticker counts for one ride.
 * @param {RideJson | null} ride one that has ended
 */
export function endHail(ride) {
  if (ride && requestedAs(ride)?.hailedAt === sticker()?.at) remember("sticker", null);
}
