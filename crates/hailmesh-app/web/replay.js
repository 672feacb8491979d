// A simulated city: the same hour under each policy, side by side on one clock.
import { TownMap, streets } from "./map.js";
import { countdown, t, way } from "./say.js";
import { draw, h } from "./view.js";

/** Seconds of the city in a second. */
const SPEEDS = [10, 30, 100];
const FEW = 10;

const found = await fetch("/replay.json").then(answer => answer.json()).catch(() => null);
const state = { at: 0, speed: 1, plays: true };
const points = found?.points.map(([lat, lon]) => ({ lat: lat / 1e5, lon: lon / 1e5 })) ?? [];

/** A way with the length of each piece, so that a car moves along it evenly. */
function measured(line) {
  const pieces = [];
  let long = 0;
  for (let at = 1; at < line.length; at++) {
    const [a, b] = [points[line[at - 1]], points[line[at]]];
    const [north, east] = [b.lat - a.lat, (b.lon - a.lon) * Math.cos((a.lat * Math.PI) / 180)];
    const piece = Math.hypot(north, east);
    if (piece) pieces.push({ a, b, from: long, piece, turn: Math.atan2(-north, east) });
    long += piece;
  }
  return { pieces, long, metres: long * 111_195, end: points[line.at(-1)] };
}

/** Where a way leads to after a part of it, 0 to 1. */
function along({ pieces, long, end }, part) {
  const gone = part * long;
  const piece = pieces.find(one => one.from + one.piece > gone);
  if (!piece) return { ...end, turn: pieces.at(-1)?.turn };
  const share = (gone - piece.from) / piece.piece;
  const between = key => piece.a[key] + (piece.b[key] - piece.a[key]) * share;
  return { lat: between("lat"), lon: between("lon"), turn: piece.turn };
}

/** Each car has a list of drives in order; `at` is the one that it was last seen on. */
const runs = (found?.runs ?? []).map(run => {
  const cars = run.cars.map(at => ({ drives: [], at: -1, home: points[at] }));
  for (const ride of run.rides) {
    if (ride.car == null) continue;
    ride.there = measured(ride.there);
    const { drives } = cars[ride.car];
    drives.push({ from: ride.set_out, to: ride.picked_up, way: ride.there, busy: false });
    drives.push({ from: ride.left, to: ride.dropped, way: measured(ride.on), busy: true });
  }
  for (const { drives } of cars) drives.sort((a, b) => a.from - b.from);
  return { ...run, cars, name: run.policy.startsWith("p2p") ? t("No one in the middle") : t("Dispatcher: {name}", { name: run.policy }) };
});

function where(car, at) {
  const { drives } = car;
  if (drives[car.at]?.from > at) car.at = -1;
  while (drives[car.at + 1]?.from <= at) car.at++;
  const drive = drives[car.at];
  if (!drive) return { ...car.home, busy: false };
  const part = Math.min(1, (at - drive.from) / (drive.to - drive.from || 1));
  // The rider gets in.
  const isOn = drive.busy ? part < 1 : part === 1;
  return { ...along(drive.way, part), busy: isOn };
}

const waits = (ride, at) => ride.asked <= at && at < (ride.picked_up ?? ride.asked + found.patience);

/** What came of the requests until now. */
function figures(run, at) {
  const asked = run.rides.filter(ride => ride.asked <= at);
  const served = asked.filter(ride => ride.picked_up <= at);
  const lost = asked.filter(ride => ride.car == null && ride.asked + found.patience <= at).length;
  const mean = of => served.reduce((sum, ride) => sum + of(ride), 0) / served.length;
  const over = served.length + lost;
  return {
    // The first riders tell nothing of a policy.
    wait: over > FEW ? mean(ride => ride.picked_up - ride.asked) : null,
    served: over > FEW ? (100 * served.length) / over : null,
    pickup: over > FEW ? mean(ride => ride.there.metres) : null,
    waiting: asked.length - over,
  };
}

/** The lines of the table: name, figure as text, and difference of two figures. */
const LINES = [
  ["wait", n => countdown(n * 1000), (a, b) => `${signed((100 * (a - b)) / b, 0)} %`],
  ["served", n => `${n.toFixed(1)} %`, (a, b) => signed(a - b, 1)],
  ["pickup", way, (a, b) => `${signed((100 * (a - b)) / b, 0)} %`],
  ["waiting", n => n, (a, b) => signed(a - b, 0)],
];

