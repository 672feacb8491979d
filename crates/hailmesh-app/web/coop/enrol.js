// The form by which a driver asks to be a member, or a member to drive another vehicle.
import { act, openPage } from "../actions.js";
import { askCoop } from "../actions/coop.js";
import { readPayee, savePayee } from "../actions/driver.js";
import { keepStorage } from "../actions/shift.js";
import { LIMITS } from "../limits.js";
import { back, card, heading } from "../parts.js";
import { numberField } from "../ride/phone.js";
import { t } from "../say.js";
import { enrolmentAdvice } from "../shell/storage.js";
import { redraw, state } from "../store.js";
import { h } from "../view.js";
import { className, declinedNote, officeCard } from "./pieces.js";

/** @import { ApplicationJson } from "../schema.js" */
/** @import { Screen } from "../screen.js" */

/** @type {string | null} the class that is ticked and not sent yet */
let ticked = null;
/** The driver's phone number, as the node has it. */
let keptNumber = "";

async function readNumber() {
  keptNumber = (await readPayee().catch(() => null))?.phone ?? "";
  redraw();
}

export const openEnrolment = () => openPage("enrol");

/** @returns {Screen} */
export function enrolScreen() {
  if (!document.getElementById("enrolment")) {
    ticked = null;
    readNumber();
  }
  const { name = "", fares = [], member } = state.coop ?? {};
  const isMember = member?.state === "member";
  /** @type {Partial<ApplicationJson>} */
  const given = state.application ?? { name: member?.name ?? "", class: member?.vehicle?.class };
  const classes = fares.map(one => one.class);
  const chosen = [ticked, given.class].find(one => one && classes.includes(one)) ?? classes[0];
  /** @type {(key: keyof typeof LIMITS.EnrolmentJson, label: string, more?: object) => unknown} */
  const field = (key, label, more) =>
    h(
      "label",
      null,
      label,
      h("input", {
        name: key,
        value: given[key] ?? "",
        maxlength: LIMITS.EnrolmentJson[key],
        autocomplete: "off",
        dir: "auto",
        ...more,
      }),
    );
  const capitals = { required: true, autocapitalize: "characters" };
  return {
    bar: state.page === "enrol" ? back(() => openPage(isMember ? "member" : "")) : undefined,
    page: [
      h(
        "div",
        { key: "about", class: "lines" },
        heading("enrol", isMember ? t("Another vehicle") : t("Drive with {coop}", { coop: name })),
        h("p", null, isMember ? t("Your present vehicle counts until a clerk approves the new one.") : steps()),
        declinedNote(),
        enrolmentAdvice(),
      ),
      h(
        "form",
        { key: "enrolment", id: "enrolment", class: "stack", onsubmit: send },
        card(
          t("You"),
          h(
            "div",
            { class: "form single drive-form" },
            field("name", t("Full name, as on your licence"), { required: true, autocomplete: "name" }),
            field("licence", t("Number of your driving licence"), capitals),
            h(
              "label",
              null,
              t("Your phone number"),
              h("input", { ...numberField(), name: "phone", value: keptNumber }),
              h("small", null, t("Only your riders get it, to call you. You can leave it out.")),
            ),
          ),
        ),
        card(
          t("What you drive"),
          kinds(classes, chosen),
          h("div", { class: "form drive-form" }, field("plate", t("Plate"), capitals), field("colour", t("Colour"))),
          h("div", { class: "form single drive-form" }, field("model", t("Make and model"))),
        ),
        h("p", null, privacy()),
        h("button", { class: "main", disabled: state.busy }, t("Send and get my code")),
      ),
      officeCard(),
    ],
  };
}

const steps = () => t("Only members drive here. Fill this in, then show your code and your papers to a clerk.");

const privacy = () => [
  t("The co-op stores these details, and your riders see your name, photograph and vehicle."),
  " ",
  t("Strangers can recognise a member's car from shift to shift, and see where it waits."),
];

/**
 * @param {string[]} classes
 * @param {string} chosen
 */
function kinds(classes, chosen) {
  /** @param {string} value */
  const kind = value => {
    const onchange = () => {
      ticked = value;
      redraw();
    };
    const radio = h("input", { type: "radio", name: "class", value, checked: value === chosen, onchange });
    return h("label", null, radio, h("b", null, className(value)));
  };
  return h("fieldset", { class: "choice short", "aria-label": t("What you drive") }, classes.map(kind));
}

/** @param {SubmitEvent & { target: HTMLFormElement }} event */
async function send(event) {
  event.preventDefault();
  keepStorage();
  const { phone, ...application } = Object.fromEntries(new FormData(event.target));
  await act(async () => {
    if (phone !== keptNumber) await savePayee({ phone: String(phone).trim() });
    await askCoop("enrolment", application);
  });
  if (!state.error) openPage(state.coop?.member?.state === "member" ? "member" : "");
  document.querySelector(".page")?.scrollTo(0, 0);
}
