// A member's prices, within the co-op's band. The vehicle is the one that a clerk has checked.
import { act, openPage } from "../actions.js";
import { changeOffer } from "../actions/driver.js";
import { fareKindCard } from "../driver/fare-kind.js";
import { periodsCard } from "../driver/periods.js";
import { LIMITS } from "../limits.js";
import { editable, money, readMoney } from "../money.js";
import { card, heading } from "../parts.js";
import { t } from "../say.js";
import { toStart } from "../shell/bar.js";
import { set, state } from "../store.js";
import { h } from "../view.js";
import { openEnrolment } from "./enrol.js";
import { vehicleLine } from "./pieces.js";
import { standingScreen } from "./standing.js";

/** @import { PriceName } from "../money.js" */
/** @import { FaresJson, TariffChangeJson } from "../schema.js" */
/** @import { Screen } from "../screen.js" */

/** @returns {[PriceName, string][]} */
const labels = () => [
  ["base", t("Each ride")],
  ["per_km", t("Each km")],
  ["per_min", t("Each minute")],
  ["minimum", t("Least fare")],
];

/** @returns {Screen} */
export function pricesScreen() {
  const standing = standingScreen();
  if (standing) return { ...standing, bar: toStart() };
  const { profile, busy } = state;
  const { member, fares = [], currency = "" } = state.coop ?? {};
  const band = fares.find(one => one.class === member?.vehicle?.class);
  const prices = profile?.tariff?.currency === currency ? profile.tariff : band?.usual;
  /** @type {(band: FaresJson) => (named: [PriceName, string]) => unknown} */
  const field =
    band =>
    ([name, label]) => {
      const value = prices && editable({ amount: prices[name] ?? 0, currency });
      const input = h("input", { name, value, inputmode: "decimal", autocomplete: "off", required: true });
      return h("label", null, label, input, h("small", null, range(band, name, currency)));
    };
  const seats = {
    name: "seats",
    value: profile?.seats,
    type: "number",
    min: "1",
    max: LIMITS.ProfileJson.seats,
    required: true,
  };
  const reset = () => thenLeave(() => changeOffer({ tariff: { ...band?.usual, currency } }, true));
  return {
    bar: toStart(),
    page: [
      heading("car", t("Your car and price")),
      fareKindCard(),
      h(
        "form",
        { key: "prices", class: "stack", onsubmit: (/** @type {SubmitEvent} */ event) => save(event, band, currency) },
        card(
          t("What you drive"),
          member?.vehicle && vehicleLine(member.vehicle),
          h(
            "div",
            { class: "form drive-form" },
            h("label", null, t("Seats for riders"), h("input", seats)),
            h("button", { type: "button", class: "quiet", onclick: openEnrolment }, t("Another vehicle")),
          ),
        ),
        band &&
          card(
            t("Your prices"),
            h("p", { class: "soft" }, t("The co-op sets the least and the most of each price.")),
            h("div", { class: "form drive-form coop-band" }, labels().map(field(band))),
          ),
        h("button", { class: "main", disabled: busy }, t("Save")),
        band && h("button", { type: "button", disabled: busy, onclick: reset }, t("Use the co-op's usual prices")),
      ),
      periodsCard(),
    ],
  };
}

/** @type {(band: FaresJson, name: PriceName, currency: string) => string} */
function range(band, name, currency) {
  const [least, most] = [band.least, band.most].map(prices => money({ amount: prices[name], currency }));
  return least === most ? least : t("{least} to {most}", { least, most });
}

/** @param {() => Promise<unknown>} work */
async function thenLeave(work) {
  await act(work);
  if (state.error) document.querySelector(".page")?.scrollTo(0, 0);
  else openPage("");
}

/**
 * @param {SubmitEvent} event
 * @param {FaresJson | undefined} band
 * @param {string} currency
 */
function save(event, band, currency) {
  event.preventDefault();
  const form = new FormData(/** @type {HTMLFormElement} */ (event.target));
  const seats = Number(form.get("seats"));
  return thenLeave(async () => {
    if (!band) return changeOffer({ seats });
    /** @type {TariffChangeJson} */
    const tariff = { currency };
    for (const [name, field] of labels()) {
      const price = await readMoney(String(form.get(name)).trim(), currency);
      if (price < band.least[name] || price > band.most[name]) {
        return set({ error: t("{field}: the co-op allows {range}.", { field, range: range(band, name, currency) }) });
      }
      tariff[name] = price;
    }
    // The co-op has chosen the band, so a price within it is no slip.
    await changeOffer({ seats, tariff }, true);
  });
}
