// What the app knows. Actions change it, screens read it, and main.js draws after each change.
import { backend } from "./backend.js";
import { remembered } from "./settings.js";

/** @import { Refusal } from "./from-node.js" */
/** @import { Answers, ApplicationJson, BookingJson, CoopJson, EarningsJson, ExplainJson, ItineraryJson, MapJson, MeJson, Message, MessagesJson, NodeJson, OfferJson, OnlineJson, OrderJson, PaymentJson, PlaceJson, Point, ProfileJson, PromiseJson, QuotesJson, RideDetailsJson, RideJson, StateJson } from "./schema.js" */

/**
 * @typedef {Point & { name: string, isUnnamed?: boolean }} Place an unnamed one has a name of the app's, such as "here"
 * @typedef {"to" | "from" | "home" | "work" | "goal" | "stop" | "destination"} PlacePurpose the last is that of a change
 * @typedef {{ name: string, phone: string }} Person
 * @typedef {{ ride: RideJson, payment: PaymentJson, details: RideDetailsJson }} BilledRide
 *
 * @typedef {object} State
 * @property {boolean} signedIn
 * @property {boolean} gone whether the node has stopped answering
 * @property {string} page a key of the pages in screens.js; empty for the ride itself
 * @property {boolean} menu whether the menu is open
 * @property {Refusal | string} error why the user's last action has failed
 * @property {Message[]} notices what the node has told its user, until the user closes it
 * @property {boolean} busy whether an action of the user is under way
 * @property {NodeJson | null} node
 * @property {StateJson | null} market
 * @property {CoopJson | null} coop none where the node has no co-op
 * @property {ApplicationJson | null} application the last one that this page has seen, unless it is approved
 * @property {Required<MeJson>} me
 * @property {OrderJson | null} order a rider's order, until the rider has seen its end
 * @property {RideJson | null} ride the ride under way, or the one that has just ended
 * @property {MessagesJson | null} messages of that ride, once it has an agreement
 * @property {PaymentJson | null} payment of that ride, once it has an agreement
 * @property {RideDetailsJson | null} details of that ride
 * @property {ItineraryJson | null} itinerary of that ride
 * @property {MapJson | null} town the town's map, if there is one
 * @property {boolean} isTownComing whether a node in this browser still downloads that map
 * @property {Place | null} from a rider's pickup, or a driver's position
 * @property {Place | null} to a rider's destination
 * @property {{ items: OfferJson[], explain: ExplainJson | null }} offers those of the other side nearby
 * @property {ProfileJson | null} profile what a driver offers
 * @property {import("./schema.js").PreferencesJson} preferences
 * @property {import("./schema.js").HeadingJson | null} heading where this driver is going
 * @property {import("./schema.js").TariffPeriodJson[]} periods the times at which this driver asks other prices
 * @property {boolean} hasTaximeter whether a driver charges by the taximeter, by its own choice or its co-op's
 * @property {import("./schema.js").PlannedRideJson[]} plan a driver's rides in their order
 * @property {RideJson | null} nextRide a driver's request or ride behind the one on board
 * @property {Pick<State, "messages" | "details"> | null} nextParts of that ride
 * @property {RideJson | null} waitingBill an earlier ride whose bill awaits its signature in the background
 * @property {boolean} hidesStart whether a driver shows only a coarse cell where the shift begins
 * @property {EarningsJson | null} earnings a driver's, of the last seven days
 * @property {BilledRide[]} unpaid what a driver has yet to collect or to give back, newest first
 * @property {BilledRide | null} checkout the ended ride that a driver's checkout shows
 * @property {OnlineJson[]} hours when a driver was online
 */

/** @type {Readonly<State>} */
export const state = {
  signedIn: false,
  gone: false,
  page: "",
  menu: false,
  error: "",
  notices: [],
  busy: false,
  node: null,
  market: null,
  coop: null,
  application: null,
  me: { name: "", phone: "", places: [], recent: [], favourites: [], seen: "" },
  order: null,
  ride: null,
  messages: null,
  payment: null,
  details: null,
  itinerary: null,
  town: null,
  isTownComing: backend.isInBrowser,
  from: null,
  to: null,
  offers: { items: [], explain: null },
  profile: null,
  hidesStart: true,
  preferences: {},
  heading: null,
  periods: [],
  hasTaximeter: false,
  plan: [],
  nextRide: null,
  nextParts: null,
  waitingBill: null,
  earnings: null,
  unpaid: [],
  checkout: null,
  hours: [],
};

