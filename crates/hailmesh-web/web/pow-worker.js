// Finds the node's proofs of work.
import { instantiate, serveNode } from "./messages.js";

/** A browser swaps in optimised code only between calls. */
const TRIES_PER_CALL = 4_096n;

const loading = instantiate();

/** @type {(challenge: Uint8Array, bits: number, first: bigint) => Promise<Uint8Array>} */
async function solve(challenge, bits, first) {
  const glue = await loading;
  for (; ; first += TRIES_PER_CALL) {
    const proof = glue.solve(challenge, bits, first, TRIES_PER_CALL);
    if (proof) return proof;
  }
}

serveNode({ solve, loaded: async () => void (await loading) });
