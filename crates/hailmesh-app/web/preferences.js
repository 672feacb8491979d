// The page Settings: the language, and a rider's name, phone and places.
import { chooseLanguage, language, languages } from "./language.js";
import { act, isDriver, keepMe, set, show, state, toStart } from "./main.js";
import { card, form, heading, item } from "./parts.js";
import { seek } from "./rider/index.js";
import { t } from "./say.js";
import { remembered } from "./settings.js";
import { h } from "./view.js";

/** Whether the form holds what the node has kept. */
let isSaved = false;

/**
 * A language as its speakers call it.
 * @param {string} code
 */
function ownName(code) {
  // Browsers call it "Indonesia", which is the country.
  if (code === "id") return "Bahasa Indonesia";
  const name = new Intl.DisplayNames(code, { type: "language" }).of(code) ?? code;
  return name[0].toLocaleUpperCase(code) + name.slice(1);
}

function languageCard() {
  const chosen = remembered("language") ?? "";
  /** @type {(code: string, name: string) => unknown} */
  const option = (code, name) =>
    h(
      "label",
      null,
      h("input", {
        type: "radio",
        name: "language",
        checked: code === chosen,
        onchange: () => chooseLanguage(code).then(show),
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

/** @param {{ name: string, phone: string }} said */
const save = said =>
  act(async () => {
    await keepMe(said);
    isSaved = true;
  });

function edit() {
  isSaved = false;
  show();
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
  /** @type {{ label: string, name: string }[]} */
  const places = state.me.places;
  const rows = Object.entries({ home: t("Home"), work: t("Work") }).map(([label, name]) => {
    const change = () => {
      set({ page: "" });
      seek(label === "home" ? "home" : "work");
    };
    const kept = places.find(one => one.label === label);
    return item(label, name, kept?.name ?? "–", change, h("span", { class: "soft" }, t("Change")));
  });
  return card(t("Your places"), h("ul", { class: "list" }, rows));
}

/** @returns {import("./screen.js").Screen} */
export function preferencesScreen() {
  const paying = () => set({ page: "payee" });
  const own = isDriver()
    ? card(t("What your riders see"), h("ul", { class: "list" }, [
        item("car", t("My car"), t("Plate, model and price"), () => set({ page: "car" })),
        item("wallet", t("Getting paid"), t("Your payment code and phone number"), paying),
      ]))
    : meCard();
  return {
    bar: toStart(),
    page: [heading("settings", t("Settings")), own, languageCard(), !isDriver() && !state.ride && placesCard()],
  };
}
