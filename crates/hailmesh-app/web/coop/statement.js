// A driver's rides of a period, with their receipts, for the tax office or the co-op.
import { file } from "../api.js";
import { now } from "../backend.js";
import { act, set, state } from "../main.js";
import { t } from "../say.js";
import { h } from "../view.js";
import { coop } from "./known.js";

/** A browser may read a file that it saves some time after the tap, ms. */
const SAVING = 60_000;

/**
 * @param {Date} day
 * @returns {string} as a field for a date has it
 */
const written = day =>
  [day.getFullYear(), day.getMonth() + 1, day.getDate()].map(part => String(part).padStart(2, "0")).join("-");

export function statementCard() {
  if (!coop()) return null;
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
    const href = URL.createObjectURL(await file(`/v1/statement?${period}`));
    Object.assign(document.createElement("a"), { href, download: `statement-${first}-${last}.csv` }).click();
    setTimeout(() => URL.revokeObjectURL(href), SAVING);
  });
  if (state.error) document.querySelector(".page")?.scrollTo(0, 0);
}
