// Which language a page speaks, and its catalogue: words/CODE.json beside this file. The key of a text
// is its English; that of a message is its code, whose English is in words/en.json.
// The staff page has a copy under /staff/ with catalogues of its own, and of the app's files only these imports.
import { format, parse } from "./message-format.js";
import { remember, remembered } from "./settings.js";

/** Scripts that run from right to left. Not every browser says the direction of a language. */
const RIGHT_TO_LEFT = ["Adlm", "Arab", "Hebr", "Mand", "Nkoo", "Rohg", "Syrc", "Thaa"];
/** Codes that older phones give for Indonesian and Hebrew. */
const OLD_CODES = new Map([
  ["in", "id"],
  ["iw", "he"],
]);

/** @param {string} path */
const read = path =>
  fetch(new URL(path, import.meta.url))
    .then(answer => (answer.ok ? answer.json() : null))
    .catch(() => null);

/** @type {[string[] | null, Record<string, string> | null]} the catalogues, and the English of each code */
const [listed, englishOfCodes] = await Promise.all([read("languages.json"), read("words/en.json")]);
const CODES = new Map(Object.entries(englishOfCodes ?? {}));

/** @param {string} code of a message */
export const isKnownCode = code => CODES.has(code);

export const knownCodes = () => [...CODES.keys()];

/** @param {string} tag */
export function baseOf(tag) {
  const [base] = tag.split("-");
  return OLD_CODES.get(base) ?? base;
}

/**
 * @param {string} locale
 * @param {boolean} isRightToLeft
 */
const rulesOf = (locale, isRightToLeft) => ({
  plurals: new Intl.PluralRules(locale),
  numbers: new Intl.NumberFormat(locale),
  // A name in another script must not reorder the sentence around it.
  isolate: (/** @type {string} */ text) =>
    text && (isRightToLeft || /[\u0590-\u08ff]/.test(text)) ? `\u2068${text}\u2069` : text,
});

export const language = {
  code: "en",
  /** How figures are written: the language, with the browser's region if it has one for it. */
  locale: "en",
  /** @type {string | undefined} how money is written: as on this device, unless the user has chosen a language */
  moneyLocale: undefined,
  /** @type {Record<string, string | undefined>} */
  catalogue: {},
};
let rules = rulesOf("en", false);
/** @type {Map<string, import("./message-format.js").Part[]>} */
const parsed = new Map();

/** The codes of the languages to choose from. */
export const languages = () => [...new Set(["en", ...(listed ?? []), language.code])];

/**
 * A language as its speakers call it.
 * @param {string} code
 */
export function ownName(code) {
  // Browsers call it "Indonesia", which is the country.
  if (code === "id") return "Bahasa Indonesia";
  const name = new Intl.DisplayNames(code, { type: "language" }).of(code) ?? code;
  return name[0].toLocaleUpperCase(code) + name.slice(1);
}

/** The code of the language that the user has chosen; empty for the browser's. */
export const chosenLanguage = () => String(remembered("language") ?? "");

/**
 * A text in the user's language. What a catalogue lacks or has malformed stays English.
 * @param {string} key the English in ICU MessageFormat, or the code of a message
 * @param {import("./message-format.js").Values} [values]
 * @returns {string}
 */
export function translate(key, values = {}) {
  let parts = parsed.get(key);
  if (!parts) {
    const english = CODES.get(key) ?? key;
    try {
      parts = parse(language.catalogue[key] || english);
    } catch {
      parts = parse(english);
    }
    parsed.set(key, parts);
  }
  return format(parts, values, rules);
}

/** {@link translate} for a text that is one literal, so that the tests find it. */
export const t = translate;

/**
 * Keeps the user's choice, and speaks that language.
 * @param {string} code empty for the browser's language
 */
export function chooseLanguage(code) {
  remember("language", code);
  return speak(code);
}

/** @param {string} chosen */
async function speak(chosen) {
  const tags = [chosen, ...navigator.languages].filter(Boolean);
  for (const code of new Set([...tags.flatMap(tag => [tag, baseOf(tag)]), "en"])) {
    const mayExist = listed ? listed.includes(code) : /^[a-z]{2,3}$/.test(code);
    const catalogue = code === "en" ? (englishOfCodes ?? {}) : mayExist && (await read(`words/${code}.json`));
    if (!catalogue) continue;
    const regional = navigator.languages.find(tag => baseOf(tag) === code && /^[a-z]+-[A-Z\d]+$/.test(tag));
    const locale = regional?.replace(/^[a-z]+/, code) ?? code;
    const isRightToLeft = RIGHT_TO_LEFT.includes(new Intl.Locale(code).maximize().script ?? "");
    const moneyLocale = code === chosen || baseOf(navigator.language) === code ? locale : undefined;
    Object.assign(language, { code, locale, moneyLocale, catalogue });
    Object.assign(document.documentElement, { lang: code, dir: isRightToLeft ? "rtl" : "ltr" });
    rules = rulesOf(locale, isRightToLeft);
    parsed.clear();
    return;
  }
}

await speak(chosenLanguage());
