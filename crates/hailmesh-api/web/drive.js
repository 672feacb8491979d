// The driver's side, from going online to what was earned.
import { call, callWithWarning, file } from "./api.js";
import { backend } from "./backend.js";
import { act, isOpen, mayNotify, set, show, state, step, streetAt, toStart } from "./main.js";
import { editable, money, readMoney } from "./money.js";
import { form, heading, icon, item, toggle } from "./parts.js";
import { route } from "./route.js";
import { countdown, day, hour, span, way, weekday, words } from "./say.js";
import { goOffline, goOnline } from "./shift.js";
import { h } from "./view.js";

const DAY = 86_400_000;
// The ride whose rider gives the long code, which has letters.
let longFor = null;

export function driveScreen() {
  const { ride, page } = state;
  if (isOpen(ride)) {
    if (ride.state === "requested" && ride.wanted) return asked(ride);
    if (ride.state === "in_progress") return driving(ride);
    if (ride.state === "arrived") return boarding(ride);
    if (["firm", "en_route"].includes(ride.state)) return toPickup(ride);
    return { things: around(), sheet: [heading("held", words.waitRider)] };
  }
  if (page === "money") return earnings();
  return page === "car" ? car() : online();
}

const here = () => state.from && { ...state.from, mine: true };
const around = () => ({
  cars: [here()].filter(Boolean),
  areas: [...state.offers.items.map(one => ({ ...one.centre, metres: 150 })), ...elsewhere().map(one => ({ ...one, metres: 460 }))],
});

/** Where riders wait for whom this car is too far away, or the way back from riders who did not take it. */
const elsewhere = () => [state.market.advice].filter(Boolean);

const inWords = advice =>
  advice.riders
    ? words.waitThere(advice.riders, span(advice.drive_ms), streetAt(advice))
    : words.wayBack(span(advice.drive_ms), streetAt(advice));

/** What rides of these times have brought, as money in the currency of the latest. */
function earned(from, to = Infinity) {
  const rides = (state.rides ?? []).filter(
    one => one.role === "driver" && (one.cost ?? one.claimed) && one.created_ms >= from && one.created_ms < to,
  );
  const currency = (rides[0]?.cost ?? rides[0]?.claimed)?.currency ?? state.profile?.tariff?.currency ?? "USD";
  const same = rides.filter(one => (one.cost ?? one.claimed).currency === currency);
  const amount = same.reduce((sum, one) => sum + (one.cost ?? one.claimed).amount, 0);
  return { rides: rides.filter(one => one.state === "completed"), all: rides, sum: { amount, currency } };
}

/** How long the driver was online since then, ms. */
const onlineFor = from =>
  (state.hours ?? []).reduce((sum, one) => sum + Math.max(0, one.to_ms - Math.max(one.from_ms, from)), 0);

const midnight = (back = 0) => {
  const now = new Date();
  return new Date(now.getFullYear(), now.getMonth(), now.getDate() - back).getTime();
};

async function changeOffer(change, online = state.market.state !== "offline") {
  const [profile, warning] = await callWithWarning("PUT", `/v1/offer?online=${online}`, change);
  state.profile = profile;
  if (change.tariff) state.notices = warning ? [warning] : [];
  state.market = await call("GET", "/v1/state");
}

const offer = (change, online) => act(() => changeOffer(change, online));

