// The warnings, the notices and the error, above every screen.
import { isCutOff } from "../actions/connection.js";
import { driverOf } from "../actions/drivers.js";
import { isGoodNews } from "../actions/notice-causes.js";
import { lossBefore, shownNotices } from "../actions/notices.js";
import { checkoutRide } from "../actions/checkout.js";
import { doubtOf } from "../actions/which-car.js";
import { explained, fromNode } from "../from-node.js";
import { withCommands, withPlates } from "../marks.js";
import { isOpen, isUnderWay } from "../ride-states.js";
import { passengerName } from "../ride/parties.js";
import { refundRow, unsettledRow } from "../ride/settlement.js";
import { t } from "../say.js";
import { isDriver, set, state } from "../store.js";
import { h } from "../view.js";

/**
 * @param {import("../from-node.js").Said} said
 * @param {Record<string, string>} props
 */
function paragraph(said, props) {
  const { text, english } = explained(said);
  const { plate, earlier_plate: earlier } = typeof said === "object" && "args" in said ? said.args : {};
  return h(
    "p",
    props,
    plate ? withPlates(text, plate, earlier) : withCommands(text),
    english && h("small", { class: "english", lang: "en", dir: "ltr" }, withCommands(english)),
  );
}

/**
 * What is wrong now, and what follows from it.
 * @returns {string[][]}
 */
function warnings() {
  const { ride, details } = state;
  const isAboard = ride?.state === "in_progress";
  // A rider who may sit in the silent car must not be advised to cancel.
  const isAskedAboutCar = ride && doubtOf(ride);
  const found = [];
  if (isCutOff()) found.push([t("You are offline."), t("Check your internet. The app goes on as soon as it is back.")]);
  else if (isUnderWay(ride) && details?.out_of_reach && !(isAboard && isDriver()) && !isAskedAboutCar) {
    found.push([
      isDriver()
        ? t("The rider has been out of reach for a while.")
        : t("The driver has been out of reach for a while."),
      isAboard ? "" : t("You can cancel without blame."),
    ]);
  }
  if (isUnderWay(ride) && driverOf(ride)?.revoked) {
    const advice = isAboard ? t("You can ask to get out where it is safe.") : t("Do not get in. Cancelling is free.");
    found.push([t("Your driver is no longer a member."), advice]);
  }
  // The home screen says it itself, but another request may take its place at once.
  if (ride && isOpen(ride) && lossBefore(ride)) found.push([lossBefore(ride), t("This is another ride.")]);
  return found;
}

/** @param {import("../schema.js").Message} notice */
function worded(notice) {
  if (notice.code !== "extra_unsigned") return notice;
  // The next rider's fare may be on the screen by now.
  const rides = [state.ride, state.waitingBill, ...state.unpaid.map(one => one.ride)];
  const ride = rides.find(one => one?.name === notice.args.ride);
  return `${ride ? passengerName(ride) : t("An earlier ride")}: ${fromNode(notice)}`;
}

/** A driver is not called away from a ride or a request, and nobody from a page about one ride. */
function unsettled() {
  if (!["", "history"].includes(state.page) || (isDriver() && isOpen(state.ride))) return null;
  const shown = isDriver() ? checkoutRide()?.ride : state.ride;
  return unsettledRow(state.page ? undefined : shown?.ride_id);
}

/** @type {(look: string, notices: import("../schema.js").Message[]) => unknown} */
const noticeBox = (look, notices) =>
  notices.length > 0 &&
  h(
    "div",
    { key: look, class: `${look} row ends`, role: "status", "aria-label": t("Hailmesh has news for you") },
    h(
      "div",
      null,
      notices.map(notice => paragraph(worded(notice), { class: "said" })),
    ),
    h(
      "button",
      { class: "chip", onclick: () => set({ notices: state.notices.filter(one => !notices.includes(one)) }) },
      t("Close"),
    ),
  );

export const news = () =>
  h(
    "div",
    { key: "alerts", class: "alerts" },
    warnings().map(([what, next]) => h("p", { key: what, class: "notices", role: "status" }, what, " ", next)),
    noticeBox(
      "notices",
      shownNotices().filter(notice => !isGoodNews(notice)),
    ),
    unsettled(),
    !state.page && !state.ride && refundRow(),
    state.error && paragraph(state.error, { class: "alert", role: "alert" }),
    noticeBox("notices good", shownNotices().filter(isGoodNews)),
  );
