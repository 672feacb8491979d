// Where the node runs: on the machine that serves this page, or in this browser (`hailmesh-web`).

/**
 * Why a node in this browser does not run; empty while it does.
 * @typedef {"" | "unsupported" | "download" | "storage" | "cleared" | "elsewhere" | "profile" | "failed"} Trouble
 *
 * @typedef {object} Backend
 * @property {boolean} isInBrowser
 * @property {(path: string, request?: RequestInit) => Promise<Response>} fetch asks the API
 * @property {Trouble} trouble
 * @property {string} detail what the browser or the node says of the trouble
 * @property {string} bundle the hash of the code that runs
 * @property {() => void} onchange called when the trouble changes
 */

/** @type {Backend} */
export const backend = Reflect.get(globalThis, "hailmeshBackend") ?? {
  isInBrowser: false,
  fetch: (path, request) => fetch(path, request),
  trouble: "",
  detail: "",
  bundle: "",
  onchange: () => {},
};
