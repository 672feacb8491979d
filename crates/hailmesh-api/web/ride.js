// The rider's side, from a typed street to the receipt.
import { call } from "./api.js";
import { backend } from "./backend.js";
import { saveReceipt } from "./device.js";
import { act, isOpen, keepMe, leaveRide, locate, mapMiddle, mayNotify, nameOf, set, show, startAt, state, step } from "./main.js";
import { money, readMoney } from "./money.js";
import { back, heading, icon, item, toggle } from "./parts.js";
import { route } from "./route.js";
import { countdown, hour, span, way, words } from "./say.js";
import { h } from "./view.js";

/** What this side remembers between two screens. */
const trip = { seeks: "to", currency: "USD", limit: null, query: "", found: [], picking: "", quotes: null, choice: "soonest", stars: 0, wrong: false, sure: false };

export function rideScreen() {
  const { ride } = state;
  if (ride && !isOpen(ride)) return ended(ride);
  if (["requested", "held", "committed"].includes(ride?.state)) return asking(ride);
  if (ride?.state === "in_progress") return riding(ride);
  if (ride) return coming(ride);
  if (trip.picking) return picking();
  return state.to && trip.seeks === "to" ? cars() : where();
}

const chip = () => words.carsNear(state.offers.items.length);
const around = () => ({
  cars: state.offers.items.map(one => one.centre),
  pins: state.from ? [state.from] : [],
});

// ---- where to ----

const question = what =>
  ({ to: words.whereTo, from: words.chooseStart, home: words.saveAs(words.home), work: words.saveAs(words.work) })[what];

/** Looks for another place than the destination. */
export function seek(what) {
  Object.assign(trip, { seeks: what, query: "", found: [] });
  set({ error: "" });
}

function where() {
  const what = trip.seeks;
  const isTo = what === "to";
  const isTyping = trip.query.trim() !== "";
  const { from, me } = state;
  const saved = label => me.places.find(one => one.label === label);
  const quick = (label, name) =>
    h("button", { onclick: () => (saved(label) ? goTo(saved(label)) : seek(label)) }, icon(label), name);
  const onMap = h("button", { onclick: () => pick(what) }, icon("pin"), words.chooseOnMap);
  return {
    bar: isTo ? undefined : back(() => seek("to")),
    chip: from && chip(),
    things: around(),
    scene: `where ${from?.lat} ${from?.lon}`,
    points: from ? [from, { lat: from.lat + 0.008, lon: from.lon }, { lat: from.lat - 0.008, lon: from.lon }] : [],
    sheet: [
      heading(`where ${what}`, question(what)),
      h(
        "label",
        { class: "field" },
        icon("search"),
        h("input", {
          type: "search",
          "aria-label": question(what),
          placeholder: words.streetOrPlace,
          value: trip.query,
          oninput: event => search(event.target.value),
          onkeydown: event => {
            if (event.key === "Enter" && trip.found[0]?.sure) choose(what, trip.found[0]);
          },
        }),
      ),
      isTyping
        ? [
            h("ul", { class: "list", "aria-label": words.found }, trip.found.map(one => item("pin", one.name, detail(one), () => choose(what, one)))),
            trip.found.length === 0 && h("p", { class: "soft" }, trip.query.includes("://") ? words.noLink : state.town ? words.noPlace : state.isTownComing ? words.mapComing : words.noMap),
            onMap,
            h("small", null, words.onlyHere),
          ]
        : !isTo
          ? [onMap, what === "from" && h("button", { onclick: useHere }, icon("go"), words.useHere)]
          : [
            h(
              "button",
              { class: "item", onclick: () => seek("from") },
              icon("pin"),
              h("span", { class: "wide" }, from ? words.from(from.name) : words.chooseStart),
            ),
            !from && h("button", { onclick: useHere }, icon("go"), words.useHere),
            h("div", { class: "pair" }, quick("home", words.home), quick("work", words.work)),
            h("ul", { class: "list", "aria-label": words.recent }, me.recent.length ? me.recent.map(one => item("clock", one.name, away(one), () => goTo(one))) : h("li", { class: "soft" }, words.noRecent)),
            !state.town && !backend.isInBrowser && item("pin", words.addMap, words.addMapWhy, () => set({ page: "node" })).children,
          ],
    ],
  };
}

