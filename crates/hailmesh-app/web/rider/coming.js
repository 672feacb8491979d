// The car is on its way, or waits at the pickup.
import { act } from "../actions.js";
import { bookingOf } from "../actions/booked-ride.js";
import { startSharing } from "../actions/live-link.js";
import { isBike, labelsOf, openAside, requestedAs } from "../actions/own-ride.js";
import { fix, locate } from "../actions/position.js";
import { rereadRide, sharePosition } from "../actions/rider.js";
import { route } from "../actions/route.js";
import { now } from "../backend.js";
import { bookedAdvice, earlyTitle, isDeskSilent } from "../booking/ride-notes.js";
import { money } from "../money.js";
import { heading, toggle } from "../parts.js";
import { isListed } from "../ride-states.js";
import { contactRow } from "../ride/messages.js";
import { carChange } from "../ride/parties.js";
import { countdown, hour, span, t, way } from "../say.js";
import { set, setTrip, state, trip } from "../store.js";
import { h } from "../view.js";
import { terms } from "./cancel.js";
import { METRES_PER_DEGREE, carOnMap, isRough, positionNote, staleFor, vehicleRow } from "./car.js";
import { failingCarButtons, silentCarQuestion } from "./failing-car.js";
import { lockNote } from "./lock-note.js";
import { overdueQuestion } from "./overdue.js";
import { passOnButton } from "./passenger.js";
import { LOW_SHEET } from "./pieces.js";
import { problemButton } from "./problem.js";
import { shareButton } from "./sharing.js";

/** @import { PricedRide } from "../ride-states.js" */
/** @import { CarAreaJson, RideJson } from "../schema.js" */
/** @import { Screen } from "../screen.js" */

/**
 * @param {PricedRide} ride
 * @returns {Screen}
 */
export function comingScreen(ride) {
  const isHere = ride.state === "arrived";
  const { seen_at: car, pickup } = ride;
  const isForPassenger = state.itinerary?.for_passenger;
  const name = labelsOf(ride).pickup;
  const where = name ? t("Pickup: {name}", { name }) : !isForPassenger && t("It comes to where you are");
  const { car_area: area, at_pickup: isAtPickup } = state.details ?? {};
  const overdue = overdueQuestion(ride);
  const course = route(isHere || isAtPickup || area ? null : car, pickup, { moving: true });
  return {
    role: LOW_SHEET,
    things: { ...carOnMap(ride), pins: pickup ? [pickup] : [], ...course },
    scene: `coming ${area ? "area" : "car"}`,
    points: [area ? extent(area) : (car ?? []), pickup ?? []].flat(),
    sheet: [
      h(
        "div",
        { class: "lines" },
        heading(`coming ${isHere}`, earlyTitle(ride) || title(ride)),
        h("p", { class: "soft" }, where),
        // Until the driver is on its way it may lack the pickup, and a phone that sleeps now loses the ride (P8.17).
        ride.state === "firm" && h("p", { role: "status" }, t("Keep the screen on for a moment.")),
        nearerCar(ride) ?? carChange(state.details),
        overdue ?? silentCarQuestion(ride) ?? positionNote(ride),
        isHere && !overdue && !earlyTitle(ride) && waiting(ride),
      ),
      h("div", { class: "buttons" }, !overdue && failingCarButtons(ride)),
      vehicleRow(ride),
      h(
        "div",
        { class: "stack" },
        isForPassenger && passOnButton(requestedAs(ride)?.told, ride.agreement, () => startSharing(ride, "passenger")),
      ),
      boardingCode(ride.ride_id, ride, isHere || Boolean(ride.silent) || isDeskSilent(ride), contactRow(ride)),
      h(
        "div",
        { class: "rest" },
        bookedAdvice(ride) ??
          (isForPassenger
            ? h(
                "small",
                null,
                t("Keep this page open during the ride: it sends the destination and agrees to the bill."),
              )
            : ride.state === "en_route" && lockNote()),
        !isForPassenger &&
          !bookingOf(ride) &&
          toggle(t("Show the driver where I am"), ride.sharing, (/** @type {boolean} */ isOn) => showMe(ride, isOn)),
        h("div", { class: "row ends wrap" }, shareButton(ride), isHere && problemButton(ride)),
        isListed(state.details, "cancel") &&
          h(
            "div",
            { class: "row ends last" },
            h("small", null, terms(ride)),
            h("button", { class: "stop", onclick: () => openAside(ride, "cancel") }, t("Cancel ride")),
          ),
      ),
    ],
  };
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
  if (ride.state === "arrived") return bike ? t("Your motorbike is here") : t("Your car is here");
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
  const late = isBike(ride) ? t("Your motorbike is delayed") : t("Your car is delayed");
  return ride.eta_ms
    ? [late, h("small", { class: "below" }, t("At least {time} more", { time: span(ride.eta_ms) }))]
    : late;
}

/**
 * How long the driver has waited, and what that costs.
 * @param {PricedRide} ride
 */
function waiting({ history, tariff, fare, taximeter }) {
  const { messages, details } = state;
  const isDriversWord = messages?.waiting_unwitnessed;
  const since = isDriversWord ? messages.waiting_since : history.findLast(one => one.state === "arrived")?.at;
  if (!since || !tariff || !messages?.waiting_since) return null;
  const time = countdown(now() - Date.parse(since));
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
  return h(
    "p",
    { class: free > 0 ? "" : "caution", role: "timer" },
    h("b", null, waited),
    taximeter ? [" ", t("Waiting counts on the taximeter.")] : tariff.wait_per_min > 0 && [" ", costs],
    leaves &&
      free <= 0 &&
      Boolean(fee) && [" ", t("From {time} the driver may leave and claim {fee}.", { time: leaves, fee })],
  );
}

/**
 * @param {string} id of a ride or a booking
 * @param {Pick<RideJson, "boarding_code" | "boarding_secret">} codes
 * @param {boolean} offersLong
 * @param {unknown} [contact] what comes before the button for the long code, which few need
 */
export function boardingCode(id, { boarding_code: short, boarding_secret: long }, offersLong, contact) {
  // After wrong codes only the long one counts.
  const isLong = Boolean(long) && (!short || trip.longFor === id);
  const whyLong = short
    ? t("The long code works without a connection.")
    : t("Wrong codes were typed. Now the driver needs this one.");
  const shown = (isLong ? long?.match(/.{1,4}/g) : short?.match(/.../g))?.join(" ") ?? "…";
  const whyShort = state.details?.on_riders_word ? t("The driver may ask for it") : t("Say it when you get in");
  const how = isLong ? whyLong : whyShort;
  const flip = () => setTrip({ longFor: isLong ? "" : id });
  return h(
    "div",
    { class: "lines" },
    h(
      "div",
      { class: isLong ? "code long" : "code" },
      h("span", null, h("b", null, t("Boarding code")), h("small", null, how)),
      h("output", { "aria-label": t("Boarding code"), dir: "ltr" }, shown),
    ),
    contact,
    Boolean(short && long) &&
      (offersLong || isLong) &&
      h("button", { class: "quiet", onclick: flip }, isLong ? t("Use the six digits") : t("Use the long code")),
  );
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
