// All that a request brings, before the driver says yes.
import { answerRequest } from "../actions/requests.js";
import { districtAt, districtOrStreetAt } from "../actions/town.js";
import { now } from "../backend.js";
import { roughly } from "../money.js";
import { heading } from "../parts.js";
import { priceOf, priceWords } from "../ride/price.js";
import { countdown, span, t, way } from "../say.js";
import { desk, state } from "../store.js";
import { h } from "../view.js";
import { counterButton } from "./counter.js";
import { requestedAreas } from "./on-map.js";
import { bookedTimeAndStops, fact } from "./pieces.js";
import { isOff } from "./tap-guard.js";

/** @import { AreaJson, RideJson, WantedJson } from "../schema.js" */
/** @import { Screen } from "../screen.js" */

/** A driver has no time to read more names for one area. */
const MAX_DISTRICTS = 3;
/** An area's districts are looked up at its centre, and at this part of the way to each corner. */
const SAMPLE_REACH = 0.75;

/**
 * @param {RideJson} ride
 * @param {WantedJson} wanted
 * @returns {Screen}
 */
export function requestScreen(ride, { fare, pickup_ms: there, dist_m: dist, ride_time_ms: time, ...wanted }) {
  const until = Date.parse(wanted.until);
  const left = Math.max(0, until - now());
  const part = Math.min(1, left / (until - Date.parse(ride.created)));
  const metres = dist && time ? (dist * (time + there)) / time : null;
  const perKm = metres ? roughly({ ...fare, amount: (fare.amount * 1000) / metres }) : null;
  const [disabled, n] = [isOff(`request ${ride.ride_id}`), Math.ceil(left / 1000)];
  const hurry = t("{n, plural, one {# second} other {# seconds}} left. Not answering costs you nothing.", { n });
  const price = priceOf(ride);
  const { figure, remark } = priceWords(price);
  // A limit in large type would read as the fare.
  const [large, small] = price.basis === "limit" ? [remark, figure] : [figure, remark];
  const districts = areaNames().map(name => Boolean(name) && h("b", { class: "drive-line" }, name));
  return {
    chip: t("Someone wants a ride"),
    ...requestedAreas(ride),
    more: counterButton(ride, state.details),
    role: { role: "alertdialog", "data-request": true, "aria-label": t("Ride request") },
    sheet: [
      h("div", { class: "left" }, h("i", { style: { "--part": `${part * 100}%` } })),
      h(
        "div",
        { class: "row ends" },
        heading(
          `asked ${ride.ride_id}`,
          h("span", { class: "big" }, large),
          Boolean(small) && h("small", { class: "drive-line" }, small),
          ride.period && h("small", { class: "drive-line", dir: "auto" }, ride.period),
        ),
        perKm &&
          h(
            "span",
            null,
            h("b", null, t("{price} a km", { price: perKm })),
            h("small", { class: "drive-line" }, t("with the way there")),
          ),
      ),
      h("p", { class: "drive-districts" }, districts),
      bookedTimeAndStops(),
      h(
        "div",
        { class: "facts drive-facts" },
        fact(t("about {time}", { time: span(there) }), t("to the pickup")),
        fact(dist ? way(dist) : "–", time ? t("{time} with the rider", { time: span(time) }) : t("no destination yet")),
      ),
      wanted.seats > 1 && h("b", null, t("{n, plural, one {# person} other {# people}}", { n: wanted.seats })),
      isPromised() ? h("b", null, t("You have promised this ride.")) : h("small", null, hurry),
      h(
        "div",
        { class: "drive-foot" },
        h(
          "div",
          { class: "pair second" },
          h("button", { disabled, onclick: () => answerRequest(ride, "decline") }, t("Decline")),
          h("button", { class: "main", disabled, onclick: () => answerRequest(ride, "accept") }, t("Take this ride")),
        ),
      ),
    ],
  };
}

/**
 * A request at the foot of the page on which the driver collects the last fare.
 * @type {(ride: RideJson, wanted: WantedJson) => unknown}
 */
export function requestStrip(ride, wanted) {
  const disabled = isOff(`strip ${ride.ride_id}`);
  const { pickup_ms: there, until } = wanted;
  const left = countdown(Math.max(0, Date.parse(until) - now()));
  return h(
    "section",
    { key: "request", class: "row ends drive-strip", "aria-label": t("Ride request") },
    h(
      "div",
      { class: "wide" },
      h("small", { class: "drive-line", role: "status" }, t("Someone wants a ride")),
      h("b", null, `${askedFare(ride)} · `, t("{time} away", { time: span(there) })),
    ),
    h("button", { disabled, onclick: () => answerRequest(ride, "accept") }, t("Take"), h("small", null, left)),
  );
}

/**
 * The fare of a request. A limit needs its whole line.
 * @param {RideJson} ride
 */
export function askedFare(ride) {
  const price = priceOf(ride);
  return priceWords(price)[price.basis === "limit" ? "line" : "figure"];
}

/** A request names no booking. But a node rings for no other ride at the time of a promise. */
function isPromised() {
  const at = Date.parse(state.itinerary?.pickup_at ?? "");
  return desk.promises.some(one => one.state === "promised" && Date.parse(one.pickup_at) === at);
}

function areaNames() {
  const { pickup_area: pickup, drop_area: drop } = state.details ?? {};
  const to = districtsOf(drop);
  return [pickupName(pickup), to && t("Destination near {name}", { name: to })];
}

/** @param {AreaJson | null | undefined} area */
export function pickupName(area) {
  const name = districtsOf(area) || districtOrStreetAt(area?.centre);
  return name && t("Pickup near {name}", { name });
}

/**
 * A request tells only areas, and a place may be in any district of its area.
 * @param {AreaJson | null | undefined} area
 * @returns {string} the districts with the largest part first; empty if the map names none
 */
function districtsOf(area) {
  if (!area) return "";
  const { lat, lon } = area.centre;
  const samples = [area.centre, ...area.outline].map(to =>
    districtAt({ lat: lat + (to.lat - lat) * SAMPLE_REACH, lon: lon + (to.lon - lon) * SAMPLE_REACH }),
  );
  const share = (/** @type {string} */ name) => samples.filter(one => one === name).length;
  const all = [...new Set(samples)].filter(Boolean).sort((a, b) => share(b) - share(a));
  if (all.length < 2) return all[0] ?? "";
  const names = all.slice(0, Math.min(all.length - 1, MAX_DISTRICTS)).join(", ");
  return all.length > MAX_DISTRICTS
    ? t("{names} or a district beside them", { names })
    : t("{names} or {last}", { names, last: all[all.length - 1] });
}
