// One booking as a member sees it: before a promise, and after.
import { act } from "../actions.js";
import { prepareAlerts } from "../actions/alerts.js";
import { setPromise } from "../actions/bookings.js";
import { isUnsettled, markBooking, marksOf } from "../actions/desk.js";
import { callCoop } from "../coop/pieces.js";
import { isOff } from "../driver/tap-guard.js";
import { heading } from "../parts.js";
import { priceRow } from "../rider/pieces.js";
import { priceFigure } from "../ride/price.js";
import { fromNode, t } from "../say.js";
import { leavePage } from "../shell/bar.js";
import { desk } from "../store.js";
import { h } from "../view.js";
import { bookingLines, keptFreeNote, promiseStanding } from "./board.js";
import { confirmation, noBooking, openStep, openedAmong, pickupTime, reminderNote, silentNote } from "./pieces.js";

/** @import { OpenBookingJson, PromiseJson } from "../schema.js" */
/** @import { Screen } from "../screen.js" */

/** About the sizes of the cells that the desk tells of the pickup and the destination. */
const [PICKUP_RADIUS_M, DROP_RADIUS_M] = [500, 1_300];

/** @returns {Screen} */
export function promiseScreen() {
  const [own, open] = [openedAmong(desk.promises), openedAmong(desk.board?.items ?? [])];
  const isHeld = own && isUnsettled(own);
  const booking = isHeld ? own : (open ?? own);
  if (!booking) return noBooking();
  const { booking_id: id, from, to } = booking;
  if (own && !isHeld && !document.hidden && !marksOf(id).isSeen) markBooking(id, { isSeen: true });
  const [title, meaning] = own ? promiseStanding(own) : [t("Open booking")];
  const [districts, size] = bookingLines(booking);
  const overview = () => [
    heading(
      `promise ${own?.state}`,
      h("span", { class: "lead" }, t("Booked for {time}", { time: pickupTime(booking.pickup_at) }), " "),
      title,
    ),
    priceRow(districts, size, priceFigure(booking)),
    h(
      "div",
      { class: "stack" },
      meaning && h("p", { class: "caution" }, meaning),
      isHeld ? held(own) : open && offer(open),
    ),
  ];
  return {
    bar: leavePage(),
    things: {
      areas: [
        { ...from, metres: PICKUP_RADIUS_M },
        { ...to, metres: DROP_RADIUS_M },
      ],
      line: [from, to],
    },
    scene: `promise ${id}`,
    points: [from, to],
    sheet: isHeld && history.state.step ? withdrawing(id) : overview(),
  };
}

/** @param {OpenBookingJson} booking */
function offer({ booking_id: id, obstacle }) {
  if (obstacle) return h("p", { class: "caution" }, fromNode(obstacle));
  const onclick = () => {
    prepareAlerts();
    act(() => setPromise(id, true));
  };
  return [
    h("p", null, t("The first driver who promises gets it. The address comes with the ride, shortly before the time.")),
    keptFreeNote(),
    h("button", { class: "main", disabled: isOff(`promise ${id}`), onclick }, t("Promise this ride")),
  ];
}

/** @param {PromiseJson} promise */
function held({ state: stage }) {
  if (stage === "withdrawing") return callCoop();
  return [
    stage === "promised" && [
      desk.isSilent && silentNote(),
      h("p", null, t("The ride then comes to this app. If you do not answer, another car is sought.")),
    ],
    keptFreeNote(),
    reminderNote(!desk.isSilent),
    h("button", { class: "stop", onclick: () => openStep("cancel") }, t("Withdraw my promise")),
  ];
}

/** @param {string} id */
const withdrawing = id =>
  confirmation(
    [
      t("Withdraw your promise?"),
      t("The rider is told, and another driver is sought."),
      t("Yes, withdraw"),
      t("Keep the promise"),
    ],
    () => setPromise(id, false),
  );
