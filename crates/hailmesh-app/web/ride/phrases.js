// Messages that each side reads in its own language.
import { t } from "../say.js";

/** @import { MessageJson, RideJson } from "../schema.js" */

/** @type {Record<string, (() => string) | undefined>} */
const PHRASE_TEXTS = {
  "on-my-way": () => t("I am on my way"),
  "i-am-here": () => t("I am here"),
  "where-are-you": () => t("Where are you?"),
  "two-minutes": () => t("Two minutes, please"),
  "running-late": () => t("I am running late"),
  "cannot-find-you": () => t("I cannot find you"),
  "please-call": () => t("Please call me"),
  ok: () => t("OK"),
  "thank-you": () => t("Thank you"),
  "left-something": () => t("Something was left in the vehicle"),
};

const PICKUP_PHRASES = ["on-my-way", "i-am-here", "two-minutes", "running-late", "where-are-you", "cannot-find-you"];

/**
 * A message as text. A phrase that this app does not know stays in the node's English.
 * @param {Partial<MessageJson>} message
 */
export const wording = ({ phrase, text = "" }) => PHRASE_TEXTS[phrase ?? ""]?.() ?? text;

/**
 * @param {RideJson} ride
 * @returns {string[]} the names of the phrases that make sense at this point of the ride
 */
export function phrasesFor({ state }) {
  if (["firm", "en_route", "arrived"].includes(state)) return [...PICKUP_PHRASES, "please-call", "ok"];
  if (state === "in_progress") return ["ok", "thank-you"];
  return ["left-something", "where-are-you", "on-my-way", "i-am-here", "please-call", "ok", "thank-you"];
}
