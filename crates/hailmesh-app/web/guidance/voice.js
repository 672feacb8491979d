// Speaks with a voice that the browser reports as local: one on a server would tell it the route. Android reports
// every language as local, installed or not.
import { baseOf, language } from "../language.js";
import { remember, remembered } from "../settings.js";

/** @type {SpeechSynthesis | undefined} */
const speech = window.speechSynthesis;

/** Apple's robotic and joke voices. Safari marks them as default, like all others. */
const POOR_VOICE_PATTERN = /com\.apple\.(eloquence|speech\.synthesis\.voice)\./;
/** For each language, regions that speak like Europe rather than like the Americas. */
const EUROPEAN_PATTERN = /^(es-(ES|AD|GQ)|pt-(?!BR)|en-(?!US|CA|PH))/;

/** @param {SpeechSynthesisVoice} voice On Android, Chrome writes `pt_BR` and Firefox `por-BR-f000`. */
function tagOf({ lang }) {
  const [tag] = /^[a-z]{2,3}(-([a-z]{2}|\d{3})\b)?/i.exec(lang.replaceAll("_", "-")) ?? ["und"];
  return new Intl.Locale(tag).baseName;
}

/** Browsers list their voices some time after the first question. */
export function ownVoice() {
  const voices = speech?.getVoices().filter(one => one.localService && baseOf(tagOf(one)) === baseOf(language.code));
  const rank = (/** @type {SpeechSynthesisVoice} */ one) =>
    8 * Number(!POOR_VOICE_PATTERN.test(one.voiceURI)) +
    4 * Number(tagOf(one) === language.locale) +
    2 *
      Number(
        language.locale.includes("-") && EUROPEAN_PATTERN.test(tagOf(one)) === EUROPEAN_PATTERN.test(language.locale),
      ) +
    Number(one.default);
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
  speech.speak(Object.assign(new SpeechSynthesisUtterance(text), { voice, lang: tagOf(voice) }));
}

let isUnlocked = false;

/** For a tap: Safari speaks only after it has once spoken in one. */
export function unlockVoice() {
  if (isUnlocked || !ownVoice() || isMuted()) return;
  isUnlocked = true;
  speak("");
}