const detail = one => [!one.fits && words.onlySimilar, one.detail, away(one)].filter(Boolean).join(" · ");

function metresTo(to) {
  const { from } = state;
  const east = (to.lon - from.lon) * Math.cos((from.lat * Math.PI) / 180);
  return Math.hypot(to.lat - from.lat, east) * 111_195;
}

const away = to => (state.from ? way(metresTo(to)) : "");

async function search(text) {
  trip.query = text;
  if (state.isTownComing) show();
  const near = state.from ? `&near=${state.from.lat},${state.from.lon}` : "";
  const asks = () => call("GET", `/v1/places?q=${encodeURIComponent(text)}${near}`);
  // Without a map, only a position or a link can be found.
  const isWorthAsking = state.town || state.isTownComing ? text.trim() : /\d\D+\d|:\/\//.test(text);
  const found = isWorthAsking ? (await asks().catch(() => ({ items: [] }))).items : [];
  // A slow answer may belong to what was typed before.
  if (trip.query === text) {
    trip.found = found;
    show();
  }
}

const useHere = () =>
  act(async () => {
    const at = await locate();
    if (!at) state.error = words.noGps;
    else await settle("from", { ...at, name: await nameOf(at) });
  });

/** A place was found for one of the questions. */
async function settle(what, { name, lat, lon }) {
  Object.assign(trip, { seeks: "to", picking: "", query: "", found: [] });
  const place = { name, lat, lon };
  if (what === "to") return goTo(place);
  if (what !== "from") {
    return keepMe({ places: [...state.me.places.filter(one => one.label !== what), { label: what, ...place }] });
  }
  await startAt(place);
  if (state.to) quote();
}

const choose = (what, place) => act(() => settle(what, place));

function goTo({ name, lat, lon }) {
  if (state.from && metresTo({ lat, lon }) < 50) return set({ error: words.samePlace });
  Object.assign(trip, { query: "", found: [], quotes: null, choice: "soonest", all: false });
  state.to = { name, lat, lon };
  if (!state.from) return seek("from");
  set({ error: "" });
  quote();
}

// ---- a place on the map ----

function pick(what) {
  trip.picking = what;
  set({ error: "" });
}

function picking() {
  const what = trip.picking;
  const use = () =>
    act(async () => {
      const at = mapMiddle();
      const street = await nameOf(at);
      await settle(what, { ...at, name: street === words.here ? words.point : street });
    });
  return {
    bar: back(() => pick("")),
    things: around(),
    overlay: h("span", { key: "pin", class: "pin", "aria-hidden": "true" }, icon("pin")),
    sheet: [
      heading(`pick ${what}`, what === "to" ? words.chooseOnMap : question(what)),
      h("p", { class: "soft" }, words.moveMap),
      h("button", { class: "main", disabled: state.busy, onclick: use }, words.usePlace),
    ],
  };
}

// ---- which car ----

/** Asks the node for prices until the user has decided: cars come and go. */
async function quote() {
  const { from, to } = state;
  const began = Date.now();
  while (state.to === to && state.from === from && !state.ride) {
    const point = ({ lat, lon }) => ({ lat, lon, sure: true });
    const answer = await call("POST", "/v1/quotes", { from: point(from), to: point(to) }).catch(error => ({
      items: [],
      problem: error.message,
    }));
    if (state.to !== to || state.ride) return;
    if (answer.problem) return set({ to: null, error: answer.problem });
    // Right after a start the node has heard few cars.
    if (answer.items.length || Date.now() - began > 5_000) trip.quotes = answer;
    trip.currency = answer.items[0]?.fare.currency ?? trip.currency;
    show();
    await new Promise(done => setTimeout(done, answer.items.length ? 4_000 : 400));
  }
}