function online() {
  const isOn = state.market.state !== "offline";
  const today = earned(midnight());
  const tariff = state.profile?.tariff;
  const price = amount => money({ amount, currency: tariff.currency });
  const go = async () => {
    mayNotify();
    await act(goOnline);
  };
  const stop = () => act(goOffline);
  return {
    chip: isOn ? words.online : words.offline,
    things: around(),
    scene: `online ${Boolean(state.from)}`,
    points: state.from ? [state.from, { lat: state.from.lat + 0.01, lon: state.from.lon }] : [],
    sheet: [
      h(
        "div",
        { class: "row ends" },
        heading("online", h("span", { class: "lead" }, words.today, " "), h("span", { class: "big" }, money(today.sum))),
        h("button", { class: "quiet", onclick: () => set({ page: "money" }) }, words.earnings),
      ),
      h(
        "div",
        { class: "facts" },
        h("div", null, h("b", null, today.rides.length), h("small", null, words.rides(today.rides.length))),
        h("div", null, h("b", null, state.market.riders), h("small", null, words.peopleWait(state.market.riders))),
        h("div", null, h("b", null, state.market.drivers), h("small", null, words.others)),
      ),
      lastRide(),
      elsewhere().map(one =>
        h("div", { class: "row ends", role: "status" }, h("span", null, inWords(one)), navigate(one)),
      ),
      isOn && backend.isInBrowser && h("p", { class: "soft" }, words.stayInFront),
      isOn && !state.market.cell && h("p", { role: "status" }, words.whereAreYou),
      isOn && !state.profile?.vehicle?.plate && h("p", { role: "status" }, words.describe),
      item(
        "car",
        tariff ? `${price(tariff.base)} + ${price(tariff.per_km)}/km + ${price(tariff.per_min)}/min` : words.car,
        words.youCharge,
        () => set({ page: "car" }),
        h("span", { class: "soft" }, words.change),
      ).children,
      toggle(words.askMe, state.profile?.accept === "ask", isAsked => offer({ accept: isAsked ? "ask" : "auto" })),
      isOn
        ? h("button", { disabled: state.busy, onclick: stop }, words.goOffline)
        : h("button", { class: "main", disabled: state.busy, onclick: go }, words.goOnline),
    ],
  };
}

/** How the ride that has just ended went. */
function lastRide() {
  const { ride } = state;
  if (!ride) return null;
  const sum = ride.cost ?? ride.claimed;
  const paid = sum?.amount > 0 && (ride.cost ? words.earned(money(sum)) : words.unsigned(money(sum)));
  const what = ride.state === "completed" ? words.riderPays : ride.cancelled_by === "rider" ? words.riderCancelled : words.ended;
  return h("p", { role: "status" }, [ride.state !== "completed" && what, paid, ride.state === "completed" && what].filter(Boolean).join(" "), said(ride));
}

/** What the rider says against the ride. */
const said = ride =>
  (ride.disputes ?? []).filter(one => one.by === "rider" && one.text).map(one => h("p", { class: "alert", role: "status" }, words.riderSays(one.text)));

/** The car and its price. Prices are typed in whole units of the currency. */
function car() {
  const { vehicle, tariff } = state.profile ?? {};
  const currency = tariff?.currency ?? "USD";
  const whole = amount => (amount == null ? "" : editable({ amount, currency }));
  const number = { inputmode: "decimal" };
  const save = async said => {
    const { plate, model, colour } = said;
    await act(async () => {
      const prices = { currency: said.currency.toUpperCase() };
      for (const name of ["base", "per_km", "per_min", "minimum"]) {
        if (said[name].trim()) prices[name] = await readMoney(said[name], prices.currency);
      }
      await changeOffer({ vehicle: { plate, model, colour }, tariff: prices });
    });
    if (!state.error) set({ page: "" });
  };
  return {
    bar: toStart(),
    page: [
      heading("car", words.car),
      h(
        "section",
        { class: "card" },
        form(
          [
            ["plate", words.plate, vehicle?.plate],
            ["model", words.model, vehicle?.model],
            ["colour", words.colour, vehicle?.colour],
            ["currency", words.currency, currency, { pattern: "[A-Za-z]{3}", maxlength: "3", required: true }],
            ["base", words.base, whole(tariff?.base), number],
            ["per_km", words.perKm, whole(tariff?.per_km), number],
            ["per_min", words.perMin, whole(tariff?.per_min), number],
            ["minimum", words.minimum, whole(tariff?.minimum), number],
          ],
          words.save,
          save,
        ),
      ),
    ],
  };
}

