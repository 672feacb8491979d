// A driver's key and membership last as long as the storage of the browser. A phone has several: that of its
// browser, one for each app that shows pages, and on iOS one for each icon on the home screen.
import { backend, now } from "../backend.js";
import { isIos } from "../platform.js";
import { t } from "../say.js";
import { redraw, rootHash, state } from "../store.js";
import { h } from "../view.js";

/** What Android's WebView and the browsers inside common apps say of themselves. */
const IN_APP_BROWSER_PATTERN =
  /; wv\)|\b(FBAN|FBAV|FB_IAB|Instagram|Line\/|MicroMessenger|musical_ly|Snapchat|Telegram)/;

/** Safari erases a site after seven days of use without a tap on it, unless the site is on the home screen. */
const SAFARI_KEEPS_MS = 6 * 86_400_000;

let isCopied = false;

const isInstalled = () =>
  Reflect.get(navigator, "standalone") === true || matchMedia("(display-mode: standalone)").matches;

/** On iOS only real browsers call themselves Safari. */
function isInApp() {
  const { userAgent } = navigator;
  return !isInstalled() && (IN_APP_BROWSER_PATTERN.test(userAgent) || (isIos() && !userAgent.includes("Safari/")));
}

/** @param {number} at the pickup of a booking, ms since 1970 */
export function erasureWarning(at) {
  const isSafari = isIos() || navigator.vendor.startsWith("Apple");
  if (!backend.isInBrowser || !isSafari || isInstalled() || at - now() <= SAFARI_KEEPS_MS) return null;
  const text = t(
    "This browser may forget the booking if you do not use this page for a week. The car still comes, so save the boarding code.",
  );
  return h("p", { class: "caution" }, text);
}

/** For a driver in the browser of another app. */
export function inAppWarning() {
  if (!backend.isInBrowser || !isInApp()) return null;
  const link = `${location.origin}/drive${rootHash()}`;
  const copy = async () => {
    isCopied = await navigator.clipboard?.writeText(link).then(
      () => true,
      () => false,
    );
    redraw();
  };
  return h(
    "div",
    { class: "drive-warning", role: "status" },
    h(
      "p",
      null,
      h("b", { class: "drive-line" }, t("This page is open inside another app.")),
      " ",
      t("What you set up here stays in that app, which may delete it. Open this link in Chrome or Safari:"),
    ),
    h("small", { class: "english", dir: "ltr" }, link),
    h("button", { onclick: copy }, isCopied ? t("Copied") : t("Copy")),
  );
}

/** What a driver must know before enrolling in this storage. */
export function enrolmentAdvice() {
  if (!backend.isInBrowser || state.coop?.member?.state !== "stranger") return null;
  if (isInApp() || !isIos()) return inAppWarning();
  if (isInstalled()) {
    return h(
      "p",
      { class: "soft" },
      t("Already enrolled in Safari? This app cannot see that. Drive there, or enrol again here."),
    );
  }
  return h(
    "p",
    { class: "drive-warning", role: "status" },
    h("b", null, t("First add Hailmesh to your Home Screen.")),
    " ",
    t("Tap Share, then Add to Home Screen, and enrol from the new icon. It cannot see an enrolment made in Safari."),
  );
}
