// Rust's tasks run as microtasks, so a chain of them would keep timers and sockets waiting until its end.

/** After running for so long, the next ones wait for the event loop. */
const TIME_SLICE_MS = 8;

/** Replaces the function by which `wasm-bindgen-futures` schedules its tasks. */
export function useTimeSlices() {
  const [atOnce, { port1, port2 }] = [queueMicrotask.bind(globalThis), new MessageChannel()];
  /** @type {VoidFunction[]} */
  const waiting = [];
  /** @type {number | null} */
  let sliceEnd = null;

  /** @param {VoidFunction} run */
  function schedule(run) {
    if (sliceEnd === null) port2.postMessage(null);
    sliceEnd ??= performance.now() + TIME_SLICE_MS;
    if (performance.now() < sliceEnd) atOnce(run);
    else waiting.push(run);
  }

  port1.onmessage = () => {
    sliceEnd = null;
    waiting.splice(0).forEach(schedule);
  };
  globalThis.queueMicrotask = schedule;
}
