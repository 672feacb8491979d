// A node that runs in this browser: what it keeps, which code it runs, and why it does not run.
import { call, file } from "./api.js";
import { backend } from "./backend.js";
import { act, isDriver, show, tabs, toStart } from "./main.js";
import { money } from "./money.js";
import { heading } from "./parts.js";
import { day, hour, words } from "./say.js";
import { h } from "./view.js";

/** @typedef {{ ride_id: string, name: string, created_ms: number, cost: import("./money.js").Money | null }} Ride */

/** How often the page reads again while it is open, ms. */
const AGAIN = 5_000;
const seen = { at: 0, rides: /** @type {Ride[]} */ ([]), isKept: false, relays: 0 };

async function read() {
  seen.at = Date.now();
  const [rides, node] = await Promise.all([call("GET", "/v1/rides?limit=500"), call("GET", "/v1/node")]);
  seen.rides = rides.items.filter((/** @type {Ride} */ ride) => ride.cost);
  seen.relays = node.peers;
  seen.isKept = (await navigator.storage?.persisted?.()) ?? false;
  show();
}

/** @param {{ ride_id: string, name?: string }} ride */
export const saveReceipt = ride =>
  act(async () => {
    const url = URL.createObjectURL(await file(`/v1/rides/${ride.ride_id}/receipt`));
    Object.assign(document.createElement("a"), { href: url, download: `${ride.name ?? "ride"}.receipt` }).click();
    URL.revokeObjectURL(url);
  });

/** @param {Ride} ride */
const receipt = ride =>
  h(
    "li",
    { class: "row" },
    h("span", { class: "wide" }, h("b", null, ride.cost && money(ride.cost)), " ", h("small", null, `${day(ride.created_ms)}, ${hour(ride.created_ms)}`)),
    h("button", { class: "quiet", onclick: () => saveReceipt(ride) }, words.saveReceipt),
  );

export function deviceScreen() {
  if (Date.now() - seen.at > AGAIN) read().catch(() => {});
  /** @type {(title: string, ...content: unknown[]) => unknown} */
  const card = (title, ...content) => h("section", { class: "card" }, h("h2", null, title), content);
  return {
    bar: toStart(),
    page: [
      tabs(),
      heading("device", seen.relays ? words.connected : words.connecting),
      h("a", { class: "button", href: isDriver() ? "/" : "/drive" }, isDriver() ? words.rideInstead : words.driveInstead),
      card(words.receipts, h("p", { class: "soft" }, seen.isKept ? words.keptHere : words.mayEvict), h("ul", { class: "list" }, seen.rides.map(receipt))),
      card(words.code, h("p", { class: "soft" }, words.codeWhy(location.host)), h("p", { class: "line" }, backend.bundle)),
    ],
  };
}

export function troubleSheet() {
  const { trouble, detail } = backend;
  if (!trouble) return [];
  const [title, text] = words.trouble[trouble];
  return [
    heading(trouble, title),
    h("p", { role: "status" }, text),
    trouble === "failed" && h("p", { class: "line", lang: "en" }, detail),
    trouble !== "unsupported" && h("button", { class: "main", onclick: () => location.reload() }, trouble === "elsewhere" ? words.useItHere : words.again),
  ];
}
