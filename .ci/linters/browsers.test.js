import assert from "node:assert/strict";
import { test } from "node:test";
import { scriptFaults, styleFaults, wasmFaults } from "./browsers.js";

test("scripts that are too new are found", () => {
  for (const text of [
    "Response.json({})",
    "rides.toSorted()",
    "rides?.with(0, 1)",
    "AbortSignal.timeout(1)",
    "Object.groupBy([], String)",
    "Promise.withResolvers()",
    "URL.canParse('')",
    "new Set().union(other)",
    "new Map().values().map(String)",
    "button.checkVisibility()",
    "navigator.userActivation.isActive",
    "new OffscreenCanvas(1, 1)",
    "window.requestIdleCallback(work)",
    "new Intl.DurationFormat()",
    "/(?<=a)b/",
    "/[a]/v",
    "class A { static {} }",
  ]) {
    assert.equal(scriptFaults(text).length, 1, text);
  }
});

test("old, guarded and own names pass", () => {
  for (const text of [
    "await response.json()",
    "Object.values(all).map(String).at(-1)",
    "navigator.vibrate?.([1])",
    "const scheduler = {}; scheduler.run()",
  ]) {
    assert.deepEqual(scriptFaults(text), [], text);
  }
});

test("styles that are too new are found, unless they are optional", () => {
  for (const text of [
    "a:has(b) { top: 0 }",
    "a { height: 100dvh }",
    "a { color: color-mix(in srgb, red, blue) }",
    "a { container-type: size }",
    "a { grid-template-rows: subgrid }",
    "a { & b { top: 0 } }",
    "a { .b { top: 0 } }",
    "@media (width < 5em) { a { top: 0 } }",
    "@container (min-width: 5em) { a { top: 0 } }",
  ]) {
    assert.notDeepEqual(styleFaults(text), [], text);
    assert.deepEqual(styleFaults(`@supports (top: 0) { ${text} }`), [], text);
  }
});

test("a further feature of WebAssembly is found", () => {
  assert.deepEqual(wasmFaults('target_feature="sign-ext"\ntarget_feature="simd128"'), ["simd128 is not known to run"]);
  assert.equal(wasmFaults("").length, 1);
});
