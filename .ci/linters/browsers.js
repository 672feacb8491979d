// Checks scripts, style sheets and the features of WebAssembly against MDN's compatibility data.
//
//   node .ci/linters/browsers.js "$(rustc --print cfg --target wasm32-unknown-unknown)" FILE...
//
// It knows no types. So it finds a member of an instance only by a name that no supported member has.
import { readFileSync } from "node:fs";
import { createRequire } from "node:module";
import { pathToFileURL } from "node:url";
import * as css from "css-tree";
import { Linter } from "eslint";

const data = createRequire(import.meta.url)("@mdn/browser-compat-data");
const { builtins } = data.javascript;

/** `crates/hailmesh-app/web/start.js` turns older ones away. */
const OLDEST = { chrome: 100, chrome_android: 100, safari: 16, safari_ios: 16 };

/** The app tests for these, or catches their absence. A name before `?.` needs no entry. */
const OPTIONAL = ["Notification", "navigator.wakeLock", ".showNotification", ".getNotifications", "Symbol.dispose"];
/** Properties and rules without which a page looks much the same. */
const COSMETIC = ["cursor", "forced-color-adjust", "text-wrap", "user-select", "@page"];

/** Globals whose interface is known. */
const INSTANCES = {
  caches: "CacheStorage",
  crypto: "Crypto",
  document: "Document",
  history: "History",
  location: "Location",
  navigator: "Navigator",
  performance: "Performance",
};

/** The compiler's names of the features of WebAssembly, and their entries. */
const WASM = {
  "bulk-memory": data.webassembly["bulk-memory-operations"],
  multivalue: data.webassembly["multi-value"],
  "mutable-globals": data.webassembly.api.Global,
  "nontrapping-fptoint": data.webassembly["non-trapping-float-to-int-conversions"],
  "reference-types": data.webassembly["reference-types"],
  "sign-ext": data.webassembly["sign-extension-operations"],
};

/** The oldest browsers that lack the feature of this entry. */
function lacking(entry) {
  const support = entry?.__compat?.support;
  const has = ([browser, version]) =>
    [support[browser]].flat().some(one => {
      const since = parseFloat(String(one.version_added).replace("≤", ""));
      return (
        since <= version &&
        !(parseFloat(one.version_removed) <= version) &&
        !one.flags &&
        !one.prefix &&
        !one.alternative_name
      );
    });
  return support
    ? Object.entries(OLDEST)
        .filter(one => !has(one))
        .map(one => one.join(" "))
    : [];
}

const child = (entry, name) => (entry && Object.hasOwn(entry, name) ? entry[name] : undefined);

/** The members of supported interfaces by their names, unless a supported member has the same name. */
function newMembers() {
  const owners = [...Object.values(builtins), ...Object.values(builtins.Intl), ...Object.values(data.api)];
  // The methods of iterators have common names; `isIterator` finds them.
  const members = owners.filter(owner => owner !== builtins.Iterator && !lacking(owner).length).flatMap(Object.entries);
  const supported = new Set(members.filter(([, entry]) => !lacking(entry).length).map(([name]) => name));
  return new Map(members.filter(([name]) => !supported.has(name)));
}
const NEW_MEMBERS = newMembers();

const globalEntry = name => child(builtins, name) ?? child(data.api, name) ?? child(data.api.Window, name);

function memberEntry(global, name) {
  if (["window", "self", "globalThis"].includes(global)) return globalEntry(name);
  const owner = global === "WebAssembly" ? data.webassembly.api : globalEntry(child(INSTANCES, global) ?? global);
  return child(owner, `${name}_static`) ?? child(owner, name);
}

/** Whether an expression is such as `map.values()`, and not `Object.values(…)`. */
const isIterator = ({ type, callee }) =>
  type === "CallExpression" &&
  ["keys", "values", "entries", "matchAll"].includes(callee.property?.name) &&
  callee.object.name !== "Object";

