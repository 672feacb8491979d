// Notices that the browser had stopped this page. Being hidden says nothing: many hidden pages go on running.

/** So long without a tick means that the page was stopped. One in front may only have been busy. */
const MIN_SLEEP_MS = { hidden: 5_000, visible: 20_000 };

/**
 * @param {() => void} onWake called when the page runs again
 * @returns {() => void} to be called at each tick of the node's worker
 */
export function watchSleep(onWake) {
  const read = () => ({ monotonic: performance.now(), wall: Date.now(), isHidden: document.hidden });
  /** @type {ReturnType<typeof read> | undefined} */
  let last;
  function check() {
    const before = last ?? read();
    last = read();
    const gap = last.monotonic - before.monotonic;
    // The monotonic clock may stand still while the phone sleeps.
    const hasSlept = before.isHidden
      ? Math.max(gap, Math.abs(last.wall - before.wall)) >= MIN_SLEEP_MS.hidden
      : gap >= MIN_SLEEP_MS.visible;
    if (hasSlept) onWake();
  }
  addEventListener("visibilitychange", check);
  return check;
}
