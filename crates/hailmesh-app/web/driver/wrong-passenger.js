// The rider has said that it is not in this car, so a stranger is.
import { act } from "../actions.js";
import { refresh } from "../actions/refresh.js";
import { goOffline, goOnline } from "../actions/shift.js";
import { heading } from "../parts.js";
import { t } from "../say.js";
import { assign, state } from "../store.js";
import { h } from "../view.js";
import { around } from "./on-map.js";
import { isOff } from "./tap-guard.js";

/** @returns {import("../screen.js").Screen} */
export function wrongPassengerScreen() {
  const title = t("You have the wrong passenger");
  const confirm = async () => {
    await (state.market?.state === "offline" ? goOffline() : goOnline());
    assign({ notices: state.notices.filter(notice => notice.code !== "wrong_passenger") });
    await refresh();
  };
  return {
    mayBeAboard: true,
    things: around(),
    role: { role: "alertdialog", "aria-label": title },
    sheet: [
      heading("wrong passenger", title),
      h(
        "p",
        null,
        t("The rider who ordered is not in your car, and owes nothing. You get no request until you go on."),
      ),
      h(
        "button",
        { class: "main", disabled: isOff("let out"), onclick: () => act(confirm) },
        t("My car is empty again"),
      ),
    ],
  };
}
