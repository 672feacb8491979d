// The form for one call. Enter leads through the usual fields to the button; Tab also reaches the others.

import { ask } from "./api.js";
import { estimate } from "./desk-api.js";
import { box, button, className, el, field, form, sentence } from "./parts.js";
import { placeField } from "./place-field.js";
import { timeField } from "./time-field.js";
import { townTime } from "./town-time.js";
import { distance, t } from "./words.js";

/** @import { Booking, DeskSummary, Order, Place } from "./desk-api.js" */

const STOPS_MAX = 3;

/** @param {number} most characters @param {string} [type] */
const textInput = (most, type = "text") => el("input", { type, maxlength: String(most), autocomplete: "off" });

/**
 * @param {DeskSummary} summary
 * @param {{ booked: (booking: Booking) => void, clear: () => void, showPlaces: (places: Place[]) => void }} desk
 */
export function callForm({ classes, time_zone: zone }, { booked, clear, showPlaces }) {
  const [places, time] = [routeFields(preview), timeField()];
  const [name, phone, note] = [textInput(32), textInput(24, "tel"), textInput(200)];
  const seats = el("input", { type: "number", min: "1", max: "16", value: "1", required: "" });
  const kind = el("select", {}, ...classes.map(one => el("option", { value: one }, className(one))));
  const quoted = el("p", { class: "done", role: "status" });
  let [turns, sent, secret] = [0, "", ""];

  /** @param {Place[]} all @throws {Error} */
  function trip(all) {
    if (all.length > STOPS_MAX + 2) throw new Error(t("A ride has at most three stops, and a return counts as one."));
    return {
      pickup_at: time.read(),
      from: all[0],
      via: all.slice(1, -1),
      to: all[all.length - 1],
      class: kind.value,
      seats: Number(seats.value) || 1,
    };
  }

  async function preview() {
    const [turn, all] = [++turns, places.chosen()];
    showPlaces(all);
    const text = places.isComplete() ? await quoteText(() => trip(all)).catch(sentence) : "";
    if (turn === turns) quoted.textContent = text;
  }

  async function send() {
    /** @type {Order} */
    const order = { ...trip(await places.require()), name: name.value, phone: phone.value, note: note.value };
    // The same order keeps its secret, so sending it again after a lost answer books once.
    if (sent !== JSON.stringify(order)) [sent, secret] = [JSON.stringify(order), newSecret()];
    booked(await (await ask("POST", ["desk", "bookings"], { secret, order })).json());
  }

  const element = form(
    { label: t("Book"), beside: button(t("Clear"), "quiet", clear), send },
    el("h2", {}, t("New call"), " ", el("kbd", {}, "F2")),
    places.element,
    zone && time.element,
    box("pair", field(t("Passenger"), name), field(t("Phone number"), phone)),
    box("pair", field(t("Note for the driver"), note), field(t("Seats"), seats)),
    classes.length > 1 && field(t("Vehicle"), kind),
    quoted,
  );
  for (const part of [time.element, kind]) part.addEventListener("input", preview);
  element.addEventListener("input", () => element.querySelector(".alert")?.replaceChildren());
  leadByEnter(element, () => [...places.inputs(), time.input, name, phone]);
  return element;
}

/** @param {() => void} changed */
function routeFields(changed) {
  const from = placeField(t("Pickup"), changed, () => undefined);
  const to = placeField(t("Destination"), changed, from.place);
  /** @type {(typeof from)[]} */
  const stops = [];
  const returns = el("input", { type: "checkbox" });
  const add = button(t("Add a stop"), "quiet", () => {
    const stop = placeField(t("Stop {n}", { n: stops.length + 1 }), changed, from.place);
    add.hidden = stops.push(stop) === STOPS_MAX;
    to.element.before(stop.element);
    stop.input.focus();
  });
  returns.addEventListener("input", changed);
  const used = () => [from, ...stops.filter(stop => stop.input.value.trim()), to, ...(returns.checked ? [from] : [])];
  const chosen = () => used().flatMap(one => one.place() ?? []);
  return {
    element: box(
      "stack",
      from.element,
      to.element,
      box("pair", add, el("label", { class: "row check" }, returns, t("Return trip"))),
    ),
    inputs: () => [from, ...stops, to].map(one => one.input),
    isComplete: () => used().every(one => one.place()),
    chosen,
    async require() {
      for (const one of used()) await one.require();
      return chosen();
    },
  };
}

/** @param {() => { pickup_at: number | null }} read */
async function quoteText(read) {
  const trip = read();
  const quote = await (await ask("POST", ["desk", "quote"], trip)).json();
  return [trip.pickup_at ? townTime(trip.pickup_at) : t("Now"), distance(quote.dist_m), estimate(quote)].join(" · ");
}

/** @param {HTMLFormElement} element @param {() => HTMLElement[]} usual */
function leadByEnter(element, usual) {
  element.addEventListener("keydown", event => {
    const { key, target, isComposing, repeat } = event;
    if (key !== "Enter" || isComposing || (target instanceof HTMLButtonElement && !repeat)) return;
    event.preventDefault();
    const controls = /** @type {HTMLElement[]} */ ([...element.elements]);
    const later = controls.slice(controls.findIndex(one => one === target) + 1);
    later.find(one => usual().includes(one) || one.matches(".main"))?.focus();
  });
}

const newSecret = () =>
  Array.from(crypto.getRandomValues(new Uint8Array(32)), byte => byte.toString(16).padStart(2, "0")).join("");