function signed(n, digits) {
  const text = Math.abs(n).toFixed(digits);
  return Number(text) === 0 ? text : `${n < 0 ? "−" : "+"}${text}`;
}

function table() {
  const all = runs.map(run => figures(run, state.at));
  const isPair = all.length === 2;
  const names = { wait: t("Wait for the car, mean"), served: t("Riders with a car"), pickup: t("Way to the rider, mean"), waiting: t("Riders waiting now") };
  return h(
    "table",
    { class: "figures" },
    h("thead", null, h("tr", null, h("th", null, t("Until now")), runs.map(run => h("th", null, run.name)), isPair && h("th", { class: "differs" }, t("Difference")))),
    h(
      "tbody",
      null,
      LINES.map(([key, text, differs]) =>
        h("tr", null, h("td", null, names[key]), all.map(one => h("td", null, one[key] == null || Number.isNaN(one[key]) ? "–" : text(one[key]))), isPair && h("td", { class: "differs" }, all.every(one => one[key] > 0) ? differs(all[0][key], all[1][key]) : "–")),
      ),
    ),
  );
}

function screen() {
  const { at, speed, plays } = state;
  const { fleet, seed } = runs[0];
  const jump = event => {
    state.at = Number(event.target.value);
    show();
  };
  return h(
    "main",
    { class: "city" },
    h("header", { class: "row ends wrap" }, h("h1", null, t("{name}, {cars} cars", { name: found.name, cars: fleet })), h("small", null, t("Green cars have a rider, dark dots are people who wait. Both sides begin alike (seed {seed}).", { seed: String(seed) }))),
    h("div", { class: "stage" }, runs.map((run, n) => h("figure", { key: run.policy }, h("figcaption", null, run.name), h("canvas", { id: `map${n}`, tabindex: "0", role: "img", "aria-label": `${t("Map")}: ${run.name}` })))),
    h(
      "div",
      { class: "card row wrap" },
      h("button", { onclick: () => { Object.assign(state, { plays: !plays, at: at === found.end ? 0 : at }); show(); } }, plays ? t("Pause") : t("Play")),
      h("input", { class: "wide", type: "range", min: "0", max: String(Math.ceil(found.end)), step: "1", value: String(Math.round(at)), "aria-label": t("Time"), "aria-valuetext": countdown(at * 1000), oninput: jump }),
      h("output", null, countdown(at * 1000)),
      h("button", { "aria-label": t("Speed"), onclick: () => { state.speed = (speed + 1) % SPEEDS.length; show(); } }, `${SPEEDS[speed]} ×`),
    ),
    h("div", { class: "card" }, table()),
  );
}

const show = () => draw(document.body, screen());

if (!runs.length) {
  draw(document.body, h("main", { class: "sheet" }, h("h1", null, t("This folder has no run to play"))));
} else {
  document.title = `Hailmesh: ${found.name}`;
  show();
  const lines = found.streets.map(ends => ends.map(at => points[at]));
  const ground = streets(lines.length ? lines : [[points[0], points[0]]]);
  const maps = runs.map((_, n) => new TownMap(document.getElementById(`map${n}`)));
  for (const map of maps) {
    map.streets = ground;
    map.twins = maps.filter(other => other !== map);
    map.show(lines.length ? lines.flat() : points);
  }
  let before = performance.now();
  let told = 0;
  const frame = now => {
    if (state.plays) state.at = Math.min(found.end, state.at + ((now - before) / 1000) * SPEEDS[state.speed]);
    if (state.plays && state.at === found.end) state.plays = false;
    before = now;
    runs.forEach((run, n) => {
      const waiting = run.rides.filter(ride => waits(ride, state.at)).map(ride => ({ ...points[ride.at], small: true }));
      maps[n].things = { cars: run.cars.map(car => where(car, state.at)), pins: waiting, areas: [], line: [] };
      maps[n].draw();
    });
    // Figures that change with each frame cannot be read.
    if (now - told > 250) {
      told = now;
      show();
    }
    requestAnimationFrame(frame);
  };
  requestAnimationFrame(frame);
}
