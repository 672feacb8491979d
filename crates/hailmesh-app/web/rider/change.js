// Another destination or other stops on the way: the new price, and what the driver has answered.
import { changeDraft, editChange, sendChange } from "../actions/change.js";
import { openAside } from "../actions/own-ride.js";
import { seek } from "../actions/places.js";
import { route } from "../actions/route.js";
import { MAX_STOPS } from "../actions/stops.js";
import { isOff } from "../driver/tap-guard.js";
import { back, heading } from "../parts.js";
import { priceFigure, soFarLine } from "../ride/price.js";
import { routePins, stopList, waypointName } from "../ride/stops.js";
import { t } from "../say.js";
import { state, trip } from "../store.js";
import { h } from "../view.js";
import { carOnMap } from "./car.js";
import { pickScreen } from "./pick.js";
import { priceRow } from "./pieces.js";
import { whereScreen } from "./where.js";

/** @import { PricedRide } from "../ride-states.js" */
/** @import { ChangeQuoteJson, RideJson } from "../schema.js" */
/** @import { Screen } from "../screen.js" */

/**
 * @param {RideJson} ride
 * @returns {Screen}
 */
export function changeScreen(ride) {
  const { via, to: chosen, quote, isEdited } = changeDraft();
  const [from, to] = [ride.seen_at ?? ride.pickup, chosen ?? state.itinerary?.to];
  const things = { ...carOnMap(ride), pins: routePins(via, to), ...route(from, to, { moving: true, via }) };
  if (trip.picking) return { ...pickScreen(trip.picking), things };
  const onMap = { things, scene: `change ${trip.seeks}`, points: [from ?? [], things.pins].flat() };
  if (trip.seeks !== "to") return { ...whereScreen(), chip: null, ...onMap };
  const onback = () => openAside(ride, "");
  const waiting =
    state.error && isEdited
      ? h("button", { onclick: () => editChange({}) }, t("Try again"))
      : h(
          "p",
          { class: "soft", role: "status" },
          isEdited ? t("Loading…") : t("You see the new price before you agree."),
        );
  return {
    ...onMap,
    bar: back(onback),
    onback,
    sheet: [
      heading("change", t("Change the route")),
      h(
        "div",
        null,
        stopList(via, { onremove: at => editChange({ via: via.filter((_, other) => other !== at) }) }),
        to && h("b", null, t("To {name}", { name: waypointName(to) })),
      ),
      h(
        "div",
        { class: "buttons" },
        h("button", { disabled: via.length >= MAX_STOPS, onclick: () => seek("stop") }, t("Add a stop")),
        h("button", { onclick: () => seek("destination") }, t("New destination")),
      ),
      h("div", { class: "stack" }, quote ? offer(ride, quote) : waiting),
    ],
  };
}

/** @type {(ride: RideJson, quote: ChangeQuoteJson) => unknown} */
function offer(ride, quote) {
  const price = priceFigure({ fare: quote.total, taximeter: ride.taximeter });
  // The button appears where a found place has just been tapped.
  const send = { class: "main", disabled: isOff(`change ${price}`), onclick: () => sendChange(ride, quote) };
  const priced = priceRow(
    ride.taximeter ? t("By the taximeter") : quote.supported ? t("New price") : t("Estimated price"),
    soFarLine(ride, quote.before),
    price,
  );
  if (quote.supported) {
    return [
      priced,
      h("button", send, t("Agree to {price}", { price })),
      h("small", null, t("It counts once the driver accepts.")),
    ];
  }
  return [
    priced,
    h(
      "p",
      { class: "caution" },
      t("The driver's app is too old for a change. Talk it over: an extra on the bill needs your agreement."),
    ),
    state.messages?.supported && h("button", send, t("Send as a message")),
  ];
}

/**
 * How the last change stands.
 * @param {PricedRide} ride
 */
export function changeNote({ fare, taximeter }) {
  const change = state.itinerary?.change;
  if (!change) return null;
  const text = /** @type {Partial<Record<typeof change.state, string>>} */ ({
    pending: t("Waiting for the driver to accept your change for {price}…", {
      price: priceFigure({ fare: change.total, taximeter }),
    }),
    accepted: t("The driver has accepted your change."),
    declined: t("The driver has declined your change. The route and the price of {price} stay.", {
      price: priceFigure({ fare, taximeter }),
    }),
  })[change.state];
  return text && h("p", { class: change.state === "accepted" ? "confirmed" : "caution", role: "status" }, text);
}
