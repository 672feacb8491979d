// A correction of a ride's ending that waits for an answer, and the ways to propose one (P35).
import { act } from "../actions.js";
import { agreeToSum, declineCorrection, openRidePage } from "../actions/record.js";
import { money } from "../money.js";
import { isListed } from "../ride-states.js";
import { t } from "../say.js";
import { h } from "../view.js";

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
 * Leads to the form for a proposal.
 * @type {(ride: RideJson, subject: RideDetailsJson | OtherCarJson | null) => unknown}
 */
export function correctButton(ride, subject) {
  if (!subject || !isListed(subject, "correct", false)) return null;
  const car = "agreement" in subject ? subject.agreement : undefined;
  return h("button", { onclick: () => openRidePage("correct", ride.ride_id, car) }, t("Correct this ride"));
}

/** @type {(ride: RideJson, details: RideDetailsJson) => unknown} */
export const correctPaymentButton = (ride, details) =>
  isListed(details, "correct-payment", false) &&
  h("button", { onclick: () => openRidePage("payment", ride.ride_id) }, t("Correct the payment"));

/** @param {RideDetailsJson | null} details */
export const undeliveredNote = details =>
  details?.undelivered &&
  h("small", { role: "status" }, t("What you have signed has not reached the other phone yet."));
