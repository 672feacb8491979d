// The code that a rider tells its driver.
import { t } from "../say.js";
import { setTrip, trip } from "../store.js";
import { h } from "../view.js";

/** @typedef {Pick<import("../schema.js").RideJson, "boarding_code" | "boarding_secret">} Codes */

/**
 * After wrong codes only the long one counts.
 * @type {(id: string, codes: Codes) => boolean}
 */
const showsLongCode = (id, { boarding_code: short, boarding_secret: long }) =>
  Boolean(long) && (!short || trip.longFor === id);

/**
 * @param {string} id of a ride or a booking
 * @param {Codes} codes
 */
export function boardingCode(id, codes) {
  const { boarding_code: short, boarding_secret: long } = codes;
  const isLong = showsLongCode(id, codes);
  const whyLong = short
    ? t("The long code works without a connection.")
    : t("Wrong codes were typed. Now the driver needs this one.");
  const shown = (isLong ? long?.match(/.{1,4}/g) : short?.match(/.../g))?.join(" ") ?? "…";
  return h(
    "div",
    { key: "code", class: isLong ? "code long" : "code" },
    h("span", null, h("b", null, t("Boarding code")), isLong && h("small", null, whyLong)),
    h("output", { "aria-label": t("Boarding code"), dir: "ltr" }, shown),
  );
}

/** @type {(id: string, codes: Codes) => unknown} */
export function longCodeButton(id, codes) {
  if (!codes.boarding_code || !codes.boarding_secret) return null;
  const isLong = showsLongCode(id, codes);
  const onclick = () => setTrip({ longFor: isLong ? "" : id });
  return h("button", { key: "long code", onclick }, isLong ? t("Use the six digits") : t("Use the long code"));
}
