// What the node needs of the page to follow a co-op: the key in the link, the site's profile, and requests.

export class Office {
  /**
   * @param {string | undefined} root the key in the link that was opened
   * @param {object | undefined} profile as the site offers it
   */
  constructor(root, profile) {
    this.root = root;
    this.profile = profile && JSON.stringify(profile);
  }

  /**
   * @param {string} url
   * @param {string | undefined} body
   * @param {number} most bytes of the answer
   * @returns {Promise<[string, ArrayBuffer]>} its status and its body
   */
  async call(url, body, most) {
    const response = await fetch(url, { method: body === undefined ? "GET" : "POST", body, credentials: "omit" });
    let left = most;
    const bounded = new TransformStream({
      transform: (piece, out) => ((left -= piece.length) < 0 ? out.error(new Error("too long")) : out.enqueue(piece)),
    });
    return [String(response.status), await new Response(response.body?.pipeThrough(bounded)).arrayBuffer()];
  }
}
