// The form for one call. Enter leads through the usual fields to the button; Tab also reaches the others.

import { ask } from "./api.js";
import { act, estimate } from "./desk-api.js";
import { box, button, className, el, field, form, sentence } from "./parts.js";
import { placeField } from "./place-field.js";
import { timeField } from "./time-field.js";
import { townTime } from "./town-time.js";
import { distance, fromOffice, t } from "./words.js";

/** @import { Booking, DeskSummary, Order, Place } from "./desk-api.js" */

const STOPS_MAX = 3;

/** @param {number} most characters @param {string} [type] */
const textInput = (most, type = "text") => el("input", { type, maxlength: String(most), autocomplete: "off" });

/**
 * @param {DeskSummary} summary
 * @param {{ booked: (booking: Booking) => void, clear: () => void, showPlaces: (places: Place[]) => void }} desk
 * @param {Booking} [edited] The booking that the form corrects.
 */
export function callForm(
  { classes, taximeter_classes: taximeterClasses, time_zone: zone },
  { booked, clear, showPlaces },
  edited,
) {
  const old = edited?.order;
  const [places, time] = [routeFields(preview, old), timeField(old?.pickup_at)];
  const [name, phone, note] = [textInput(32), textInput(40, "tel"), textInput(200)];
  const seats = el("input", { type: "number", min: "1", max: "16", value: "1", required: "" });
  const kind = el("select", {}, ...classes.map(one => el("option", { value: one }, className(one))));
  const quoted = el("p", { class: "done", role: "status" });
  const remarks = el("div", { class: "warning stack", role: "status" });
  if (old)
    [name.value, phone.value, note.value, seats.value, kind.value] = [
      old.name,
      old.phone,
      old.note,
      String(old.seats),
      old.class,
    ];
  let [turns, sent, secret] = [0, "", ""];

  /** @param {Place[]} all @throws {Error} */
  async function trip(all) {
    if (all.length > STOPS_MAX + 2) throw new Error(t("A ride has at most three stops, and a return counts as one."));
    return {
      pickup_at: await time.read(),
      phone: phone.value,
      from: all[0],
      via: all.slice(1, -1),
      to: all[all.length - 1],
      class: kind.value,
      seats: Number(seats.value) || 1,
      // The clerk reads the quote out, which names the taximeter.
      allows_taximeter: taximeterClasses.includes(kind.value) || old?.allows_taximeter,
    };
  }

  async function preview() {
    const [turn, all] = [++turns, places.chosen()];
    showPlaces(all);
    const [text = "", ...more] = places.isComplete()
      ? await trip(all)
          .then(quoteLines)
          .catch(error => [sentence(error)])
      : [];
    if (turn !== turns) return;
    quoted.textContent = text;
    // A booking that is being corrected would count as its own duplicate.
    if (!edited) remarks.replaceChildren(...more.map(line => el("p", {}, line)));
  }

  async function send() {
    const all = await places.require();
    /** @type {Order} */
    const order = { ...old, ...(await trip(all)), name: name.value, note: note.value };
    if (edited) return booked(await (await act(edited, "edit", { seen: old, order })).json());
    // The same trip keeps its secret, so sending it again after a lost answer books once, with the newest details.
    const typed = JSON.stringify([all, time.text()]);
    const isRepeated = sent === typed;
    if (!isRepeated) [sent, secret] = [typed, newSecret()];
    /** @type {Booking} */
    const booking = await (await ask("POST", ["desk", "bookings"], { secret, order })).json();
    const details = (/** @type {Order} */ it) => [it.name, it.phone, it.note, it.seats, it.class].join();
    if (!isRepeated || details(booking.order) === details(order)) return booked(booking);
    const corrected = { ...order, pickup_at: booking.order.pickup_at };
    booked(await (await act(booking, "edit", { seen: booking.order, order: corrected })).json());
  }

  const element = form(
    {
      label: edited ? t("Save the change") : t("Book"),
      beside: button(edited ? t("Close") : t("Clear"), "quiet", clear),
      send,
    },
    edited ? el("h2", {}, t("Edit booking")) : el("h2", {}, t("New call"), " ", el("kbd", {}, "F2")),
    places.element,
    zone && time.element,
    box("pair", field(t("Passenger"), name), field(t("Phone number"), phone)),
    box("pair", field(t("Note for the driver"), note), field(t("Seats"), seats)),
    classes.length > 1 && field(t("Vehicle"), kind),
    quoted,
    remarks,
  );
  for (const part of [time.element, kind, seats]) part.addEventListener("input", preview);
  phone.addEventListener("change", preview);
  element.addEventListener("input", () => element.querySelector(".alert")?.replaceChildren());
  leadByEnter(element, () => [...places.inputs(), time.input, name, phone]);
  return element;
}

/** @param {() => void} changed @param {Order} [old] */
function routeFields(changed, old) {
  const from = placeField(t("Pickup"), changed, () => undefined, old?.from);
  const to = placeField(t("Destination"), changed, from.place, old?.to);
  /** @type {(place: Place | undefined, before: number) => typeof from} */
  const stopField = (place, before) => placeField(t("Stop {n}", { n: before + 1 }), changed, from.place, place);
  const stops = old?.via.map(stopField) ?? [];
  const returns = el("input", { type: "checkbox" });
  const add = button(t("Add a stop"), "quiet", () => {
    const stop = stopField(undefined, stops.length);
    add.hidden = stops.push(stop) >= STOPS_MAX;
    to.element.before(stop.element);
    stop.input.focus();
  });
  returns.addEventListener("input", changed);
  const used = () => [from, ...stops.filter(stop => stop.input.value.trim()), to, ...(returns.checked ? [from] : [])];
  const chosen = () => used().flatMap(one => one.place() ?? []);
  return {
    element: box(
      "stack",
      ...[from, ...stops, to].map(one => one.element),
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

/** Time and price, and then the desk's remarks. @param {{ pickup_at: number | null }} trip @returns {Promise<string[]>} */
async function quoteLines(trip) {
  const quote = await (await ask("POST", ["desk", "quote"], trip)).json();
  const facts = [trip.pickup_at ? townTime(trip.pickup_at) : t("Now"), distance(quote.dist_m), estimate(quote)];
  return [facts.join(" · "), ...quote.remarks.map(fromOffice)];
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
