// Makes the app's types of the API, and the limits of its forms, from docs/openapi.json.
//
//   npm run --prefix .ci/linters schema      writes schema.d.ts and limits.js of the app
//   node .ci/linters/schema.js --check       fails if one is stale
import { readFileSync, writeFileSync } from "node:fs";
import { compile } from "json-schema-to-typescript";

const SOURCE = new URL("../../docs/openapi.json", import.meta.url);
const APP = new URL("../../crates/hailmesh-app/web/", import.meta.url);
const COMMAND = "npm run --prefix .ci/linters schema";
const BANNER = `// Generated from docs/openapi.json, which describes each field. Do not edit: run \`${COMMAND}\`.`;
/** The bodies that the app's forms fill. */
const FORMS = ["ComplaintJson", "EnrolmentJson", "MeJson", "ProfileJson", "VehicleJson"];

// A description beside a reference would make a second type of it.
const withoutProse = (key, value) => (key === "description" && typeof value === "string" ? undefined : value);
const { paths, components } = JSON.parse(readFileSync(SOURCE, "utf8"), withoutProse);

/** The JSON with which each operation succeeds, by its method and path. */
const answers = {};
for (const [path, operations] of Object.entries(paths)) {
  for (const [method, { responses }] of Object.entries(operations)) {
    const successes = Object.entries(responses).filter(([status]) => status.startsWith("2"));
    const oneOf = successes.flatMap(([, { content }]) =>
      content ? (content["application/json"]?.schema ?? []) : { type: "null" },
    );
    if (oneOf.length) answers[`${method.toUpperCase()} ${path}`] = { oneOf };
  }
}

const root = { type: "object", properties: answers, required: Object.keys(answers), $defs: components.schemas };
const schema = JSON.parse(JSON.stringify(root).replaceAll("#/components/schemas/", "#/$defs/"));
const types = await compile(schema, "Answers", {
  additionalProperties: false,
  bannerComment: BANNER,
  ignoreMinAndMaxItems: true,
  unreachableDefinitions: true,
});

const limitsOf = form =>
  Object.entries(components.schemas[form].properties)
    .map(([name, field]) => [name, field.maxLength ?? field.maxItems ?? field.maximum])
    .filter(([, limit]) => limit)
    .map(pair => pair.join(": "));
const rows = FORMS.map(form => `  ${form}: { ${limitsOf(form).join(", ")} },\n`);

const files = {
  "schema.d.ts": types.replace(/^ *\/\*\*[^]*?\*\/\n/gm, ""),
  "limits.js": `${BANNER}\n\n/** The most characters, entries or units of a field. */\nexport const LIMITS = {\n${rows.join("")}};\n`,
};
for (const [name, text] of Object.entries(files)) {
  if (!process.argv.includes("--check")) writeFileSync(new URL(name, APP), text);
  else if (readFileSync(new URL(name, APP), "utf8") !== text) {
    console.error(`${name} does not fit docs/openapi.json: run \`${COMMAND}\``);
    process.exitCode = 1;
  }
}
