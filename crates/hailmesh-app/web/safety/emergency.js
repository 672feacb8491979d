// Help for a rider or a driver in danger. It asks the node nothing, so that it works without one and the other
// side cannot learn of it.
import { openPage } from "../actions.js";
import { hasCar } from "../actions/booked-ride.js";
import { driverOf } from "../actions/drivers.js";
import { labelsOf } from "../actions/own-ride.js";
import { fix, locate, mayLocate } from "../actions/position.js";
import { now } from "../backend.js";
import { driverCard, driverLines } from "../coop/driver.js";
import { complaintNumber } from "../coop/pieces.js";
import { back, heading } from "../parts.js";
import { hour, t, way } from "../say.js";
import { remember, remembered } from "../settings.js";
import { desk, isDriver, redraw, state } from "../store.js";
import { h } from "../view.js";
import { correctNumber, dialled, emergencyNumber } from "./number.js";
import { coordinates, looksOf, placeLine, preview, sendButtons, vehicleLines } from "./share.js";

/** @import { Point, RideJson, VehicleJson } from "../schema.js" */
/** @import { Screen } from "../screen.js" */

/** @typedef {{ point: Point, at: number, doubt: string }} Whereabouts */

/** How often the open screen asks the phone for its position. */
const LOCATE_INTERVAL_MS = 10_000;
const SHIELD_ICON_PATH = "M12 3l8 3v6c0 4.500-3.200 8-8 9-4.800-1-8-4.500-8-9V6zM12 8v5M12 16v.1";

const own = {
  /** @type {{ point: Point, at: number, roughBy: number } | null} */
  found: null,
  askedAt: 0,
  isEditing: false,
  isWrong: false,
};

/** The emergency number of the co-op; empty without one. */
const given = () => dialled(state.coop?.emergency_number);

export function openEmergency() {
  own.askedAt = 0;
  openPage("emergency");
}

export const emergencyButton = () =>
  h(
    "button",
    { key: "emergency", class: "chip emergency", onclick: openEmergency },
    h("svg", { class: "icon", viewBox: "0 0 24 24", "aria-hidden": "true" }, h("path", { d: SHIELD_ICON_PATH })),
    t("Emergency"),
  );

/** @returns {Screen} */
export function emergencyScreen() {
  const { ride, profile } = state;
  const currency = ride?.fare?.currency ?? profile?.tariff?.currency ?? undefined;
  const vehicle = isDriver() ? profile?.vehicle : (ride ?? desk.bookings.find(hasCar))?.vehicle;
  const [number, contact] = [emergencyNumber(currency, given()), dialled(remembered("emergency-contact"))];
  keepLocating();
  const where = whereabouts(ride);
  const text = helpMessage(ride, vehicle, where);
  return {
    bar: back(() => openPage("")),
    page: [
      h(
        "div",
        null,
        heading("emergency", t("Emergency")),
        h("p", null, isDriver() ? t("The rider is not told of this.") : t("The driver is not told of this.")),
      ),
      h("a", { class: "button call-help", href: `tel:${number}` }, t("Call {number}", { number })),
      h(
        "section",
        { class: "card" },
        h("h2", null, t("Tell a contact")),
        h("p", { class: "soft" }, t("Only the person that you send it to reads your position and the car.")),
        sendButtons(text, contact),
        contact && h("small", null, t("The SMS goes to {number}.", { number: `\u2066${contact}\u2069` })),
      ),
      facts(ride, vehicle, where),
      !isDriver() && complaintNumber(),
      numbers(currency, number, contact),
      h("details", null, h("summary", null, t("Read the message")), preview(text)),
      h("small", null, t("Hailmesh has no staff who could help, and sends nothing by itself.")),
    ],
  };
}

/** The browser's question would cover the button that calls, so it is asked only after a tap. */
async function keepLocating() {
  if (now() - own.askedAt < LOCATE_INTERVAL_MS) return;
  own.askedAt = now();
  if (await mayLocate()) await findMe();
}

async function findMe() {
  const point = await locate();
  if (point) own.found = { point, at: now(), roughBy: fix.quality === "poor" ? fix.accuracy : 0 };
  redraw();
}

