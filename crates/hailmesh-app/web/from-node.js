// Says the node's messages in the user's language. Their codes are keys of the catalogues.
import { isKnownCode, language, t, translate } from "./language.js";
import { editable, money } from "./money.js";

/** @import { Message, MessageArg } from "./schema.js" */

/**
 * @typedef {{ code: string, said: Message }} Refusal the code and the message of a problem, as `Refused` has them
 * @typedef {Message | Refusal | string} Said a string is the app's own text, and stays as it is
 */

/** A longer time is said in whole minutes. */
const MAX_EXACT_SECONDS = 600;

/** @param {string} field of a tariff */
export const priceName = field =>
  ({
    base: t("Each ride"),
    per_km: t("Each km"),
    per_min: t("Each minute"),
    minimum: t("Least fare"),
    wait_per_min: t("Each minute of waiting"),
    cancel_fee: t("Fee for cancelling"),
    no_show_fee: t("Fee if the rider does not come"),
  })[field] ?? field;

/**
 * @param {number} value
 * @param {string} unit
 */
const measure = (value, unit) =>
  new Intl.NumberFormat(language.locale, { style: "unit", unit, maximumFractionDigits: 1 }).format(value);

/** @param {number} ms */
function duration(ms) {
  const seconds = Math.ceil(ms / 1000);
  if (seconds < 60) return measure(seconds, "second");
  if (seconds > MAX_EXACT_SECONDS || seconds % 60 === 0) return measure(Math.round(seconds / 60), "minute");
  return `${measure(Math.floor(seconds / 60), "minute")} ${measure(seconds % 60, "second")}`;
}

/** @param {number} metres */
const distance = metres => (metres < 1000 ? measure(metres, "meter") : measure(metres / 1000, "kilometer"));

/**
 * An argument as the user writes it. Its name says the unit of a number.
 * @param {string} name
 * @param {MessageArg} value
 * @returns {string | number | boolean}
 */
function written(name, value) {
  if (Array.isArray(value)) return value.map(item => written(name, item)).join("; ");
  if (typeof value === "object") return "code" in value ? fromNode(value) : money(value);
  if (name.endsWith("_ms")) return duration(Number(value));
  if (name.endsWith("_m")) return distance(Number(value));
  return name === "field" ? priceName(String(value)) : value;
}

/**
 * @param {Message} message
 * @returns {string | undefined} nothing for the code of a newer node, and for arguments that cannot be written
 */
function translated({ code, args }) {
  if (!isKnownCode(code)) return undefined;
  try {
    const values = Object.entries(args).map(([name, value]) => [name, written(name, value)]);
    return translate(code, { example: editable({ amount: 1250, currency: "USD" }), ...Object.fromEntries(values) });
  } catch {
    // A co-op's office may have sent anything.
    return undefined;
  }
}

/** @param {string} [code] of a problem; none for a notice */
function general(code) {
  switch (code) {
    case undefined:
      return t("Hailmesh has news for you");
    case "unauthorised":
    case "scope_missing":
    case "wrong_role":
      return t("This device is not allowed to do that.");
    case "bad_body":
    case "bad_parameter":
    case "bad_value":
    case "too_large":
      return t("Something that you entered cannot be used. Check it and try again.");
    case "unknown_ride":
    case "no_receipt":
      return t("There is no record of this ride here.");
    case "wrong_state":
    case "boarding":
    case "busy":
    case "too_early":
    case "fee_due":
    case "no_offer":
      return t("That is not possible right now.");
    case "no_map":
      return t("There is no map of your town yet.");
    case "store_unavailable":
      return t("Nothing can be saved right now, so no ride can be agreed. Check that there is free space.");
    case "timeout":
    case "shutting_down":
      return t("Hailmesh does not answer");
    default:
      return t("Something went wrong. Try again.");
  }
}

/**
 * The translation of a message, or else a general sentence and the node's English.
 * @param {Said} said
 * @returns {{ text: string, english: string }}
 */
export function explained(said) {
  if (typeof said === "string") return { text: said, english: "" };
  const [message, problem] = "said" in said ? [said.said, said.code] : [said, undefined];
  const known = translated(message);
  if (known || (!problem && language.code === "en")) return { text: known ?? message.text, english: "" };
  return { text: general(problem), english: message.text };
}

/**
 * A notice, a refusal, a reason or an objection, in the user's language.
 * @param {Said | null | undefined} said
 * @returns {string}
 */
export function fromNode(said) {
  const { text, english } = explained(said ?? "");
  return english ? `${text} (\u2068${english}\u2069)` : text;
}

/** @type {Record<string, string | undefined>} the code for each reason why a co-op's riders do not ask a driver */
const INELIGIBILITY_CODES = {
  no_credential: "offer_without_credential",
  ended: "offer_credential_ended",
  revoked: "offer_credential_revoked",
  other_class: "offer_other_class",
  other_vehicle: "offer_other_vehicle",
  outside_band: "offer_outside_band",
};

/**
 * @param {string} name of a member's flaw, or of a check
 * @returns {string | undefined} why the riders of a co-op do not ask this driver, if that is what it names
 */
export function ineligibility(name) {
  const code = INELIGIBILITY_CODES[name];
  return code && translate(code);
}