/** All that a request brings, before the driver says yes. */
function asked(ride) {
  const { fare, pickup_ms: there, dist_m: dist, ride_time_ms: time, towards, until } = ride.wanted;
  const left = Date.parse(until) - Date.now();
  const asked = Date.parse(ride.created);
  const part = Math.max(0, Math.min(1, left / (Date.parse(until) - asked)));
  const all = dist && (dist * (time + there)) / time;
  const perKm = all && money({ ...fare, amount: Math.round((fare.amount * 1000) / all) });
  return {
    chip: words.someone,
    things: around(),
    role: { role: "alertdialog", "aria-label": words.request },
    sheet: [
      h("div", { class: "left" }, h("i", { style: { "--part": `${part * 100}%` } })),
      h(
        "div",
        { class: "row ends" },
        heading(`asked ${ride.ride_id}`, h("span", { class: "big" }, money(fare))),
        perKm && h("span", null, h("b", null, words.aKm(perKm)), h("small", { style: { display: "block" } }, words.withWay)),
      ),
      h(
        "div",
        { class: "facts" },
        h("div", null, h("b", null, span(there)), h("small", null, words.toPickup(""))),
        h("div", null, h("b", null, dist ? way(dist) : "–"), h("small", null, time ? words.withRider(span(time)) : "")),
        h("div", null, h("b", null, towards ?? words.nearBy), h("small", null, words.towards)),
      ),
      h(
        "div",
        { class: "pair second" },
        h("button", { disabled: state.busy, onclick: () => step("decline") }, words.decline),
        h("button", { class: "main", disabled: state.busy, onclick: () => step("accept") }, words.take),
      ),
      h("small", null, words.secondsLeft(Math.max(0, Math.ceil(left / 1000)))),
    ],
  };
}

const navigate = point =>
  point && h("a", { class: "button", href: `geo:${point.lat},${point.lon}?q=${point.lat},${point.lon}` }, icon("go"), words.navigate);

/** The rider, as far as the driver may know. */
const passenger = ({ contact, pickup, silent, fare, disputes }, key) => [
  h("div", null, heading(key, words.pickUp(contact?.name || words.yourRider)), contact?.note && h("p", { class: "soft" }, contact.note)),
  h("p", null, [streetAt(pickup), words.agreed(money(fare))].filter(Boolean).join(" · ")),
  said({ disputes }),
  silent && h("p", { role: "status" }, words.silent),
  h("div", { class: "row" }, navigate(pickup), contact?.phone && h("a", { class: "button", href: `tel:${contact.phone}` }, words.call)),
];

const onTheWay = (point, scene) => ({
  things: { cars: [here()].filter(Boolean), pins: point ? [point] : [], ...route(state.from, point, { moving: true, changed: show }) },
  scene,
  points: [state.from, point].filter(Boolean),
});

function toPickup(ride) {
  return {
    chip: ride.name,
    ...onTheWay(ride.pickup, "pickup"),
    sheet: [
      passenger(ride, "pickup"),
      h("button", { class: "main", disabled: state.busy, onclick: () => step("arrive") }, words.imHere),
      h("button", { class: "stop", disabled: state.busy, onclick: () => step("cancel") }, words.cancelRide),
    ],
  };
}

function boarding(ride) {
  const isLong = longFor === ride.ride_id;
  const start = event => {
    event.preventDefault();
    step("board", { code: new FormData(event.target).get("code").replaceAll(" ", "") });
  };
  return {
    chip: ride.name,
    ...onTheWay(ride.pickup, "board"),
    sheet: [
      passenger(ride, "board"),
      h(
        "form",
        { class: "stack", onsubmit: start },
        h("label", { class: isLong ? "field" : "field code-field" }, h("input", { name: "code", inputmode: isLong ? "text" : "numeric", autocapitalize: "characters", autocomplete: "one-time-code", maxlength: "40", required: true, "aria-label": words.boardingCode, placeholder: isLong ? "" : "000 000" })),
        h("small", null, isLong ? words.longOffline : words.codeHow),
        h("button", { class: "main", disabled: state.busy }, words.start),
        h("button", { type: "button", class: "quiet", onclick: () => { longFor = isLong ? null : ride.ride_id; show(); } }, isLong ? words.useShort : words.useLong),
      ),
      h(
        "div",
        { class: "row ends" },
        h("button", { class: "stop", disabled: state.busy, onclick: () => step("no-show") }, words.noShow),
        h("button", { class: "stop", disabled: state.busy, onclick: () => step("cancel") }, words.cancelRide),
      ),
    ],
  };
}