function choices() {
  const all = trip.quotes?.items ?? [];
  const least = key => all.reduce((a, b) => (key(b) < key(a) ? b : a), all[0]);
  const liked = all.find(one => state.me.favourites.includes(one.driver));
  if (!all.length) return [];
  const [soonest, cheapest] = [least(one => one.eta_ms), least(one => one.fare.amount)];
  const best = [
    ["soonest", words.soonest, soonest],
    ...(cheapest === soonest ? [] : [["cheapest", words.cheapest, cheapest]]),
    ...(liked ? [["favourite", words.favourite, liked]] : []),
  ];
  const others = all.filter(one => best.every(([, , known]) => known !== one));
  return trip.all ? [...best, ...others.map(one => [one.driver, words.another, one])] : best;
}

function cars() {
  const { from, to } = state;
  const all = choices();
  const chosen = (all.find(([key]) => key === trip.choice) ?? all[0])?.[2];
  const radio = ([key, name, car]) =>
    h(
      "label",
      null,
      h("input", { type: "radio", name: "car", checked: car && (trip.choice === key || all.length === 1), onchange: () => { trip.choice = key; show(); } }),
      h(
        "span",
        { class: "wide row" },
        h("span", { class: "wide" }, h("b", null, name), " ", h("small", null, [words.thereIn(span(car.eta_ms)), car.accept === "ask" && words.asksFirst].filter(Boolean).join(" · "))),
        " ",
        h("span", { class: "price" }, money(car.fare)),
      ),
    );
  const first = trip.quotes?.items[0];
  const course = route(from, to, { moving: false, changed: show });
  return {
    bar: back(() => set({ to: null, error: "" })),
    chip: chip(),
    things: { ...around(), pins: [from, { ...to, square: true }], ...course },
    scene: `cars ${to.lat} ${to.lon}`,
    points: [from, to, ...course.line],
    sheet: [
      h("div", null, heading("cars", to.name), h("p", { class: "soft" }, words.from(from.name), first && ` · ${words.about(way(first.dist_m), span(first.ride_time_ms))}`), first && trip.quotes.fallback && h("small", null, trip.quotes.fallback === "old_map" ? words.byLineOldMap : words.byLine)),
      chosen
        ? [
            h("fieldset", { class: "choice" }, h("legend", { class: "soft" }, words.chooseCar), all.map(radio)),
            trip.quotes.items.length > all.length && h("button", { class: "quiet", onclick: () => { trip.all = true; show(); } }, words.allCars(trip.quotes.items.length)),
            h("button", { class: "main", disabled: state.busy, onclick: () => ask(chosen) }, words.ask),
            h("small", null, words.never),
          ]
        : trip.quotes
          ? noCars(trip.quotes.explain)
          : h("p", { role: "status" }, words.looking),
    ],
  };
}

/** Why no car can be had. */
function reason(explain) {
  if (!explain.peers) return words.notConnected;
  if (explain.passed_over) return words.tooDear(money(explain.passed_over));
  if (!explain.heard) return words.heardNone;
  if (!explain.in_range) return words.tooFar;
  return explain.asked ? words.declined : words.noneFits;
}

/** One thing to do: to pay what the cheapest car costs, or to wait for one up to a price of one's own. */
function noCars(explain) {
  const dear = explain.passed_over;
  const why = h("p", { role: "status" }, h("b", null, dear ? words.cheapestAsks(money(dear)) : words.noCars), h("br"), dear ? words.checkPrice : reason(explain));
  if (dear) return [why, h("button", { class: "main", onclick: () => ask({ fare: dear }) }, words.payUpTo(money(dear)))];
  const wait = async event => {
    event.preventDefault();
    const said = new FormData(event.target);
    const currency = said.get("currency").toUpperCase();
    let amount;
    await act(async () => {
      amount = await readMoney(said.get("most"), currency);
    });
    if (amount !== undefined) ask({ fare: { amount, currency }, waits: true });
  };
  return [
    why,
    h(
      "form",
      { class: "form", onsubmit: wait },
      h("label", null, words.most, h("input", { name: "most", inputmode: "decimal", required: true })),
      h("label", null, words.currency, h("input", { name: "currency", pattern: "[A-Za-z]{3}", maxlength: "3", value: trip.currency, required: true })),
      h("button", { class: "main", style: { "grid-column": "1 / -1" }, disabled: state.busy }, words.waitForCar),
    ),
  ];
}

