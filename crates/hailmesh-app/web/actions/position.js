// Where this phone is. The browser asks its user the first time that a page wants to know.
import { askNode } from "../client.js";
import { isIos } from "../platform.js";
import { remember, remembered } from "../settings.js";
import { assign, redraw } from "../store.js";
import { isPlausible } from "./jumps.js";

/** @import { Point } from "../schema.js" */

/** A fix that may be further off than this would put a car into another street. */
const MAX_FIX_ERROR_M = 100;
/** Least time between two positions that the node gets. */
const REPORT_INTERVAL_MS = 5_000;
/** How long a rough fix waits for a good one. */
const GOOD_FIX_WAIT_MS = 3_000;
/** How long a phone may search. */
const FIX_TIMEOUT_MS = 15_000;

/** What the browser has said last. */
export const fix = {
  /** @type {"unasked" | "searching" | "good" | "poor" | "lost" | "refused"} */
  quality: "unasked",
  /** How far off it may be, m. */
  accuracy: 0,
  /** In m/s, if the phone knows it. */
  speed: /** @type {number | null} */ (null),
  /** Degrees clockwise from north, if it knows that. */
  heading: /** @type {number | null} */ (null),
};

/** Whether this page has had a fix, and no refusal since. */
let wasAllowed = false;

/** Whether the user has allowed the position. Safari says `prompt` even then, so the last answer counts. */
export async function mayLocate() {
  const permission = await navigator.permissions?.query({ name: "geolocation" }).catch(() => null);
  if (permission && permission.state !== "prompt") return permission.state === "granted";
  return wasAllowed || (isIos() && remembered("position-allowed") === true);
}

/** @param {boolean} isAllowed */
function noteAnswer(isAllowed) {
  if (remembered("position-allowed") !== isAllowed) remember("position-allowed", isAllowed);
  wasAllowed = isAllowed;
}

/**
 * Where this person is: the first good fix, or the best of the first seconds. {@link fix} says how good it is, or
 * why there is none.
 * @returns {Promise<Point | null>}
 */
export function locate() {
  return new Promise(done => {
    /** @type {GeolocationCoordinates | null} */
    let best = null;
    const end = () => {
      navigator.geolocation.clearWatch(id);
      done(best && pointOf(best));
    };
    const id = navigator.geolocation.watchPosition(
      ({ coords }) => {
        if (!best) setTimeout(end, GOOD_FIX_WAIT_MS);
        if (!best || coords.accuracy <= best.accuracy) best = coords;
        if (judge(best)) end();
      },
      error => {
        if (!best) fix.quality = reasonOf(error);
        end();
      },
      { enableHighAccuracy: true, timeout: FIX_TIMEOUT_MS, maximumAge: 10_000 },
    );
  });
}

/** @type {number | null} */
let watch = null;
/** @type {Point | null} */
let newest = null;
/** Whether the node lacks the newest good fix. */
let isUnsent = false;
let isResting = false;

/** Keeps `state.from` and the node at the newest good fix. After a refusal, a further call asks again. */
export function followPosition() {
  if (watch !== null) return;
  fix.quality = "searching";
  watch = navigator.geolocation.watchPosition(
    ({ coords }) => {
      if (judge(coords) && isPlausible(pointOf(coords))) {
        newest = pointOf(coords);
        assign({ from: { ...newest, name: "" } });
        isUnsent = true;
        send();
      }
      redraw();
    },
    error => {
      if (reasonOf(error) === "refused") stopFollowing();
      fix.quality = reasonOf(error);
      redraw();
    },
    { enableHighAccuracy: true, maximumAge: 0 },
  );
}

export function stopFollowing() {
  if (watch !== null) navigator.geolocation.clearWatch(watch);
  [watch, isUnsent] = [null, false];
  fix.quality = "unasked";
}

/** A fix that comes too soon after the last one waits for its turn. */
async function send() {
  if (isResting || !isUnsent || !newest) return;
  isResting = true;
  setTimeout(() => {
    isResting = false;
    send();
  }, REPORT_INTERVAL_MS);
  await sendNewestFix();
}

/** Gives the node a fix that still waits for its turn, before a step that it judges by the position. */
export async function sendNewestFix() {
  if (!isUnsent || !newest) return;
  isUnsent = false;
  await askNode("PUT /v1/position", { body: { ...newest, sure: true } }).catch(
    () => (isUnsent ||= fix.quality === "good"),
  );
}

/**
 * @param {GeolocationCoordinates} coords
 * @returns {boolean} whether the fix is good
 */
function judge({ accuracy, speed, heading }) {
  noteAnswer(true);
  Object.assign(fix, { quality: accuracy <= MAX_FIX_ERROR_M ? "good" : "poor", accuracy, speed, heading });
  return accuracy <= MAX_FIX_ERROR_M;
}

/** @param {GeolocationCoordinates} coords */
const pointOf = coords => ({ lat: coords.latitude, lon: coords.longitude });

/** @param {GeolocationPositionError} error */
function reasonOf(error) {
  if (error.code !== error.PERMISSION_DENIED) return "lost";
  noteAnswer(false);
  return "refused";
}
