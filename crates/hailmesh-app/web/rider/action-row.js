// The row at the foot of a rider's ride: message, call, share, and the way out.
import { bookingOf } from "../actions/booked-ride.js";
import { liveLink, startSharing } from "../actions/live-link.js";
import { openRidePage } from "../actions/record.js";
import { icon } from "../parts.js";
import { unread, unreadMark } from "../ride/messages.js";
import { phoneOf } from "../ride/phone.js";
import { t } from "../say.js";
import { state } from "../store.js";
import { h } from "../view.js";

/** @import { RideJson } from "../schema.js" */

/** @type {(sign: string, text: unknown, attributes: object) => unknown} */
export const rowButton = (sign, text, attributes) =>
  h("button", { key: sign, ...attributes }, icon(sign), h("span", null, text));

/**
 * @param {RideJson} ride
 * @param {unknown} last the button at its end
 */
export function actionRow(ride, last) {
  const { messages, busy } = state;
  const phone = phoneOf(messages);
  // The desk makes a link for every booked ride, whether or not its rider passes it on.
  const isShared = liveLink(ride) && !bookingOf(ride);
  return h(
    "div",
    { key: "actions", class: "action-row rider-foot" },
    rowButton("message", [t("Message"), " ", unreadMark(messages ? unread(ride, messages) : 0)], {
      onclick: () => openRidePage("messages", ride.ride_id),
    }),
    phone &&
      h(
        "a",
        { class: "button", href: `tel:${phone}`, "aria-label": `${t("Call")} ${phone}` },
        icon("phone"),
        t("Call"),
      ),
    rowButton("share", isShared ? t("Shared live") : t("Share"), {
      "aria-label": !isShared && t("Share my ride"),
      disabled: busy,
      onclick: () => startSharing(ride),
    }),
    last,
  );
}
