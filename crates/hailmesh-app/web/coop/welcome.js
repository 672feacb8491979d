// What a rider of a co-op is told before a ride: whose cars these are, and why none of them fits.
import { backend } from "../backend.js";
import { icon } from "../parts.js";
import { t } from "../say.js";
import { rootHash, state } from "../store.js";
import { h } from "../view.js";
import { hailNote } from "./hail.js";

/** @import { ExplainJson } from "../schema.js" */

/** The top of the first screen. A returning rider finds the way to driving under This phone. */
export function welcome() {
  const own = state.coop;
  if (!own) return null;
  return h(
    "div",
    { key: "welcome", class: "stack" },
    h(
      "div",
      { class: "row ends coop-top" },
      h("b", { class: "coop-vouched" }, h("bdi", null, own.name)),
      backend.isInBrowser &&
        !state.me.recent.length &&
        h("a", { class: "button", href: `/drive${rootHash()}` }, icon("car"), t("Drive")),
    ),
    hailNote(),
  );
}

/**
 * Why the co-op's rules or the rider's own leave out the cars that are near.
 * @param {ExplainJson["excluded"]} excluded
 * @returns {string} empty if they leave out none
 */
export function refusal(excluded) {
  const own = state.coop;
  if (!own) return "";
  const { passed_over: flaws, name } = own;
  if (excluded.level) {
    if (flaws.outside_band) return t("The drivers near you ask prices that {coop} does not allow.", { coop: name });
    if (flaws.other_vehicle || flaws.other_class) {
      return t("The vehicles near you are not those that {coop} has checked.", { coop: name });
    }
    return t("Cars are near, but {coop} does not vouch for their drivers now.", { coop: name });
  }
  return excluded.banned ? t("The drivers near you are blocked.") : "";
}
