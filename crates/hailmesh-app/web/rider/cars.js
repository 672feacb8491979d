// Which car, and at what price.
import { act } from "../actions.js";
import { prepareAlerts } from "../actions/alerts.js";
import { requote } from "../actions/quotes.js";
import { keepScreenOn } from "../actions/rider-alerts.js";
import { SEARCH_MS, requestRide } from "../actions/rider.js";
import { route } from "../actions/route.js";
import { hailed } from "../actions/sticker.js";
import { plannedRoute, waypoint } from "../actions/stops.js";
import { bookingScreens, notLoaded } from "../booking/index.js";
import { hasFavourites } from "../coop/choices.js";
import { hailNote, notFree } from "../coop/hail.js";
import { money } from "../money.js";
import { back, heading } from "../parts.js";
import { priceFigure, priceOf, priceWords } from "../ride/price.js";
import { routePins, stopList } from "../ride/stops.js";
import { span, t, way } from "../say.js";
import { assign, set, setTrip, state, trip } from "../store.js";
import { h } from "../view.js";
import { introduction, saveIntroduction } from "./introduction.js";
import { nextRideQuestion } from "./next-ride.js";
import { options } from "./options.js";
import { carsAround, checkNumber, coopPrice, priceRow, reason, roughWarning, timeToPickup } from "./pieces.js";
import { carsNear } from "./where.js";

/** @import { WantedCar } from "../actions/rider.js" */
/** @import { ExplainJson, Money, QuoteJson, QuotesJson } from "../schema.js" */
/** @import { Screen } from "../screen.js" */
/** @import { Place } from "../store.js" */

/** @typedef {{ key: string, name: string, car: QuoteJson }} CarChoice */

/** @type {(from: Place, to: Place) => Screen} */
export function carsScreen(from, to) {
  const { via, to: end } = plannedRoute(from, to);
  const course = route(from, end, { moving: false, via });
  const first = (trip.isLater ? null : trip.quotes?.items[0]) ?? trip.quotes?.coop_fare;
  const size = first && t("{way} · about {time}", { way: way(first.dist_m), time: span(first.ride_time_ms) });
  const onback = () => {
    if (!trip.isLater) assign({ to: null });
    Object.assign(trip, trip.isLater ? { isLater: false } : { stops: [], isReturn: false });
    set({ error: "" });
  };
  const onremove = (/** @type {number} */ at) => requote({ stops: trip.stops.filter((_, other) => other !== at) });
  const wishes = [
    h(
      "div",
      { class: "lines" },
      stopList(trip.stops.map(waypoint), { onremove }),
      first && trip.quotes?.fallback && h("small", null, byLine(trip.quotes.fallback)),
    ),
    options(),
  ];
  const question = nextRideQuestion();
  const lowSheet = question ? "sheet low prices with-question" : "sheet low prices";
  return {
    bar: back(onback),
    onback,
    role: { class: trip.isLater || trip.showsOptions ? "sheet tall" : lowSheet },
    chip: trip.isLater
      ? t("Book a ride for later")
      : carsNear(trip.quotes?.far_car ? 0 : state.offers.items.length || trip.quotes?.items.length),
    things: { ...carsAround(), pins: [from, ...routePins(via, end)], ...course },
    scene: `cars ${to.lat} ${to.lon} ${via.length}`,
    points: [from, to, ...course.line],
    sheet: [
      h(
        "div",
        { class: "titled" },
        heading("cars", trip.isReturn ? t("{name} and back", { name: to.name }) : h("bdi", null, to.name)),
        h("p", { class: "soft" }, t("From {name}", { name: from.name }), size && ` · ${size}`),
      ),
      h("div", { class: "stack" }, roughWarning(), hailNote()),
      trip.isLater ? [wishes, booking()] : [h("div", { class: "stack" }, offer()), wishes],
      question,
    ],
  };
}

const booking = () => h("div", { class: "stack" }, bookingScreens()?.bookingForm() ?? notLoaded());

