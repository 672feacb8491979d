// Signs the clerk in and out, and keeps the page up to date.

import { Refusal, ask, hasToken, keepToken, signInWith } from "./api.js";
import { box, el, field, form, languageField, sentence } from "./parts.js";
import { signedInPage } from "./shell.js";
import { t } from "./words.js";

const POLL_INTERVAL_MS = 3_000;
/** While the desk is shown, a caller may be waiting for a plate. */
const DESK_POLL_INTERVAL_MS = 1_000;

/** Each sign-in has its own, so that a late answer changes no later one. @type {ReturnType<typeof signedInPage> | undefined} */
let shell;

/** Loads what the co-op has. @throws {Refusal} */
async function load() {
  shell ??= signedInPage({ refresh, signOut, redraw });
  const own = shell;
  try {
    await own.load();
  } catch (error) {
    if (own === shell) throw error;
  }
  if (own !== shell || own.element.isConnected) return;
  document.body.replaceChildren(own.element);
}

/** @param {unknown} error */
const isRefused = error => error instanceof Refusal && error.status === 401;

async function refresh() {
  try {
    if (hasToken()) await load();
  } catch (error) {
    if (isRefused(error)) forget(t("Your session has ended. Ask for a new sign-in link."));
    else if (shell?.element.isConnected) shell.failed(sentence(error));
    else showSignIn(sentence(error));
  }
}

async function signOut() {
  await ask("DELETE", ["session"]).catch(error => {
    if (!isRefused(error)) throw new Error(t("You are still signed in. {why}", { why: sentence(error) }));
  });
  forget("");
}

/** Forgets the secret, and takes all that the co-op has sent off the page. @param {string} why */
function forget(why) {
  keepToken("");
  showSignIn(why);
}

// No password field: a browser would offer to keep it, and fill it in on the app's pages too.
const pasted = el("input", { required: "", autocomplete: "off", autocapitalize: "off", spellcheck: "false" });
const signInPage = el("main", { class: "page narrow" });

function drawSignIn() {
  const signInForm = form(
    { label: t("Sign in"), send: () => signIn(pasted.value) },
    el("h1", {}, t("Staff sign-in")),
    el(
      "p",
      { class: "soft" },
      t("On the co-op's machine, this command prints your sign-in link. Open the link, or paste it here."),
    ),
    el("code", {}, "hailmesh coop clerk link ", t("NAME")),
    field(t("Sign-in link or token"), pasted),
  );
  signInPage.replaceChildren(box("card", signInForm), languageField(redraw));
  document.title = t("Staff");
}

/** Draws all anew in another language. A reload would lose the token for programs. */
async function redraw() {
  drawSignIn();
  shell = undefined;
  await refresh();
  document.querySelector("select")?.focus();
}

/** @param {string} text A sign-in link with whatever a messenger has put behind it, or the token for programs. */
async function signIn(text) {
  const [, kind, secret] = /(?:#(join|token)=|^)([0-9a-f]{64})/.exec(text.trim()) ?? [];
  if (!secret) throw new Error(t("That is neither a sign-in link nor a token. Copy the whole line."));
  if (kind === "join") await signInWith(secret);
  else keepToken(secret);
  pasted.value = "";
  shell = undefined;
  try {
    await load();
  } catch (error) {
    if (!isRefused(error)) throw error;
    forget("");
    throw new Error(t("This token is wrong, or has been replaced."), { cause: error });
  }
}

/** @param {string} why */
function showSignIn(why) {
  document.title = t("Staff");
  shell = undefined;
  signInPage.querySelector(".alert")?.replaceChildren(why);
  if (!signInPage.isConnected) document.body.replaceChildren(signInPage);
}

/** Takes a sign-in link out of the address bar, and shows the page that it or the browser's session allows. */
async function begin() {
  const link = location.hash;
  history.replaceState(history.state, "", location.pathname);
  const failure = link ? await signIn(link).then(() => "", sentence) : "";
  // A clerk who opens a used link again is still signed in.
  await refresh();
  if (!hasToken() && (failure || !signInPage.isConnected)) showSignIn(failure);
}

/** A hidden page asks too, for the warnings of the desk. */
async function keepFresh() {
  await refresh();
  setTimeout(keepFresh, shell?.isAtDesk() && !document.hidden ? DESK_POLL_INTERVAL_MS : POLL_INTERVAL_MS);
}

addEventListener("keydown", event => event.key === "F2" && shell?.beginCall());
addEventListener("hashchange", begin);
drawSignIn();
begin();
setTimeout(keepFresh, POLL_INTERVAL_MS);
