// The car is on its way, or waits at the pickup.
import { act, stepRide } from "../actions.js";
import { bookingOf } from "../actions/booked-ride.js";
import { startSharing } from "../actions/live-link.js";
import { isBike, labelsOf, openAside, requestedAs } from "../actions/own-ride.js";
import { fix, locate } from "../actions/position.js";
import { rereadRide, sharePosition } from "../actions/rider.js";
import { route } from "../actions/route.js";
import { askAgain, doubtOf } from "../actions/which-car.js";
import { now } from "../backend.js";
import { bookedAdvice, earlyTitle, isDeskSilent } from "../booking/ride-notes.js";
import { money } from "../money.js";
import { heading, toggle } from "../parts.js";
import { isCarHere, isListed } from "../ride-states.js";
import { latestMessage } from "../ride/messages.js";
import { aboutCar, carChange, carName } from "../ride/parties.js";
import { priceLine } from "../ride/price.js";
import { disputeNote, problemButton } from "../ride/problem.js";
import { countdown, hour, span, t, way } from "../say.js";
import { set, state } from "../store.js";
import { h } from "../view.js";
import { actionRow, rowButton } from "./action-row.js";
import { anotherCarButton } from "./another-car.js";
import { boardingCode, longCodeButton } from "./boarding-code.js";
import { terms } from "./cancel.js";
import { METRES_PER_DEGREE, carOnMap, circleNote, isRough, positionNote, staleFor, vehicleRow } from "./car.js";
import { dearerCar } from "./dearer-car.js";
import { lockNote, needsScreenOn } from "./lock-note.js";
import { passOnButton } from "./passenger.js";

/** @import { PricedRide } from "../ride-states.js" */
/** @import { CarAreaJson, RideJson } from "../schema.js" */
/** @import { Screen } from "../screen.js" */

/**
 * @param {PricedRide} ride
 * @returns {Screen}
 */
export function comingScreen(ride) {
  const isHere = isCarHere(ride, state.messages);
  const { seen_at: car, pickup } = ride;
  const { car_area: area, at_pickup: isAtPickup, delayed } = state.details ?? {};
  const course = route(isHere || isAtPickup || area ? null : car, pickup, { moving: true });
  const wait = isHere && !earlyTitle(ride) ? waiting(ride) : null;
  const needsLongCode = Boolean(ride.silent) || isDeskSilent(ride);
  const question = dearerCar(ride);
  const change = nearerCar(ride) ?? carChange(state.details);
  const offersSearch = !question && (delayed || doubtOf(ride) === "silent");
  return {
    // The news of another car must not push the boarding code behind the buttons.
    role: { class: change ? "sheet low changed" : "sheet low waiting" },
    things: { ...carOnMap(ride), pins: pickup ? [pickup] : [], ...course },
    scene: `coming ${area ? "area" : "car"}`,
    points: [area ? extent(area) : (car ?? []), pickup ?? []].flat(),
    sheet: [
      h(
        "div",
        { class: "lines" },
        heading(`coming ${isHere}`, earlyTitle(ride) || title(ride)),
        change,
        positionNote(ride),
        screenAdvice(ride),
        wait?.clock,
        disputeNote(ride),
        question,
        offersSearch && anotherCarButton(ride),
        state.itinerary?.for_passenger &&
          passOnButton(requestedAs(ride)?.told, ride.agreement, () => startSharing(ride, "passenger")),
      ),
      vehicleRow(ride),
      h(
        "div",
        { class: "lines" },
        boardingCode(ride.ride_id, ride),
        needsLongCode && longCodeButton(ride.ride_id, ride),
        latestMessage(ride),
      ),
      actionRow(ride, cancelButton(ride)),
    ],
    more: [
      explanations(ride, wait?.terms),
      h(
        "div",
        { class: "buttons" },
        !needsLongCode && longCodeButton(ride.ride_id, ride),
        boardingButtons(ride),
        !offersSearch && anotherCarButton(ride),
        problemButton(ride),
      ),
    ],
  };
}

