// Gives the viewer of a live link the town's map (`app/backend.js`). No node runs, and no key is made.

/** @type {Map<number, (data: { status?: number, bytes?: Uint8Array<ArrayBuffer>, failure?: string }) => void>} */
const calls = new Map();
let lastCall = 0;
/** @type {Promise<Worker> | undefined} */
let started;

async function start() {
  const module = await WebAssembly.compileStreaming(fetch(new URL("node_bg.wasm", import.meta.url)));
  const worker = new Worker(new URL("live-worker.js", import.meta.url), { type: "module" });
  worker.onmessage = ({ data }) => calls.get(data.id)?.(data);
  worker.postMessage({ module });
  return worker;
}

/** @type {(path: string) => Promise<Response>} */
async function get(path) {
  const [id, worker] = [++lastCall, await (started ??= start())];
  worker.postMessage({ id, method: "GET", path, headers: [], body: new Uint8Array() });
  /** @type {BlobPart[]} */
  const pieces = [];
  let status = 0;
  return new Promise((resolve, reject) => {
    calls.set(id, data => {
      if (data.status) status = data.status;
      else if (data.bytes) pieces.push(data.bytes);
      else if (calls.delete(id) && data.failure) reject(new Error(data.failure));
      else resolve(new Response(status === 204 ? null : new Blob(pieces), { status }));
    });
  });
}

Object.assign(globalThis, { hailmeshBackend: { isInBrowser: true, fetch: get, now: () => Date.now() } });
export {};