function scriptRule({ sourceCode, report }) {
  const need = (node, name, entry) => {
    const { parent } = node;
    const isGuarded = OPTIONAL.includes(name) || (parent?.optional && (parent.object ?? parent.callee) === node);
    if (!isGuarded && lacking(entry).length)
      report({ node, message: `${name} is not in ${lacking(entry).join(", ")}` });
  };
  const globals = new Set();
  return {
    Program() {
      const scope = sourceCode.scopeManager.globalScope;
      const predefined = scope.variables.filter(one => !one.defs.length).flatMap(one => one.references);
      for (const { identifier } of [...scope.through, ...predefined]) {
        globals.add(identifier);
        need(identifier, identifier.name, globalEntry(identifier.name));
      }
    },
    "MemberExpression[computed=false]"(node) {
      const [{ object, parent }, { name }] = [node, node.property];
      if (globals.has(object) && (globalEntry(object.name) || object.name === "WebAssembly")) {
        if (!OPTIONAL.includes(object.name)) need(node, `${object.name}.${name}`, memberEntry(object.name, name));
      } else if (parent.callee === node) {
        const isHelper = isIterator(object) && !["then", "catch"].includes(name);
        need(node, `.${name}`, isHelper ? child(builtins.Iterator, name) : NEW_MEMBERS.get(name));
      }
    },
    StaticBlock: node => need(node, "a static block", data.javascript.classes.static.initialization_blocks),
    "Literal[regex.pattern=/\\(\\?<[=!]/]": node =>
      need(node, "a lookbehind", data.javascript.regular_expressions.lookbehind_assertion),
  };
}

/** @returns {string[]} its faults, each after the number of its line */
export function scriptFaults(text) {
  // These browsers have all other syntax of that year.
  const config = {
    languageOptions: { ecmaVersion: 2022 },
    linterOptions: { reportUnusedDisableDirectives: "off" },
    plugins: { oldest: { rules: { browsers: { create: scriptRule } } } },
    rules: { "oldest/browsers": "error" },
  };
  return new Linter().verify(text, config).map(({ line, message }) => `${line}: ${message}`);
}

/** What a node of a style sheet needs: a name for it, and its entry. */
function styleNeed(node, { declaration, rule }) {
  const { properties, selectors, types, "at-rules": atRules } = data.css;
  const { type, name, unit, property } = node;
  if (type === "Declaration") return [property, child(properties, property)];
  if (type === "Identifier" && declaration) return [name, child(child(properties, declaration.property), name)];
  if (type === "Function") return [`${name}()`, child(types, name) ?? child(types.color, name)];
  if (type === "Atrule") return [`@${name}`, child(atRules, name)];
  if (type === "Feature") return [name, child(atRules.media, name)];
  if (type === "FeatureRange") return ["a range in a query", atRules.media.range_syntax];
  if (type.startsWith("Pseudo")) return [`:${name}`, child(selectors, name)];
  // The parser leaves a nested rule that has no `&` unread.
  if (rule && (type === "Rule" || (type === "Raw" && !declaration))) return ["nesting", selectors.nesting];
  if (type !== "Dimension") return [];
  if (/^[dsl]v/.test(unit)) return [unit, types.length.viewport_percentage_units_dynamic];
  return [unit, unit.startsWith("cq") ? types.length.container_query_length_units : child(types.length, unit)];
}

/** As {@link scriptFaults}. What is inside `@supports` may need anything. */
export function styleFaults(text) {
  const faults = [];
  css.walk(css.parse(text, { positions: true }), function (node) {
    if (node.type === "Atrule" && node.name === "supports") return css.walk.skip;
    const [name, entry] = styleNeed(node, this);
    if (COSMETIC.includes(name)) return css.walk.skip;
    if (lacking(entry).length) faults.push(`${node.loc.start.line}: ${name} is not in ${lacking(entry).join(", ")}`);
  });
  return faults;
}

/** @param {string} cfg what `rustc --print cfg` says */
export function wasmFaults(cfg) {
  const features = [...cfg.matchAll(/target_feature="(.*)"/g)].map(([, name]) => name);
  if (!features.length) return ["the compiler names no features"];
  return features.filter(name => !WASM[name] || lacking(WASM[name]).length).map(name => `${name} is not known to run`);
}

if (import.meta.url === pathToFileURL(process.argv[1]).href) {
  const [cfg, ...files] = process.argv.slice(2);
  const faultsOf = file => (file.endsWith(".css") ? styleFaults : scriptFaults)(readFileSync(file, "utf8"));
  const faults = [
    ...wasmFaults(cfg).map(fault => `WebAssembly: ${fault}`),
    ...files.flatMap(file => faultsOf(file).map(fault => `${file}:${fault}`)),
  ];
  for (const fault of faults) console.error(fault);
  process.exitCode = faults.length ? 1 : 0;
}