/** @param {RideJson} ride */
function screenAdvice(ride) {
  // Until the driver is on its way it may lack the pickup, and a phone that sleeps now loses the ride (P8.17).
  if (ride.state === "firm") return h("p", { role: "status" }, t("Keep the screen on for a moment."));
  if (bookingOf(ride)) return null;
  if (state.itinerary?.for_passenger) return h("p", { class: "soft" }, t("Keep this page open."));
  return ride.state === "en_route" && needsScreenOn() && h("p", { class: "soft" }, t("Keep the screen on."));
}

/** @param {RideJson} ride */
function cancelButton(ride) {
  if (!isListed(state.details, "cancel")) return null;
  const fee = ride.cancel_fee?.amount ? money(ride.cancel_fee) : "";
  return rowButton("close", [t("Cancel"), fee && ` ${fee}`], {
    "aria-label": `${t("Cancel ride")} ${fee}`.trim(),
    onclick: () => openAside(ride, "cancel"),
  });
}

/** @type {(ride: RideJson, waitingTerms: unknown) => unknown} */
function explanations(ride, waitingTerms) {
  const isForPassenger = state.itinerary?.for_passenger;
  const name = labelsOf(ride).pickup;
  const where = name ? t("Pickup: {name}", { name }) : !isForPassenger && t("It comes to where you are");
  const keepOpen = t("Keep this page open during the ride: it sends the destination and agrees to the bill.");
  return h(
    "div",
    { class: "lines" },
    h("p", null, where),
    h("p", null, priceLine(ride)),
    waitingTerms,
    isListed(state.details, "cancel") && h("small", null, terms(ride)),
    circleNote(),
    h("small", null, t("Tell the driver your code when you get in.")),
    bookedAdvice(ride) ?? (isForPassenger ? h("small", null, keepOpen) : ride.state === "en_route" && lockNote()),
    !isForPassenger &&
      !bookingOf(ride) &&
      toggle(t("Show the driver where I am"), ride.sharing, (/** @type {boolean} */ isOn) => showMe(ride, isOn)),
  );
}

/**
 * For a rider who has answered the question about the car and has boarded since, or who is not asked at all.
 * @param {RideJson} ride
 */
function boardingButtons(ride) {
  const { details, busy } = state;
  if (doubtOf(ride)) return h("button", { key: "ask", onclick: () => askAgain(ride) }, t("I am in a car"));
  const car = carName(ride.vehicle);
  const isIn = state.itinerary?.for_passenger ? t("The passenger is in {car}", { car }) : t("I am in {car}", { car });
  return (
    isListed(details, "confirm-boarding", details?.out_of_reach) &&
    h("button", { key: "in", disabled: busy, onclick: () => stepRide("confirm-boarding") }, aboutCar(isIn, ride))
  );
}

/**
 * The north and the south of an area.
 * @param {CarAreaJson} area
 */
const extent = ({ centre, radius_m: radius }) =>
  [-radius, radius].map(away => ({ lat: centre.lat + away / METRES_PER_DEGREE, lon: centre.lon }));

/**
 * Why the car has changed, if that was only to a nearer one.
 * @param {RideJson} ride
 */
function nearerCar({ history }) {
  const agreed = history.findLast(step => step.state === "committed");
  const isNearer = agreed?.message?.code === "nearer_car" && !state.details?.earlier_car?.may_have_passenger;
  const text = t("A nearer car comes instead, and the price is not higher. Look for this one.");
  return isNearer ? h("p", { class: "caution", role: "status" }, text) : null;
}

/**
 * A time is promised only for a car that is seen to move, or is not expected to be seen yet.
 * @param {PricedRide} ride
 */
