// A rider's favourite and blocked drivers: the choice after a ride, and the page of them all.
import { act, problemOf, saveMe } from "../actions.js";
import { chooseDriver, followDriver, readChoices, readDriver } from "../actions/drivers.js";
import { now } from "../backend.js";
import { LIMITS } from "../limits.js";
import { card, heading, icon, toggle } from "../parts.js";
import { t } from "../say.js";
import { toStart } from "../shell/bar.js";
import { redraw, state } from "../store.js";
import { h } from "../view.js";
import { complaintButton } from "./complaint.js";
import { plateOf, portrait } from "./pieces.js";

/** @import { Choice, ChosenJson, RideJson } from "../schema.js" */
/** @import { Screen } from "../screen.js" */

/** How old the list may be on a screen that uses it. */
const POLL_INTERVAL_MS = 10_000;

const list = { items: /** @type {ChosenJson[] | null} */ (null), askedAt: 0, problem: "" };

async function read() {
  list.askedAt = now();
  const failed = (/** @type {Error} */ error) => ({ problem: problemOf(error) });
  Object.assign(list, { problem: "" }, await readChoices().catch(failed));
}

function chosen() {
  if (state.coop && now() - list.askedAt > POLL_INTERVAL_MS) read().then(redraw);
  return list.items;
}

export const hasFavourites = () => chosen()?.some(one => one.choice === "favourite") ?? false;

/**
 * The driver of a ride that has ended: favourite, block, complain.
 * @param {RideJson} ride
 */
export function afterRide(ride) {
  if (!state.coop) return favouriteSwitch(ride);
  const driver = followDriver(ride);
  if (!driver) return null;
  const { key, name, photo } = driver;
  const plate = ride.vehicle?.plate;
  /** @type {(choice: Choice, sign: string, text: string) => unknown} */
  const button = (choice, sign, text) => {
    const isOn = driver.choice === choice;
    const said = { choice, name: name ?? undefined, plate };
    const flip = async () => {
      await chooseDriver(key, isOn ? null : said);
      await Promise.all([readDriver(ride), read()]);
    };
    const props = { class: choice, "aria-pressed": String(isOn), disabled: state.busy, onclick: () => act(flip) };
    return h("button", props, icon(sign), text);
  };
  const buttons = [button("favourite", "star", t("Favourite")), button("blocked", "barred", t("Block"))];
  return h(
    "section",
    { class: "stack coop-after", "aria-label": t("Your driver") },
    h(
      "div",
      { class: "row" },
      portrait(photo, "small"),
      h("b", { class: "wide coop-name" }, h("bdi", null, name ?? t("Your driver"))),
      plateOf(plate),
    ),
    h("div", { class: "buttons" }, buttons),
    driver.choice && h("small", { role: "status" }, meaning(driver.choice)),
    ride.has_receipt && complaintButton(ride, driver),
  );
}

/**
 * Without a co-op a driver is known only by a key.
 * @param {RideJson} ride
 */
function favouriteSwitch({ role, state: stage, counterparty: driver }) {
  if (role !== "rider" || stage !== "completed" || !driver) return null;
  const others = state.me.favourites.filter(one => one !== driver);
  /** @param {boolean} isOn */
  const like = isOn =>
    act(() => saveMe({ favourites: (isOn ? [driver, ...others] : others).slice(0, LIMITS.MeJson.favourites) }));
  return toggle(t("Ask this driver first next time"), state.me.favourites.includes(driver), like);
}

/** @param {Choice} choice */
const meaning = choice =>
  choice === "favourite"
    ? t("A favourite is asked first, unless another car is much better.")
    : t("A blocked driver is never asked, and is not told.");

/** @returns {Screen} */
export function choicesScreen() {
  const items = chosen();
  /** @type {(choice: Choice, title: string) => unknown} */
  const group = (choice, title) => {
    const rows = items?.filter(one => one.choice === choice).map(row) ?? [];
    const none = h("p", null, items ? t("None yet") : t("Loading…"));
    const content = rows.length ? h("ul", { class: "list" }, rows) : none;
    return card(title, h("p", { class: "soft" }, meaning(choice)), content);
  };
  return {
    bar: toStart(),
    page: [
      heading("drivers", t("My drivers")),
      h("p", null, t("Choose them on the receipt of a ride. The list stays on this device.")),
      list.problem && h("p", { class: "alert", role: "alert" }, list.problem),
      group("favourite", t("Favourites")),
      group("blocked", t("Blocked")),
    ],
  };
}

/** @param {ChosenJson} one */
function row({ key, choice, name, plate }) {
  const remove = async () => {
    await chooseDriver(key, null);
    await read();
  };
  return h(
    "li",
    { key, class: "row coop-chosen" },
    h(
      "span",
      { class: "wide" },
      h("b", { class: "below" }, h("bdi", null, name || plate || t("A driver"))),
      name && h("small", null, h("bdi", null, plate)),
    ),
    h(
      "button",
      { class: "quiet", disabled: state.busy, onclick: () => act(remove) },
      choice === "blocked" ? t("Unblock") : t("Remove"),
    ),
  );
}
