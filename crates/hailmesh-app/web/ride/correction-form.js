// The page on which either side types the sum with which a ride has really ended.
import { leaveRidePages, openRecord, proposeCorrection } from "../actions/record.js";
import { correctionTotal } from "../actions/totals.js";
import { actOnSum } from "../actions/unusual.js";
import { money } from "../money.js";
import { heading } from "../parts.js";
import { isListed } from "../ride-states.js";
import { t } from "../say.js";
import { leavePage } from "../shell/bar.js";
import { state } from "../store.js";
import { h } from "../view.js";
import { presentEnding } from "./correction.js";
import { keypad, newEntry, onSubmit, sumField, totalNote } from "./keypad.js";
import { partyName } from "./parties.js";
import { noRecord } from "./record.js";

/** @import { RideRecord } from "../actions/record.js" */
/** @import { OtherCarJson } from "../schema.js" */
/** @import { Screen } from "../screen.js" */

/** What is typed, and on which visit of the page. */
let draft = { visit: /** @type {unknown} */ (null), entry: newEntry("", {}, "") };

/** @returns {Screen} */
export function correctionScreen() {
  const record = openRecord();
  if (!record) return { bar: leavePage(), page: [heading("correct", t("Something is wrong")), noRecord()] };
  const car = record.details.other_cars?.find(one => one.agreement === history.state?.car);
  const tookPlace = history.state?.tookPlace ?? (car ?? record.ride).state === "completed";
  const old = presentEnding(record.ride, car).total;
  return {
    bar: leavePage(),
    page: [
      h(
        "div",
        { class: "titled" },
        heading("correct", tookPlace ? t("What does this ride cost?") : t("Which fee is owed?")),
        h("p", null, h("bdi", null, partyName(record.ride, car)), old && ` · ${t("Old sum")} ${money(old)}`),
      ),
      isListed(car ?? record.details, "correct", false)
        ? form(record, car, tookPlace)
        : h("p", { role: "status" }, t("You cannot correct this ride now.")),
    ],
  };
}

/** @type {(record: RideRecord, car: OtherCarJson | undefined, tookPlace: boolean) => unknown} */
function form(record, car, tookPlace) {
  const { ride } = record;
  const before = presentEnding(ride, car);
  if (draft.visit !== history.state) {
    const isSameKind = tookPlace === before.tookPlace;
    const agreed = tookPlace && !car && !ride.taximeter ? (ride.fare?.amount ?? 0) : 0;
    const amounts = isSameKind ? { sum: before.sum, toll: before.toll } : { sum: agreed, toll: 0 };
    draft = { visit: history.state, entry: newEntry(before.currency, amounts, "sum") };
  }
  const { entry } = draft;
  const { sum, toll } = entry.amounts;
  const preview = correctionTotal({ currency: entry.currency, fare: sum, extra: toll });
  const total = preview.sums?.total;
  const send = () =>
    total &&
    actOnSum(async sure => {
      entry.isUntouched = true;
      await proposeCorrection(ride, { total: total.amount, extra: toll, took_place: tookPlace, sure }, car?.agreement);
      leaveRidePages();
    });
  const isSame = tookPlace === before.tookPlace && sum === before.sum && toll === before.toll;
  return h(
    "form",
    { key: `correct ${ride.ride_id} ${car?.agreement}`, class: "stack checkout", onsubmit: onSubmit(send) },
    h(
      "div",
      { class: "sum-tiles" },
      sumField(entry, "sum", tookPlace ? t("Fare") : t("Fee")),
      tookPlace && sumField(entry, "toll", t("Toll or extra")),
    ),
    keypad(entry),
    // A correction may cost its user money, so its button is not the prominent one.
    h(
      "button",
      { class: "large", disabled: state.busy || isSame || !total || (tookPlace && !total.amount) },
      t("Propose {price}", { price: total ? money(total) : "…" }),
    ),
    totalNote(preview),
    h(
      "small",
      null,
      ride.role === "rider" ? t("It counts once the driver accepts.") : t("It counts once the rider agrees."),
    ),
  );
}
