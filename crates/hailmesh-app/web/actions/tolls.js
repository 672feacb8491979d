// The tolls that a driver has typed on the way. Each ride keeps its own until its bill, also across a reload.
import { remember, remembered } from "../settings.js";

/** A ride that is cancelled gets no bill, so only the newest tolls are kept. */
const MAX_TOLLS = 8;

/** @returns {[string, number][]} the id of each ride, and its toll */
const tolls = () => remembered("tolls") ?? [];

/**
 * @param {string} rideId
 * @returns {number} minor units
 */
export const keptToll = rideId => new Map(tolls()).get(rideId) ?? 0;

/** @type {(rideId: string, toll: number) => void} a toll of 0 forgets it */
export function keepToll(rideId, toll) {
  const others = tolls().filter(([id]) => id !== rideId);
  remember("tolls", toll ? [[rideId, toll], ...others].slice(0, MAX_TOLLS) : others);
}
