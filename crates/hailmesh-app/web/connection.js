// Whether this phone is the one that is cut off, so that the app does not blame the other side.
import { call } from "./api.js";
import { backend } from "./backend.js";
import { isOpen, show, state } from "./main.js";

/** A node that has just started, or whose page was hidden, has a peer within this time, ms. */
const DIAL_TIME = 6_000;
/** How long the site may take to answer, ms. */
const PROBE_TIMEOUT = 7_000;
/** How often the connection is looked at, ms. */
const CHECK_PERIOD = 3_000;

const WEB_RELAY = /^\/(?:dns[46]?|ip4)\/([^/]+)\/tcp\/(\d+)\/(?:tls\/ws|wss)/;

const link = { alonePeriods: 0, isSiteSilent: false, isProbing: false };

/** A browser may call itself offline while all works, so that its word alone does not count. */
export const isCutOff = () =>
  backend.isInBrowser
    ? link.isSiteSilent || (state.node?.peers === 0 && link.alonePeriods * CHECK_PERIOD > DIAL_TIME)
    : !navigator.onLine && state.node?.peers === 0;

/** A node takes half a minute to notice a dead connection. While its user waits for an answer, that is too long. */
function isInDoubt() {
  const { ride } = state;
  const waits = isOpen(ride) && (ride.silent || (ride.role === "rider" ? ride.state === "requested" : ride.total));
  return Boolean(waits) || link.isSiteSilent || !navigator.onLine;
}

/** The sites of the other relays that the node is connected to. */
async function otherSites() {
  /** @type {{ items: { addresses: string[] }[] }} */
  const { items } = await call("GET", "/v1/peers");
  const found = items.flatMap(peer => peer.addresses).map(address => address.match(WEB_RELAY));
  const sites = found.flatMap(parts => (parts ? [new URL(`https://${parts[1]}:${parts[2]}`).origin] : []));
  return [...new Set(sites)].filter(site => site !== location.origin);
}

async function probe() {
  if (link.isProbing) return;
  link.isProbing = true;
  const request = new AbortController();
  const timer = setTimeout(() => request.abort(), PROBE_TIMEOUT);
  /** @param {string} site */
  const ask = site => fetch(`${site}/town.json`, { cache: "no-store", mode: "no-cors", signal: request.signal });
  // The page's own site may be down while another relay carries the ride.
  const others = otherSites().then(sites => Promise.any(sites.map(ask)));
  const answer = await Promise.any([ask(""), others]).catch(() => null);
  clearTimeout(timer);
  Object.assign(link, { isSiteSilent: !answer && !document.hidden, isProbing: false });
  show();
}

export function watchConnection() {
  if (!backend.isInBrowser) return;
  for (const sign of ["offline", "online"]) addEventListener(sign, probe);
  setInterval(() => {
    link.alonePeriods = state.node?.peers === 0 && !document.hidden ? link.alonePeriods + 1 : 0;
    if (!document.hidden && isInDoubt()) probe();
  }, CHECK_PERIOD);
}
