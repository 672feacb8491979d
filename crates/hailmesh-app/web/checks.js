// The node's checks of itself, and why it leaves cars out, in the user's words.
import { ineligibility } from "./from-node.js";
import { t } from "./say.js";
import { h } from "./view.js";

/** @import { CheckJson } from "./schema.js" */

/**
 * @param {CheckJson} check one that has passed; those that mean nothing to a user have no text
 * @param {number} peers
 */
const passed = ({ name }, peers) =>
  ({
    store: t("Your rides are being saved"),
    clock: t("Your clock is right"),
    peers: t("Connected to {n, plural, one {# other device} other {# other devices}}", { n: peers }),
  })[name];

/** @param {CheckJson} check */
const found = ({ name }) =>
  ({
    store: t("Nothing can be saved right now, so no ride can be agreed. Check that there is free space."),
    signing: t("No ride can be agreed right now."),
    clock: t("The clock of this device differs from the others. Set it to automatic time."),
    release: t("Some people near you have a version of Hailmesh that is too old."),
    version: t("Some people near you have a newer version of Hailmesh. Update yours."),
    reach: t("Others may not be able to reach you."),
    reservation: t("The relay is full, so riders cannot reach you. The app keeps trying."),
    mesh: t("Connecting…"),
    peers: t("A connection to others is missing. Check your internet, or ask for an invitation."),
    network: t("Some people near you use another Hailmesh network."),
    position: t("Riders do not see you until your position is known."),
  })[name] ??
  ineligibility(name) ??
  t("Something is not working as it should.");

/**
 * Problems come first, with what the node says of them for the person who runs its machine.
 * @param {CheckJson[]} checks
 * @param {number} peers connected now
 */
export function checkList(checks, peers) {
  const problems = checks.filter(one => one.result !== "ok");
  /** @type {(result: string, ...content: unknown[]) => unknown} */
  const row = (result, ...content) =>
    h(
      "li",
      { class: "row check" },
      h("span", { class: `mark ${result}`, "aria-hidden": "true" }),
      h("div", { class: "wide" }, content),
    );
  /** @param {CheckJson} one */
  const details = ({ detail, hint }) =>
    h(
      "details",
      null,
      h("summary", null, t("Technical details")),
      h("small", { class: "english", lang: "en", dir: "ltr" }, [detail, hint].filter(Boolean).join("; ")),
    );
  return h(
    "ul",
    { class: "list" },
    problems.map(one => row(one.result, found(one), details(one))),
    checks.filter(one => one.result === "ok" && passed(one, peers)).map(one => row("ok", passed(one, peers))),
  );
}

/** @param {string} why a key of `explain.excluded` */
export const exclusion = why =>
  ({
    too_far: t("Too far away"),
    class: t("Another kind of vehicle"),
    seats: t("Too few seats"),
    features: t("Without something that you need"),
    currency: t("Another currency"),
    fare: t("Too expensive"),
    level: t("Not vouched for"),
    banned: t("Blocked"),
    busy: t("Busy"),
    unreachable: t("Not answering"),
  })[why] ?? t("Left out for another reason");