/** Asks for a ride at this price. */
const ask = car =>
  act(async () => {
    const { from, to, me } = state;
    mayNotify();
    if (backend.isInBrowser) navigator.storage?.persist?.();
    const point = ({ lat, lon }) => ({ lat, lon, sure: true });
    const { amount: max_fare, currency } = car.fare;
    Object.assign(trip, { currency, limit: car.fare });
    const wish = { from: point(from), to: point(to), name: me.name, phone: me.phone, patience_ms: car.waits ? 600_000 : 60_000, max_fare, currency, driver: car.driver, change_car: !["favourite", car.driver].includes(trip.choice) };
    state.ride = await call("POST", "/v1/rides", wish, { "idempotency-key": crypto.randomUUID() });
    Object.assign(trip, { stars: 0, wrong: false, sure: false, told: false });
    const others = me.recent.filter(one => one.name !== to.name);
    await keepMe({ recent: [{ label: "", ...to }, ...others].slice(0, 8) });
  });

function asking(ride) {
  const isLeft = ride.history.some(one => one.state === "firm");
  const isAsking = ride.asked && !isLeft;
  return {
    things: around(),
    sheet: [
      heading("asking", isAsking ? words.asking : words.looking),
      state.to && h("p", null, words.arriveAt(state.to.name), trip.limit && ` · ${words.atMost(money(trip.limit))}`),
      isLeft && h("p", null, words.carLeft),
      h("p", { class: "soft", role: "status" }, isAsking ? words.askingNote : words.waitNote),
      h("button", { disabled: state.busy, onclick: () => cancel(ride) }, words.stopAsking),
    ],
  };
}

// ---- the ride ----

const cancel = ride =>
  act(async () => {
    const fee = trip.sure ? `?fee=${ride.cancel_fee?.amount ?? 0}` : "";
    try {
      state.ride = await call("POST", `/v1/rides/${ride.ride_id}/cancel${fee}`);
      trip.sure = false;
    } catch (error) {
      if (error.code !== "fee_due") throw error;
      // It has just begun to cost something: the user has to see what.
      state.ride = await call("GET", `/v1/rides/${ride.ride_id}`);
      trip.sure = true;
    }
  });

