// What a member has promised, and the bookings that are open.
import { isUnsettled, marksOf, readBoard } from "../actions/desk.js";
import { districtOrStreetAt } from "../actions/town.js";
import { now } from "../backend.js";
import { metres } from "../distance.js";
import { translate } from "../language.js";
import { heading } from "../parts.js";
import { stopCount } from "../ride/stops.js";
import { priceFigure } from "../ride/price.js";
import { fromNode, span, t, townTime, way } from "../say.js";
import { toStart } from "../shell/bar.js";
import { desk, redraw, state } from "../store.js";
import { h } from "../view.js";
import { bookingCard, bookingRow } from "./pieces.js";

/** @import { OpenBookingJson, PromiseJson, WaypointJson } from "../schema.js" */
/** @import { Screen } from "../screen.js" */

/** From so long before the time to be online, a driver reads why requests may stay away. */
const EXPLANATION_LEAD_TIME_MS = 3_600_000;

/**
 * @param {PromiseJson} promise
 * @returns {string[]} a title, and what it means
 */
export function promiseStanding({ state: stage, online_by: by }) {
  const unconfirmed = t("The co-op has not confirmed it. Keep this page open, or telephone.");
  return (
    /** @type {Partial<Record<typeof stage, string[]>>} */ ({
      pending: [t("Not confirmed yet"), unconfirmed],
      promised: [t("Promised: be online by {time}", { time: townTime(Date.parse(by), desk.timeZone) })],
      withdrawing: [t("Not withdrawn yet"), unconfirmed],
      unknown: [t("Not confirmed yet"), translate("promise_unknown")],
      kept: [t("Promise kept")],
      withdrawn: [t("Withdrawn")],
      cancelled: [t("Cancelled"), translate("promise_cancelled")],
    })[stage] ?? [t("Not your ride"), translate(`promise_${stage}`)]
  );
}

/**
 * Where a booking goes, as far as the map names its areas.
 * @param {WaypointJson} from
 * @param {WaypointJson} to
 */
function areaNames(from, to) {
  const [start, end] = [from, to].map(area => area.label || districtOrStreetAt(area));
  if (start && end) return t("From {from} to {to}", { from: near(start), to: near(end) });
  const pickup = start
    ? t("Pickup near {name}", { name: start })
    : state.from && t("Pickup about {way} from you", { way: way(metres(state.from, from)) });
  return [pickup, end && t("Destination near {name}", { name: end })].filter(Boolean).join(" · ");
}

/** @param {string} name */
const near = name => t("near {name}", { name });

/** @param {OpenBookingJson} booking */
export const bookingLines = ({ from, to, stops, seats, dist_m: dist, period, ride_time_ms: time }) => [
  areaNames(from, to),
  [
    t("{way} · about {time}", { way: way(dist), time: span(time) }),
    stops > 0 && stopCount(stops),
    seats > 1 && t("{n, plural, one {# person} other {# people}}", { n: seats }),
    period,
  ]
    .filter(Boolean)
    .join(" · "),
];

/** @param {PromiseJson} promise */
const isLost = promise => !isUnsettled(promise) && !["kept", "withdrawn"].includes(promise.state);

/** @param {PromiseJson} promise */
const promiseRow = promise =>
  bookingRow(promise, {
    lines: bookingLines(promise).filter(Boolean).slice(0, 1),
    status: promiseStanding(promise)[0],
    isWarning: !["promised", "kept", "withdrawn"].includes(promise.state),
    price: priceFigure(promise),
  });

/** @param {OpenBookingJson} booking */
const openRow = booking =>
  bookingRow(booking, {
    lines: [...bookingLines(booking), fromNode(booking.obstacle)],
    price: priceFigure(booking),
  });

const unsettled = () =>
  desk.promises.filter(isUnsettled).sort((a, b) => Date.parse(a.pickup_at) - Date.parse(b.pickup_at));

export const keptFreeNote = () => h("small", null, t("You get no requests that would make you late for it."));

/** The next one, and each that was lost until its driver has opened it. */
export function nextPromises() {
  const next = unsettled().find(one => one.state !== "withdrawing");
  const isNews = (/** @type {PromiseJson} */ one) =>
    one.state === "withdrawing" || (isLost(one) && !marksOf(one.booking_id).isSeen);
  const shown = [...desk.promises.filter(isNews), ...(next ? [next] : [])];
  const leftMs = next ? Date.parse(next.online_by) - now() : Infinity;
  return [
    shown.length > 0 && h("ul", { class: "list upcoming", "aria-label": t("My promises") }, shown.map(promiseRow)),
    state.market?.state === "offline"
      ? leftMs <= 0 &&
        !state.notices.some(notice => notice.code === "promise_due") &&
        h("p", { class: "drive-warning", role: "status" }, translate("promise_due"))
      : leftMs < EXPLANATION_LEAD_TIME_MS && keptFreeNote(),
  ];
}

/** @param {number[]} skips */
function turnTo(skips) {
  Object.assign(desk, { skips, board: null });
  readBoard();
  redraw();
}

/** @returns {Screen} */
export function boardScreen() {
  const [{ board, problem, skips }, own] = [desk, unsettled()];
  const open = board?.items.filter(one => !own.some(promise => promise.booking_id === one.booking_id)) ?? [];
  const later = () => turnTo([...skips, (skips.at(-1) ?? 0) + (board?.items.length ?? 0)]);
  return {
    bar: toStart(),
    page: [
      heading("bookings", t("Bookings")),
      problem && h("p", { class: "caution", role: "status" }, problem),
      bookingCard(t("My promises"), own.map(promiseRow)),
      bookingCard(t("Open bookings"), open.map(openRow)),
      !open.length &&
        !problem &&
        h("p", { class: "soft", role: "status" }, board ? t("No booking is open now.") : t("Loading…")),
      h(
        "div",
        { class: "buttons" },
        skips.length > 0 && h("button", { onclick: () => turnTo(skips.slice(0, -1)) }, t("Earlier")),
        board?.has_more && h("button", { onclick: later }, t("Later")),
      ),
      bookingCard(t("Ended"), desk.promises.filter(one => !isUnsettled(one)).map(promiseRow)),
    ],
  };
}
