// A correction of a ride's ending that waits for an answer, and the ways to propose one (P35).
import { act } from "../actions.js";
import { agreeToSum, declineCorrection } from "../actions/record.js";
import { money } from "../money.js";
import { isListed, isOpen } from "../ride-states.js";
import { t } from "../say.js";
import { h } from "../view.js";
import { priceOf } from "./price.js";

/** @import { EndingJson, Money, OtherCarJson, RideDetailsJson, RideJson } from "../schema.js" */

/**
 * The old and the new sum, and the answers. Neither answer is the prominent one, since either may cost money.
 * @param {RideJson} ride
 * @param {RideDetailsJson | OtherCarJson | null} subject the ride's own car, or another
 * @param {boolean} disabled
 */
export function correctionPanel(ride, subject, disabled) {
  const { asked, proposed, before } = subject?.correction ?? {};
  const ending = asked ?? proposed;
  if (!subject || !ending) return null;
  const car = "agreement" in subject ? subject.agreement : undefined;
  /** @type {(action: string, text: string, work: () => Promise<void>) => unknown} */
  const answer = (action, text, work) =>
    isListed(subject, action) && h("button", { key: action, disabled, onclick: () => act(work) }, text);
  const decline = () => declineCorrection(ride, car);
  const agree = () => agreeToSum(ride, ending.total, car);
  const other = ride.role === "rider" ? t("The driver corrects this ride") : t("The rider corrects this ride");
  const title = asked ? other : t("Your correction waits for an answer");
  return h(
    "section",
    { key: "correction", class: "stack correction", "aria-label": title },
    h("b", { role: "status" }, title),
    change(ending, before, ("state" in subject ? subject : ride).state === "completed"),
    asked
      ? h(
          "div",
          { class: "buttons" },
          answer("decline", t("Do not agree"), decline),
          answer("accept", t("Agree to {price}", { price: money(ending.total) }), agree),
        )
      : answer("decline", t("Withdraw the correction"), decline),
  );
}

/** @type {(ending: EndingJson, before: Money | null | undefined, wasCompleted: boolean) => unknown} */
function change({ took_place: tookPlace, total, extras }, before, wasCompleted) {
  /** @type {(name: string, value: unknown) => unknown} */
  const row = (name, value) => h("p", { class: "row ends" }, name, " ", value);
  return h(
    "div",
    null,
    !tookPlace && h("p", null, t("The ride did not take place.")),
    tookPlace && !wasCompleted && h("p", null, t("The ride took place, in this car.")),
    before && row(t("Old sum"), h("span", null, money(before))),
    row(t("New sum"), h("span", { class: "price" }, money(total))),
    extras.amount > 0 && h("small", null, t("Of that, {price} is a toll or an extra.", { price: money(extras) })),
  );
}

/**
 * How a ride stands before a correction. The user's own proposal counts, so that it can be amended.
 * @param {{ ride: RideJson, details: RideDetailsJson | null }} record
 * @param {OtherCarJson} [car]
 * @returns {{ tookPlace: boolean, sum: number, toll: number, currency: string }} the sums are minor units
 */
export function presentEnding({ ride, details }, car) {
  const price = car?.price ?? priceOf(ride);
  const currency = price.sum?.currency ?? ride.fare?.currency ?? "";
  const { proposed, signed } = (car ?? details)?.correction ?? {};
  const ending = proposed ?? signed;
  if (ending) {
    const toll = ending.extras.amount;
    return { tookPlace: ending.took_place, sum: ending.total.amount - toll, toll, currency };
  }
  const tookPlace = ["completed", "in_progress"].includes((car ?? ride).state);
  const priced = price.basis === "estimate" ? undefined : price.sum;
  const total = car ? priced : isOpen(ride) ? ride.total : (ride.cost ?? ride.claimed ?? (tookPlace ? priced : null));
  const toll = (!car && total && details?.bill?.extra.amount) || 0;
  return { tookPlace, sum: (total?.amount ?? 0) - toll, toll, currency };
}

/**
 * Whether the user loses money by a new sum. No button for that is the prominent one.
 * @type {(ride: RideJson, before: number, after: number) => boolean}
 */
export const costsUser = ({ role }, before, after) => (role === "rider" ? after > before : after < before);

/** @param {RideDetailsJson | null} details */
export const undeliveredNote = details =>
  details?.undelivered &&
  h("small", { role: "status" }, t("What you have signed has not reached the other phone yet."));
