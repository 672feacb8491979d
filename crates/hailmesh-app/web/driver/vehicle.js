// The vehicle and its prices. Prices are typed in whole units of the currency.
import { act, openPage } from "../actions.js";
import { changeOffer, changeOfferUnlessDoubted } from "../actions/driver.js";
import { priceName } from "../from-node.js";
import { LIMITS } from "../limits.js";
import { editable, readMoney } from "../money.js";
import { heading, item } from "../parts.js";
import { fromNode, t } from "../say.js";
import { toStart } from "../shell/bar.js";
import { redraw, state } from "../store.js";
import { h } from "../view.js";
import { fareKindCard } from "./fare-kind.js";
import { periodsCard } from "./periods.js";
import { isOff } from "./tap-guard.js";

/** @import { Message, ProfileJson, TariffChangeJson } from "../schema.js" */
/** @import { Screen } from "../screen.js" */

const MOTORBIKE_CLASS = "two-wheeler";
/** The seats of a usual car. */
const DEFAULT_CAR_SEATS = 4;
const RATES = /** @type {const} */ (["base", "per_km", "per_min", "minimum"]);
const FEES = /** @type {const} */ (["wait_per_min", "cancel_fee", "no_show_fee"]);

/** @typedef {(typeof RATES)[number] | (typeof FEES)[number]} SumName */

/** @type {string | null} the class that is ticked and not saved yet */
let ticked = null;
/** @type {{ doubt: Message, change: ProfileJson } | null} the typed prices that wait for a confirmation */
let question = null;

/** @returns {Screen} */
export function vehicleScreen() {
  if (!document.getElementById("vehicle")) ticked = question = null;
  const { profile, busy } = state;
  const payee = item("wallet", t("Getting paid"), t("Your bank’s code and your phone number"), toPayee, null);
  return {
    bar: toStart(),
    page: [
      heading("car", t("Your car and price")),
      fareKindCard(),
      profile &&
        h(
          "form",
          { id: "vehicle", class: "stack", onsubmit: save, oninput: dropQuestion },
          h("section", { class: "card" }, vehicle(profile)),
          h("section", { class: "card" }, h("h2", null, t("Your prices")), prices(profile.tariff)),
          h("section", { class: "card" }, h("h2", null, t("Your fees")), fees(profile.tariff)),
          question ? questionCard(question) : h("button", { class: "main", disabled: busy }, t("Save")),
        ),
      periodsCard(),
      h("section", { class: "card" }, h("ul", { class: "list" }, payee)),
    ],
  };
}

const toPayee = () => openPage("payee");

/** @param {ProfileJson} profile */
function vehicle(profile) {
  const saved = profile.class ?? "standard";
  const chosen = ticked ?? saved;
  // A large or a premium car stays what it is.
  const car = saved === MOTORBIKE_CLASS ? "standard" : saved;
  const seats = chosen === saved ? profile.seats : chosen === MOTORBIKE_CLASS ? 1 : DEFAULT_CAR_SEATS;
  /** @type {(value: string, name: string) => unknown} */
  const kind = (value, name) => {
    const onchange = () => {
      ticked = value;
      redraw();
    };
    const radio = h("input", { type: "radio", name: "class", value, checked: chosen === value, onchange });
    return h("label", null, radio, h("b", null, name));
  };
  return [
    h(
      "fieldset",
      { class: "choice drive-kinds", "aria-label": t("What you drive") },
      kind(car, t("Car")),
      kind(MOTORBIKE_CLASS, t("Motorbike")),
    ),
    h(
      "div",
      { class: "form drive-form" },
      field("plate", t("Plate"), profile.vehicle?.plate, {
        maxlength: LIMITS.VehicleJson.plate,
        autocapitalize: "characters",
      }),
      field("model", t("Make and model"), profile.vehicle?.model, { maxlength: LIMITS.VehicleJson.model }),
      field("colour", t("Colour"), profile.vehicle?.colour, { maxlength: LIMITS.VehicleJson.colour }),
      field("seats", t("Seats for riders"), String(seats), {
        type: "number",
        min: "1",
        max: LIMITS.ProfileJson.seats,
        required: true,
      }),
    ),
  ];
}

