// The open bookings on the app's map: a dot for each pickup, the cars, and the places of one ride.

import { call } from "./api.js";
import { isOver } from "./desk-api.js";
import { box, el } from "./parts.js";
import { t } from "./words.js";

/** @import { Booking, Place } from "./desk-api.js" */

/** @type {typeof import("../../hailmesh-app/web/map.js")} */
const { TownMap } = await import(new URL("map.js", import.meta.url).href);

export function deskMap() {
  const [canvas, credit] = [
    el("canvas", { tabindex: "0", role: "img", "aria-label": t("Map of the rides") }),
    el("small"),
  ];
  const map = new TownMap(canvas);
  let [isAsked, framed] = [false, ""];

  async function loadTown() {
    isAsked = true;
    const town = await call("GET", "/v1/map").catch(() => (isAsked = false));
    if (!town) return;
    credit.textContent = town.attribution;
    map.renew(true);
    if (town.centre && !framed) map.show([town.centre]);
  }

  return {
    element: box("map", canvas, credit),
    /** @param {Booking[]} bookings @param {Place[]} places Those of the ride at hand. */
    show(bookings, places) {
      if (!isAsked) loadTown();
      const open = bookings.filter(one => !isOver(one));
      const pickups = open.map(({ order }) => ({ ...order.from, small: true }));
      Object.assign(map.things, {
        cars: open.flatMap(({ id, ride, order, state }) =>
          ride.car_at ? [{ ...ride.car_at, id, kind: order.class, busy: state === "in_progress" }] : [],
        ),
        pins: [...pickups, ...places.map((place, at) => ({ ...place, square: at > 0 }))],
        line: places,
      });
      const wanted = places.length > 0 ? places : pickups;
      const frame = wanted.length > 0 ? JSON.stringify([wanted, canvas.clientHeight]) : "";
      if (framed !== frame) map.show(wanted);
      framed = frame;
      map.draw();
    },
  };
}
