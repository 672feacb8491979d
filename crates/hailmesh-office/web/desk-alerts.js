// What the desk needs from a clerk: above every tab, in the title of the page, and as a tone.

import { box, button, draw, el } from "./parts.js";
import { t } from "./words.js";

const TONE_S = 0.3;

/** One context serves all tones: Safari starts a context only in a tap. @type {AudioContext | undefined} */
let audio;
/** The offer of sound on the page that is shown. @type {HTMLElement | undefined} */
let soundOffer;

function showSoundState() {
  if (soundOffer) soundOffer.hidden = audio?.state === "running";
}

function allowSound() {
  audio ??= Object.assign(new AudioContext(), { onstatechange: showSoundState });
  audio.resume().then(showSoundState, showSoundState);
}
for (const tap of ["click", "keydown"]) addEventListener(tap, allowSound, { capture: true });

/** @param {() => void} showFirst */
export function deskAlerts(showFirst) {
  const [failure, count] = [el("p", { class: "alert" }), el("p", { class: "wide" })];
  const line = box("warning row", count, button(t("Show booking"), "", showFirst));
  const element = el("div", { class: "stack", role: "alert" }, failure, line);
  let [before, isSilent] = [0, false];
  soundOffer = button(t("Tap for sound"), "", playTone);
  showSoundState();
  return {
    element,
    soundOffer,
    /** The desk's state cannot be read, so no other alert would come. */
    showSilence() {
      document.title = `(!) ${t("The office does not answer")}`;
      if (!isSilent) playTone();
      isSilent = true;
    },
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
      [before, isSilent] = [all, false];
    },
  };
}

function playTone() {
  if (!audio) return;
  const [tone, volume] = [new OscillatorNode(audio, { frequency: 880 }), new GainNode(audio, { gain: 0.2 })];
  tone.connect(volume).connect(audio.destination);
  tone.start();
  tone.stop(audio.currentTime + TONE_S);
}
