// When a caller wants the car: now, or at a time that the desk reads.

import { ask } from "./api.js";
import { box, draw, el, field } from "./parts.js";
import { DAY_MS, DAYS_AHEAD_MAX, now, wallClock, wallDay } from "./town-time.js";
import { t } from "./words.js";

/** The date and the time of day. @param {number} wall */
const written = wall => new Date(wall).toISOString().slice(0, 16).split("T");

/** @param {number | null} [booked] The pickup that the field begins with. */
export function timeField(booked) {
  const input = el("input", { placeholder: t("Now, 5:30 or +20"), autocomplete: "off", maxlength: "40" });
  const [day, repeat] = [el("select", {}, el("option", { value: "" }, t("Within 24 h"))), el("select")];
  const repeatField = field(t("The clocks go back, so this time comes twice."), repeat);
  const element = box("stack", box("pair", field(t("Time"), input), field(t("Day"), day)), repeatField);
  repeatField.hidden = true;
  for (let ahead = 0; ahead <= DAYS_AHEAD_MAX; ahead++) {
    const wall = wallClock(now()) + ahead * DAY_MS;
    day.append(el("option", { value: written(wall)[0] }, wallDay(wall)));
  }
  if (booked) [day.value, input.value] = written(wallClock(booked));
  const isDelay = () => input.value.trim().startsWith("+");
  const text = () => `${isDelay() ? "" : day.value} ${input.value}`.trim();
  /** Whether the chosen day is today, or that of an instant. @param {number} at */
  const fitsDay = at => ["", written(wallClock(now()))[0], written(wallClock(at))[0]].includes(day.value);
  const first = text();

  return {
    element,
    input,
    text: () => `${text()} ${repeat.value}`,
    /** The pickup, or null for now. @returns {Promise<number | null>} @throws {Error} */
    async read() {
      const typed = text();
      if (typed === first || !typed) return (typed && booked) || null;
      const { instants } = await (await ask("POST", ["desk", "time"], { text: typed })).json();
      if (typed === text()) {
        repeatField.hidden = instants.length < 2;
        draw(repeat, instants, () => [
          el("option", { value: "" }),
          el("option", { value: "0" }, t("Before the change")),
          el("option", { value: "1" }, t("After the change")),
        ]);
      }
      if (instants.length === 0) throw new Error(t("The clocks go forward that day, and skip this time."));
      if (instants.length > 1 && !repeat.value) throw new Error(t("The clocks go back, so this time comes twice."));
      if (isDelay() && !fitsDay(instants[0]))
        throw new Error(t("Minutes count from now. For another day, type a time such as 5:30."));
      return instants[Number(repeat.value)];
    },
  };
}
