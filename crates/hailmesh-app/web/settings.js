// Small values that this browser keeps. A browser may forbid storage: then they last until the page is closed.

/** @type {Map<string, unknown>} */
const unstored = new Map();

/**
 * @param {string} name
 * @returns {any} what was kept under this name, or null
 */
export function remembered(name) {
  if (unstored.has(name)) return unstored.get(name);
  try {
    return JSON.parse(localStorage.getItem(`hailmesh.${name}`) ?? "null");
  } catch {
    return null;
  }
}

/**
 * @param {string} name
 * @param {unknown} value anything that JSON holds
 */
export function remember(name, value) {
  try {
    localStorage.setItem(`hailmesh.${name}`, JSON.stringify(value ?? null));
    unstored.delete(name);
  } catch {
    unstored.set(name, value ?? null);
  }
}
