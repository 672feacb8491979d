// What a rider may choose before asking: stops, the kind of vehicle, seats, a transfer instead of cash, a return trip,
// a passenger, a note.
import { seek } from "../actions/places.js";
import { needs, requote } from "../actions/quotes.js";
import { hailed } from "../actions/sticker.js";
import { hasRoomForStop } from "../actions/stops.js";
import { classNames } from "../coop/pieces.js";
import { toggle } from "../parts.js";
import { t } from "../say.js";
import { remember } from "../settings.js";
import { setTrip, state, trip } from "../store.js";
import { h } from "../view.js";
import { introductionFields } from "./introduction.js";
import { nextRideSwitch } from "./next-ride.js";
import { contactFields } from "./pieces.js";

const MAX_SEATS = 8;

/** @param {Partial<typeof trip>} option */
function want(option) {
  requote(option);
  remember("kind", trip.kind);
  remember("no-cash", trip.hasNoCash);
}

/** The classes of the co-op, or else those that are near. The opened options also have car and motorbike. */
function kinds() {
  const near = state.offers.items.map(offer => offer.class);
  const usual = trip.showsOptions ? ["standard", "two-wheeler"] : [];
  const offered = state.coop?.fares.map(fare => fare.class) ?? [...new Set([...usual, trip.kind, ...near])];
  if (hailed() || offered.length < 2) return null;
  /** @param {[string, string]} kind */
  const radio = ([kind, name]) =>
    h(
      "label",
      { key: kind, class: kind === trip.kind && "on" },
      h("input", { type: "radio", name: "kind", checked: kind === trip.kind, onchange: () => want({ kind }) }),
      name,
    );
  const shown = Object.entries(classNames()).filter(([kind]) => offered.includes(kind));
  return h("div", { class: "kinds", role: "radiogroup", "aria-label": t("Kind of vehicle") }, shown.map(radio));
}

/** One line that says what differs from the usual, and opens the fields. */
export function options() {
  const { passenger, isReturn } = trip;
  /** @type {Record<string, string>} */
  const names = classNames();
  const chosen = [
    passenger && (passenger.name.trim() ? t("For {name}", { name: passenger.name }) : t("For someone else")),
    trip.kind !== "standard" && !state.coop && names[trip.kind],
    needs().seats > 1 && t("{n, plural, one {# seat} other {# seats}}", { n: needs().seats }),
    trip.hasNoCash && t("no cash"),
    trip.note.trim() && t("with a note"),
  ];
  const flip = () => setTrip({ showsOptions: !trip.showsOptions });
  return h(
    "div",
    { class: "options" },
    h(
      "div",
      { class: "row" },
      hasRoomForStop() && h("button", { class: "quiet", onclick: () => seek("stop") }, t("Add a stop")),
      h(
        "button",
        { key: "options", class: "wide", "aria-expanded": String(trip.showsOptions), onclick: flip },
        h("span", null, chosen.filter(Boolean).join(" · ")),
        " ",
        h("b", null, trip.showsOptions ? t("Hide") : t("Options")),
      ),
    ),
    h("div", { class: "lines" }, kinds()),
    trip.showsOptions && [
      introductionFields(),
      toggle(t("Return trip"), isReturn, () => requote({ isReturn: !isReturn }), !isReturn && !hasRoomForStop()),
      toggle(t("For someone else"), Boolean(passenger), () =>
        setTrip({ passenger: passenger ? null : { name: "", phone: "" } }),
      ),
      h(
        "div",
        null,
        passenger && [
          contactFields([t("Passenger's name"), t("Passenger's number")], passenger, passenger =>
            setTrip({ passenger }),
          ),
          h("button", { class: "quiet", onclick: () => seek("from") }, t("Choose their pickup")),
        ],
      ),
      trip.kind !== "two-wheeler" && seats(),
      toggle(t("I have no cash"), trip.hasNoCash, (/** @type {boolean} */ hasNoCash) => want({ hasNoCash })),
      note(),
      nextRideSwitch(),
    ],
  );
}

function seats() {
  /** @type {(by: number, sign: string, name: string) => unknown} */
  const more = (by, sign, name) => {
    const n = trip.seats + by;
    const disabled = n < 1 || n > MAX_SEATS;
    return h("button", { "aria-label": name, disabled, onclick: () => want({ seats: n }) }, sign);
  };
  return h(
    "div",
    { class: "row" },
    h("span", { class: "wide" }, t("Seats")),
    more(-1, "−", t("Fewer seats")),
    h("output", { class: "price", "aria-label": t("Seats") }, trip.seats),
    more(1, "+", t("More seats")),
  );
}

const note = () =>
  h(
    "div",
    { class: "form single" },
    h(
      "label",
      null,
      t("Note for the pickup"),
      !trip.isLater && !trip.passenger && h("small", null, t("Only your driver reads it, on reaching the pickup.")),
      h("input", {
        dir: "auto",
        maxlength: "100",
        placeholder: t("Side entrance, red coat"),
        value: trip.note,
        oninput: (/** @type {{ target: HTMLInputElement }} */ event) => setTrip({ note: event.target.value }),
      }),
    ),
  );
