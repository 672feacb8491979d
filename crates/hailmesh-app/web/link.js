// The keys in the link of a co-op (P28.2), without what messengers add to it. The terminal reads links alike.

/**
 * A damaged key is returned as it is, so that it is refused and not ignored.
 * @param {string} hash the end of an address, from its `#` on; others than these name pages of the app
 * @returns {{ root?: string, hail?: string }}
 */
export function keysOf(hash) {
  const text = hash
    .toLowerCase()
    .replace(/%26|&amp;/g, "&")
    .replaceAll("%3d", "=");
  const root = text.match(/^#([0-9a-f]{16}[0-9a-z]*)/)?.[1];
  return { root, hail: root && text.match(/&hail=([0-9a-z]*)/)?.[1] };
}