/** @param {string} fallback */
const byLine = fallback =>
  fallback === "old_map"
    ? t("Estimated by the straight line. Add the map of your town again to get routes.")
    : t("Estimated by the straight line.");

function offer() {
  if (!trip.quotes)
    return h(
      "div",
      { key: "looking", class: "looking" },
      h("p", { role: "status" }, t("Looking for cars…")),
      nowOrLater(),
    );
  const { items, explain } = trip.quotes;
  if (!items.length && !explain.passed_over && hailed()) return notFree(reason(explain));
  if (trip.quotes.far_car?.can_ask && !explain.passed_over) return farCar(trip.quotes.far_car.quote);
  if (!items.length) return explain.passed_over ? expensive(explain.passed_over, explain) : noCars(trip.quotes);
  const all = choices(items);
  const chosen = all.find(({ key }) => key === trip.choice) ?? all[0];
  /** @param {CarChoice} one */
  const line = one => {
    // An offer's place is rough, so it would put a car that stands in front of the rider minutes away.
    const eta = !hailed() && t("Pickup in {time}", { time: timeToPickup(one.car) });
    const remarks = [
      priceWords(priceOf(one.car)).remark,
      one.car.period,
      one.car.finishing_another_ride && t("finishing another ride"),
      one.car.accept === "ask" && t("the driver must agree"),
    ]
      .filter(Boolean)
      .join(" · ");
    if (all.length === 1) return priceRow(eta || one.name, remarks, priceFigure(one.car));
    return card(one.name, [eta, remarks].filter(Boolean).join(" · "), one.car, {
      checked: one === chosen,
      onchange: () => setTrip({ choice: one.key }),
    });
  };
  // Where no car is cheaper, the node finds the soonest better than a quote can: it asks the cars how far they are.
  const isAnyCar = chosen.key === "soonest" && all.every(({ car }) => car.fare.amount >= chosen.car.fare.amount);
  const wanted = isAnyCar ? { fare: chosen.car.fare, taximeter: chosen.car.taximeter } : chosen.car;
  const showAll = () => setTrip({ showsAll: true });
  return [
    all.length > 1 ? group(all.map(line)) : h("div", { class: "only-car" }, line(chosen)),
    nowOrLater(
      h("button", { class: "main", disabled: state.busy, onclick: () => ask(wanted) }, t("Ask for this ride")),
    ),
    priceTerms(chosen.car),
    trip.showsOptions &&
      items.length > all.length &&
      h("button", { class: "quiet", onclick: showAll }, t("All {n} cars", { n: items.length })),
  ];
}

/** @param {QuoteJson} car */
const priceTerms = car =>
  h(
    "small",
    null,
    priceOf(car).basis === "estimate"
      ? `${priceWords({ ...priceOf(car), period: undefined }).line}. ${t("You pay the driver what it shows.")}`
      : t("Never more than the price shown, unless you agree. You pay the driver."),
  );

/**
 * @param {QuoteJson[]} cars at least one
 * @returns {CarChoice[]}
 */
function choices(cars) {
  if (hailed()) return [{ key: "best", name: t("This car"), car: cars[0] }];
  /** @param {(car: QuoteJson) => number} key */
  const least = key => cars.reduce((a, b) => (key(b) < key(a) ? b : a));
  const [soonest, cheapest] = [least(one => one.eta_ms), least(one => one.fare.amount)];
  const liked = cars.find(one => state.me.favourites.includes(one.driver));
  const best = [{ key: "soonest", name: t("Soonest"), car: soonest }];
  if (cheapest.fare.amount < soonest.fare.amount) best.push({ key: "cheapest", name: t("Cheapest"), car: cheapest });
  if (liked) best.push({ key: "favourite", name: t("Your favourite"), car: liked });
  // Only the node knows which offer is that of a favourite member, and lists it first.
  if (hasFavourites() && cars[0] !== soonest) best.unshift({ key: "best", name: t("Best for you"), car: cars[0] });
  const fixed = best.every(({ car }) => car.taximeter) && cars.find(car => !car.taximeter);
  if (fixed) best.push({ key: "fixed", name: t("Fixed price"), car: fixed });
  const others = trip.showsAll ? cars.filter(one => best.every(({ car }) => car !== one)) : [];
  return [...best, ...others.map(car => ({ key: car.driver, name: t("Another car"), car }))];
}