function driving(ride) {
  const { total, drop, fare } = ride;
  const finish = event => {
    event.preventDefault();
    const typed = new FormData(event.target).get("extra").trim();
    act(async () => {
      const extra = typed && (await readMoney(typed, fare.currency));
      state.ride = await call("POST", `/v1/rides/${ride.ride_id}/complete`, extra ? { extra } : {});
    });
  };
  const isRefused = ride.next?.action === "complete" && total;
  return {
    chip: ride.name,
    ...onTheWay(drop && { ...drop, square: true }, "drive"),
    sheet:
      total && !isRefused
        ? [
            heading("billed", words.billSent(money(total))),
            h("p", { role: "status" }, words.waitBill),
            ride.next?.action === "end" && h("button", { onclick: () => step("end") }, words.endAlone),
          ]
        : [
            heading("driving", isRefused ? words.billRefused : words.driveTo),
            h("p", null, [streetAt(drop), words.agreed(money(fare))].filter(Boolean).join(" · ")),
            said(ride),
            navigate(drop),
            h(
              "form",
              { class: "stack", onsubmit: finish },
              h("div", { class: "form" }, h("label", null, words.toll, h("input", { name: "extra", inputmode: "decimal" }))),
              h("button", { class: "main", disabled: state.busy }, words.finish),
            ),
            isRefused && h("button", { onclick: () => step("end") }, words.endAlone),
          ],
  };
}

function earnings() {
  const days = [6, 5, 4, 3, 2, 1, 0].map(back => ({ at: midnight(back), ...earned(midnight(back), midnight(back) + DAY) }));
  const week = earned(midnight(6));
  const most = Math.max(1, ...days.map(one => one.sum.amount));
  const today = days.at(-1).all;
  const time = onlineFor(midnight(6));
  const anHour = { ...week.sum, amount: Math.round((week.sum.amount * 3_600_000) / time) };
  const shown = one => (one.cost ? money(one.cost) : words.unsigned(money(one.claimed)));
  return {
    bar: toStart(),
    page: [
      heading("money", words.earnings),
      h(
        "section",
        { class: "card" },
        h("p", { class: "soft" }, words.week),
        h("p", { class: "row ends" }, h("span", { class: "big" }, money(week.sum)), h("b", null, `${week.rides.length} ${words.rides(week.rides.length)}`)),
        // A quarter of an hour tells nothing of an hour.
        time > 900_000 && h("p", { class: "soft" }, words.anHour(span(time), money(anHour))),
        h(
          "div",
          { class: "bars", role: "img", "aria-label": days.map(one => `${day(one.at)}: ${money(one.sum)}`).join(", ") },
          days.map(one => h("div", null, h("i", { style: { "--tall": `${(one.sum.amount / most) * 90}px` } }), h("small", null, weekday(one.at)))),
        ),
      ),
      h(
        "section",
        { class: "card" },
        h("h2", null, words.today),
        today.length ? h("ul", { class: "list" }, today.map(one => h("li", { class: "row ends", style: { "min-height": "48px" } }, hour(one.created_ms), h("span", { class: "wide soft" }, one.name), h("b", null, shown(one))))) : h("p", { class: "soft" }, words.noRides),
      ),
      h("button", { class: "main", disabled: state.busy, onclick: () => act(async () => { await goOffline(); state.page = ""; }) }, words.endShift),
      h("button", { class: "quiet", onclick: table }, words.asTable),
    ],
  };
}

/** All rides as a table for other programs. */
const table = () =>
  act(async () => {
    const url = URL.createObjectURL(await file("/v1/export?anonymous=true"));
    Object.assign(document.createElement("a"), { href: url, download: "hailmesh.csv" }).click();
    URL.revokeObjectURL(url);
  });
