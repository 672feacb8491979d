// The price of the present ride, as both sides read it under way.
import { money } from "../money.js";
import { t } from "../say.js";
import { state } from "../store.js";

/** @import { PricedRide } from "../ride-states.js" */

/** @param {PricedRide} ride */
export function priceLine(ride) {
  const price = money(ride.fare);
  return state.details?.metered ? t("By the meter, at most {price}", { price }) : t("Agreed price: {price}", { price });
}
