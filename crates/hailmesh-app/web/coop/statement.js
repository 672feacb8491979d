// A driver's rides of a period, with their receipts, for the tax office or the co-op.
import { act, download } from "../actions.js";
import { now } from "../backend.js";
import { t } from "../say.js";
import { set, state } from "../store.js";
import { h } from "../view.js";

/**
 * @param {Date} day
 * @returns {string} as a field for a date has it
 */
const written = day =>
  [day.getFullYear(), day.getMonth() + 1, day.getDate()].map(part => String(part).padStart(2, "0")).join("-");

export function statementCard() {
  if (!state.coop) return null;
  const today = written(new Date(now()));
  /** @type {(name: string, label: string, value: string) => unknown} */
  const field = (name, label, value) =>
    h("label", null, label, h("input", { name, type: "date", value, min: "2000-01-01", max: today, required: true }));
  return h(
    "form",
    { key: "statement", class: "card", onsubmit: save },
    h("h2", null, t("Statement")),
    h("p", { class: "soft" }, t("Your rides of a period with their signed receipts, for the tax office or the co-op.")),
    h(
      "div",
      { class: "form drive-form coop-period" },
      field("from", t("First day"), `${today.slice(0, -2)}01`),
      field("to", t("Last day"), today),
    ),
    h("button", { disabled: state.busy }, t("Save a statement")),
  );
}

/** @param {SubmitEvent & { target: HTMLFormElement }} event */
async function save(event) {
  event.preventDefault();
  const [first, last] = [...new FormData(event.target).values()];
  const [from, to] = [first, last].map(day => new Date(`${day}T00:00`));
  to.setDate(to.getDate() + 1);
  await act(async () => {
    if (to <= from) return set({ error: t("The last day is before the first.") });
    const period = new URLSearchParams({ from: from.toISOString(), to: to.toISOString() });
    await download(`/v1/statement?${period}`, `statement-${first}-${last}.csv`);
  });
  if (state.error) document.querySelector(".page")?.scrollTo(0, 0);
}
