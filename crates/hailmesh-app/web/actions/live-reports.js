// What the viewer of a live link reads: the reports of a ride, which it decrypts (P29.7), and the town's map.
import { now } from "../backend.js";
import { askNode } from "../client.js";

/** @import { Point, VehicleJson } from "../schema.js" */

/**
 * @typedef {object} Report
 * @property {string} state of the ride
 * @property {string} kind the class of vehicle
 * @property {VehicleJson} vehicle
 * @property {Point | null} car
 * @property {number} seenAt when the car was there, by this browser's clock
 * @property {boolean} isRough whether the car keeps its place to itself for now; `seenAt` is then that of the report
 * @property {Point | null} goal the pickup, and from boarding on the destination
 * @property {number | null} leftMs the drive there
 *
 * @typedef {"waiting" | "unknown" | "ended" | "arrived" | "damaged" | "offline"} Status why there is no new report
 */

const REQUEST_TIMEOUT_MS = 10_000;
const NONCE_BYTES = 12;
/** The rider's report counts instead of the driver's if it is so much newer. */
const DRIVER_SILENCE_MS = 15_000;
/** No ride takes longer. */
const MAX_DURATION_MS = 86_400_000;

/** @param {string} text in base64url */
const bytesOf = text => Uint8Array.from(atob(text.replace(/-/g, "+").replace(/_/g, "/")), sign => sign.charCodeAt(0));

/** @type {(value: any) => Point | null} */
const point = value =>
  Math.abs(value?.lat) < 90 && Math.abs(value.lon) <= 180 ? { lat: Number(value.lat), lon: Number(value.lon) } : null;

/** @param {unknown} value */
const text = value => (typeof value === "string" ? value.slice(0, 32) : "");

/** @param {unknown} value */
const duration = value => (typeof value === "number" && value >= 0 && value < MAX_DURATION_MS ? value : null);

/**
 * @param {{ report: string, age_ms: number }} stored
 * @param {string} secret
 * @returns {Promise<Report & { ageMs: number }>}
 */
async function decrypt({ report, age_ms: ageMs }, secret) {
  const key = await crypto.subtle.importKey("raw", bytesOf(secret), "AES-GCM", false, ["decrypt"]);
  const bytes = bytesOf(report);
  const algorithm = { name: "AES-GCM", iv: bytes.slice(0, NONCE_BYTES) };
  const said = JSON.parse(
    new TextDecoder().decode(await crypto.subtle.decrypt(algorithm, key, bytes.slice(NONCE_BYTES))),
  );
  const { plate, model, colour } = said.vehicle ?? {};
  return {
    ageMs,
    state: text(said.state),
    kind: text(said.class),
    vehicle: { plate: text(plate), model: text(model), colour: text(colour) },
    car: point(said.car),
    seenAt: now() - ageMs - (duration(said.car_age_ms) ?? 0),
    isRough: said.is_rough === true,
    goal: point(said.goal),
    leftMs: duration(said.left_ms),
  };
}

/**
 * @param {string} hash of the link; a messenger may have added to it
 * @returns {Promise<Report | Status>}
 */
export async function readReport(hash) {
  const [, id, secret] = hash.match(/^#([\w-]{21}[AQgw])([\w-]{22})/) ?? [];
  if (!id) return "damaged";
  const request = new AbortController();
  setTimeout(() => request.abort(), REQUEST_TIMEOUT_MS);
  const answer = await fetch(`/live/${id}`, { signal: request.signal }).catch(() => null);
  if (answer?.status === 410) return (await answer.text().catch(() => "")) === "arrived" ? "arrived" : "ended";
  if (answer?.status === 404) return "unknown";
  const stored = await answer?.json().catch(() => null);
  if (!stored) return "offline";
  if (!stored.driver && !stored.rider) return "waiting";
  const [driver, rider] = await Promise.all(
    [stored.driver, stored.rider].map(one => decrypt(one, secret).catch(() => null)),
  );
  if (!driver || !rider) return driver ?? rider ?? "damaged";
  const [newer, older] = driver.ageMs > rider.ageMs + DRIVER_SILENCE_MS ? [rider, driver] : [driver, rider];
  const { car, seenAt } = newer.car || !older.car ? newer : older;
  // The rider's node has checked the vehicle, and knows a destination that the driver has not been shown.
  const goal = (rider.state === newer.state && rider.goal) || newer.goal;
  // A driver tells no time while its place is hidden (P8.10).
  const expected = rider.state === newer.state ? (rider.leftMs ?? 0) - rider.ageMs : 0;
  const leftMs = newer.leftMs ?? (expected > 0 ? expected : null);
  return { ...newer, car, seenAt: newer.isRough ? newer.seenAt : seenAt, goal, leftMs, vehicle: rider.vehicle };
}

/** None where the site has no map, or the browser cannot read it. */
export const readTown = () => askNode("GET /v1/map").catch(() => null);