/**
 * @param {ProfileJson["tariff"]} tariff
 * @param {SumName} name
 * @returns {string} what the field of a price or a fee shows at first
 */
const shown = (tariff, name) =>
  tariff ? editable({ amount: tariff[name] ?? 0, currency: tariff.currency ?? "" }) : "";

/** @param {ProfileJson["tariff"]} tariff */
function prices(tariff) {
  const more = { inputmode: "decimal", required: !tariff };
  return h(
    "div",
    { class: "form drive-form" },
    RATES.map(name => field(name, priceName(name), shown(tariff, name), more)),
    field("currency", t("Currency"), tariff?.currency ?? "", {
      pattern: "[A-Za-z]{3}",
      maxlength: "3",
      required: true,
    }),
  );
}

/** @param {ProfileJson["tariff"]} tariff */
const fees = tariff => [
  h("p", { class: "soft" }, t("A fee follows your prices until you set it yourself.")),
  h(
    "div",
    { class: "form drive-form" },
    FEES.map(name => field(name, priceName(name), shown(tariff, name), { inputmode: "decimal" })),
  ),
];

/**
 * Takes the place of the button that saves, so that all that was typed stays.
 * @param {NonNullable<typeof question>} asked
 */
function questionCard({ doubt, change }) {
  const title = t("Are these prices right?");
  const retype = () => {
    dropQuestion();
    document.getElementsByName(doubt.code === "unknown_currency" ? "currency" : "base")[0]?.focus();
  };
  const confirm = () => thenLeave(() => changeOffer(change, true));
  return h(
    "section",
    { key: "question", class: "card", role: "alertdialog", "aria-label": title },
    h("h2", null, title),
    h("p", { class: "caution" }, fromNode(doubt)),
    h("button", { type: "button", class: "main", focus: true, onclick: retype }, t("Correct them")),
    h("button", { type: "button", disabled: isOff("prices"), onclick: confirm }, t("Yes, save these prices")),
  );
}

function dropQuestion() {
  if (!question) return;
  question = null;
  redraw();
}

/**
 * @param {string} name
 * @param {string} label
 * @param {string | undefined} value
 * @param {Record<string, unknown>} more attributes
 */
const field = (name, label, value, more) =>
  h("label", null, label, h("input", { name, value: value ?? "", autocomplete: "off", dir: "auto", ...more }));

/** @param {SubmitEvent & { target: HTMLFormElement }} event */
function save(event) {
  event.preventDefault();
  const form = new FormData(event.target);
  const said = (/** @type {string} */ name) => String(form.get(name)).trim();
  return thenLeave(async () => {
    const currency = said("currency").toUpperCase();
    /** @type {TariffChangeJson} */
    const tariff = { currency };
    // A fee that is not sent goes on following the prices.
    const changedFees = FEES.filter(name => said(name) !== shown(state.profile?.tariff, name));
    for (const name of [...RATES, ...changedFees]) {
      if (said(name)) tariff[name] = await readMoney(said(name), currency);
    }
    const described = { plate: said("plate"), model: said("model"), colour: said("colour") };
    const change = { class: said("class"), seats: Number(said("seats")), vehicle: described, tariff };
    const doubt = await changeOfferUnlessDoubted(change);
    question = doubt && { doubt, change };
  });
}

/** @param {() => Promise<void>} work leaves the page, unless it fails or raises a question */
async function thenLeave(work) {
  await act(async () => {
    question = null;
    await work();
  });
  if (state.error) document.querySelector(".page")?.scrollTo(0, 0);
  else if (question) requestAnimationFrame(() => document.querySelector("#vehicle > :last-child")?.scrollIntoView());
  else openPage("");
}
