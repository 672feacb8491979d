// The node looks for a driver; the rider is not bound yet.
import { money } from "../money.js";
import { heading } from "../parts.js";
import { t } from "../say.js";
import { h } from "../view.js";
import { cancel } from "./cancel.js";
import { around, known, labelsOf, trip } from "./trip.js";

/**
 * @param {import("./trip.js").Ride} ride
 * @returns {import("../screen.js").Screen}
 */
export function askingScreen(ride) {
  const isLeft = ride.history.some(one => one.state === "firm");
  const isAsking = ride.asked > 0 && !isLeft;
  const { drop } = labelsOf(ride);
  const wish = [
    drop && t("To {name}", { name: drop }),
    trip.limit && t("at most {price}", { price: money(trip.limit) }),
  ];
  const note = isAsking
    ? t("A driver has some seconds to answer, then the next one is asked. You are not bound yet.")
    : t("No car fits yet. The app goes on looking, and you are not bound.");
  return {
    things: around(),
    sheet: [
      heading("asking", isAsking ? t("Asking the driver…") : t("Looking for cars…")),
      h("p", null, wish.filter(Boolean).join(" · ")),
      isLeft && h("p", { class: "caution" }, t("Your car does not come. The app looks for another one.")),
      h("p", { class: "soft", role: "status" }, note),
      h("button", { disabled: known().busy, onclick: () => cancel(ride) }, t("Stop asking")),
    ],
  };
}
