// `.ci/lint` names the files; the patterns here count from the root of the repository.
import js from "@eslint/js";
import globals from "globals";

export default [
  js.configs.recommended,
  { languageOptions: { globals: globals.browser } },
  // Only the app is bound to a browser.
  { ignores: ["crates/*/web/**"], languageOptions: { globals: globals.node } },
  {
    files: ["crates/hailmesh-app/web/**"],
    // A sticker is read before the node has a time.
    ignores: ["**/backend.js", "**/actions/sticker.js"],
    rules: {
      "no-restricted-syntax": [
        "error",
        {
          selector:
            "MemberExpression[object.name=Date][property.name=now], NewExpression[callee.name=Date][arguments.length=0]",
          message: "A phone's clock may be wrong, and may jump: use now() of backend.js.",
        },
      ],
    },
  },
  {
    files: ["crates/hailmesh-app/web/start.js"],
    languageOptions: { ecmaVersion: 5, sourceType: "script", globals: { Uint8Array: "readonly" } },
    rules: { "no-unused-vars": ["error", { caughtErrors: "none" }] },
  },
];
