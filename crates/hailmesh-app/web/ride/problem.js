// The page for all that can be wrong with a ride, for both roles: its ending, its sum, its payment or its driver.
import { act } from "../actions.js";
import { followDriver } from "../actions/drivers.js";
import { confirmBoarding, disputeRide, endRide, openCorrection, openRecord, openRidePage } from "../actions/record.js";
import { complaintButton } from "../coop/complaint.js";
import { heading } from "../parts.js";
import { isListed, isOpen, objections } from "../ride-states.js";
import { openEmergency } from "../safety/emergency.js";
import { t } from "../say.js";
import { leavePage } from "../shell/bar.js";
import { state } from "../store.js";
import { h } from "../view.js";
import { denyButton } from "./claim.js";
import { onSubmit } from "./keypad.js";
import { contactRow } from "./messages.js";
import { aboutCar, carName, partyName } from "./parties.js";
import { priceFigure } from "./price.js";
import { noRecord } from "./record.js";

/** @import { RideRecord } from "../actions/record.js" */
/** @import { OtherCarJson, RideJson } from "../schema.js" */
/** @import { Screen } from "../screen.js" */

/** @param {RideJson} ride */
const titleOf = ride => (isOpen(ride) && ride.role === "rider" ? t("Help") : t("Something is wrong"));

/** @param {RideJson} ride */
export const openProblem = ride => openRidePage("problem", ride.ride_id);

/** @type {(ride: RideJson, look?: string) => unknown} */
export const problemButton = (ride, look) =>
  Boolean(ride.agreement) &&
  h("button", { key: "problem", class: look, onclick: () => openProblem(ride) }, titleOf(ride));

/** @param {RideJson} ride */
export const disputeNote = ride =>
  objections(ride).some(one => one.by === "rider") &&
  h("small", { role: "status" }, t("The driver sees what you wrote, and the receipt keeps it."));

/** @returns {Screen} */
export function problemScreen() {
  const record = openRecord();
  if (!record) return { bar: leavePage(), page: [heading("problem", t("Help")), noRecord()] };
  const { ride, details, messages } = record;
  const isRider = ride.role === "rider";
  const driver = isRider && !isOpen(ride) && ride.has_receipt && followDriver(ride);
  return {
    bar: leavePage(),
    page: [
      h("div", null, heading(`problem ${ride.ride_id}`, titleOf(ride)), h("p", { dir: "auto" }, partyName(ride))),
      h(
        "div",
        { class: "stack answers" },
        isOpen(ride) && isRider && emergencyPanel(),
        corrections(record),
        boardingAnswers(record),
        isRider && endings(record),
        details.other_cars?.map(car => otherCarButton(ride, car)),
        driver && complaintButton(ride, driver),
        !isOpen(ride) && contactRow(ride, messages),
        !isOpen(ride) && isRider && ride.ride_id === state.ride?.ride_id && emergencyPanel(),
      ),
      isListed(details, "dispute") && disputeForm(ride),
    ],
  };
}

const emergencyPanel = () =>
  h(
    "div",
    { class: "afraid stack" },
    h("p", null, t("Afraid or in danger? Use Emergency: the driver is not told.")),
    h("button", { class: "emergency", onclick: openEmergency }, t("Open Emergency")),
  );

/** @type {(text: unknown, onclick: () => unknown) => unknown} */
const choice = (text, onclick) => h("button", { disabled: state.busy, onclick }, text);

/** @type {(work: () => Promise<unknown>) => () => unknown} */
const thenLeave = work => () => act(() => work().then(() => history.back()));

/** @param {RideRecord} record */
function corrections({ ride, payment, details }) {
  const id = ride.ride_id;
  const tookPlace = ride.state === "completed" || ride.state === "in_progress";
  const [mayCorrect, hasRefund] = [isListed(details, "correct-payment", false), payment.account?.refunded];
  /** @type {(text: string, step: import("../actions/record.js").PaymentStep) => unknown} */
  const form = (text, step) => choice(text, () => openRidePage("payment", id, step));
  const payments = [
    isListed(details, "paid", false) && form(t("Record a payment"), { kind: "payment" }),
    isListed(details, "refund", false) && form(t("Record a refund"), { kind: "refund" }),
    mayCorrect && form(t("The payment is wrong"), { kind: "payment", isCorrection: true }),
    mayCorrect && hasRefund && form(t("The refund is wrong"), { kind: "refund", isCorrection: true }),
  ].filter(Boolean);
  if (!isListed(details, "correct", false)) {
    return payments.length
      ? payments
      : !isOpen(ride) && h("p", { role: "status" }, t("You cannot correct this ride now."));
  }
  return [
    choice(tookPlace ? t("The sum is wrong") : t("The fee is wrong"), () => openCorrection(id, tookPlace)),
    choice(tookPlace ? t("The ride did not take place") : t("The ride took place"), () =>
      openCorrection(id, !tookPlace),
    ),
    payments,
  ];
}

/** @param {RideRecord} record */
function boardingAnswers({ ride, details }) {
  if (isOpen(ride)) return null;
  const car = carName(ride.vehicle);
  return [
    isListed(details, "confirm-boarding", false) &&
      choice(
        aboutCar(t("I was in {car}", { car }), ride),
        thenLeave(() => confirmBoarding(ride)),
      ),
    denyButton(ride, details),
  ];
}

/** @param {RideRecord} record */
const endings = ({ ride, details }) =>
  ride.state === "in_progress" && [
    isListed(details, "end-as-agreed", false) &&
      !ride.taximeter &&
      choice(
        t("End the ride, and agree to {price}", { price: priceFigure({ fare: ride.fare }) }),
        thenLeave(() => endRide(ride, "end-as-agreed")),
      ),
    isListed(details, "end", false) &&
      choice(
        t("End without the driver"),
        thenLeave(() => endRide(ride, "end")),
      ),
  ];

/** @type {(ride: RideJson, car: OtherCarJson) => unknown} */
function otherCarButton(ride, other) {
  const car = carName(other.vehicle);
  return [
    isListed(other, "confirm-boarding") &&
      choice(
        aboutCar(t("I was in {car}", { car }), other),
        thenLeave(() => confirmBoarding(ride, other.agreement)),
      ),
    isListed(other, "correct") &&
      choice(aboutCar(t("The sum of {car} is wrong", { car }), other), () =>
        openCorrection(ride.ride_id, other.state === "completed", other.agreement),
      ),
  ];
}

/** @param {RideJson} ride */
function disputeForm(ride) {
  const isRider = ride.role === "rider";
  /** @param {string} text */
  const send = text => thenLeave(() => disputeRide(ride, text))();
  const typed = () => document.querySelector("textarea")?.value ?? "";
  const noCar = t("There is no car here");
  const field = { dir: "auto", maxlength: "200", required: true, "aria-describedby": "readers" };
  return h(
    "form",
    { key: "dispute", class: "stack", onsubmit: onSubmit(() => send(typed())) },
    h(
      "p",
      { id: "readers", class: "caution" },
      isRider
        ? t("The driver reads this at once, and the receipt keeps it.")
        : t("The rider reads this at once, and the receipt keeps it."),
    ),
    h(
      "div",
      { class: "stack" },
      isRider &&
        ride.state === "arrived" &&
        h("button", { type: "button", disabled: state.busy, onclick: () => send(noCar) }, noCar),
    ),
    h("label", null, t("What happened?"), h("textarea", field)),
    h("button", { disabled: state.busy }, isRider ? t("Send to the driver") : t("Send to the rider")),
  );
}
