// Whether this phone is the one that is cut off, so that the app does not blame the other side.
import { backend } from "../backend.js";
import { askNode } from "../client.js";
import { isOpen } from "../ride-states.js";
import { redraw, state } from "../store.js";

/** A node that has just started, or whose page was hidden, has a peer within this time. */
const DIAL_TIMEOUT_MS = 6_000;
/** How long the site may take to answer. */
const PROBE_TIMEOUT_MS = 7_000;
/** How often the connection is looked at. */
const CHECK_INTERVAL_MS = 3_000;

const WEB_RELAY_PATTERN = /^\/(?:dns[46]?|ip4)\/([^/]+)\/tcp\/(\d+)\/(?:tls\/ws|wss)/;

const link = { alonePeriods: 0, isSiteSilent: false, isProbing: false };

/** A browser may call itself offline while all works, so that its word alone does not count. */
export const isCutOff = () =>
  backend.isInBrowser
    ? link.isSiteSilent || (state.node?.peers === 0 && link.alonePeriods * CHECK_INTERVAL_MS > DIAL_TIMEOUT_MS)
    : !navigator.onLine && state.node?.peers === 0;

/** A node takes half a minute to notice a dead connection. While its user waits for an answer, that is too long. */
function isInDoubt() {
  const { ride } = state;
  const waits =
    ride && isOpen(ride) && (ride.silent || (ride.role === "rider" ? ride.state === "requested" : ride.total));
  return Boolean(waits) || link.isSiteSilent || !navigator.onLine;
}

/** The sites of the other relays that the node is connected to. */
async function otherSites() {
  const { items } = await askNode("GET /v1/peers");
  const found = items.flatMap(peer => peer.addresses).map(address => address.match(WEB_RELAY_PATTERN));
  const sites = found.flatMap(parts => (parts ? [new URL(`https://${parts[1]}:${parts[2]}`).origin] : []));
  return [...new Set(sites)].filter(site => site !== location.origin);
}

async function probe() {
  if (link.isProbing) return;
  link.isProbing = true;
  const request = new AbortController();
  const timer = setTimeout(() => request.abort(), PROBE_TIMEOUT_MS);
  /** @param {string} site */
  const ask = site => fetch(`${site}/town.json`, { cache: "no-store", mode: "no-cors", signal: request.signal });
  // The page's own site may be down while another relay carries the ride.
  const others = otherSites().then(sites => Promise.any(sites.map(ask)));
  const answer = await Promise.any([ask(""), others]).catch(() => null);
  clearTimeout(timer);
  Object.assign(link, { isSiteSilent: !answer && !document.hidden, isProbing: false });
  redraw();
}

export function watchConnection() {
  if (!backend.isInBrowser) return;
  for (const sign of ["offline", "online"]) addEventListener(sign, probe);
  setInterval(() => {
    link.alonePeriods = state.node?.peers === 0 && !document.hidden ? link.alonePeriods + 1 : 0;
    if (!document.hidden && isInDoubt()) probe();
  }, CHECK_INTERVAL_MS);
}
