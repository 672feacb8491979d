// What the three workers have in common: their start, the page's requests, and questions to each other.

/**
 * @typedef {{ head(status: number, headers: string[]): void, piece(bytes: Uint8Array): void, cancelled: Promise<void> }} Answer
 * @typedef {(method: string, path: string, headers: string[], body: Uint8Array, answer: Answer) => Promise<void>} Call
 */

/** Made by `deploy/bundle`. */
const BINDINGS_PATH = "./node.js";

/**
 * The value of a field in the first message of the page that has it.
 * @param {string} field
 * @returns {Promise<any>}
 */
export const fromPage = field =>
  new Promise(resolve => addEventListener("message", ({ data }) => field in data && resolve(data[field])));

/** What `src/lib.rs` exports. All workers share the module of the page, whose functions compile at their first call. */
export async function instantiate() {
  const [glue, module] = await Promise.all([import(BINDINGS_PATH), fromPage("module")]);
  await glue.default({ module_or_path: module });
  return glue;
}

/** @param {Call} call answers each request of the page to the API */
export function serveApi(call) {
  /** @type {Map<number, () => void>} */
  const cancels = new Map();
  addEventListener("message", async ({ data: { id, method, path, headers, body, cancel } }) => {
    cancels.get(cancel)?.();
    if (!id) return;
    try {
      await call(method, path, headers, body, {
        head: (status, headers) => postMessage({ id, status, headers }),
        piece: bytes => postMessage({ id, bytes }),
        cancelled: new Promise(resolve => cancels.set(id, resolve)),
      });
      postMessage({ id, end: true });
    } catch (error) {
      postMessage({ id, end: true, failure: String(error) });
    }
    cancels.delete(id);
  });
}

/** @param {Record<string, (...args: any[]) => unknown>} functions what the node's worker may call */
export async function serveNode(functions) {
  /** @type {MessagePort} */
  const port = await fromPage("port");
  port.onmessage = async ({ data: { id, name, args } }) => {
    try {
      port.postMessage({ id, result: await functions[name](...args) });
    } catch (error) {
      port.postMessage({ id, failure: String(error) });
    }
  };
}

/**
 * @param {string} field by which the page sends the port to another worker
 * @returns {(name: string, ...args: unknown[]) => Promise<any>} calls one of its functions
 */
export function otherWorker(field) {
  /** @type {Map<number, (data: { result: unknown, failure?: string }) => void>} */
  const waiting = new Map();
  let lastId = 0;
  const connected = fromPage(field).then((/** @type {MessagePort} */ port) => {
    port.onmessage = ({ data }) => (waiting.get(data.id)?.(data), waiting.delete(data.id));
    return port;
  });
  return async (name, ...args) => {
    (await connected).postMessage({ id: ++lastId, name, args });
    const { result, failure } = await new Promise(resolve => waiting.set(lastId, resolve));
    if (failure) throw new Error(failure);
    return result;
  };
}
