// Signs the clerk in and out, and keeps the page up to date.

import { Refusal, ask, followToken, hasToken, keepToken } from "./api.js";
import { deskPage } from "./desk.js";
import { box, el, field, form, sentence } from "./parts.js";

const REFRESH_MS = 3_000;
const WRONG_TOKEN = "This token is wrong, or has been replaced.";

/** @type {ReturnType<typeof deskPage> | undefined} */
let desk;
/** Counts questions and sign-outs, so that a late answer replaces nothing newer. */
let asked = 0;
let shown = 0;

/** Loads what the co-op has. @throws {Refusal} */
async function load() {
  const turn = ++asked;
  try {
    const office = await (await ask("GET", ["office"])).json();
    if (turn < shown) return;
    shown = turn;
    if (!desk) {
      desk = deskPage({ refresh, signOut: () => signOut("") });
      document.body.replaceChildren(desk.element);
    }
    desk.update(office);
  } catch (error) {
    if (turn >= shown) throw error;
  }
}

/** @param {unknown} error */
const isWrongToken = (error) => error instanceof Refusal && error.status === 401;

async function refresh() {
  try {
    await load();
  } catch (error) {
    if (isWrongToken(error)) signOut(WRONG_TOKEN);
    else if (desk) desk.failed(sentence(error));
    else showSignIn(sentence(error));
  }
}

/** Forgets the token, and takes all that the co-op has sent off the page. @param {string} why */
function signOut(why) {
  keepToken("");
  shown = ++asked;
  showSignIn(why);
}

/** The token of a sign-in link, or a bare one; empty if it cannot be one. @param {string} text */
const tokenOf = (text) => /^(?:.*#token=)?([\w-]+)$/.exec(text.trim())?.[1] ?? "";

const pasted = el("input", { type: "password", required: "", autocomplete: "current-password" });
const signInForm = form(
  { label: "Sign in", send: signIn },
  el("h1", {}, "Staff sign-in"),
  el("p", { class: "soft" }, "On the co-op's machine, ", el("code", {}, "hailmesh coop staff"), " prints the sign-in link. Open it, or paste it here."),
  field("Sign-in link or token", pasted),
);
const signInPage = el("main", { class: "page narrow" }, box("card", signInForm));

async function signIn() {
  shown = ++asked;
  keepToken(tokenOf(pasted.value));
  if (!hasToken()) throw new Error("That is neither a sign-in link nor a token. Copy the whole line.");
  try {
    await load();
    pasted.value = "";
  } catch (error) {
    keepToken("");
    throw isWrongToken(error) ? new Error(WRONG_TOKEN) : error;
  }
}

/** @param {string} why */
function showSignIn(why) {
  desk = undefined;
  document.title = "Staff";
  signInForm.querySelector(".alert")?.replaceChildren(why);
  if (!signInPage.isConnected) document.body.replaceChildren(signInPage);
}

/** Takes the token of a sign-in link out of the address bar, and shows the page that the token allows. */
function begin() {
  shown = ++asked;
  if (location.hash.startsWith("#token=")) {
    keepToken(tokenOf(location.hash));
    history.replaceState(null, "", location.pathname);
  }
  if (hasToken()) refresh();
  else showSignIn("");
}

async function keepFresh() {
  if (hasToken() && !document.hidden) await refresh();
  setTimeout(keepFresh, REFRESH_MS);
}

addEventListener("hashchange", begin);
followToken(begin);
begin();
setTimeout(keepFresh, REFRESH_MS);
