// Says in the user's language what the node has said in English.
import { codeOf } from "./api.js";
import { language, t, translate } from "./language.js";
import { editable, fromDecimal, money } from "./money.js";
import { SENTENCES } from "./node-sentences.js";

const TEMPLATES = Object.entries(SENTENCES).map(([template, english]) => {
  const pieces = template.replace(/[.*+?^$()|[\]\\]/g, "\\$&");
  const pattern = pieces.replace(/\{(\w*)\}/g, (_, name) => (name ? `(?<${name}>.+?)` : ".*?"));
  return { pattern: new RegExp(`^${pattern}$`, "s"), english };
});
/** No sentence of the node is longer, unless it quotes something that is. */
const LONGEST = 600;
/** Where the node has joined warnings about prices. */
const JOINT = /; (?=\w+ of \d|check your prices)/;

/** @param {string} field of a tariff */
const priceName = field =>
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
 * A value of a sentence as the user writes it.
 * @param {string} name
 * @param {string} text
 * @returns {string | number}
 */
function valueOf(name, text) {
  if (name === "typed" || name === "ride") return text;
  if (name === "doubt") return fromNode(text);
  if (name === "field") return priceName(text);
  if (name === "prices") {
    const prices = text.split(", ").map(one => one.split(" is "));
    return prices.map(([field, sum = ""]) => `${priceName(field)}: ${valueOf("sum", sum)}`).join("; ");
  }
  const [, decimal, currency] = text.match(/^(\d+(?:\.\d+)?)(?: ([A-Z]{3}))?$/) ?? [];
  if (currency) return money(fromDecimal(decimal, currency));
  return decimal ? Number(decimal) : text;
}

/**
 * @param {string} text
 * @returns {string | undefined} nothing if no template fits
 */
function translated(text) {
  if (text.length > LONGEST) return undefined;
  const joined = text.split(JOINT);
  if (joined.length > 1) return joined.map(fromNode).join(" ");
  for (const { pattern, english } of TEMPLATES) {
    const found = pattern.exec(text);
    if (!found) continue;
    const values = Object.entries(found.groups ?? {}).map(([name, value]) => [name, valueOf(name, value)]);
    const example = editable({ amount: 1250, currency: "USD" });
    return translate(english, { example, ...Object.fromEntries(values) });
  }
  return undefined;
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
      return t("Your node does not answer");
    default:
      return t("Something went wrong. Try again.");
  }
}

/**
 * A sentence of the node, or a general one and the node's English. A text of the app stays as it is.
 * @param {string} text
 * @returns {{ text: string, english: string }}
 */
export function explained(text) {
  const code = codeOf(text);
  // Only the node begins a sentence without a capital.
  if (!code && !/^[a-z\d"]/.test(text)) return { text, english: "" };
  const known = translated(text);
  if (known || (!code && language.code === "en")) return { text: known ?? text, english: "" };
  return { text: general(code), english: text };
}

/**
 * A notice, the detail of an error, a reason or a doubt, in the user's language.
 * @param {string | null | undefined} said
 * @returns {string}
 */
export function fromNode(said) {
  const { text, english } = explained(said ?? "");
  return english ? `${text} (\u2068${english}\u2069)` : text;
}
