// The desk: the form for a call, the booking at hand, and all bookings as a list and on the map.

import { Refusal, reader } from "./api.js";
import { bookingCard } from "./booking-card.js";
import { callForm } from "./call-form.js";
import { balanceOf, isOver, route, shortId, stateName, sumMark, waitsForClerk } from "./desk-api.js";
import { deskMap } from "./desk-map.js";
import { box, button, draw, el, field, pager, plate, typed } from "./parts.js";
import { townTime } from "./town-time.js";
import { t } from "./words.js";

/** @import { Booking, DeskSummary, Place } from "./desk-api.js" */
/** @import { Shell } from "./parts.js" */

/** @param {Shell} shell */
export function desk(shell) {
  const [calling, current, map, list, zone] = [
    box("card call"),
    box("stack"),
    deskMap(),
    bookingList(shell, open),
    el("small"),
  ];
  /** @type {ReturnType<typeof reader<Booking>>} */
  const readBooking = reader();
  /** @type {ReturnType<typeof bookingCard> | undefined} */
  let card;
  /** Those of the form, while it is being filled in. @type {Place[]} */
  let places = [];
  /** @type {DeskSummary} */
  let summary;
  let calls = 0;

  /** @param {Place[]} chosen */
  function showPlaces(chosen) {
    places = chosen;
    map.show(list.items(), places.length > 0 ? places : (card?.places() ?? []));
  }

  /** @param {Booking} booking */
  function open(booking) {
    card = bookingCard(booking, shell, summary);
    current.replaceChildren(card.element);
    card.focus();
    showPlaces([]);
    shell.refresh();
  }

  function close() {
    card = undefined;
    current.replaceChildren();
    showPlaces([]);
  }

  const drawForm = () =>
    draw(calling, [calls, summary.classes, summary.time_zone], () => [
      callForm(summary, { booked, clear, showPlaces }),
      zone,
    ]);

  /** @param {Booking} booking */
  function booked(booking) {
    calls++;
    drawForm();
    open(booking);
  }

  /** The plate of the last caller must not be read out to the next. */
  function beginCall() {
    close();
    calling.querySelector("input")?.focus();
  }

  function clear() {
    calls++;
    drawForm();
    beginCall();
  }

  return {
    element: box("desk", calling, current, box("overview", map.element, list.element)),
    beginCall,
    async openFirst() {
      list.reset();
      await shell.refresh();
      list.items().slice(0, 1).forEach(open);
    },
    /** @param {DeskSummary} newest */
    prepare(newest) {
      summary = newest;
      zone.textContent = t("Enter leads to the next field. Times are those of {zone}.", {
        zone: summary.time_zone ?? "UTC",
      });
      drawForm();
    },
    async load() {
      await list.load(card?.id);
      showPlaces(places);
      try {
        const booking = card && (await readBooking(["desk", "bookings", card.id]));
        if (booking && booking.id === card?.id) card.show(booking);
      } catch (error) {
        if (!(error instanceof Refusal && error.status === 404)) throw error;
        close();
      }
    },
  };
}

/** @param {Shell} shell @param {(booking: Booking) => void} open */
function bookingList(shell, open) {
  const [search, rows, pages] = [el("input", { type: "search" }), el("ul", { class: "list" }), pager(shell)];
  /** @type {ReturnType<typeof reader<import("./api.js").Page<Booking>>>} */
  const read = reader();
  /** @type {Booking[]} */
  let items = [];
  search.addEventListener("input", () => {
    pages.reset();
    shell.refresh();
  });
  return {
    element: box("card", field(t("Find a booking"), search), rows, pages.element),
    items: () => items,
    reset() {
      search.value = "";
      pages.reset();
    },
    /** @param {string} [chosen] */
    async load(chosen) {
      const page = await read(["desk", "bookings"], { search: search.value, ...pages.query() });
      const focused = rows.querySelector(":focus")?.id;
      items = page.items;
      draw(rows, [chosen, items.map(one => ({ ...one, ride: null }))], () => [
        ...items.map(one => row(one, one.id === chosen, open)),
        items.length === 0 && el("li", { class: "soft" }, t("No bookings")),
      ]);
      if (focused) document.getElementById(focused)?.focus({ preventScroll: true });
      pages.show(page);
    },
  };
}

/** @param {Booking} booking @param {boolean} isChosen @param {(booking: Booking) => void} open */
function row(booking, isChosen, open) {
  const { order, car, state } = booking;
  const style = state === "failed" ? "bad" : isOver(booking) || !car ? "over" : "";
  const mark = sumMark(booking);
  const balance = (booking.fare !== null || booking.settlement?.has_payment) && balanceOf(booking);
  const item = button("", "item", () => open(booking));
  item.id = booking.id;
  item.setAttribute("aria-current", String(isChosen));
  item.append(
    box(
      "wide",
      el("b", {}, townTime(booking.pickup_at), (order.name || order.phone) && " · ", typed(order.name || order.phone)),
      el("small", {}, typed(route(order))),
      el("small", {}, t("Booking {id}", { id: shortId(booking) }), balance && ` · ${balance}`),
      box(
        "row",
        waitsForClerk(booking) && el("span", { class: "tag soon" }, t("Needs a clerk")),
        el("span", { class: `tag ${style}` }, stateName(booking)),
        mark && el("span", { class: "tag over" }, mark),
        car && plate(car),
      ),
    ),
  );
  return el("li", {}, item);
}