/** What a rider's screens remember between them. */
export const trip = {
  seeks: /** @type {PlacePurpose} */ ("to"),
  picking: /** @type {PlacePurpose | ""} */ (""),
  query: "",
  /** What is looked for in place of a query whose link holds no position. */
  sharedName: "",
  found: /** @type {PlaceJson[]} */ ([]),
  /** Whether more places may be found. */
  isSearching: false,
  quotes: /** @type {QuotesJson | null} */ (null),
  /** `best`, `soonest`, `cheapest`, `favourite`, or a driver's key; empty for the first that is shown. */
  choice: "",
  showsAll: false,
  showsOptions: false,
  /** The class of vehicle. */
  kind: String(remembered("kind") ?? "standard"),
  seats: 1,
  hasNoCash: remembered("no-cash") === true,
  note: "",
  stops: /** @type {Place[]} */ ([]),
  isReturn: false,
  /** Who rides, if it is not the user. */
  passenger: /** @type {Person | null} */ (null),
  /** Whether the ride is booked ahead. */
  isLater: false,
  /** By the town's clocks. `chosen` is the instant that is meant where they show that time twice. */
  when: /** @type {{ day: string, time: string, chosen?: number } | null} */ (null),
  /** The user's name and number for this booking, if they are not the saved ones. */
  booker: /** @type {Person | null} */ (null),
  /** What covers the screen of a ride, and in which ride and state it was opened. */
  aside: {
    name: /** @type {"" | "cancel" | "share" | "change" | "passenger" | "another"} */ (""),
    during: "",
  },
  /** The car that the rider could have in place of its failing one. */
  otherCar: /** @type {import("./schema.js").QuoteJson | null} */ (null),
  /** The ride whose long boarding code is shown. */
  longFor: "",
};

/** What this node has at the desk of its co-op. */
export const desk = {
  isRead: false,
  bookings: /** @type {BookingJson[]} */ ([]),
  promises: /** @type {PromiseJson[]} */ ([]),
  /** Whether the promises may be out of date. */
  isSilent: false,
  /** A page of the open bookings, and why it could not be read. */
  board: /** @type {Answers["GET /v1/open-bookings"] | null} */ (null),
  problem: "",
  /** How many bookings lie before each later page that leads to it. */
  skips: /** @type {number[]} */ ([]),
  /** The town's, if this browser knows it. */
  timeZone: /** @type {string | undefined} */ (undefined),
};

/** @type {(() => void)[]} */
const subscribers = [];

/** @param {() => void} subscriber called after each change */
export const subscribe = subscriber => void subscribers.push(subscriber);

/** Has the page drawn again, as after a change of what only one screen keeps. */
export function redraw() {
  for (const subscriber of subscribers) subscriber();
}

/**
 * Changes the state without drawing, for a step of an action that draws at its end.
 * @param {Partial<State>} change
 */
export const assign = change => void Object.assign(state, change);

/** @param {Partial<Omit<State, "page">>} change `openPage` changes the page */
export function set(change) {
  assign(change);
  redraw();
}

/** @param {Partial<typeof trip>} change */
export function setTrip(change) {
  Object.assign(trip, change);
  redraw();
}

/**
 * Takes the node's answer about the ride on the screen, without drawing. A late answer changes nothing: an event may
 * have brought a later state or the next ride, or the user may have closed this one.
 * @param {RideJson} ride
 */
export function updateRide(ride) {
  if (state.ride?.ride_id === ride.ride_id && state.ride.history.length <= ride.history.length) assign({ ride });
  if (state.nextRide?.ride_id === ride.ride_id && state.nextRide.history.length <= ride.history.length)
    assign({ nextRide: ride });
}

export const isDriver = () => state.node?.role === "driver";

/** The change of the route that waits for the driver's answer. */
export function pendingChange() {
  const change = state.ride?.state === "in_progress" ? state.itinerary?.change : null;
  return change?.state === "pending" ? change : null;
}

export const wasDeclined = () => state.coop?.member?.declined ?? false;

/** Whether a driver may go online: with a valid credential, or without a co-op. */
export function mayDrive() {
  const member = state.coop?.member;
  if (!member) return true;
  return member.state === "member" && !["no_credential", "ended", "revoked"].includes(member.flaw?.name ?? "");
}

/** The co-op's root key as the end of a link; empty without a co-op. */
export const rootHash = () => (state.coop ? new URL(state.coop.link).hash : "");
