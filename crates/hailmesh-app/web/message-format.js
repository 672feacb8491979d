// The part of ICU MessageFormat that the app uses: arguments, `number`, `plural`, `select` and quoting.

/**
 * @typedef {string | { name: string, kind: string, cases: Map<string, Part[]> }} Part text, or an argument
 * @typedef {Record<string, unknown>} Values
 */

/** The `#` of a plural. */
const COUNT = { name: "", kind: "#", cases: new Map() };

/**
 * @param {string} message
 * @returns {Part[]}
 * @throws {SyntaxError} if the message is malformed
 */
export function parse(message) {
  let at = 0;

  /** @param {RegExp} pattern sticky; what it matches is passed */
  function take(pattern) {
    pattern.lastIndex = at;
    const found = pattern.exec(message);
    if (found) at = pattern.lastIndex;
    return found;
  }

  function fail() {
    return new SyntaxError(`malformed at character ${at}: ${message}`);
  }

  /** @param {boolean} isInPlural */
  function parts(isInPlural) {
    /** @type {Part[]} */
    const all = [];
    while (at < message.length && message[at] !== "}") {
      const quoted = take(isInPlural ? /'([{}#](?:[^']|'')*)'?/y : /'([{}](?:[^']|'')*)'?/y);
      if (quoted) all.push(quoted[1].replaceAll("''", "'"));
      else if (take(/''/y)) all.push("'");
      else if (isInPlural && take(/#/y)) all.push(COUNT);
      else if (message[at] === "{") all.push(argument(isInPlural));
      else all.push(take(/[^][^'{}#]*/y)?.[0] ?? "");
    }
    return all;
  }

  /** @param {boolean} isInPlural */
  function argument(isInPlural) {
    const head = take(/\{\s*(\w+)\s*(?:,\s*(number)\s*|,\s*(plural|select)\s*,)?/y);
    if (!head) throw fail();
    const [, name, number, choice] = head;
    /** @type {Map<string, Part[]>} */
    const cases = new Map();
    for (let key; choice && (key = take(/\s*(=?[\w-]+)\s*\{/y));) {
      cases.set(key[1], parts(isInPlural || choice === "plural"));
      if (!take(/\}/y)) throw fail();
    }
    if (!take(/\s*\}/y) || (choice && !cases.has("other"))) throw fail();
    return { name, kind: choice ?? number ?? "", cases };
  }

  const all = parts(false);
  if (at < message.length) throw fail();
  return all;
}

/**
 * @param {Part[]} parts
 * @param {Values} values
 * @param {{ plurals: Intl.PluralRules, numbers: Intl.NumberFormat, isolate: (text: string) => string }} rules
 * @param {number} [count] of the plural that the parts are in
 * @returns {string}
 */
export function format(parts, values, rules, count = 0) {
  /** @param {Part} part */
  function written(part) {
    if (typeof part === "string") return part;
    const { name, kind, cases } = part;
    const value = values[name];
    const other = cases.get("other") ?? [];
    if (kind === "#") return rules.numbers.format(count);
    if (kind === "select") return format(cases.get(String(value)) ?? other, values, rules, count);
    if (kind === "plural") {
      const n = Number(value);
      return format(cases.get(`=${n}`) ?? cases.get(rules.plurals.select(n)) ?? other, values, rules, n);
    }
    if (kind === "number" || typeof value === "number") return rules.numbers.format(Number(value));
    return rules.isolate(String(value ?? ""));
  }
  return parts.map(written).join("");
}
