// All that is open between the people of an ended ride: corrections and claims, of its own car and of the others.
import { act } from "../actions.js";
import { agreeToSum, confirmBoarding, denyBoarding } from "../actions/record.js";
import { showInCheckout } from "../actions/checkout.js";
import { isCorrectionAsked, owesSum, refundsDue, unsettledRides } from "../actions/unsettled.js";
import { isOff } from "../driver/tap-guard.js";
import { money } from "../money.js";
import { isListed, isOpen } from "../ride-states.js";
import { date, hour, t } from "../say.js";
import { h } from "../view.js";
import { accountWords, balanceWords } from "./balance.js";
import { claimPanel, mayAgree } from "./claim.js";
import { correctionPanel } from "./correction.js";
import { aboutCar, carLine, carName, passengerName } from "./parties.js";
import { priceWords } from "./price.js";
import { openReceipt } from "./record.js";

/** @import { OtherCarJson, PaymentJson, RideDetailsJson, RideJson } from "../schema.js" */

/**
 * Whether the user is asked to agree to a sum. No button of such a screen is the prominent one.
 * @type {(ride: RideJson, payment: PaymentJson | null, details: RideDetailsJson | null) => boolean}
 */
export const isSumAsked = (ride, payment, details) =>
  mayAgree(ride, payment, details) || isCorrectionAsked(details) || Boolean(details?.other_cars?.some(hasClaim));

/**
 * @param {RideJson} ride
 * @param {PaymentJson | null} payment
 * @param {RideDetailsJson | null} details
 * @param {boolean} [listsAllCars] also those that ask for nothing
 * @returns {{ own: unknown, others: unknown }} `own` is null while nothing is open with the ride's own car
 */
export function settlement(ride, payment, details, listsAllCars = false) {
  const cars = (details?.other_cars ?? []).filter(car => (listsAllCars && car.actions.length) || isOpenMatter(car));
  const sums = [details, ...cars].map(car => [car?.correction, car?.actions]);
  // A tap that was meant for one sum or step must not agree to the next.
  const disabled = isOff(`settle ${ride.ride_id} ${JSON.stringify([ride.claimed, sums])}`);
  const correction = correctionPanel(ride, details, disabled);
  const needsPlateCheck = details?.correction?.asked && !isListed(details, "accept");
  const party = ride.role === "rider" ? carLine(ride) : h("b", { dir: "auto" }, passengerName(ride));
  return {
    own: correction
      ? h(
          "div",
          { key: "own car", class: "stack" },
          party,
          correction,
          needsPlateCheck && isListed(details, "confirm-boarding") && wasInButton(ride, null, disabled),
        )
      : claimPanel(ride, payment, details, disabled),
    others: cars.map(car => otherCarPanel(ride, car, disabled)),
  };
}

/** @param {OtherCarJson} car */
const hasOpenSum = car => Boolean(car.account ? car.account.balance.sum : car.price.sum?.amount && !car.paid);

/** @param {OtherCarJson} car */
const hasClaim = car => car.price.basis === "claim" && hasOpenSum(car);

/** @param {OtherCarJson} car */
const isOpenMatter = car => hasOpenSum(car) || Boolean(car.correction?.asked ?? car.correction?.proposed);

/** @type {(ride: RideJson, car: OtherCarJson | null, disabled: boolean) => unknown} */
const wasInButton = (ride, car, disabled) =>
  h(
    "button",
    { disabled, onclick: () => act(() => confirmBoarding(ride, car?.agreement)) },
    aboutCar(t("I was in {car}", { car: carName((car ?? ride).vehicle) }), car ?? ride),
  );

/** @type {(ride: RideJson, car: OtherCarJson, disabled: boolean) => unknown} */
function otherCarPanel(ride, car, disabled) {
  const [name, { sum }] = [carName(car.vehicle), car.price];
  const title = t("Another car of this ride: {car}", { car: name });
  const correction = correctionPanel(ride, car, disabled);
  /** @type {(action: string, text: string, work: () => Promise<void>) => unknown} */
  const answer = (action, text, work) =>
    isListed(car, action) && h("button", { key: action, disabled, onclick: () => act(work) }, aboutCar(text, car));
  return h(
    "section",
    { key: car.agreement, class: "way", "aria-label": title },
    h("b", null, aboutCar(title, car)),
    correction ?? h("p", null, sum?.amount === 0 ? t("It costs nothing.") : priceWords(car.price).line),
    car.paid && h("small", null, accountWords(car.account, ride.role)),
    h(
      "div",
      { class: "buttons" },
      answer("deny-boarding", t("I was not in {car}", { car: name }), () => denyBoarding(ride, car.agreement)),
      isListed(car, "confirm-boarding") && wasInButton(ride, car, disabled),
      !correction &&
        sum &&
        answer("accept", t("Agree to {price}", { price: money(sum) }), () => agreeToSum(ride, sum, car.agreement)),
    ),
  );
}

/**
 * Leads to the newest ride that waits for its user, unless the screen shows that ride's questions itself.
 * @param {string | undefined} shownId
 */
export function unsettledRow(shownId) {
  const waiting = unsettledRides().find(one => one.ride.ride_id !== shownId || isOpen(one.ride));
  if (!waiting) return null;
  const { ride, details } = waiting;
  const time = hour(ride.created_ms);
  const [text, onclick] =
    owesSum(waiting) && !isCorrectionAsked(details)
      ? [t("State the sum of the ride of {time}", { time }), () => showInCheckout(waiting)]
      : [t("Answer a correction of the ride of {time}", { time }), () => openReceipt(ride.ride_id)];
  return h("button", { key: "unsettled", class: "unpaid", onclick }, text);
}

/** Leads to the newest ride whose driver owes this rider money. Debts are never added up, since each has its driver. */
export function refundRow() {
  const [newest, ...older] = refundsDue.rides;
  if (!newest) return null;
  const more = older.length > 0 && t("{n, plural, one {# more refund} other {# more refunds}}", { n: older.length });
  return h(
    "button",
    { key: "refund due", class: "unpaid", onclick: () => openReceipt(newest.ride_id) },
    balanceWords(newest.balance, "rider"),
    h("small", { class: "below" }, `${date(newest.created_ms)}, ${hour(newest.created_ms)}`, more && ` · ${more}`),
  );
}
