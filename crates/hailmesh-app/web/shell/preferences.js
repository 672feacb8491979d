// The page Settings: the language, a driver's requests and voice, and a rider's name, phone and places.
import { act, openPage, saveMe } from "../actions.js";
import { changeOffer } from "../actions/driver.js";
import { seek } from "../actions/places.js";
import { shiftNotes } from "../driver/warnings.js";
import { ownVoice, setMuted, speak } from "../guidance/voice.js";
import { chooseLanguage, chosenLanguage, language, languages, ownName } from "../language.js";
import { money } from "../money.js";
import { card, form, heading, item, toggle } from "../parts.js";
import { t } from "../say.js";
import { isDriver, redraw, state } from "../store.js";
import { h } from "../view.js";
import { toStart } from "./bar.js";

/** @import { PriceName } from "../money.js" */
/** @import { Screen } from "../screen.js" */

/** Whether the form holds what the node has kept. */
let isSaved = false;

function languageCard() {
  const chosen = chosenLanguage();
  /** @type {(code: string, name: string) => unknown} */
  const option = (code, name) =>
    h(
      "label",
      null,
      h("input", {
        type: "radio",
        name: "language",
        checked: code === chosen,
        onchange: () => chooseLanguage(code).then(redraw),
      }),
      h("b", { lang: code || null }, name),
    );
  return card(
    t("Language"),
    h(
      "fieldset",
      { class: "choice short", "aria-label": t("Language") },
      option("", t("Same as this device")),
      languages().map(code => option(code, ownName(code))),
    ),
    language.code !== "en" && h("small", null, t("An AI model made this translation. No speaker has checked it yet.")),
  );
}

function requestsCard() {
  const ask = (/** @type {boolean} */ isAsked) => act(() => changeOffer({ accept: isAsked ? "ask" : "auto" }));
  const asks = state.profile?.accept === "ask";
  return card(t("Ride requests"), toggle(t("Ask me before each ride"), asks, ask), shiftNotes());
}

function rates() {
  const tariff = state.profile?.tariff;
  const price = (/** @type {PriceName} */ name) =>
    tariff?.currency ? money({ amount: tariff[name] ?? 0, currency: tariff.currency }) : "–";
  return t("{base} + {km}/km + {min}/min", { base: price("base"), km: price("per_km"), min: price("per_min") });
}

/** Only listening shows whether Android has the voice that it lists. */
function voiceCard() {
  const onclick = () => {
    setMuted(false);
    speak(t("This voice reads your directions."));
    redraw();
  };
  return card(
    t("Voice"),
    h("button", { onclick }, t("Test the voice")),
    !ownVoice() && h("p", null, t("This phone has no voice for your language.")),
    h("small", null, t("No sound, or the wrong language? Install a voice in the phone's settings for text-to-speech.")),
  );
}

/** @param {{ name: string, phone: string }} said */
const save = said =>
  act(async () => {
    await saveMe(said);
    isSaved = true;
  });

function edit() {
  isSaved = false;
  redraw();
}

const meCard = () =>
  card(
    t("What your driver sees"),
    h("p", { class: "soft" }, t("Only the driver of your ride sees it, when the car is there.")),
    form(
      [
        ["name", t("Your name"), state.me.name, { dir: "auto", autocomplete: "given-name", oninput: edit }],
        ["phone", t("Your phone"), state.me.phone, { type: "tel", dir: "ltr", autocomplete: "tel", oninput: edit }],
      ],
      t("Save"),
      save,
    ),
    isSaved && h("p", { role: "status" }, t("Saved")),
  );

function placesCard() {
  const { places } = state.me;
  const rows = Object.entries({ home: t("Home"), work: t("Work") }).map(([label, name]) => {
    const change = () => {
      openPage("");
      seek(label === "home" ? "home" : "work");
    };
    const kept = places.find(one => one.label === label);
    return item(label, name, kept?.name ?? "–", change, h("span", { class: "soft" }, t("Change")));
  });
  return card(t("Your places"), h("ul", { class: "list" }, rows));
}

/** @returns {Screen} */
export function preferencesScreen() {
  const paying = () => openPage("payee");
  const own = isDriver()
    ? card(
        t("What your riders see"),
        h("ul", { class: "list" }, [
          item("car", t("My car"), rates(), () => openPage("car")),
          item("wallet", t("Getting paid"), t("Your payment code and phone number"), paying),
        ]),
      )
    : meCard();
  return {
    bar: toStart(),
    page: [
      heading("settings", t("Settings")),
      isDriver() && requestsCard(),
      own,
      languageCard(),
      isDriver() ? voiceCard() : !state.ride && placesCard(),
    ],
  };
}
