// How the node stands, in plain words, and what to do about it.
import { act } from "./actions.js";
import { call } from "./api.js";
import { now } from "./backend.js";
import { checkList, exclusion } from "./checks.js";
import { heading } from "./parts.js";
import { day, t } from "./say.js";
import { toStart } from "./shell/bar.js";
import { isDriver, redraw as show, state } from "./store.js";
import { h } from "./view.js";

/** What the page has read since it was opened. */
const seen = { checks: null, invite: "", devices: [], pair: null, copied: false, at: 0 };
/** How often the checks run again while the page is open, ms. */
const AGAIN = 5_000;

async function read() {
  seen.at = now();
  const [{ checks }, devices] = await Promise.all([
    call("GET", "/v1/diagnostics"),
    call("GET", "/v1/sessions").catch(() => ({ items: [] })),
  ]);
  Object.assign(seen, { checks, devices: devices.items });
  show();
}

/** After its own end, a browser needs a new link. */
const signOut = ({ id, own }) =>
  (!own || confirm(t("Sign this browser out? Only a new link of “hailmesh app” signs it in again."))) && act(async () => {
    await call("DELETE", `/v1/sessions/${id}`);
    await read();
  });

/** A link as a QR code. Readers want it dark on light, with a margin of four modules. */
function code({ qr, url }) {
  const dark = qr.flatMap((row, y) => [...row].map((one, x) => (one === "1" ? `M${x} ${y}h1v1h-1z` : "")));
  const size = qr.length + 8;
  return h("svg", { class: "qr", viewBox: `-4 -4 ${size} ${size}`, role: "img", "aria-label": url }, h("path", { d: dark.join("") }));
}

const reach = how =>
  ({
    directly: t("Others can reach you"),
    "public address": t("Others can probably reach you"),
    "this network": t("Only your own network can reach you"),
    "this machine": t("Only this machine can reach you"),
    nowhere: t("No one can reach you"),
  })[how] ?? t("Others can reach you through relays");

export function nodeScreen() {
  if (now() - seen.at > AGAIN) read().catch(() => {});
  const { reachability } = state.node;
  const { items, explain } = state.offers;
  const count = isDriver() ? state.market.drivers : items.length;
  const all = explain?.heard ?? count;
  const invite = () => act(async () => { seen.invite = seen.invite ? "" : (await call("GET", "/v1/invite")).invite; });
  const pair = () =>
    act(async () => {
      const wanted = { phone: true };
      seen.pair = seen.pair ? null : await call("POST", "/v1/links", wanted).catch(error => {
        if (error.code !== "no_address") throw error;
        return {};
      });
    });
  const copy = async () => {
    await navigator.clipboard.writeText(seen.invite);
    seen.copied = true;
    show();
  };
  const fact = (name, value) => h("tr", null, h("td", { class: "wide" }, name), h("td", null, value));
  return {
    bar: toStart(),
    page: [
      heading("node", reach(reachability)),
      h(
        "section",
        { class: "card" },
        h("h2", null, t("Connection")),
        checkList(seen.checks ?? [], state.node.peers),
        h("div", { class: "pair" }, h("button", { onclick: invite, "aria-expanded": String(Boolean(seen.invite)) }, t("Invite others")), h("button", { onclick: pair, "aria-expanded": String(Boolean(seen.pair)) }, t("Pair a phone"))),
        seen.invite && [h("p", null, t("On the other machine, start Hailmesh with this line:")), h("p", { class: "line" }, `hailmesh rider --bootstrap ${seen.invite}`), h("button", { onclick: copy }, seen.copied ? t("Copied") : t("Copy"))],
        seen.pair && (seen.pair.url ? [h("p", { key: "scan", tabindex: "-1", focus: true }, t("Point the camera of your phone at this. The link works once, within 10 minutes.")), code(seen.pair), h("p", { class: "line" }, seen.pair.url)] : h("p", { key: "how", role: "status", tabindex: "-1", focus: true }, t("This page is served to this machine only, so that no one in your Wi-Fi can read along. Install Hailmesh on the phone, and start it with the line of Invite others. Or give this machine an address with a certificate: app.url in its configuration."))),
      ),
      h(
        "section",
        { class: "card" },
        h("h2", null, t("Why you see {n} of {all} cars", { n: count, all: Math.max(all, count) })),
        explain && h("table", null, h("tbody", null, fact(t("Offers heard"), explain.heard), fact(t("Near you"), explain.in_range), fact(t("Can take you"), count), Object.entries(explain.excluded).map(([why, n]) => fact(exclusion(why), `−${n}`)))),
      ),
      h(
        "section",
        { class: "card" },
        h("h2", null, t("Signed-in browsers")),
        h(
          "ul",
          { class: "list" },
          seen.devices.map(one => h("li", { class: "row" }, h("span", { class: "wide" }, one.device, " ", h("small", null, one.own ? t("this one") : t("since {day}", { day: day(Date.parse(one.since)) }))), h("button", { class: "stop", onclick: () => signOut(one) }, t("Sign out")))),
        ),
      ),
    ],
  };
}
