// A ride that found no driver, was cancelled, or ended without a bill that both have signed.
import { afterRide } from "../coop/choices.js";
import { endHail } from "../coop/hail.js";
import { leaveRide } from "../main.js";
import { menuButton } from "../menu.js";
import { money } from "../money.js";
import { heading } from "../parts.js";
import { contactRow } from "../ride/messages.js";
import { payPanel } from "../ride/pay.js";
import { openReceipt } from "../ride/receipt.js";
import { emergencyButton } from "../safety/emergency.js";
import { t } from "../say.js";
import { h } from "../view.js";
import { goTo } from "./places.js";
import { reason } from "./quotes.js";
import { around, keepBooked, known, trip } from "./trip.js";

/** @typedef {import("./trip.js").Ride} Ride */

/** A driver can end a ride while the rider is still in the car, so that Emergency stays. */
export const barAfterBoarding = () => [menuButton(), emergencyButton()];

/** The rider has seen the end; the next ride begins with no wishes of this one. */
export function leave() {
  endHail(known().ride);
  keepBooked(null);
  Object.assign(trip, { note: "", seats: 1, stars: 0, limit: null });
  leaveRide();
}

/**
 * @param {Ride} ride
 * @returns {import("../screen.js").Screen}
 */
export function endedScreen(ride) {
  const { to } = known();
  const owes = Boolean(ride.cost?.amount);
  const isOpenMatter = owes || Boolean(ride.claimed?.amount);
  const driver = !ride.no_match && afterRide(ride);
  const again = () => {
    keepBooked(null);
    leaveRide();
    if (to) goTo(to);
  };
  const mayAskAgain = to && (ride.no_match || (ride.cancelled_by === "driver" && !isOpenMatter));
  return {
    bar: ride.history.some(one => one.state === "in_progress") ? barAfterBoarding() : undefined,
    things: around(),
    sheet: [
      heading("ended", title(ride)),
      h("p", null, ride.no_match ? reason(ride.no_match) : due(ride)),
      h("div", { class: "stack" }, owes && payPanel(ride), isOpenMatter && contactRow(ride), driver),
      mayAskAgain && h("button", { class: "main", onclick: again }, t("Look again")),
      h("button", { onclick: leave }, t("Done")),
      isOpenMatter && h("button", { class: "quiet", onclick: () => openReceipt(ride.ride_id) }, t("Receipt")),
    ],
  };
}

/** @param {Ride} ride */
function title(ride) {
  if (ride.no_match) return t("No driver took the ride");
  if (ride.cancelled_by === "driver") return t("The driver has cancelled");
  return ride.cancelled_by === "rider" ? t("You have cancelled") : t("The ride has ended");
}

/** @param {Ride} ride */
function due({ cost, claimed }) {
  if (cost?.amount) return t("You owe the driver {price} for cancelling.", { price: money(cost) });
  if (claimed?.amount) return t("The driver claims {price}. You have not signed that.", { price: money(claimed) });
  return t("It costs nothing.");
}