function title(ride) {
  const bike = isBike(ride);
  if (ride.state === "firm") return t("Confirming with the driver");
  if (isCarHere(ride, state.messages)) return bike ? t("Your motorbike is here") : t("Your car is here");
  if (ride.state === "arrived")
    return bike ? t("Your motorbike is not at the pickup") : t("Your car is not at the pickup");
  if (state.details?.at_pickup) return bike ? t("Your motorbike is at the pickup") : t("Your car is at the pickup");
  if (state.details?.delayed && !ride.silent) return delay(ride);
  if (!ride.eta_ms) return bike ? t("Your motorbike is on its way") : t("Your car is on its way");
  const time = span(ride.eta_ms);
  if (isRough() || (state.details?.finishing_another_ride && !ride.silent)) {
    return bike ? t("Your motorbike is about {time} away", { time }) : t("Your car is about {time} away", { time });
  }
  if (staleFor(ride) || !ride.seen_at) return t("Your driver was {time} away", { time });
  return bike ? t("Your motorbike is {time} away", { time }) : t("Your car is {time} away", { time });
}

/** @param {PricedRide} ride */
function delay(ride) {
  const late = lateness(isBike(ride), state.details?.delay_ms ?? 0);
  return ride.eta_ms
    ? [late, h("small", { class: "below" }, t("At least {time} more", { time: span(ride.eta_ms) }))]
    : late;
}

/** @type {(bike: boolean, delayMs: number) => string} */
function lateness(bike, delayMs) {
  const time = span(delayMs);
  return bike ? t("Your motorbike is about {time} late", { time }) : t("Your car is about {time} late", { time });
}

/**
 * How long the driver has waited, in a few words, and what that costs.
 * @param {PricedRide} ride
 */
function waiting({ tariff, fare, taximeter }) {
  const { messages, details } = state;
  const isDriversWord = messages?.waiting_unwitnessed;
  if (!tariff || !messages?.waiting_since) return null;
  const time = countdown(now() - Date.parse(messages.waiting_since));
  const waited = isDriversWord
    ? t("The driver reports {time} of waiting.", { time })
    : t("The driver has waited {time}.", { time });
  const free = messages.waiting_free_until ? Date.parse(messages.waiting_free_until) - now() : 0;
  const price = money({ amount: tariff.wait_per_min, currency: fare.currency });
  const costs =
    free > 0
      ? t("Free for {time} more, then {price} a minute.", { time: countdown(free), price })
      : t("Waiting costs {price} a minute.", { price });
  const leaves = messages.no_show_at && hour(Date.parse(messages.no_show_at));
  const fee = details?.no_show_fee?.amount && money(details.no_show_fee);
  const isPaid = !taximeter && tariff.wait_per_min > 0;
  const warning =
    leaves && free <= 0 && fee && t("From {time} the driver may leave and claim {fee}.", { time: leaves, fee });
  const pressing = [
    isPaid && t("Waiting: {price} a minute.", { price }),
    warning && t("Come by {time}.", { time: leaves }),
  ];
  const brief = free > 0 ? t("Free waiting: {time}", { time: countdown(free) }) : pressing.filter(Boolean).join(" ");
  return {
    clock: h("p", { class: free > 0 ? "" : "caution", role: "timer" }, (!isDriversWord && brief) || waited),
    terms: h("p", null, waited, " ", taximeter ? t("Waiting counts on the taximeter.") : isPaid && costs, " ", warning),
  };
}

/** @type {(ride: RideJson, isOn: boolean) => unknown} */
const showMe = (ride, isOn) =>
  act(async () => {
    const at = isOn ? await locate() : null;
    // A poor fix would send the driver to another street.
    if (!isOn || (at && fix.quality === "good")) await sharePosition(at);
    else set({ error: notShown() });
    await rereadRide(ride);
  });

function notShown() {
  if (fix.quality === "poor") {
    return t("Your position is poor: it may be off by {distance}.", { distance: way(fix.accuracy) });
  }
  return fix.quality === "refused"
    ? t("Location is blocked for this site. Allow it in your browser's settings, or send the driver a message.")
    : t("Your phone finds no position. Switch its location on, or send the driver a message.");
}
