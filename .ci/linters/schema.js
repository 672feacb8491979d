// Makes the app's types of the API from docs/openapi.json.
//
//   npm run --prefix .ci/linters schema      writes crates/hailmesh-app/web/schema.d.ts
//   node .ci/linters/schema.js --check       fails if that file is stale
import { readFileSync, writeFileSync } from "node:fs";
import { compile } from "json-schema-to-typescript";

const SOURCE = new URL("../../docs/openapi.json", import.meta.url);
const TARGET = new URL("../../crates/hailmesh-app/web/schema.d.ts", import.meta.url);
const COMMAND = "npm run --prefix .ci/linters schema";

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
  bannerComment: `// Generated from docs/openapi.json, which describes each field. Do not edit: run \`${COMMAND}\`.`,
  ignoreMinAndMaxItems: true,
  unreachableDefinitions: true,
});
const text = types.replace(/^ *\/\*\*[^]*?\*\/\n/gm, "");

if (!process.argv.includes("--check")) writeFileSync(TARGET, text);
else if (readFileSync(TARGET, "utf8") !== text) {
  console.error(`schema.d.ts does not fit docs/openapi.json: run \`${COMMAND}\``);
  process.exitCode = 1;
}