function coming(ride) {
  const isHere = ride.state === "arrived";
  // Until the driver is on its way it may lack the pickup, and a phone that sleeps now loses the ride (P8.17).
  const isConfirming = ride.state === "firm";
  const title = isHere ? words.carHere : isConfirming ? words.confirming : ride.eta_ms ? words.carAway(span(ride.eta_ms)) : words.carComes;
  const { vehicle, seen_at: car, pickup, cancel_fee: fee } = ride;
  const asked = ride.history.findLastIndex(one => one.state === "requested");
  const agreed = ride.history.slice(asked + 1).filter(one => one.state === "firm");
  const firm = agreed.at(-1);
  const free = firm && ride.tariff ? Date.parse(firm.at) + ride.tariff.cancel_free_ms - Date.now() : 0;
  const costsNow = fee?.amount && words.cancelCosts(money(fee)) + (ride.late_at ? `. ${words.cancelLate(hour(Date.parse(ride.late_at)))}` : "");
  const note = costsNow || (free > 0 ? words.cancelFor(countdown(free)) : words.cancelFree);
  const costs = fee?.amount > 0;
  return {
    chip: ride.name,
    things: { cars: car ? [{ ...car, mine: true }] : [], pins: pickup ? [pickup] : [], ...route(!isHere && car, pickup, { moving: true, changed: show }) },
    scene: `coming ${car ? "car" : ""}`,
    points: [car, pickup].filter(Boolean),
    sheet: [
      h("div", null, heading(`coming ${isHere}`, title), state.from && h("p", { class: "soft" }, state.from.name === words.here ? words.stopsHere : words.stopsAt(state.from.name))),
      isConfirming && h("p", { role: "status" }, words.stayAwake),
      agreed.length > 1 && h("p", { role: "status" }, words.nearerCar),
      ride.silent && h("p", { role: "status" }, words.silent),
      h(
        "div",
        { class: "row" },
        h("span", { class: "badge" }, icon("car")),
        h("span", { class: "wide" }, h("b", null, [vehicle?.colour, vehicle?.model].filter(Boolean).join(" ") || (vehicle?.plate ? "" : words.noVehicle)), h("small", { style: { display: "block" } }, words.agreed(money(ride.fare)))),
        vehicle?.plate && h("span", { class: "plate" }, vehicle.plate),
      ),
      // After wrong codes only the long one counts.
      (!ride.boarding_code || trip.longFor === ride.ride_id) && ride.boarding_secret
        ? h("div", { class: "code long" }, h("span", null, h("b", null, words.boardingCode), h("small", null, ride.boarding_code ? words.longOffline : words.longCode)), h("output", { "aria-label": words.boardingCode }, ride.boarding_secret.match(/.{1,4}/g).join(" ")))
        : h("div", { class: "code" }, h("span", null, h("b", null, words.boardingCode), h("small", null, words.sayCode)), h("output", { "aria-label": words.boardingCode }, spaced(ride.boarding_code))),
      h("small", null, words.twoWords(ride.name)),
      ride.boarding_code && ride.boarding_secret && (isHere || ride.silent) && h("button", { class: "quiet", onclick: () => { trip.longFor = trip.longFor === ride.ride_id ? null : ride.ride_id; show(); } }, trip.longFor === ride.ride_id ? words.useShort : words.useLong),
      isHere && fee?.amount > 0 && h("button", { disabled: state.busy, onclick: () => step("dispute", { text: words.noCarHere }) }, words.noCarHere),
      toggle(words.showMe, ride.sharing, share),
      trip.sure && costs
        ? h("div", { class: "pair" }, h("button", { onclick: () => { trip.sure = false; show(); } }, words.keepRide), h("button", { class: "stop", onclick: () => cancel(ride) }, words.cancelSure(money(fee))))
        : h("div", { class: "row ends" }, h("small", null, note), h("button", { class: "stop", disabled: state.busy, onclick: () => (costs ? ((trip.sure = true), show()) : cancel(ride)) }, words.cancelRide)),
    ],
  };
}

const spaced = code => (code ? `${code.slice(0, 3)} ${code.slice(3)}` : "…");

const share = isOn =>
  act(async () => {
    const at = isOn ? await locate() : null;
    if (at) await call("PUT", "/v1/position", { ...at, sure: true, share: true });
    else await call("DELETE", "/v1/position");
    if (isOn && !at) state.error = words.noGps;
    state.ride = await call("GET", `/v1/rides/${state.ride.ride_id}`);
  });

function riding(ride) {
  const { total, drop, seen_at: car, pickup } = ride;
  const asks = total && ride.doubt && ride.next?.action === "accept";
  const isRefused = total && !asks && ride.doubt;
  return {
    chip: ride.name,
    things: { cars: car ? [{ ...car, mine: true }] : [], pins: drop ? [{ ...drop, square: true }] : [], ...route(car ?? pickup, drop, { moving: true, changed: show }) },
    scene: "riding",
    points: [pickup, drop].filter(Boolean),
    sheet: asks
      ? [
          heading("bill", words.billAsks(money(total))),
          h("p", { class: "said" }, ride.doubt),
          h("p", { class: "soft" }, words.billAgreed(money(ride.fare))),
          h("div", { class: "pair" }, h("button", { disabled: state.busy, onclick: () => step("decline") }, words.notAgree), h("button", { class: "main", disabled: state.busy, onclick: () => step(`accept?total=${total.amount}`) }, words.agree)),
        ]
      : [
          h("div", null, heading("riding", words.onTheWay), state.to && h("p", { class: "soft" }, words.arriveAt(state.to.name))),
          ride.silent && h("p", { role: "status" }, words.silent),
          h("p", null, words.agreed(money(ride.fare))),
          h("button", { onclick: () => tell(ride) }, trip.told ? words.copied : words.shareRide),
          isRefused && h("p", { role: "status" }, words.billDeclined),
          isRefused && h("button", { disabled: state.busy, onclick: () => step("end") }, words.endAlone),
          problem(ride),
        ],
  };
}

