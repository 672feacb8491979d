// Speaks with a voice of this device. One that runs on a server would tell it the route, and is never used.
import { baseOf, language } from "../language.js";
import { remember, remembered } from "../settings.js";

/** @type {SpeechSynthesis | undefined} */
const speech = window.speechSynthesis;

/** Browsers list their voices some time after the first question. */
export function ownVoice() {
  // Android writes `pt_BR`.
  const tagOf = (/** @type {SpeechSynthesisVoice} */ voice) => voice.lang.replaceAll("_", "-");
  const voices = speech?.getVoices().filter(one => one.localService && baseOf(tagOf(one)) === baseOf(language.code));
  const rank = (/** @type {SpeechSynthesisVoice} */ one) =>
    2 * Number(tagOf(one) === language.locale) + Number(one.default);
  return voices?.sort((a, b) => rank(b) - rank(a)).at(0);
}

export const isMuted = () => remembered("voice-muted") === true;

export const stopSpeaking = () => speech?.cancel();

/** @param {boolean} muted */
export function setMuted(muted) {
  remember("voice-muted", muted);
  stopSpeaking();
}

/**
 * @param {string} text
 * @param {boolean} [isUrgent] whether it interrupts
 */
export function speak(text, isUrgent) {
  const voice = ownVoice();
  if (!speech || !voice || isMuted()) return;
  if (isUrgent || speech.pending) speech.cancel();
  speech.speak(Object.assign(new SpeechSynthesisUtterance(text), { voice, lang: voice.lang.replaceAll("_", "-") }));
}

let isUnlocked = false;

/** For a tap: Safari speaks only after it has once spoken in one. */
export function unlockVoice() {
  if (isUnlocked || !ownVoice() || isMuted()) return;
  isUnlocked = true;
  speak("");
}
