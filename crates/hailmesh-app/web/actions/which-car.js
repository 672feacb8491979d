// When a rider is asked which car the passenger is in, and what each answer does (P8.21, P8.23, P35.7).
import { askNode } from "../client.js";
import { isListed, isOpen, isUnderWay } from "../ride-states.js";
import { remember, remembered } from "../settings.js";
import { assign, redraw, state } from "../store.js";

/** @import { RideJson } from "../schema.js" */

/**
 * Why the car is in doubt: only its driver says that the passenger has boarded; the ride should be over; its phone is
 * silent at the pickup; it has replaced a car that may have the passenger; or that holds of a ride that has ended.
 * @typedef {"started" | "overdue" | "silent" | "changed" | "ended"} Doubt
 */

/** Maximum number of answered questions that the app remembers. */
const MAX_ANSWERS = 12;

/** Whether the present ride should be over. */
export const isOverdue = () => Boolean(state.details?.overdue);

/** The car before the present one, if the passenger may sit in it. */
export const earlierCar = () => (state.details?.earlier_car?.may_have_passenger ? state.details.earlier_car : null);

/**
 * @param {RideJson} ride
 * @returns {Doubt | null} also after an answer that has left the doubt to the node
 */
export function doubtOf(ride) {
  const { details } = state;
  if (ride.role !== "rider" || !ride.agreement || ride.no_match || details?.boarding === "proven") return null;
  if (!isOpen(ride)) return earlierCar() && "ended";
  if (!isUnderWay(ride)) return null;
  if (details?.boarding === "drivers_word") return "started";
  if (ride.state === "in_progress") return null;
  if (isOverdue() && isListed(details, "confirm-boarding", false)) return "overdue";
  if (details?.silent_near_pickup && !state.itinerary?.for_passenger) return "silent";
  return earlierCar() && "changed";
}

/** @returns {string[]} each is a doubt and the agreement that it was about */
const answers = () => remembered("car-answers") ?? [];

/**
 * A rider who was not in a silent car is not asked about it again when the next car comes.
 * @param {RideJson} ride
 * @returns {Doubt | null}
 */
export function unansweredDoubt(ride) {
  const doubt = doubtOf(ride);
  const answered = answers();
  const isRuledOut = doubt === "changed" && answered.includes(`silent ${earlierCar()?.agreement}`);
  return isRuledOut || answered.includes(`${doubt} ${ride.agreement}`) ? null : doubt;
}

/**
 * For an answer that does not end the node's doubt.
 * @type {(ride: RideJson, doubt: Doubt) => void}
 */
export const noteAnswer = (ride, doubt) =>
  remember("car-answers", [...answers(), `${doubt} ${ride.agreement}`].slice(-MAX_ANSWERS));

/**
 * Takes back the answers about this car.
 * @param {RideJson} ride
 */
export function askAgain({ agreement }) {
  const isAbout = (/** @type {string} */ answer) =>
    [agreement, earlierCar()?.agreement].some(car => car && answer.endsWith(car));
  remember(
    "car-answers",
    answers().filter(answer => !isAbout(answer)),
  );
  redraw();
}

/**
 * The passenger sits in the car that the present one has replaced, perhaps in another ride of the order. That ride is
 * restored, and the present car is given up, for no more than the fee that the screen has shown.
 * @param {RideJson} ride
 */
export async function restoreEarlierCar({ ride_id: id, agreement, cancel_fee: fee }) {
  const { ride_id: earlierId, agreement: car } = earlierCar() ?? {};
  if (!earlierId) return;
  await askNode("POST /v1/rides/{id}/confirm-boarding", { id: earlierId, query: { car } });
  // The node would keep the present car for a minute, or for good if leaving costs a fee. This answer ends it now.
  const [shown, details] = await Promise.all([
    askNode("GET /v1/rides/{id}", { id }),
    askNode("GET /v1/rides/{id}/details", { id }),
  ]);
  if (shown.agreement === agreement && details.boarding === "drivers_word") {
    await askNode("POST /v1/rides/{id}/deny-boarding", { id });
  } else if (shown.agreement === agreement && isListed(details, "cancel", false)) {
    await askNode("POST /v1/rides/{id}/cancel", { id, query: { fee: fee?.amount ?? 0 } });
  }
  assign({ ride: await askNode("GET /v1/rides/{id}", { id: earlierId }) });
}