/**
 * This phone's own fix comes first: the position of the car is the driver's word.
 * @param {RideJson | null} ride
 * @returns {Whereabouts | null}
 */
function whereabouts(ride) {
  const { found } = own;
  if (found && found.at >= Date.parse(ride?.created ?? "1970")) {
    const doubt = found.roughBy ? t("It may be off by {distance}.", { distance: way(found.roughBy) }) : "";
    return { ...found, doubt };
  }
  if (!isDriver() && ride?.state === "in_progress" && ride.seen_at && ride.seen) {
    return { point: ride.seen_at, at: Date.parse(ride.seen), doubt: t("This is where the car last said it was.") };
  }
  if (!ride?.pickup) return null;
  const at = Date.parse(ride.history.find(step => step.state === "in_progress")?.at ?? ride.created);
  return { point: ride.pickup, at, doubt: t("This is the place of the pickup.") };
}

/**
 * @param {RideJson | null} ride
 * @param {VehicleJson | null | undefined} vehicle
 * @param {Whereabouts | null} where
 */
function helpMessage(ride, vehicle, where) {
  const drop = ride && labelsOf(ride).drop;
  return [
    isDriver() ? t("I need help. I am driving a Hailmesh ride.") : t("I need help. I am on a Hailmesh ride."),
    ...driverLines(ride),
    ...vehicleLines(vehicle),
    where && placeLine(where.point, where.at),
    where?.doubt,
    drop && t("To {name}", { name: drop }),
  ]
    .filter(Boolean)
    .join("\n");
}

/**
 * What the person who takes the call asks first.
 * @param {RideJson | null} ride
 * @param {VehicleJson | null | undefined} vehicle
 * @param {Whereabouts | null} where
 */
const facts = (ride, vehicle, where) =>
  h(
    "section",
    { class: "card" },
    h("h2", null, t("What to say on the phone")),
    ride && driverOf(ride) && driverCard(ride),
    !driverOf(ride) &&
      (vehicle?.plate || looksOf(vehicle)) &&
      h(
        "div",
        { class: "row wrap" },
        vehicle?.plate && h("span", { class: "plate", dir: "auto" }, vehicle.plate),
        h("b", { dir: "auto" }, looksOf(vehicle)),
      ),
    where
      ? h(
          "p",
          null,
          h("b", { class: "price", dir: "ltr" }, coordinates(where.point)),
          h("small", { class: "below" }, t("Position at {time}.", { time: hour(where.at) }), " ", where.doubt),
        )
      : h("p", null, t("Your position is not known.")),
    where?.point !== own.found?.point || !where ? h("button", { onclick: findMe }, t("Use where I am")) : null,
    fix.quality === "refused" && h("small", null, t("Location is blocked for this site in your browser's settings.")),
  );

/**
 * @param {string | undefined} currency
 * @param {string} number
 * @param {string} contact
 */
function numbers(currency, number, contact) {
  /** @param {boolean} isEditing */
  const edit = (isEditing, isWrong = false) => {
    Object.assign(own, { isEditing, isWrong });
    redraw();
  };
  if (!own.isEditing) return h("button", { onclick: () => edit(true) }, t("Change the number or the contact"));
  /** @param {SubmitEvent} event */
  const save = event => {
    event.preventDefault();
    const typed = [...new FormData(/** @type {HTMLFormElement} */ (event.target)).values()];
    if (typed.some(one => one !== "" && !dialled(one))) return edit(true, true);
    correctNumber(currency, dialled(typed[0]), given());
    remember("emergency-contact", dialled(typed[1]));
    edit(false);
  };
  /** @type {(name: string, label: string, value: string) => unknown} */
  const field = (name, label, value) => h("label", null, label, h("input", { name, type: "tel", dir: "ltr", value }));
  return h(
    "form",
    { class: "card form single", onsubmit: save },
    h(
      "small",
      null,
      given()
        ? t("The co-op has set the number. What you type stays on this phone.")
        : t("The app guesses the number by the time zone. What you type stays on this phone."),
    ),
    field("number", t("Emergency number"), number),
    field("contact", t("Your contact's phone"), contact),
    own.isWrong && h("p", { class: "alert", role: "alert" }, t("A number has only digits, and perhaps + before them.")),
    h("button", null, t("Save")),
  );
}
