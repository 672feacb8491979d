// The page on which either side says how a ride has really ended.
import { act } from "../actions.js";
import { openRecord, proposeCorrection } from "../actions/record.js";
import { collect } from "../actions/unpaid.js";
import { owesSum } from "../actions/unsettled.js";
import { editable, readMoney } from "../money.js";
import { heading, toggle } from "../parts.js";
import { isListed, isOpen } from "../ride-states.js";
import { t } from "../say.js";
import { leavePage } from "../shell/bar.js";
import { redraw, state } from "../store.js";
import { h } from "../view.js";
import { partyName } from "./parties.js";
import { priceOf, priceWords } from "./price.js";
import { noRecord, sumField } from "./record.js";

/** @import { RideRecord } from "../actions/record.js" */
/** @import { OtherCarJson } from "../schema.js" */
/** @import { Screen } from "../screen.js" */

/** Whether the ride took place, as the user has said on this visit of the page. */
let said = { visit: /** @type {unknown} */ (null), tookPlace: false };

/** @returns {Screen} */
export function correctionScreen() {
  const record = openRecord();
  const title = heading("correct", record && owesSum(record) ? t("What does this ride cost?") : t("Correct this ride"));
  if (!record) return { bar: leavePage(), page: [title, noRecord()] };
  const car = record.details.other_cars?.find(one => one.agreement === history.state?.car);
  const price = car?.price ?? priceOf(record.ride);
  return {
    bar: leavePage(),
    page: [
      title,
      h(
        "p",
        null,
        h("b", { class: "below", dir: "auto" }, partyName(record.ride, car)),
        " ",
        price.sum?.amount === 0 ? t("It costs nothing.") : priceWords(price).line,
      ),
      isListed(car ?? record.details, "correct", false)
        ? form(record, car)
        : h("p", { role: "status" }, t("You cannot correct this ride now.")),
    ],
  };
}

/** @type {(record: RideRecord, car: OtherCarJson | undefined) => unknown} */
function form({ ride, details }, car) {
  const currency = ride.fare?.currency ?? "";
  const tookPlace = said.visit === history.state ? said.tookPlace : (car ?? ride).state === "completed";
  const extras = (car ?? details).correction?.signed?.extras ?? (car ? null : details.bill?.extra);
  /** @param {boolean} isOn */
  const say = isOn => {
    said = { visit: history.state, tookPlace: isOn };
    redraw();
  };
  /** @param {SubmitEvent & { target: HTMLFormElement }} event */
  const onsubmit = event => {
    event.preventDefault();
    const fields = new FormData(event.target);
    /** @param {string} name */
    const read = name => {
      const typed = String(fields.get(name) ?? "").trim();
      return typed ? readMoney(typed, currency) : 0;
    };
    act(async () => {
      const ending = { total: await read("total"), extra: await read("extra"), took_place: tookPlace };
      await proposeCorrection(ride, ending, car?.agreement);
      if (owesSum({ ride, details }) && !isOpen(state.ride)) collect(ride.ride_id);
      history.back();
    });
  };
  return h(
    "form",
    { key: `correct ${ride.ride_id} ${car?.agreement}`, class: "stack", onsubmit },
    toggle(t("The ride took place"), tookPlace, say),
    sumField("total", tookPlace ? t("Total, without a tip") : t("Fee, if one is owed"), currency, {
      required: tookPlace,
    }),
    h(
      "div",
      null,
      tookPlace &&
        sumField("extra", t("Of that, toll or extra"), currency, { value: extras?.amount ? editable(extras) : "" }),
    ),
    h("button", { class: "main", disabled: state.busy }, t("Send the sum")),
    h(
      "small",
      null,
      ride.role === "rider" ? t("It counts once the driver accepts.") : t("It counts once the rider agrees."),
    ),
  );
}
