// What every screen may do. The actions of one subject are in actions/.
import { Refused, file, signOut } from "./api.js";
import { backend } from "./backend.js";
import { askNode, isRefusal } from "./client.js";
import { fromNode, t } from "./say.js";
import { assign, set, state, updateRide } from "./store.js";

/** @import { Arguments } from "./client.js" */
/** @import { MeJson } from "./schema.js" */

/** A browser may read a file that it saves some time after the tap. */
const DOWNLOAD_LIFETIME_MS = 60_000;

export const noAnswer = () =>
  backend.isInBrowser ? t("The app does not answer. Load this page again.") : t("Hailmesh does not answer");

/** @type {Element | null} the form, button or field that the user has used last */
let lastControl = null;
/** @type {Set<Element | null>} the controls whose actions are under way */
const busyControls = new Set();

/** @param {Event} event */
function noteControl({ target }) {
  if (target instanceof Element) lastControl = target.closest("form, button, input, select");
}
for (const type of ["click", "keydown", "change", "submit"]) addEventListener(type, noteControl, { capture: true });

/**
 * Does what a person has asked for, and says what went wrong. Meanwhile the same control does nothing, so a double tap
 * counts once. Other controls work, unless their screen disables them by `state.busy`.
 * @param {() => unknown} work
 */
export async function act(work) {
  const control = lastControl;
  if (busyControls.has(control)) return;
  busyControls.add(control);
  set({ busy: true, error: "" });
  try {
    await work();
  } catch (error) {
    if (isRefusal(error, "unauthorised")) endSession();
    else assign({ error: error instanceof Refused ? error : noAnswer() });
  }
  busyControls.delete(control);
  set({ busy: busyControls.size > 0 });
}

/**
 * The back button of the browser leads from page to page.
 * @param {string} page a key of the pages in screens.js
 * @param {typeof state.error} error what it says above the page
 */
export function openPage(page, error = "") {
  if (page !== state.page) history.pushState(null, "", page ? `#${page}` : location.pathname);
  assign({ page });
  set({ menu: false, error });
}

/**
 * Opens a page about one ride or booking. The browser's history keeps which one, for Back and for a reload.
 * @param {string} page
 * @param {{ rideId?: string, car?: string, tookPlace?: boolean, depth?: number, payment?: object,
 *   bookingId?: string, step?: string }} subject
 */
export function openSubpage(page, subject) {
  history.pushState(subject, "", `#${page}`);
  assign({ page });
  set({ error: "" });
}

/**
 * Calls an operation of the present ride; its answer is the ride as it is then.
 * @param {"accept" | "board-unconfirmed" | "cancel" | "decline" | "dispute" | "end" | "end-as-agreed"
 *   | "confirm-boarding" | "leave" | "no-show" | "withdraw-bill"} operation
 * @param {Pick<Arguments, "query" | "body">} [given]
 */
export const stepRide = (operation, given) =>
  act(async () => {
    updateRide(await askNode(`POST /v1/rides/{id}/${operation}`, { ...given, id: state.ride?.ride_id }));
  });

export async function readMe() {
  assign({ me: { ...state.me, ...(await askNode("GET /v1/me").catch(() => null)) } });
}

/** @param {MeJson} change */
export async function saveMe(change) {
  const before = state.me;
  assign({ me: { ...before, ...change } });
  try {
    await askNode("PUT /v1/me", { body: change });
  } catch (error) {
    assign({ me: before });
    throw error;
  }
}

/**
 * Saves a file that the node makes.
 * @param {string} path
 * @param {string} name
 */
export const download = async (path, name) => saveFile(await file(path), name);

/** @type {(content: Blob, name: string) => void} */
export function saveFile(content, name) {
  const href = URL.createObjectURL(content);
  Object.assign(document.createElement("a"), { href, download: name }).click();
  setTimeout(() => URL.revokeObjectURL(href), DOWNLOAD_LIFETIME_MS);
}

/** This browser has been signed out. */
export function endSession() {
  signOut();
  set({ signedIn: false, error: "" });
}

/**
 * Why a page could not be read.
 * @param {unknown} error
 */
export const problemOf = error => (error instanceof Refused ? fromNode(error) : t("This could not be loaded."));

/** @param {number} ms */
export const pause = ms => new Promise(done => setTimeout(done, ms));
