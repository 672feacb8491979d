// A correction of a ride's ending that waits for an answer, and the ways to propose one (P35).
import { act } from "../actions.js";
import { agreeToSum, declineCorrection } from "../actions/record.js";
import { money } from "../money.js";
import { isListed, isOpen } from "../ride-states.js";
import { t } from "../say.js";
import { isDriver } from "../store.js";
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
  const title = titleOf(ride, ending, Boolean(asked));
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

/** @type {(ride: RideJson, ending: EndingJson, isAsked: boolean) => string} */
function titleOf({ role }, { by_coop: isByCoop }, isAsked) {
  if (isByCoop && role === "driver") return t("The co-op corrects this ride for the passenger");
  if (isByCoop) return isAsked ? t("The co-op corrects this ride") : t("The co-op's correction waits for the driver");
  if (!isAsked) return t("Your correction waits for an answer");
  return role === "rider" ? t("The driver corrects this ride") : t("The rider corrects this ride");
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
 * @param {RideJson} ride
 * @param {OtherCarJson} [car]
 * @returns {{ tookPlace: boolean, currency: string, total?: Money, sum: number, toll: number }} the parts are minor
 * units; a ride without a sum has no total, and parts of 0 for an empty keypad
 */
export function presentEnding(ride, car) {
  const { account, state: stage } = car ?? ride;
  const proposals = account?.proposals ?? [];
  const stated = proposals.find(one => one.signers === ride.role) ?? account?.owed ?? proposals.at(0);
  const tookPlace = ["completed", "in_progress"].includes(stage);
  if (stated && stated.basis !== "estimate") {
    const { total, fare, extras } = stated;
    return { tookPlace: stated.took_place, currency: total.currency, total, sum: fare.amount, toll: extras.amount };
  }
  const price = car?.price ?? priceOf(ride);
  const currency = price.sum?.currency ?? ride.fare?.currency ?? "";
  const total = (!isOpen(ride) && price.basis !== "estimate" && price.sum) || undefined;
  return { tookPlace, currency, total, sum: total?.amount ?? 0, toll: 0 };
}

/**
 * What has become of a correction without its user: a clerk has made it, or the other side has refused it.
 * @param {RideDetailsJson | null} details
 */
export function correctionNote(details) {
  const { signed, declined, proposed, asked } = details?.correction ?? {};
  if (proposed || asked) return null;
  const price = declined && money(declined.total);
  const sentences = [
    !isDriver() && signed?.by_coop && t("The co-op has corrected this ride."),
    price &&
      (declined.by_coop
        ? t("The co-op's correction to {price} was declined.", { price })
        : t("Your correction to {price} was declined.", { price })),
  ].filter(Boolean);
  return sentences.length > 0 && h("small", { role: "status" }, sentences.join(" "));
}

/** @param {RideDetailsJson | null} details */
export const undeliveredNote = details =>
  details?.undelivered &&
  h("small", { role: "status" }, t("What you have signed has not reached the other phone yet."));
