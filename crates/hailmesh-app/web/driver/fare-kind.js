// A driver's choice between a fixed price and the taximeter.
import { act } from "../actions.js";
import { savePreferences } from "../actions/preferences.js";
import { refresh } from "../actions/refresh.js";
import { card } from "../parts.js";
import { t } from "../say.js";
import { state } from "../store.js";
import { h } from "../view.js";

export function fareKindCard() {
  const { hasTaximeter, preferences } = state;
  const isPrescribed = hasTaximeter && !preferences.taximeter && Boolean(state.coop);
  /** @type {(taximeter: boolean, name: string) => unknown} */
  const kind = (taximeter, name) => {
    const onchange = () => act(() => savePreferences({ taximeter }).then(refresh));
    const checked = hasTaximeter === taximeter;
    const radio = h("input", { type: "radio", name: "fare kind", checked, disabled: isPrescribed, onchange });
    return h("label", null, radio, h("b", null, name));
  };
  const title = t("How you charge");
  const effect = hasTaximeter
    ? t("Riders see an estimate from your prices, and pay what your taximeter shows.")
    : t("Riders pay the price that they see before the ride.");
  return card(
    title,
    h(
      "fieldset",
      { class: "choice drive-kinds", "aria-label": title },
      kind(false, t("Fixed price")),
      kind(true, t("Taximeter")),
    ),
    h("p", { class: "soft", role: "status" }, isPrescribed && `${t("Your co-op prescribes the taximeter.")} `, effect),
  );
}
