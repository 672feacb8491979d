// When a ride is wanted, by the clocks of the town; what it costs, and who reads it.
import { act } from "../actions.js";
import { prepareAlerts } from "../actions/alerts.js";
import { book, deskTerms } from "../actions/bookings.js";
import { quote, requote } from "../actions/quotes.js";
import { now } from "../backend.js";
import { callCoop } from "../coop/pieces.js";
import { translate } from "../language.js";
import { checkNumber, contactFields, coopPrice, textField } from "../rider/pieces.js";
import { t, townTime } from "../say.js";
import { erasureWarning } from "../shell/storage.js";
import { desk, setTrip, state, trip } from "../store.js";
import { instantsOf, wallTime } from "../town-time.js";
import { h } from "../view.js";

/** @import { DeskJson } from "../schema.js" */

const MINUTE_MS = 60_000;
/** The form begins with the next full quarter of an hour after this time. */
const [USUAL_LEAD_TIME_MS, QUARTER_MS] = [75 * MINUTE_MS, 15 * MINUTE_MS];

/** What booking ahead lacks here; nothing if the desk takes bookings. */
export function deskObstacle() {
  const { known, problem } = deskTerms();
  if (known?.time_zone === desk.timeZone && known) return null;
  const why = known ? t("This browser does not know the town's time zone. Update it.") : problem;
  return [h("p", { class: why && "caution", role: "status" }, why || t("Loading…")), why && callCoop()];
}

export function bookingForm() {
  const [{ known: terms }, obstacle] = [deskTerms(), deskObstacle()];
  if (obstacle || !terms) return obstacle;
  const inTown = (/** @type {number} */ at) => wallTime(at, terms.time_zone).split("T");
  const [day, time] = inTown(Math.ceil((now() + USUAL_LEAD_TIME_MS) / QUARTER_MS) * QUARTER_MS);
  if (!trip.when) queueMicrotask(quote);
  const when = (trip.when ??= { day, time });
  const instants = instantsOf(`${when.day}T${when.time}`, terms.time_zone);
  const at = instants.length > 1 ? instants.find(one => one === when.chosen) : instants.at(0);
  const fault = when.day && when.time ? faultOf(instants, at, terms) : t("Choose a date and a time.");
  const price = trip.quotes?.coop_fare;
  const days = { type: "date", min: inTown(now())[0], max: inTown(now() + terms.lead_max_ms)[0] };
  const onclick = () => {
    if (!at || !checkNumber(trip.passenger ?? trip.booker)) return;
    prepareAlerts();
    act(() => book(at));
  };
  const readers = { coop: state.coop?.name ?? "", days: terms.retention_days };
  return [
    h(
      "div",
      { class: "form even" },
      textField(t("Date"), when.day, day => requote({ when: { ...when, day } }), days),
      textField(t("Time"), when.time, time => requote({ when: { ...when, time } }), { type: "time" }),
    ),
    h(
      "div",
      { class: "lines" },
      fault && h("p", { class: "caution", role: "status" }, fault),
      instants.length > 1 && whichOf(instants, at, chosen => setTrip({ when: { ...when, chosen } })),
      at &&
        wallTime(at) !== wallTime(at, terms.time_zone) &&
        h("small", null, t("By the town's clocks, which show {time} now.", { time: townTime(now(), terms.time_zone) })),
      at && !fault && erasureWarning(at),
      !trip.passenger &&
        contactFields([t("Your name"), t("Your phone number")], trip.booker ?? state.me, booker => setTrip({ booker })),
    ),
    price ? coopPrice(price) : h("p", { class: "soft" }, t("Loading…")),
    h("small", null, t("{coop} reads this booking, and erases it {days} days after the ride.", readers)),
    h("button", { class: "main", disabled: state.busy || Boolean(fault) || !price, onclick }, t("Book this ride")),
  ];
}

/** @type {(instants: number[], at: number | undefined, terms: DeskJson) => string} */
function faultOf(instants, at, { lead_min_ms: least, lead_max_ms: most }) {
  if (!instants.length) return t("The clocks skip this time. Choose another.");
  if (at === undefined) return t("The clocks go back, so this time comes twice. Choose which.");
  if (at + MINUTE_MS <= now() + least) return translate("booking_too_soon");
  return at > now() + most ? translate("booking_too_far_ahead") : "";
}

/** @type {(instants: number[], chosen: number | undefined, choose: (at: number) => void) => unknown} */
const whichOf = (instants, chosen, choose) =>
  h(
    "fieldset",
    { class: "choice short", "aria-label": t("Time") },
    instants.map((at, isSecond) =>
      h(
        "label",
        null,
        h("input", { type: "radio", name: "instant", checked: at === chosen, onchange: () => choose(at) }),
        isSecond ? t("After the clocks go back") : t("Before the clocks go back"),
      ),
    ),
  );
