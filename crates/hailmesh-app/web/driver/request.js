// All that a request brings, before the driver says yes.
import { answerRequest } from "../actions/requests.js";
import { now } from "../backend.js";
import { money, roughly } from "../money.js";
import { heading } from "../parts.js";
import { span, t, way } from "../say.js";
import { desk, state } from "../store.js";
import { h } from "../view.js";
import { areaNames, requestedAreas } from "./on-map.js";
import { bookedTimeAndStops, fact } from "./pieces.js";
import { isOff } from "./tap-guard.js";

/** @import { RideJson, WantedJson } from "../schema.js" */
/** @import { Screen } from "../screen.js" */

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
  const { pickup, drop } = areaNames();
  const districts = [pickup, drop].filter(Boolean).map(name => h("b", { class: "drive-line" }, name));
  return {
    chip: t("Someone wants a ride"),
    ...requestedAreas(ride),
    role: { role: "alertdialog", "aria-label": t("Ride request") },
    sheet: [
      h("div", { class: "left" }, h("i", { style: { "--part": `${part * 100}%` } })),
      h(
        "div",
        { class: "row ends" },
        heading(`asked ${ride.ride_id}`, h("span", { class: "big" }, money(fare))),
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
        { class: "facts" },
        fact(span(there), t("to the pickup")),
        fact(dist ? way(dist) : "–", time ? t("{time} with the rider", { time: span(time) }) : t("no destination yet")),
        fact(dist ? direction(wanted.towards) : "–", t("direction")),
      ),
      wanted.seats > 1 && h("b", null, t("{n, plural, one {# person} other {# people}}", { n: wanted.seats })),
      isPromised() ? h("b", null, t("You have promised this ride.")) : h("small", null, hurry),
      h(
        "div",
        { class: "pair second" },
        h("button", { disabled, onclick: () => answerRequest(ride, "decline") }, t("Decline")),
        h("button", { class: "main", disabled, onclick: () => answerRequest(ride, "accept") }, t("Take this ride")),
      ),
    ],
  };
}

/** A request names no booking. But a node rings for no other ride at the time of a promise. */
function isPromised() {
  const at = Date.parse(state.itinerary?.pickup_at ?? "");
  return desk.promises.some(one => one.state === "promised" && Date.parse(one.pickup_at) === at);
}

/** @param {WantedJson["towards"]} towards */
const direction = towards =>
  ({
    north: t("north"),
    "north-east": t("north-east"),
    east: t("east"),
    "south-east": t("south-east"),
    south: t("south"),
    "south-west": t("south-west"),
    west: t("west"),
    "north-west": t("north-west"),
  })[towards ?? ""] ?? (state.itinerary?.stops ? t("Ends near by") : t("Stays near by"));
