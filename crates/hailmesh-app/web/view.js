// Draws a screen from a description of it, and changes only what differs from before.

/**
 * An element: its tag, its properties, and what is in it.
 * @param {string} tag
 * @param {Record<string, any> | null} [props] attributes; `on…` handlers; `key`: another key makes another element
 * @param {...any} children elements, texts and lists of them; nothing, true and false are left out
 */
export const h = (tag, props, ...children) => ({ tag, props: props ?? {}, children: flat(children) });

const flat = list => list.flat(Infinity).filter(one => one != null && typeof one !== "boolean");

const SVG = "http://www.w3.org/2000/svg";
/** Set as properties: as attributes they only say how a form begins. */
const LIVE = ["checked", "disabled", "value"];
/** What an element was last drawn from. */
const drawn = new WeakMap();

/**
 * Makes these elements the content of `parent`.
 * @param {Element} parent
 * @param {any} content
 */
export function draw(parent, content) {
  let at = parent.firstChild;
  for (const one of flat([content])) {
    if (!fits(at, one)) {
      const made = typeof one === "object" ? element(one, parent) : document.createTextNode("");
      parent.insertBefore(made, at);
      at = made;
    }
    if (typeof one === "object") {
      update(at, one);
    } else if (at.data !== String(one)) {
      at.data = String(one);
    }
    at = at.nextSibling;
  }
  while (at) {
    const next = at.nextSibling;
    at.remove();
    at = next;
  }
}

function fits(node, one) {
  if (!node || typeof one !== "object") return node?.nodeType === Node.TEXT_NODE && typeof one !== "object";
  const before = drawn.get(node);
  return before?.tag === one.tag && before.props.key === one.props.key;
}

function element({ tag, props }, parent) {
  const inSvg = tag === "svg" || parent.namespaceURI === SVG;
  const made = inSvg ? document.createElementNS(SVG, tag) : document.createElement(tag);
  if (props.focus) queueMicrotask(() => made.focus());
  return made;
}

function update(node, one) {
  const before = drawn.get(node)?.props ?? {};
  drawn.set(node, one);
  // The options of a list come before its value.
  draw(node, one.children);
  for (const name of new Set([...Object.keys(before), ...Object.keys(one.props)])) {
    const value = one.props[name];
    if (name === "key" || name === "focus") continue;
    if (name.startsWith("on")) {
      node[name] = value ?? null;
    } else if (name === "style") {
      for (const key of Object.keys(before.style ?? {})) node.style.removeProperty(key);
      for (const [key, set] of Object.entries(value ?? {})) node.style.setProperty(key, set);
    } else if (LIVE.includes(name)) {
      // What a person types stays, until the screen says something new.
      // A date that is half typed reads as empty, and setting that would clear it.
      const isTyped = node === document.activeElement && value === node[name];
      if ((value !== before[name] && !isTyped) || name === "checked") node[name] = value ?? "";
    } else if (value == null || value === false) {
      node.removeAttribute(name);
    } else if (node.getAttribute(name) !== String(value)) {
      node.setAttribute(name, value === true ? "" : value);
    }
  }
}
