// `.ci/lint` names the files; the patterns here count from the root of the repository.
import js from "@eslint/js";
import globals from "globals";

export default [
  js.configs.recommended,
  { languageOptions: { globals: globals.browser } },
  // Only the app is bound to a browser.
  { ignores: ["crates/*/web/**"], languageOptions: { globals: globals.node } },
];