/** @param {unknown} cards */
const group = cards => h("fieldset", { class: "choice", "aria-label": t("Choose a car") }, cards);

/** @type {(name: unknown, detail: string, car: QuoteJson, input: object) => unknown} */
const card = (name, detail, car, input) =>
  h(
    "label",
    null,
    h("input", { type: "radio", name: "car", ...input }),
    h("span", { class: "wide" }, h("b", null, name), " ", h("small", null, detail)),
    " ",
    h("span", { class: "price" }, priceFigure(car)),
  );

/**
 * A car that the node would not ask by itself.
 * @param {Money} fare
 * @param {ExplainJson} explain
 */
function expensive(fare, { excluded }) {
  const [only, another] = state.offers.items.filter(one => one.class === trip.kind);
  const eta = another ? null : only?.eta_ms;
  const when = eta ? t("Pickup in {time}", { time: span(eta) }) : t("The cheapest near you");
  const mark = h("span", { class: "dear" }, excluded.fare ? t("Expensive") : t("Check the price"));
  const take = t("Pay up to {price}", { price: money(fare) });
  return [
    h("div", { class: "only-car" }, priceRow(mark, when, priceFigure({ fare }))),
    nowOrLater(h("button", { class: "main", disabled: state.busy, onclick: () => ask({ fare }) }, take)),
    h("small", null, t("That is more than the app expects. You decide whether it is a fair price here.")),
  ];
}

/** @param {QuoteJson} car */
const farAway = car => t("The nearest car is about {time} away.", { time: span(car.eta_ms) });

/**
 * A car beyond the usual limit, whose driver comes that far.
 * @param {QuoteJson} car
 */
function farCar(car) {
  const consent = car.accept === "ask" ? t("the driver must agree") : "";
  const onclick = () => ask({ fare: car.fare, farMs: car.eta_ms, taximeter: car.taximeter });
  return [
    h("div", { class: "only-car" }, priceRow(farAway(car), consent, priceFigure(car))),
    nowOrLater(h("button", { class: "main", disabled: state.busy, onclick }, t("Ask for this ride"))),
    priceTerms(car),
  ];
}

/**
 * The rider may wait for a car. Any member of a co-op may come, so the limit is the most that its band allows.
 * @param {QuotesJson} quotes
 */
function noCars({ explain, coop_fare: price, far_car: far }) {
  const why = far ? `${farAway(far.quote)} ${t("Its driver does not come that far.")}` : reason(explain);
  const none = trip.kind === "two-wheeler" ? t("No motorbike can take you now") : t("No car can take you now");
  const time = span(SEARCH_MS);
  const terms =
    price && !price.taximeter
      ? t("The app looks for {time}. Never more than {price}, unless you agree.", { time, price: money(price.most) })
      : t("The app looks for {time}, and takes no car that costs far more than usual.", { time });
  const onclick = () => ask({ fare: price?.most ?? null, taximeter: price?.taximeter });
  return [
    h("p", { role: "status" }, h("b", null, none), h("br"), why),
    price && coopPrice(price),
    nowOrLater(h("button", { class: "main", disabled: state.busy, onclick }, t("Wait for a car"))),
    h("small", null, terms),
  ];
}

/** @param {unknown} [button] the one that asks for a ride now */
function nowOrLater(button) {
  if (hailed()) return button;
  return h(
    "div",
    { class: "row when" },
    h("button", { onclick: () => setTrip({ isLater: true }) }, t("Later")),
    button,
  );
}

/** @param {WantedCar} car */
function ask(car) {
  if (!checkNumber(trip.passenger ?? introduction())) return;
  keepScreenOn();
  prepareAlerts();
  return act(async () => {
    await saveIntroduction();
    await requestRide(car);
  });
}
