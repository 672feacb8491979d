// How the node stands, in plain words, and what to do about it.
import { call } from "./api.js";
import { act, isDriver, keepMe, set, show, state, tabs, toStart, useTown } from "./main.js";
import { form, heading, item } from "./parts.js";
import { seek } from "./ride.js";
import { day, words } from "./say.js";
import { h } from "./view.js";

/** What the page has read since it was opened. */
const seen = { checks: null, invite: "", devices: [], making: false, pair: null, copied: false, at: 0 };
/** How often the checks run again while the page is open, ms. */
const AGAIN = 5_000;

async function read() {
  seen.at = Date.now();
  const [{ checks }, devices] = await Promise.all([
    call("GET", "/v1/diagnostics"),
    call("GET", "/v1/sessions").catch(() => ({ items: [] })),
  ]);
  Object.assign(seen, { checks, devices: devices.items });
  show();
}

const problemsFirst = checks => [...checks].sort((a, b) => (a.result === "ok") - (b.result === "ok"));

/** After its own end, a browser needs a new link. */
const signOut = ({ id, own }) =>
  (!own || confirm(words.signOutSure)) && act(async () => {
    await call("DELETE", `/v1/sessions/${id}`);
    await read();
  });

const makeMap = input =>
  act(async () => {
    const [extract] = input.files;
    if (!extract) return;
    seen.making = true;
    show();
    try {
      useTown(await call("PUT", "/v1/map", extract));
    } finally {
      seen.making = false;
      input.value = "";
    }
  });

const town = () =>
  h(
    "section",
    { key: "town", class: "card" },
    h("h2", null, words.townMap),
    h("p", { class: "soft", role: "status" }, seen.making ? words.makingMap : state.town ? words.hasMap(state.town.places) : words.addMapWhy),
    h("label", { class: "button" }, words.chooseExtract, h("input", { type: "file", accept: ".pbf", class: "hidden", disabled: state.busy, onchange: event => makeMap(event.target) })),
    h("small", null, words.extractHow),
  );

/** A link as a QR code. Readers want it dark on light, with a margin of four modules. */
function code({ qr, url }) {
  const dark = qr.flatMap((row, y) => [...row].map((one, x) => (one === "1" ? `M${x} ${y}h1v1h-1z` : "")));
  const size = qr.length + 8;
  return h("svg", { class: "qr", viewBox: `-4 -4 ${size} ${size}`, role: "img", "aria-label": url }, h("path", { d: dark.join("") }));
}

export function nodeScreen() {
  if (Date.now() - seen.at > AGAIN) read().catch(() => {});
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
      tabs(),
      heading("node", words.reach[reachability] ?? words.reach.relay),
      !state.town && town(),
      h(
        "section",
        { class: "card" },
        h("h2", null, words.connection),
        h(
          "ul",
          { class: "list" },
          problemsFirst(seen.checks ?? []).map(one =>
            h("li", { class: "row", style: { "min-height": "52px" } }, h("span", { class: `mark ${one.result}`, role: "img", "aria-label": one.result }), h("div", { class: "wide" }, h("div", { class: "said" }, one.detail), one.hint && h("small", null, one.hint))),
          ),
        ),
        h("div", { class: "pair" }, h("button", { onclick: invite, "aria-expanded": String(Boolean(seen.invite)) }, words.invite), h("button", { onclick: pair, "aria-expanded": String(Boolean(seen.pair)) }, words.pair)),
        seen.invite && [h("p", null, words.inviteHow), h("p", { class: "line" }, `hailmesh rider --bootstrap ${seen.invite}`), h("button", { onclick: copy }, seen.copied ? words.copied : words.copy)],
        seen.pair && (seen.pair.url ? [h("p", { key: "scan", tabindex: "-1", focus: true }, words.scan), code(seen.pair), h("p", { class: "line" }, seen.pair.url)] : h("p", { key: "how", role: "status", tabindex: "-1", focus: true }, words.pairHow)),
      ),
      h(
        "section",
        { class: "card" },
        h("h2", null, words.whySee(count, Math.max(all, count))),
        explain && h("table", null, h("tbody", null, fact(words.heard, explain.heard), fact(words.inRange, explain.in_range), fact(words.left, count), Object.entries(explain.excluded).map(([why, n]) => fact(why.replaceAll("_", " "), `−${n}`)))),
      ),
      state.town && town(),
      !isDriver() &&
        h(
          "section",
          { class: "card" },
          h("h2", null, words.kept),
          h("ul", { class: "list" }, ["home", "work"].map(label => item(label, words[label], state.me.places.find(one => one.label === label)?.name ?? "–", () => { set({ page: "" }); seek(label); }, h("span", { class: "soft" }, words.change)))),
        ),
      !isDriver() &&
        h("section", { class: "card" }, h("h2", null, words.me), h("p", { class: "soft" }, words.meHow), form([["name", words.name, state.me.name], ["phone", words.phone, state.me.phone, { type: "tel" }]], words.save, said => act(() => keepMe(said)))),
      h(
        "section",
        { class: "card" },
        h("h2", null, words.devices),
        h(
          "ul",
          { class: "list" },
          seen.devices.map(one => h("li", { class: "row" }, h("span", { class: "wide" }, one.device, " ", h("small", null, one.own ? words.thisOne : words.since(day(Date.parse(one.since))))), h("button", { class: "stop", onclick: () => signOut(one) }, words.signOut))),
        ),
      ),
    ],
  };
}
