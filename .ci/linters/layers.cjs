// What the browser's scripts may import, for dependency-cruiser. The app's layers, from the top:
// main.js; screens.js and the screens; the actions; store.js; and all other scripts beside these.
const APP = "^crates/hailmesh-app/web/";
const MAIN = `${APP}main\\.js$`;
const ACTIONS = `${APP}actions(\\.js$|/)`;
/** Each other folder but those of the map and the guidance holds screens. */
const SCREENS = `${APP}(screens\\.js$|node\\.js$|(?!actions/|guidance/|drawing/)[^/]+/)`;
const STORE = `${APP}store\\.js$`;

const rule = (name, from, to) => ({ name, severity: "error", from, to });

module.exports = {
  forbidden: [
    rule("no-import-cycle", {}, { circular: true }),
    rule("nothing-imports-main", {}, { path: MAIN }),
    rule("actions-import-no-screen", { path: ACTIONS }, { path: SCREENS }),
    rule("the-store-imports-no-action-or-screen", { path: STORE }, { path: [ACTIONS, SCREENS] }),
    rule(
      "shared-scripts-import-no-higher-layer",
      { path: APP, pathNot: [MAIN, SCREENS, ACTIONS, STORE] },
      { path: [SCREENS, ACTIONS, STORE] },
    ),
    rule(
      "screens-ask-the-node-through-actions",
      // That page is exempt.
      { path: SCREENS, pathNot: `${APP}node\\.js$` },
      { path: `${APP}(api|client)\\.js$` },
    ),
    rule("the-app-imports-only-itself", { path: APP }, { pathNot: APP }),
  ],
};
