// Signs the clerk in and out, and keeps the page up to date.

import { Refusal, ask, hasToken, keepToken, signInWith } from "./api.js";
import { deskPage } from "./desk.js";
import { box, el, field, form, sentence } from "./parts.js";

const REFRESH_MS = 3_000;
const WRONG_TOKEN = "This token is wrong, or has been replaced.";
const ENDED = "Your session has ended. Ask for a new sign-in link.";

/** Each sign-in has its own, so that a late answer changes no later one. @type {ReturnType<typeof deskPage> | undefined} */
let desk;

/** Loads what the co-op has. @throws {Refusal} */
async function load() {
  desk ??= deskPage({ refresh, signOut });
  const own = desk;
  try {
    await own.load();
  } catch (error) {
    if (own === desk) throw error;
  }
  if (own !== desk || own.element.isConnected) return;
  document.body.replaceChildren(own.element);
}

/** @param {unknown} error */
const isRefused = (error) => error instanceof Refusal && error.status === 401;

async function refresh() {
  try {
    if (hasToken()) await load();
  } catch (error) {
    if (isRefused(error)) forget(ENDED);
    else if (desk?.element.isConnected) desk.failed(sentence(error));
    else showSignIn(sentence(error));
  }
}

async function signOut() {
  await ask("DELETE", ["session"]).catch((error) => {
    if (!isRefused(error)) throw new Error(`You are still signed in. ${sentence(error)}`);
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
const signInForm = form(
  { label: "Sign in", send: () => signIn(pasted.value) },
  el("h1", {}, "Staff sign-in"),
  el("p", { class: "soft" }, "On the co-op's machine, ", el("code", {}, "hailmesh coop clerk link NAME"), " prints your sign-in link. Open it, or paste it here."),
  field("Sign-in link or token", pasted),
);
const signInPage = el("main", { class: "page narrow" }, box("card", signInForm));

/** @param {string} text A sign-in link with whatever a messenger has put behind it, or the token for programs. */
async function signIn(text) {
  const [, kind, secret] = /(?:#(join|token)=|^)([0-9a-f]{64})/.exec(text.trim()) ?? [];
  if (!secret) throw new Error("That is neither a sign-in link nor a token. Copy the whole line.");
  if (kind === "join") await signInWith(secret);
  else keepToken(secret);
  pasted.value = "";
  desk = undefined;
  try {
    await load();
  } catch (error) {
    if (!isRefused(error)) throw error;
    forget("");
    throw new Error(WRONG_TOKEN, { cause: error });
  }
}

/** @param {string} why */
function showSignIn(why) {
  desk = undefined;
  signInForm.querySelector(".alert")?.replaceChildren(why);
  if (!signInPage.isConnected) document.body.replaceChildren(signInPage);
}

/** Takes a sign-in link out of the address bar, and shows the page that it or the browser's session allows. */
async function begin() {
  const link = location.hash;
  history.replaceState(null, "", location.pathname);
  const failure = link ? await signIn(link).then(() => "", sentence) : "";
  // A clerk who opens a used link again is still signed in.
  await refresh();
  if (!hasToken() && (failure || !signInPage.isConnected)) showSignIn(failure);
}

async function keepFresh() {
  if (!document.hidden) await refresh();
  setTimeout(keepFresh, REFRESH_MS);
}

addEventListener("hashchange", begin);
begin();
setTimeout(keepFresh, REFRESH_MS);
