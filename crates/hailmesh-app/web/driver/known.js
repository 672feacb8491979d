// What the app knows of a driver, with its types.
import { state } from "../main.js";

/**
 * @typedef {import("../screen.js").Point} Point
 * @typedef {import("../money.js").Money} Money
 *
 * @typedef {object} Summary a ride in a list
 * @property {string} ride_id
 * @property {string} role
 * @property {string} state
 * @property {string | null} name
 * @property {string | null} agreement
 * @property {string | null} counterparty
 * @property {number} created_ms
 * @property {Money} fare
 * @property {Money | null} cost what the rider has signed
 * @property {Money | null} claimed what only the driver has signed
 * @property {string | null} cancelled_by
 *
 * @typedef {object} Wanted a request, before the driver has decided
 * @property {Money} fare
 * @property {number} pickup_ms
 * @property {number | null} dist_m
 * @property {number | null} ride_time_ms
 * @property {number} seats
 * @property {string | null} towards
 * @property {string} until
 *
 * @typedef {object} Details
 * @property {string} created
 * @property {Wanted | null} wanted
 * @property {{ name: string, note: string } | null} contact
 * @property {Point | null} pickup
 * @property {Point | null} drop
 * @property {Point | null} seen_at where a rider is who shows it
 * @property {Money | null} total
 * @property {Tariff | null} tariff
 * @property {boolean} silent
 * @property {{ by: string, text: string }[]} [disputes]
 * @property {{ action: string | null } | null} next
 *
 * @typedef {Summary & Details} Ride
 *
 * @typedef {"base" | "per_km" | "per_min" | "minimum"} Price
 * @typedef {Record<Price | "wait_per_min" | "wait_free_ms" | "no_show_fee", number> & { currency: string }} Tariff
 *
 * @typedef {object} Profile
 * @property {string} accept
 * @property {string} class
 * @property {number} seats
 * @property {Tariff} [tariff]
 * @property {{ plate: string, model: string, colour: string }} [vehicle]
 *
 * @typedef {Point & { riders: number, drive_ms: number }} Advice
 *
 * @typedef {{ peers: number, offer: object | null }} Reach
 *
 * @typedef {object} Known
 * @property {boolean} gone
 * @property {boolean} busy
 * @property {string} page
 * @property {string} error
 * @property {string[]} notices
 * @property {{ uptime_ms: number }} node
 * @property {{ state: string, cell: string | null, riders: number, drivers: number, advice: Advice | null } & Reach} market
 * @property {Point | null} from
 * @property {{ items: { centre: Point }[] }} offers
 * @property {Ride | null} ride
 * @property {Record<"pickup" | "drop" | "waiting_since" | "no_show_at", string | null> | null} [messages]
 * @property {import("./earned.js").Earnings} [earnings]
 * @property {{ from_ms: number, to_ms: number }[]} [hours]
 * @property {Profile} [profile]
 */

export const known = () => /** @type {Known} */ (/** @type {unknown} */ (state));
