// Joins the scripts and styles of a new bundle, in the working directory: a phone spends time on every file it loads.
// `deploy/bundle` runs this.
import { build } from "esbuild";

const [MAIN, VIEWER] = ["app/main.js", "app/live/viewer.js"];
const NODE_SCRIPTS = ["page", "worker", "map-worker", "pow-worker", "live-page", "live-worker"];

/** @satisfies {import("esbuild").BuildOptions} */
const OPTIONS = {
  bundle: true,
  minify: true,
  format: "esm",
  // The oldest browsers that `app/start.js` admits.
  target: ["chrome100", "safari16", "firefox114"],
  outbase: ".",
  outdir: ".",
  allowOverwrite: true,
  metafile: true,
};

const { inputs } = (await build({ ...OPTIONS, entryPoints: [MAIN, VIEWER], splitting: true, write: false })).metafile;

/** @param {string} script returns the modules that load with this script */
function modulesOf(script) {
  const found = new Set([script]);
  for (const module of found)
    for (const { path, kind } of inputs[module].imports) if (kind === "import-statement") found.add(path);
  return [...found].slice(1);
}

const [appModules, viewerModules] = [MAIN, VIEWER].map(modulesOf);

/**
 * Leaves a facade at the path of each module, by which a test or the console imports the instance that the page runs.
 * A facade imports all modules of its page, because esbuild joins only modules that the same entry points reach.
 * @type {import("esbuild").Plugin}
 */
const facades = {
  name: "facades",
  setup({ onResolve, onLoad }) {
    onResolve({ filter: /^facade:/ }, ({ path }) => ({ namespace: "facade", path: path.replace("facade:", "") }));
    onLoad({ filter: /./, namespace: "facade" }, ({ path }) => {
      const imports = (viewerModules.includes(path) ? viewerModules : appModules).map(one => `import "./${one}";`);
      return { contents: `${imports.join("")} export * from "./${path}";`, resolveDir: "." };
    });
  },
};

/** @type {import("esbuild").Plugin} */
const sitePaths = {
  name: "site paths",
  setup: ({ onResolve, resolve }) =>
    onResolve({ filter: /^\/app\// }, ({ path, kind }) => resolve(`.${path}`, { kind, resolveDir: "." })),
};

// The node comes first, because it imports a module that a facade will replace.
const node = await build({
  ...OPTIONS,
  entryPoints: NODE_SCRIPTS.map(name => `node/${name}.js`),
  // Tests set the workers' clock by adding to `town.js`, and import the bindings.
  external: ["./town.js", "./node.js"],
  plugins: [sitePaths],
});
const app = await build({
  ...OPTIONS,
  entryPoints: [
    MAIN,
    VIEWER,
    "app/app.css",
    ...[...new Set([...appModules, ...viewerModules])].map(path => ({ in: `facade:${path}`, out: path.slice(0, -3) })),
  ],
  splitting: true,
  // `language.js` finds the catalogues beside its own file, and `node/bundle.js` keeps files of this name.
  chunkNames: "app/joined-[hash]",
  plugins: [facades],
});

// The output lists the sources that the bundle no longer needs.
const outputs = { ...node.metafile.outputs, ...app.metafile.outputs };
for (const path of Object.keys({ ...node.metafile.inputs, ...app.metafile.inputs }))
  if (!(path in outputs) && !path.startsWith("facade:")) console.log(path);
