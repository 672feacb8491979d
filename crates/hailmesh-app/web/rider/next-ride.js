// A rider's consent to a next ride. The app asks until it has an answer, and no answer means no.
import { act } from "../actions.js";
import { savePreferences } from "../actions/preferences.js";
import { preferenceSwitch } from "../ride/preference-switch.js";
import { t } from "../say.js";
import { state, trip } from "../store.js";
import { h } from "../view.js";

const consequences = () =>
  h(
    "small",
    null,
    t(
      "You still ride alone. Up to 10 minutes before you arrive, anyone can then see that a car gets free within about 200 m of your destination, and when. Its next rider sees the plate.",
    ),
  );

/** Among the options of a ride. */
export const nextRideSwitch = () => [
  preferenceSwitch(t("My driver may offer a next ride"), "next_ride"),
  consequences(),
];

/** Below the price, unless the switch is shown. */
export function nextRideQuestion() {
  if (state.preferences.next_ride !== null || trip.showsOptions) return null;
  const question = t("May your driver line up a next ride?");
  /** @type {(text: string, isAllowed: boolean) => unknown} */
  const answer = (text, isAllowed) =>
    h("button", { disabled: state.busy, onclick: () => act(() => savePreferences({ next_ride: isAllowed })) }, text);
  return h(
    "div",
    { key: "next ride", class: "lines", role: "group", "aria-label": question },
    h("b", null, question),
    consequences(),
    h("div", { class: "pair" }, answer(t("Do not allow"), false), answer(t("Allow this"), true)),
  );
}
