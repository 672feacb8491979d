// When a caller wants the car: now, or at a time of the town's clocks.

import { box, draw, el, field } from "./parts.js";
import { DAY_MS, instantsOf, now, readTimeOfDay, townTime, wallClock } from "./town-time.js";
import { t } from "./words.js";

const DAYS_AHEAD_MAX = 30;

const today = () => Math.floor(wallClock(now()) / DAY_MS) * DAY_MS;

export function timeField() {
  const input = el("input", { placeholder: t("Now"), autocomplete: "off", maxlength: "10" });
  const [day, repeat] = [el("select", {}, el("option", { value: "" }, t("Within 24 h"))), el("select")];
  const repeatField = field(t("The clocks go back, so this time comes twice."), repeat);
  const element = box("stack", box("pair", field(t("Time"), input), field(t("Day"), day)), repeatField);
  repeatField.hidden = true;
  for (let ahead = 0; ahead <= DAYS_AHEAD_MAX; ahead++) {
    const start = today() + ahead * DAY_MS;
    day.append(
      el("option", { value: String(start) }, townTime(start, { timeZone: "UTC", hour: undefined, minute: undefined })),
    );
  }

  /** None if the text is no time. */
  function instants() {
    const time = readTimeOfDay(input.value.trim());
    if (time === undefined) return undefined;
    const next = today() + (today() + time > wallClock(now()) ? 0 : DAY_MS);
    return instantsOf((Number(day.value) || next) + time);
  }

  element.addEventListener("input", () => {
    const all = instants() ?? [];
    repeatField.hidden = all.length < 2;
    draw(repeat, all, () => [
      el("option", { value: "" }),
      el("option", { value: "0" }, t("Before the change")),
      el("option", { value: "1" }, t("After the change")),
    ]);
  });

  return {
    element,
    input,
    /** The pickup, or null for now. @throws {Error} */
    read() {
      if (!input.value.trim() && !day.value) return null;
      const all = instants();
      if (!all) throw new Error(t("Type a time such as 5:30 or 1730."));
      if (all.length === 0) throw new Error(t("The clocks go forward that day, and skip this time."));
      if (all.length > 1 && !repeat.value) throw new Error(t("The clocks go back, so this time comes twice."));
      return all[Number(repeat.value)];
    },
  };
}
