// The vehicle and its prices. Prices are typed in whole units of the currency.
import { act, openPage } from "../actions.js";
import { changeOffer } from "../actions/driver.js";
import { LIMITS } from "../limits.js";
import { editable, readMoney } from "../money.js";
import { heading, item } from "../parts.js";
import { t } from "../say.js";
import { toStart } from "../shell/bar.js";
import { redraw, state } from "../store.js";
import { h } from "../view.js";
import { fareKindCard } from "./fare-kind.js";
import { periodsCard } from "./periods.js";

/** @import { PriceName } from "../money.js" */
/** @import { ProfileJson, TariffChangeJson } from "../schema.js" */
/** @import { Screen } from "../screen.js" */

const MOTORBIKE_CLASS = "two-wheeler";
/** The seats of a usual car. */
const DEFAULT_CAR_SEATS = 4;

/** @type {string | null} the class that is ticked and not saved yet */
let ticked = null;

/** @returns {Screen} */
export function vehicleScreen() {
  if (!document.getElementById("vehicle")) ticked = null;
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
          { id: "vehicle", class: "stack", onsubmit: save },
          h("section", { class: "card" }, vehicle(profile)),
          h("section", { class: "card" }, h("h2", null, t("Your prices")), prices(profile.tariff)),
          h("button", { class: "main", disabled: busy }, t("Save")),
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

/** @param {ProfileJson["tariff"]} tariff */
function prices(tariff) {
  const currency = tariff?.currency ?? "";
  /** @type {(name: PriceName, label: string) => unknown} */
  const price = (name, label) =>
    field(name, label, tariff ? editable({ amount: tariff[name] ?? 0, currency }) : "", {
      inputmode: "decimal",
      required: !tariff,
    });
  return h(
    "div",
    { class: "form drive-form" },
    price("base", t("Each ride")),
    price("per_km", t("Each km")),
    price("per_min", t("Each minute")),
    price("minimum", t("Least fare")),
    field("currency", t("Currency"), currency, { pattern: "[A-Za-z]{3}", maxlength: "3", required: true }),
  );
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
async function save(event) {
  event.preventDefault();
  const form = new FormData(event.target);
  const said = (/** @type {string} */ name) => String(form.get(name)).trim();
  await act(async () => {
    const currency = said("currency").toUpperCase();
    /** @type {TariffChangeJson} */
    const tariff = { currency };
    for (const name of /** @type {const} */ (["base", "per_km", "per_min", "minimum"])) {
      if (said(name)) tariff[name] = await readMoney(said(name), currency);
    }
    const described = { plate: said("plate"), model: said("model"), colour: said("colour") };
    await changeOffer({ class: said("class"), seats: Number(said("seats")), vehicle: described, tariff });
  });
  if (state.error) document.querySelector(".page")?.scrollTo(0, 0);
  else openPage("");
}
