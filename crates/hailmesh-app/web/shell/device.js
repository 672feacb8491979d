// A node that runs in this browser: what it keeps, which code it runs, and why it does not run.
import { openPage } from "../actions.js";
import { backend, now } from "../backend.js";
import { card, heading } from "../parts.js";
import { t } from "../say.js";
import { isDriver, redraw, rootHash, state } from "../store.js";
import { h } from "../view.js";
import { toStart } from "./bar.js";

/** How often the page reads again while it is open. */
const POLL_INTERVAL_MS = 5_000;
const seen = { at: 0, isKept: false };

async function read() {
  seen.at = now();
  seen.isKept = (await navigator.storage?.persisted?.()) ?? false;
  redraw();
}

export function deviceScreen() {
  if (now() - seen.at > POLL_INTERVAL_MS) read().catch(() => {});
  return {
    bar: toStart(),
    page: [
      heading("device", state.node?.peers ? t("You are connected") : t("Connecting…")),
      h(
        "a",
        { class: "button", href: (isDriver() ? "/?ride" : "/drive") + rootHash() },
        isDriver() ? t("Get a ride instead") : t("Drive instead"),
      ),
      card(
        t("Receipts"),
        h(
          "p",
          { class: "soft" },
          seen.isKept
            ? t("They are on this phone only.")
            : t(
                "They are on this phone only, and the browser may delete them. Save those that you need, and add Hailmesh to your home screen.",
              ),
        ),
        h("button", { onclick: () => openPage("history") }, t("My rides")),
      ),
      card(
        t("The code that runs"),
        h(
          "p",
          { class: "soft" },
          t("It comes from {site}, and you trust that site with your keys and places. Its SHA-256:", {
            site: location.host,
          }),
        ),
        h("p", { class: "line" }, backend.bundle),
      ),
    ],
  };
}

export function troubleSheet() {
  const { trouble, detail } = backend;
  if (!trouble) return [];
  const [title, text] = {
    download: [t("Hailmesh did not load"), t("Check your connection.")],
    storage: [
      t("This phone stores nothing"),
      t("Its storage is full or switched off, so no ride can be agreed. Free some space, or leave private browsing."),
    ],
    cleared: [t("Your data was deleted"), t("The browser has cleared this site. Rides and unsaved receipts are gone.")],
    elsewhere: [t("Hailmesh is open in another tab"), t("It runs in one tab at a time.")],
    profile: [
      t("This link does not fit this site"),
      t("The site cannot prove that it is the co-op of the link. Scan the co-op's poster again, or tell its staff."),
    ],
    failed: [t("Hailmesh has stopped"), t("Your rides are kept.")],
  }[trouble];
  return [
    heading(trouble, title),
    h("p", { role: "status" }, text),
    (trouble === "failed" || trouble === "profile") && h("p", { class: "line", lang: "en" }, detail),
    h(
      "button",
      { class: "main", onclick: () => location.reload() },
      trouble === "elsewhere" ? t("Use it here") : t("Try again"),
    ),
  ];
}