/** Tells a friend who drives, in which car and where: by the phone's own way to share, or the clipboard. */
const tell = ({ name, vehicle, counterparty, seen_at: car }) =>
  act(async () => {
    const plate = [vehicle?.colour, vehicle?.model, vehicle?.plate].filter(Boolean).join(" ");
    const at = car && `geo:${car.lat.toFixed(5)},${car.lon.toFixed(5)}`;
    const text = [words.inRide(name), plate, state.to && words.arriveAt(state.to.name), at, words.driverKey(counterparty)].filter(Boolean).join("\n");
    if (navigator.share) return navigator.share({ text }).catch(() => {});
    await navigator.clipboard.writeText(text);
    trip.told = true;
  });

// ---- afterwards ----

function ended(ride) {
  if (ride.state === "completed" && !ride.claimed) return receipt(ride);
  const found = ride.no_match;
  const text = ride.cost?.amount
    ? words.youOwe(money(ride.cost))
    : ride.claimed?.amount
      ? words.claims(money(ride.claimed))
      : words.nothingDue;
  const title = found ? words.notFound : ride.cancelled_by === "driver" ? words.driverCancelled : words.ended;
  const again = () => {
    const to = state.to;
    leaveRide();
    if (to) goTo(to);
  };
  return {
    things: around(),
    sheet: [
      heading("ended", title),
      h("p", null, found ? reason(found) : text),
      found && h("button", { class: "main", onclick: again }, words.lookAgain),
      h("button", { onclick: leaveRide }, words.done),
    ],
  };
}

function receipt(ride) {
  const star = n =>
    h(
      "label",
      { class: n <= trip.stars ? "on" : "" },
      h("input", { type: "radio", name: "stars", "aria-label": words.stars(n), checked: n === trip.stars, onchange: () => { trip.stars = n; show(); } }),
      icon("star"),
    );
  const driver = ride.counterparty;
  const { favourites } = state.me;
  const like = isOn => act(() => keepMe({ favourites: [...(isOn ? [driver] : []), ...favourites.filter(one => one !== driver)].slice(0, 20) }));
  // A ride is rated once, so that the stars go out when the user has chosen.
  const done = () =>
    act(async () => {
      const { stars } = trip;
      trip.stars = 0;
      if (stars) await call("POST", `/v1/rides/${ride.ride_id}/rate`, { stars });
      leaveRide();
    });
  return {
    chip: ride.name,
    things: { pins: [ride.pickup, ride.drop && { ...ride.drop, square: true }].filter(Boolean) },
    sheet: [
      heading("receipt", h("span", { class: "lead" }, words.payDriver, " "), h("span", { class: "big" }, money(ride.cost ?? ride.claimed ?? ride.fare))),
      h("small", null, ride.cost ? words.bothSigned : words.notSigned),
      h("fieldset", { class: "stars" }, h("legend", null, words.howWas), [1, 2, 3, 4, 5].map(star)),
      toggle(words.askFirst, favourites.includes(driver), like),
      h("button", { class: "main", disabled: state.busy, onclick: done }, words.done),
      h("button", { class: "quiet", onclick: () => saveReceipt(ride) }, words.saveReceipt),
      problem(ride),
    ],
  };
}

/** What the rider has to say against the ride. */
function problem(ride) {
  if (ride.disputes?.some(one => one.by === "rider" && one.text)) return h("p", { role: "status" }, words.sent);
  if (!trip.wrong) {
    return h("button", { class: "quiet", onclick: () => { trip.wrong = true; show(); } }, words.wrong);
  }
  return h(
    "form",
    { onsubmit: event => { event.preventDefault(); step("dispute", { text: new FormData(event.target).get("text") }); } },
    h("label", null, words.whatHappened, h("textarea", { name: "text", maxlength: "200", required: true })),
    h("button", null, words.send),
  );
}
