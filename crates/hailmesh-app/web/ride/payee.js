// Where the driver enters their bank's code and a phone number, which each rider gets.
import { act, problemOf } from "../actions.js";
import { readPayee, savePayee } from "../actions/driver.js";
import { heading } from "../parts.js";
import { t } from "../say.js";
import { toStart } from "../shell/bar.js";
import { redraw, set, state } from "../store.js";
import { h } from "../view.js";
import { payeeLines, qrCode } from "./bank.js";
import { numberField } from "./phone.js";

/** @import { DriverCardJson, OwnPayeeJson } from "../schema.js" */

/** How often the page reads again while it is open. */
const POLL_INTERVAL_MS = 10_000;
const seen = { at: -Infinity, kept: /** @type {OwnPayeeJson | null} */ (null), problem: "", isPhoneSaved: false };

async function read() {
  const at = (seen.at = performance.now());
  try {
    const kept = await readPayee();
    if (at === seen.at) seen.kept = kept;
  } catch (error) {
    seen.problem = problemOf(error);
  }
  redraw();
}

/** @param {DriverCardJson} change */
async function save(change) {
  seen.isPhoneSaved = false;
  seen.kept = await savePayee(change);
  Object.assign(seen, { at: performance.now(), isPhoneSaved: "phone" in change });
}

/** @type {(name: "code" | "phone") => (event: SubmitEvent & { target: HTMLFormElement }) => void} */
const submit = name => event => {
  event.preventDefault();
  const typed = String(new FormData(event.target).get(name)).trim();
  act(() => save({ [name]: typed }));
};

export function payeeScreen() {
  if (performance.now() - seen.at > POLL_INTERVAL_MS) read();
  const { kept } = seen;
  return {
    bar: toStart(),
    page: [
      heading("payee", t("Getting paid")),
      h("p", { class: "soft" }, t("Riders pay you directly, in cash or to your bank. Hailmesh touches no money.")),
      kept ? [codeCard(kept), phoneCard(kept)] : h("p", { role: "status" }, seen.problem || t("Loading…")),
    ],
  };
}

/** @param {OwnPayeeJson} kept */
function codeCard({ payee, refused }) {
  const remove = () => act(() => save({ code: "" }));
  const saved = payee && [
    h("div", { role: "status" }, h("small", null, t("Riders pay to")), payeeLines(payee)),
    qrCode(payee),
    payee.qr.length
      ? h("small", null, t("Scan it once with a bank's app, and check that it names you."))
      : h("small", null, t("This is no QR code of a bank: riders can only copy it.")),
    h("button", { class: "stop", disabled: state.busy, onclick: remove }, t("Remove this code")),
  ];
  const warning = refused && h("p", { role: "status" }, t("Your saved code is damaged, so riders do not get it."));
  return h("section", { class: "card" }, h("h2", null, t("Your bank's code")), warning, saved ?? codeForm());
}

function codeForm() {
  /** @type {Detector | undefined} */
  const detector = Reflect.get(globalThis, "BarcodeDetector");
  const field = { name: "code", dir: "ltr", required: true, spellcheck: "false", autocapitalize: "off" };
  return [
    h("p", null, t("The QR code with which people pay you: QRIS, Pix, PromptPay, UPI, SEPA or another one.")),
    detector
      ? h(
          "label",
          { class: "button" },
          t("Scan a photo of the code"),
          h("input", { class: "hidden", type: "file", accept: "image/*", onchange: scanWith(detector) }),
        )
      : h("small", null, t("Copy its text from your bank's app, or from an app that scans QR codes.")),
    h(
      "form",
      { class: "stack", onsubmit: submit("code") },
      h("label", { class: "stack" }, t("Text of the code"), h("textarea", field)),
      h("small", null, t("The rider of each ride sees the name and the account in it.")),
      h("button", { class: "main", disabled: state.busy }, t("Save code")),
    ),
  ];
}

/**
 * @typedef {{ detect(image: ImageBitmap): Promise<{ rawValue: string }[]> }} Scanner
 * @typedef {new (options: { formats: string[] }) => Scanner} Detector
 */

/** @type {(Detector: Detector) => (event: { target: HTMLInputElement }) => void} */
const scanWith = Detector => event => {
  const photo = event.target.files?.[0];
  // The same photo can be chosen again.
  event.target.value = "";
  if (!photo) return;
  act(async () => {
    const codes = await createImageBitmap(photo)
      .then(image => new Detector({ formats: ["qr_code"] }).detect(image))
      .catch(() => []);
    if (codes.length === 1) await save({ code: codes[0].rawValue });
    else if (codes.length) set({ error: t("This photo shows several codes. Take one of yours alone.") });
    else set({ error: t("No QR code was found in this photo. Take a sharper one, or paste the text of the code.") });
  });
};

/** @param {OwnPayeeJson} kept */
function phoneCard({ phone }) {
  const field = { ...numberField(), name: "phone", value: phone ?? "" };
  return h(
    "section",
    { class: "card" },
    h("h2", null, t("Your phone number")),
    h("small", null, t("If you give one, the rider of each ride sees it and can call you.")),
    h(
      "form",
      { class: "inline number", onsubmit: submit("phone") },
      h("input", field),
      h("button", { disabled: state.busy }, t("Save number")),
    ),
    seen.isPhoneSaved && h("p", { role: "status" }, phone ? t("Riders can call you.") : t("Riders get no number.")),
  );
}
