// Which car or passenger a sum belongs to, and the car that a rider had before the present one (P8.23).
import { withPlates } from "../marks.js";
import { hour, t } from "../say.js";
import { h } from "../view.js";

/** @import { RideDetailsJson, RideJson, VehicleJson } from "../schema.js" */

/**
 * What tells a car from another.
 * @param {VehicleJson | null | undefined} vehicle
 */
export const carName = vehicle =>
  vehicle?.plate || [vehicle?.colour, vehicle?.model].filter(Boolean).join(" ") || t("a car without a plate");

/**
 * Keeps the plate in a sentence from breaking across lines.
 * @type {(text: string, car: Pick<RideJson, "vehicle">) => unknown}
 */
export const aboutCar = (text, { vehicle }) => withPlates(text, vehicle?.plate);

/**
 * A driver's passenger, or else the time at which the ride was asked for.
 * @param {RideJson} ride
 */
export const passengerName = ride => ride.contact?.name || t("Ride of {time}", { time: hour(ride.created_ms) });

/**
 * Whom a sum is settled with.
 * @type {(ride: RideJson, otherCar?: Pick<RideJson, "vehicle">) => string}
 */
export const partyName = (ride, otherCar) =>
  ride.role === "driver" ? passengerName(ride) : carName((otherCar ?? ride).vehicle);

/**
 * The car of a rider's sum.
 * @param {RideJson} ride
 */
export const carLine = ({ vehicle }) =>
  h("p", null, t("Car:"), " ", h("b", { class: "unbroken", dir: "auto" }, carName(vehicle)));

/**
 * Why a fleet has handed the ride to this car (P37).
 * @param {string | undefined} cause
 */
function handoverCause(cause) {
  if (cause === "breakdown") return t("Your first car has broken down, so its company sends this one.");
  return cause === "nearer" ? t("The company sends a nearer car.") : null;
}

/**
 * That the car is not the one that the rider knew, and why.
 * @param {RideDetailsJson | null} details
 */
export function carChange(details) {
  const earlier = details?.earlier_car;
  const cause = handoverCause(details?.handover?.cause);
  const before = earlier && t("Your car has changed. Before, it was {car}.", { car: carName(earlier.vehicle) });
  const text = [before, cause].filter(Boolean).join(" ");
  return text ? h("p", { class: "caution", role: "status" }, earlier ? aboutCar(text, earlier) : text) : null;
}
