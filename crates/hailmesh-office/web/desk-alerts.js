// What the desk needs from a clerk: above every tab, in the title of the page, and as a tone.

import { box, button, draw, el } from "./parts.js";
import { t } from "./words.js";

const TONE_S = 0.3;

/** @param {() => void} showFirst */
export function deskAlerts(showFirst) {
  const [failure, count] = [el("p", { class: "alert" }), el("p", { class: "wide" })];
  const line = box("warning row", count, button(t("Show booking"), "", showFirst));
  const element = el("div", { class: "stack", role: "alert" }, failure, line);
  let before = 0;
  return {
    element,
    /** @param {import("./desk-api.js").DeskSummary} summary */
    show({ waiting, problem }) {
      const all = waiting + (problem ? 1 : 0);
      draw(failure, problem, () => [
        problem && t("The desk does not work, so booked rides may get no car. Cause: {why}", { why: problem }),
      ]);
      draw(count, waiting, () => [
        t("{n, plural, one {# booking needs} other {# bookings need}} a clerk.", { n: waiting }),
      ]);
      [line.hidden, element.hidden] = [waiting === 0, all === 0];
      document.title = all ? `(${all}) ${t("Staff")}` : t("Staff");
      if (all > before) playTone();
      before = all;
    },
  };
}

/** A browser stays silent until its user has pressed something on the page. */
function playTone() {
  const audio = new AudioContext();
  const [tone, volume] = [new OscillatorNode(audio, { frequency: 880 }), new GainNode(audio, { gain: 0.2 })];
  tone.connect(volume).connect(audio.destination);
  tone.start();
  tone.stop(TONE_S);
  setTimeout(() => audio.close(), 2_000);
}
