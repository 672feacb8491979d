// Generated from docs/openapi.json, which describes each field. Do not edit: run `npm run --prefix .ci/linters schema`.

export type BalanceState = "unknown" | "settled" | "rider_owes" | "driver_owes" | "claimed";
export type MessageArg = number | boolean | string | MessageListItem[] | Money | Message;
export type MessageListItem = string | Message;
export type BookingState =
  | "unsent"
  | "refused"
  | "noted"
  | "promised"
  | "searching"
  | "firm"
  | "arrived"
  | "in_progress"
  | "completed"
  | "cancelled"
  | "failed";
export type MemberState = "stranger" | "member" | "ended" | "revoked";
export type Choice = "favourite" | "blocked";
export type RideState =
  | "requested"
  | "held"
  | "committed"
  | "firm"
  | "en_route"
  | "arrived"
  | "in_progress"
  | "completed"
  | "cancelled"
  | "released"
  | "void"
  | "no_show"
  | "expired"
  | "declined"
  | "unknown";
export type EventJson =
  | RideEvent
  | AskedEvent
  | FareDisputedEvent
  | SeenEvent
  | BoardingRefusedEvent
  | OfferPublishedEvent
  | OfferWithdrawnEvent
  | EvidenceEvent
  | ClonedEvent
  | KeyReplacedEvent
  | NoticeEvent
  | PeersEvent
  | ProblemEvent;
export type RideJson = RideSummary & {
  account?: AccountJson | null;
  asked: number;
  boarding_code?: string | null;
  boarding_secret?: string | null;
  cancel_fee?: Money | null;
  contact?: ContactJson | null;
  corrected?: boolean;
  correction_asked?: EndingJson | null;
  created: string;
  disputes?: DisputedJson[];
  doubt?: string | null;
  doubt_message?: Message;
  drop?: Point | null;
  estimate?: Money | null;
  eta_ms?: number | null;
  finishing_another_ride?: boolean;
  has_receipt: boolean;
  history: StepJson[];
  late_at?: string | null;
  next?: NextJson | null;
  no_match?: NoMatchJson | null;
  order_key?: string | null;
  period?: string | null;
  pickup?: Point | null;
  price?: PriceJson | null;
  relayed?: boolean;
  seen?: string | null;
  seen_at?: Point | null;
  settle_ms?: number | null;
  sharing?: boolean;
  silent?: boolean;
  tariff?: TariffJson | null;
  taximeter?: boolean;
  total?: Money | null;
  vehicle?: VehicleJson | null;
  wanted?: WantedJson | null;
};
export type NoMatchJson = ExplainJson & {
  answers: {
    [k: string]: number;
  };
  asked: number;
  countered?: Money | null;
};
export type OrderState = "searching" | "firm" | "arrived" | "in_progress" | "completed" | "cancelled" | "failed";
export type AllOffersJson = OffersJson & {
  finishing?: FinishingCarJson[];
  pickup_max_ms?: number | null;
  taximeter_authors?: string[];
};
export type FinishingCarJson = OfferJson & {
  free_in_ms: number;
};
export type PlannedRideJson = RideSummary & {
  step: string;
};
export type PromiseJson = OpenBookingJson & {
  online_by: string;
  state: PromiseState;
};
export type PromiseState =
  | "pending"
  | "withdrawing"
  | "promised"
  | "kept"
  | "taken"
  | "refused"
  | "withdrawn"
  | "lapsed"
  | "cancelled"
  | "unknown";
export type Fallback = "no_map" | "old_map" | "no_roads" | "off_road" | "no_connection";
export type ListedRideJson = RideSummary & {
  car?: string | null;
  driver?: string | null;
  pickup?: Point | null;
  price?: PriceJson | null;
};
export type ChangeState = "pending" | "accepted" | "declined" | "lapsed";
export type NodeState = "free" | "held" | "firm" | "offline" | "idle" | "shopping" | "committed" | "relay";
export type Code =
  | "unauthorised"
  | "scope_missing"
  | "host_not_allowed"
  | "origin_not_allowed"
  | "not_found"
  | "method_not_allowed"
  | "not_json"
  | "bad_body"
  | "bad_parameter"
  | "too_large"
  | "timeout"
  | "fee_due"
  | "idempotency_key_missing"
  | "idempotency_key_reused"
  | "unknown_ride"
  | "wrong_state"
  | "wrong_role"
  | "busy"
  | "bad_value"
  | "boarding"
  | "too_early"
  | "store_unavailable"
  | "cloned"
  | "shutting_down"
  | "no_receipt"
  | "no_offer"
  | "no_map"
  | "no_address"
  | "too_many_streams"
  | "internal";

export interface Answers {
  "GET /v1/bookings": BookingsJson;
  "POST /v1/bookings": BookingJson;
  "GET /v1/bookings/{booking_id}": BookingJson;
  "POST /v1/bookings/{booking_id}/cancel": BookingJson;
  "DELETE /v1/contacts": ErasedJson;
  "GET /v1/coop": CoopJson;
  "POST /v1/coop/enrolment": CoopJson;
  "POST /v1/coop/refresh": CoopJson;
  "GET /v1/desk": DeskJson;
  "PUT /v1/desk/push": DoneJson;
  "GET /v1/diagnostics": DiagnosticsJson;
  "GET /v1/drivers": DriversJson;
  "PUT /v1/drivers/{key}": DriversJson;
  "DELETE /v1/drivers/{key}": DriversJson;
  "GET /v1/earnings": EarningsJson;
  "GET /v1/events/page": EventPageJson;
  "GET /v1/export": ExportJson;
  "GET /v1/feed": FeedJson;
  "GET /v1/hours": HoursJson;
  "GET /v1/invite": InviteJson;
  "POST /v1/links": LinkJson;
  "GET /v1/map": MapJson | null;
  "PUT /v1/map": MapJson;
  "GET /v1/map/squares/{level}/{x}/{y}": unknown;
  "GET /v1/me": MeJson;
  "PUT /v1/me": DoneJson;
  "GET /v1/money": ReadMoneyJson;
  "GET /v1/money/total": TotalJson;
  "GET /v1/node": NodeJson;
  "GET /v1/offer": OwnOfferJson;
  "PUT /v1/offer": ProfileJson;
  "DELETE /v1/offer": DoneJson;
  "POST /v1/offer/attended": DoneJson;
  "GET /v1/offer/heading": OwnHeadingJson;
  "PUT /v1/offer/heading": OwnHeadingJson;
  "DELETE /v1/offer/heading": OwnHeadingJson;
  "GET /v1/offer/periods": TariffPeriodsJson;
  "GET /v1/offer/start": ShiftStartJson;
  "PUT /v1/offer/start": ShiftStartJson;
  "GET /v1/offers": AllOffersJson;
  "GET /v1/open-bookings": OpenBookingsJson;
  "GET /v1/orders": OrdersJson;
  "GET /v1/orders/{order_key}": OrderJson;
  "PUT /v1/orders/{order_key}": OrderJson;
  "POST /v1/orders/{order_key}/cancel": OrderJson;
  "GET /v1/payee": OwnPayeeJson;
  "PUT /v1/payee": OwnPayeeJson;
  "GET /v1/peers": PeersJson;
  "POST /v1/peers": DoneJson;
  "GET /v1/places": PlacesJson;
  "GET /v1/places/district": DistrictJson;
  "GET /v1/places/street": StreetJson;
  "GET /v1/plan": PlanJson;
  "PUT /v1/position": DoneJson;
  "DELETE /v1/position": DoneJson;
  "GET /v1/preferences": PreferencesJson;
  "PUT /v1/preferences": PreferencesJson;
  "GET /v1/promises": PromisesJson;
  "PUT /v1/promises/{booking_id}": PromiseJson;
  "DELETE /v1/promises/{booking_id}": PromiseJson;
  "POST /v1/quotes": QuotesJson;
  "GET /v1/rides": ListedRidesJson;
  "POST /v1/rides": RideJson;
  "GET /v1/rides/{id}": RideJson;
  "POST /v1/rides/{id}/accept": RideJson;
  "POST /v1/rides/{id}/allow-fare": RideJson;
  "POST /v1/rides/{id}/arrive": RideJson;
  "GET /v1/rides/{id}/bill-preview": TotalJson;
  "POST /v1/rides/{id}/board": RideJson;
  "POST /v1/rides/{id}/board-unconfirmed": RideJson;
  "POST /v1/rides/{id}/cancel": RideJson;
  "POST /v1/rides/{id}/change": ItineraryJson;
  "POST /v1/rides/{id}/change-message": ItineraryJson;
  "POST /v1/rides/{id}/change-quote": ChangeQuoteJson;
  "POST /v1/rides/{id}/changes/{number}/accept": ItineraryJson;
  "POST /v1/rides/{id}/changes/{number}/decline": ItineraryJson;
  "POST /v1/rides/{id}/complaint": VouchedJson;
  "POST /v1/rides/{id}/complete": RideJson;
  "POST /v1/rides/{id}/confirm-boarding": RideJson;
  "POST /v1/rides/{id}/confirm-refund": PaymentJson;
  "POST /v1/rides/{id}/correct": RideJson;
  "POST /v1/rides/{id}/correct-payment": PaymentJson;
  "POST /v1/rides/{id}/counter": RideJson;
  "POST /v1/rides/{id}/decline": RideJson;
  "POST /v1/rides/{id}/deny-boarding": RideJson;
  "GET /v1/rides/{id}/details": RideDetailsJson;
  "POST /v1/rides/{id}/dispute": RideJson;
  "GET /v1/rides/{id}/driver": VouchedJson;
  "POST /v1/rides/{id}/en-route": RideJson;
  "POST /v1/rides/{id}/end": RideJson;
  "POST /v1/rides/{id}/end-as-agreed": RideJson;
  "GET /v1/rides/{id}/itinerary": ItineraryJson;
  "POST /v1/rides/{id}/late-entries": PaymentJson;
  "POST /v1/rides/{id}/leave": RideJson;
  "GET /v1/rides/{id}/live-link": LiveLinkJson;
  "PUT /v1/rides/{id}/live-link": LiveLinkJson;
  "DELETE /v1/rides/{id}/live-link": DoneJson;
  "GET /v1/rides/{id}/messages": MessagesJson;
  "POST /v1/rides/{id}/messages": MessagesJson;
  "POST /v1/rides/{id}/no-show": RideJson;
  "POST /v1/rides/{id}/paid": PaymentJson;
  "PUT /v1/rides/{id}/passed": ItineraryJson;
  "POST /v1/rides/{id}/passenger-text": PassengerTextJson;
  "GET /v1/rides/{id}/payment": PaymentJson;
  "PUT /v1/rides/{id}/places": DoneJson;
  "PUT /v1/rides/{id}/push-token": DoneJson;
  "POST /v1/rides/{id}/rate": RideJson;
  "GET /v1/rides/{id}/receipt": ReceiptJson;
  "POST /v1/rides/{id}/refund": PaymentJson;
  "POST /v1/rides/{id}/tip": PaymentJson;
  "POST /v1/rides/{id}/withdraw-bill": RideJson;
  "GET /v1/route": RouteJson;
  "GET /v1/sessions": SessionsJson;
  "POST /v1/sessions": JoinedJson;
  "DELETE /v1/sessions/{id}": DoneJson;
  "GET /v1/state": StateJson;
  "GET /v1/tokens": TokensJson;
}
export interface BookingsJson {
  items: BookingJson[];
  offsets?: UtcOffsetJson[];
  time_zone?: string | null;
}
export interface BookingJson {
  asked_by_coop?: Money | null;
  balance?: BalanceJson | null;
  boarding_code?: string | null;
  boarding_secret?: string | null;
  booking_id: string;
  cancel_fee?: Money | null;
  cancelling: boolean;
  car_at?: Point | null;
  claimed?: Money | null;
  class: string;
  desk_silent_since?: string | null;
  dist_m?: number | null;
  driver_name?: string | null;
  driver_phone?: string | null;
  eta_ms?: number | null;
  fare?: Money | null;
  fare_basis?: string | null;
  for_passenger: boolean;
  from: WaypointJson;
  has_receipt: boolean;
  live_link?: string | null;
  max_fare?: Money | null;
  name: string;
  news: Message[];
  note: string;
  over: boolean;
  passenger_text?: PassengerTextJson | null;
  period?: string | null;
  phone: string;
  pickup_at: string;
  proposed?: Money | null;
  pushes: boolean;
  refusal?: Message | null;
  ride_id?: string | null;
  ride_revision?: number | null;
  ride_time_ms?: number | null;
  seats: number;
  state: BookingState;
  taximeter?: boolean;
  to: WaypointJson;
  usual_fare?: Money | null;
  vehicle?: VehicleJson | null;
  via: WaypointJson[];
}
export interface Money {
  amount: number;
  currency: string;
}
export interface BalanceJson {
  state: BalanceState;
  sum?: Money | null;
}
export interface Point {
  lat: number;
  lon: number;
  sure?: boolean;
}
export interface WaypointJson {
  label?: string;
  lat: number;
  lon: number;
  sure?: boolean;
}
export interface Message {
  args: {
    [k: string]: MessageArg;
  };
  code: string;
  text: string;
}
export interface PassengerTextJson {
  boarding_code: string;
  boarding_secret?: string | null;
  fare?: Money | null;
  live_link?: string | null;
  taximeter?: boolean;
  text: string;
  vehicle?: VehicleJson | null;
}
export interface VehicleJson {
  colour?: string;
  model?: string;
  plate?: string;
}
export interface UtcOffsetJson {
  from_ms: number;
  name: string;
  offset_s: number;
}
export interface ErasedJson {
  forget_contacts_after: string;
  rides: number;
}
export interface CoopJson {
  cash_step?: number | null;
  complaint_number?: string | null;
  currency: string;
  emergency_number?: string | null;
  fares: FaresJson[];
  link: string;
  member?: MemberJson | null;
  name: string;
  number: number;
  office_address?: string | null;
  office_hours?: string | null;
  office_number?: string | null;
  passed_over: {
    [k: string]: number;
  };
  problem?: NamedJson | null;
  street_hails: boolean;
}
export interface FaresJson {
  class: string;
  least: PricesJson;
  most: PricesJson;
  usual: PricesJson;
}
export interface PricesJson {
  base: number;
  minimum: number;
  per_km: number;
  per_min: number;
}
export interface MemberJson {
  application?: ApplicationJson | null;
  credential_until?: string | null;
  declined: boolean;
  ends_soon: boolean;
  flaw?: NamedJson | null;
  name?: string | null;
  papers_end?: string | null;
  photo?: string | null;
  reason?: string | null;
  state: MemberState;
  sticker?: StickerJson | null;
  vehicle?: MemberVehicleJson | null;
}
export interface ApplicationJson {
  class: string;
  code?: string | null;
  colour: string;
  licence: string;
  model: string;
  name: string;
  plate: string;
}
export interface NamedJson {
  message?: Message;
  name: string;
  text: string;
}
export interface StickerJson {
  link: string;
  qr: string[];
}
export interface MemberVehicleJson {
  class: string;
  colour: string;
  model: string;
  plate: string;
}
export interface DeskJson {
  lead_max_ms: number;
  lead_min_ms: number;
  offsets?: UtcOffsetJson[];
  retention_days: number;
  time_zone: string;
}
export interface DoneJson {
  [k: string]: unknown;
}
export interface DiagnosticsJson {
  checks: CheckJson[];
  ok: boolean;
}
export interface CheckJson {
  detail: string;
  hint?: string | null;
  name: string;
  result: string;
}
export interface DriversJson {
  items: ChosenJson[];
}
export interface ChosenJson {
  choice: Choice;
  key: string;
  name: string;
  plate: string;
}
export interface EarningsJson {
  periods: PeriodJson[];
  rides: EarnedRideJson[];
  totals: EarnedJson[];
}
export interface PeriodJson {
  from_ms: number;
  totals: EarnedJson[];
}
export interface EarnedJson {
  by_taximeter?: Money | null;
  claimed: Money;
  completed: number;
  corrected?: Money | null;
  driver_signed?: Money | null;
  left_to_pay?: Money | null;
  rides: number;
  taximeter_sum?: Money | null;
  tips: Money;
  to_refund?: Money | null;
  total: Money;
}
export interface EarnedRideJson {
  balance?: BalanceJson | null;
  claimed: Money;
  corrected?: boolean;
  created_ms: number;
  driver_signed?: boolean;
  name?: string | null;
  ride_id: string;
  stars?: number | null;
  state: RideState;
  taximeter?: boolean;
  tip: Money;
  total: Money;
}
export interface EventPageJson {
  items: EventJson[];
  lagged?: LaggedJson | null;
  next: number;
}
export interface RideEvent {
  at: string;
  cancelled_by?: string | null;
  id: number;
  message?: Message;
  name?: string | null;
  reason?: string | null;
  ride_id: string;
  role: "driver" | "rider" | "relay";
  state: RideState;
  type: "ride";
}
export interface AskedEvent {
  at: string;
  away_m?: number | null;
  dist_m?: number | null;
  fare: Money;
  id: number;
  name?: string | null;
  pickup_ms: number;
  ride_id: string;
  ride_time_ms?: number | null;
  seats: number;
  tariff_fare: Money;
  towards?: string | null;
  type: "asked";
  until: string;
  valid_ms: number;
}
export interface FareDisputedEvent {
  at: string;
  doubt: string;
  id: number;
  message?: Message;
  name?: string | null;
  ride_id: string;
  total: number;
  type: "fare_disputed";
}
export interface SeenEvent {
  at: string;
  id: number;
  name?: string | null;
  ride_id: string;
  type: "seen";
}
export interface BoardingRefusedEvent {
  at: string;
  id: number;
  message?: Message;
  name?: string | null;
  reason: string;
  ride_id: string;
  type: "boarding_refused";
}
export interface OfferPublishedEvent {
  at: string;
  id: number;
  role: "driver" | "rider" | "relay";
  seq: number;
  type: "offer_published";
}
export interface OfferWithdrawnEvent {
  at: string;
  id: number;
  role: "driver" | "rider" | "relay";
  type: "offer_withdrawn";
}
export interface EvidenceEvent {
  accused: string;
  at: string;
  code: string;
  id: number;
  type: "evidence";
}
export interface ClonedEvent {
  at: string;
  id: number;
  key: string;
  type: "cloned";
}
export interface KeyReplacedEvent {
  at: string;
  id: number;
  key: string;
  type: "key_replaced";
}
export interface NoticeEvent {
  args: {
    [k: string]: MessageArg;
  };
  at: string;
  code: string;
  id: number;
  text: string;
  type: "notice";
}
export interface PeersEvent {
  at: string;
  change: string;
  id: number;
  peers: number;
  type: "peers";
}
export interface ProblemEvent {
  at: string;
  hint: string;
  id: number;
  type: "problem";
  what: string;
}
export interface LaggedJson {
  missed: number;
}
export interface ExportJson {
  items: RideJson[];
}
export interface RideSummary {
  agreement?: string | null;
  balance?: BalanceJson | null;
  cancelled_by?: string | null;
  claimed?: Money | null;
  cost?: Money | null;
  counterparty?: string | null;
  created_ms: number;
  disputed?: boolean;
  fare?: Money | null;
  name?: string | null;
  ride_id: string;
  role: "driver" | "rider" | "relay";
  state: RideState;
}
export interface AccountJson {
  balance: BalanceJson;
  due?: Money | null;
  excess?: Money | null;
  is_paid: boolean;
  movements: MovementJson[];
  owed?: SumJson | null;
  paid?: Money | null;
  proposals: SumJson[];
  refunded?: Money | null;
  tip: Money;
}
export interface MovementJson {
  at: string;
  kind: string;
  method?: string | null;
  signers: string;
  sum: Money;
}
export interface SumJson {
  basis: string;
  extras: Money;
  fare: Money;
  signers: string;
  took_place: boolean;
  total: Money;
}
export interface ContactJson {
  name: string;
  note: string;
  phone: string;
}
export interface EndingJson {
  by_coop?: boolean;
  extras: Money;
  took_place: boolean;
  total: Money;
}
export interface DisputedJson {
  by: "driver" | "rider";
  message?: Message;
  text: string;
}
export interface StepJson {
  at: string;
  message?: Message;
  reason?: string | null;
  state: RideState;
}
export interface NextJson {
  action?: string | null;
  text: string;
}
export interface ExplainJson {
  excluded: {
    [k: string]: number;
  };
  heard: number;
  in_range: number;
  last_offer_ms?: number | null;
  nearest_m?: number | null;
  passed_over?: Money | null;
  peers: number;
}
export interface PriceJson {
  basis: string;
  period?: string | null;
  sum?: Money | null;
}
export interface TariffJson {
  base: number;
  cancel_fee: number;
  cancel_free_ms: number;
  currency: string;
  minimum: number;
  no_show_fee: number;
  per_km: number;
  per_min: number;
  surge: number;
  wait_free_ms: number;
  wait_per_min: number;
}
export interface WantedJson {
  away_m?: number | null;
  dist_m?: number | null;
  fare: Money;
  pickup_area?: AreaJson | null;
  pickup_ms: number;
  ride_time_ms?: number | null;
  seats: number;
  tariff_fare: Money;
  towards?: string | null;
  until: string;
}
export interface AreaJson {
  centre: Point;
  outline: Point[];
}
export interface FeedJson {
  feed_id?: string;
  has_gap: boolean;
  items: FeedEntryJson[];
  next: number;
}
export interface FeedEntryJson {
  agreement?: string | null;
  asked?: Money | null;
  at: string;
  balance?: BalanceJson | null;
  bill?: Money | null;
  boarding?: string | null;
  boarding_code?: string | null;
  boarding_secret?: string | null;
  claimed?: Money | null;
  corrected?: boolean;
  disputed?: boolean;
  fare?: Money | null;
  handover?: string | null;
  messages?: number | null;
  number: number;
  objections?: Message[];
  order_key?: string | null;
  order_reason?: string | null;
  order_state?: OrderState;
  paid?: Money | null;
  proposed?: Money | null;
  refund_confirmed?: boolean;
  refunded?: Money | null;
  replaces?: string | null;
  ride_id: string;
  signed?: Money | null;
  state: RideState;
  taximeter?: boolean;
  tip?: Money | null;
  vehicle?: VehicleJson | null;
}
export interface HoursJson {
  items: OnlineJson[];
  time_zone?: string | null;
}
export interface OnlineJson {
  driver?: string | null;
  from_ms: number;
  to_ms: number;
}
export interface InviteJson {
  invite: string;
}
export interface LinkJson {
  qr: string[];
  url: string;
  valid_ms: number;
}
export interface MapJson {
  attribution: string;
  bounds: number[];
  centre?: Point | null;
  is_fit_dropped?: boolean;
  places: number;
}
export interface MeJson {
  favourites?: string[];
  name?: string;
  phone?: string;
  places?: SavedPlaceJson[];
  recent?: SavedPlaceJson[];
  seen?: string;
}
export interface SavedPlaceJson {
  label?: string;
  lat: number;
  lon: number;
  name: string;
}
export interface ReadMoneyJson {
  amount: number;
  currency: string;
  digits: number;
  text: string;
}
export interface TotalJson {
  exact: Money;
  total: Money;
}
export interface NodeJson {
  addresses: string[];
  connected_ms?: number | null;
  hindrance?: string | null;
  hints: string[];
  key?: string | null;
  last_error?: ErrorJson | null;
  listen: string[];
  mesh_peers: number;
  network: string;
  peer_id: string;
  peers: number;
  reachability: string;
  role: "driver" | "rider" | "relay";
  store: string;
  store_healthy: boolean;
  transport_note?: string | null;
  uptime_ms: number;
  version: string;
}
export interface ErrorJson {
  at: string;
  hint: string;
  what: string;
}
export interface OwnOfferJson {
  capped_fees?: Message[];
  issued?: string | null;
  profile?: ProfileJson | null;
  seq?: number | null;
}
export interface ProfileJson {
  accept?: string | null;
  class?: string | null;
  discount?: number | null;
  features?: string[] | null;
  precision?: number | null;
  seats?: number | null;
  tariff?: TariffChangeJson | null;
  vehicle?: VehicleJson | null;
}
export interface TariffChangeJson {
  base?: number | null;
  cancel_fee?: number | null;
  cancel_free_ms?: number | null;
  currency?: string | null;
  minimum?: number | null;
  no_show_fee?: number | null;
  per_km?: number | null;
  per_min?: number | null;
  surge?: number | null;
  wait_free_ms?: number | null;
  wait_per_min?: number | null;
}
export interface OwnHeadingJson {
  heading?: HeadingJson | null;
}
export interface HeadingJson {
  go_offline: boolean;
  name: string;
  until_ms: number;
}
export interface TariffPeriodsJson {
  items: TariffPeriodJson[];
  taximeter?: boolean;
}
export interface TariffPeriodJson {
  current: boolean;
  dates: string[];
  days: string[];
  from: string;
  name: string;
  tariff: TariffJson;
  to: string;
}
export interface ShiftStartJson {
  hidden: boolean;
}
export interface OffersJson {
  explain: ExplainJson;
  hint?: string | null;
  items: OfferJson[];
}
export interface OfferJson {
  accept?: string | null;
  age_ms: number;
  author: string;
  cell: string;
  centre: Point;
  class: string;
  distance_max_m: number;
  distance_min_m: number;
  eta_ms?: number | null;
  expires_ms: number;
  features: string[];
  max_fare?: Money | null;
  seats: number;
  side: "driver" | "rider";
  tariff?: TariffJson | null;
}
export interface OpenBookingsJson {
  followed?: {
    [k: string]: boolean;
  };
  has_more: boolean;
  items: OpenBookingJson[];
  offsets?: UtcOffsetJson[];
  time_zone?: string | null;
}
export interface OpenBookingJson {
  booking_id: string;
  class: string;
  dist_m: number;
  fare: Money;
  features: string[];
  from: WaypointJson;
  obstacle?: Message | null;
  period?: string | null;
  pickup_at: string;
  ride_time_ms: number;
  seats: number;
  stops: number;
  taximeter?: boolean;
  to: WaypointJson;
}
export interface OrdersJson {
  items: OrderJson[];
}
export interface OrderJson {
  deadline: string;
  delay_ms?: number | null;
  detail?: string | null;
  ignored_fields?: string[];
  order_key: string;
  order_reason?: string | null;
  order_state: OrderState;
  personal?: boolean;
  ride?: RideJson | null;
  waits_for?: Message;
}
export interface OwnPayeeJson {
  code: string;
  payee?: PayeeJson | null;
  phone: string;
  refused?: string | null;
}
export interface PayeeJson {
  account: string;
  code: string;
  has_amount: boolean;
  link?: string | null;
  name: string;
  qr: string[];
  scheme: string;
}
export interface PeersJson {
  items: PeerJson[];
}
export interface PeerJson {
  addresses: string[];
  agent?: string | null;
  connected_ms: number;
  inbound: boolean;
  mesh_topics: number;
  peer_id: string;
}
export interface PlacesJson {
  items: PlaceJson[];
  next_round?: number | null;
}
export interface PlaceJson {
  detail: string;
  fits: boolean;
  kind: string;
  lat: number;
  lon: number;
  name: string;
  sure?: boolean;
}
export interface DistrictJson {
  district?: string | null;
}
export interface StreetJson {
  street?: string | null;
}
export interface PlanJson {
  items: PlannedRideJson[];
}
export interface PreferencesJson {
  far_pickups?: boolean | null;
  next_ride?: boolean | null;
  taximeter?: boolean | null;
}
export interface PromisesJson {
  desk_silent_since?: string | null;
  items: PromiseJson[];
  offsets?: UtcOffsetJson[];
  problem?: Message | null;
  time_zone?: string | null;
}
export interface QuotesJson {
  coop_fare?: {
    dist_m: number;
    most: Money;
    period?: string | null;
    ride_time_ms: number;
    taximeter?: boolean;
    usual: Money;
  } | null;
  currency?: string | null;
  explain: ExplainJson;
  fallback?: Fallback | null;
  far_car?: {
    can_ask: boolean;
    quote: QuoteJson;
  } | null;
  hint?: string | null;
  items: QuoteJson[];
}
export interface QuoteJson {
  accept: "auto" | "ask";
  dist_m: number;
  driver: string;
  eta_ms: number;
  eta_ms_max?: number | null;
  eta_ms_min?: number | null;
  fare: Money;
  finishing_another_ride?: boolean;
  period?: string | null;
  price?: PriceJson | null;
  ride_time_ms: number;
  tariff: TariffJson;
  taximeter?: boolean;
}
export interface ListedRidesJson {
  items: ListedRideJson[];
  next?: string | null;
}
export interface ItineraryJson {
  at_stop: boolean;
  can_change: boolean;
  change?: ChangeJson | null;
  earlier_stops?: WaypointJson[];
  for_passenger: boolean;
  has_proof: boolean;
  passed: number;
  pickup_at?: string | null;
  stops: number;
  supported: boolean;
  taximeter?: boolean;
  to?: WaypointJson | null;
  total?: Money | null;
  via: WaypointJson[];
}
export interface ChangeJson {
  before: Money;
  dist_m: number;
  number: number;
  own_total?: Money | null;
  ride_time_ms: number;
  runs_into_promise: boolean;
  state: ChangeState;
  to?: WaypointJson | null;
  total: Money;
  via: WaypointJson[];
}
export interface ChangeQuoteJson {
  before: Money;
  dist_m: number;
  ride_time_ms: number;
  supported: boolean;
  total: Money;
}
export interface VouchedJson {
  checked: boolean;
  choice?: Choice | null;
  complaint?: string | null;
  coop?: string | null;
  key: string;
  name?: string | null;
  photo?: string | null;
  revoked?: boolean;
}
export interface PaymentJson {
  account?: AccountJson | null;
  cash?: Money | null;
  cash_step?: number | null;
  due?: Money | null;
  paid?: PaidJson | null;
  payee?: PayeeJson | null;
  rest?: Money | null;
  rest_in_cash?: Money | null;
  supported: boolean;
  tip?: Money | null;
  total?: Money | null;
}
export interface PaidJson {
  amount: Money;
  at: string;
  method: "cash" | "transfer" | "card" | "account";
}
export interface RideDetailsJson {
  actions?: string[];
  asking: boolean;
  at_pickup: boolean;
  bill?: BillJson | null;
  bill_with_extra?: BillJson | null;
  boarding?: string;
  cancel_free_until?: string | null;
  car_area?: CarAreaJson | null;
  code_waiting?: boolean;
  correction?: CorrectionJson;
  declined: boolean;
  declined_bills?: Money[];
  delay_ms?: number | null;
  delayed?: boolean;
  dist_m?: number | null;
  drop_area?: AreaJson | null;
  duration_ms?: number | null;
  earlier_car?: EarlierCarJson | null;
  finishing_another_ride?: boolean;
  handover?: HandoverJson | null;
  lacks_sum?: boolean;
  metered?: boolean;
  metered_fare?: Money | null;
  no_show_fee?: Money | null;
  objections: Message[];
  on_riders_word?: boolean;
  other_cars?: OtherCarJson[];
  out_of_reach: boolean;
  overdue?: boolean;
  overdue_at?: string | null;
  pickup_area?: AreaJson | null;
  pickup_away_m?: number | null;
  refused: boolean;
  refused_until?: string | null;
  settled: Money[];
  silent_near_pickup?: boolean;
  standstill_ms?: number | null;
  unconfirmed?: boolean;
  undelivered?: boolean;
  unsigned_bill?: BillJson | null;
  waits_for?: Message;
}
export interface BillJson {
  discount: Money;
  extra: Money;
  ride: Money;
  total?: Money | null;
  waiting: Money;
}
export interface CarAreaJson {
  centre: Point;
  radius_m: number;
  since: string;
  until: string;
}
export interface CorrectionJson {
  asked?: EndingJson | null;
  before?: Money | null;
  declined?: EndingJson | null;
  proposed?: EndingJson | null;
  signed?: EndingJson | null;
}
export interface EarlierCarJson {
  agreement?: string | null;
  may_have_passenger: boolean;
  ride_id?: string | null;
  vehicle?: VehicleJson | null;
}
export interface HandoverJson {
  cause: string;
  replaces: string;
}
export interface OtherCarJson {
  account?: AccountJson | null;
  actions: string[];
  agreement: string;
  boarding: string;
  correction: CorrectionJson;
  name: string;
  paid?: Money | null;
  price: PriceJson;
  state: RideState;
  vehicle?: VehicleJson | null;
}
export interface LiveLinkJson {
  url?: string | null;
}
export interface MessagesJson {
  drop?: string | null;
  items: MessageJson[];
  left: number;
  no_show_at?: string | null;
  phone?: string | null;
  pickup?: string | null;
  supported: boolean;
  waiting_free_until?: string | null;
  waiting_since?: string | null;
  waiting_unwitnessed?: boolean;
}
export interface MessageJson {
  at: string;
  by: "driver" | "rider";
  delivered: boolean;
  own: boolean;
  phrase?: string | null;
  posted?: boolean;
  text: string;
}
export interface ReceiptJson {
  bytes: number;
  receipt: string;
  ride_id: string;
}
export interface RouteJson {
  dist_m?: number | null;
  estimate_ms: number;
  fallback?: Fallback | null;
  line: Point[];
  steps?:
    | {
        destinations?: string;
        distance: number;
        driving_side: string;
        duration: number;
        exits?: string;
        geometry: {
          coordinates: number[][];
          type: string;
        };
        maneuver: {
          bearing_after: number;
          bearing_before: number;
          exit?: number | null;
          location: number[];
          modifier?: string | null;
          type: string;
        };
        mode: string;
        name: string;
        ref?: string;
      }[]
    | null;
  time_ms?: number | null;
}
export interface SessionsJson {
  items: SessionJson[];
}
export interface SessionJson {
  device: string;
  id: string;
  own: boolean;
  scope: "read" | "ride" | "drive" | "admin";
  since: string;
  used: string;
}
export interface JoinedJson {
  session: SessionJson;
  token: string;
}
export interface StateJson {
  advice?: AdviceJson | null;
  as_of_event: number;
  bans: number;
  busy_area?: AdviceJson | null;
  cell?: string | null;
  drivers: number;
  halted?: string | null;
  heard: number;
  last_offer_ms?: number | null;
  offer?: OwnOfferJson | null;
  outbox: number;
  pace: number;
  peers: number;
  riders: number;
  rides: RideSummary[];
  slot: number;
  state: NodeState;
  stopped: {
    [k: string]: number;
  };
  topics: number;
}
export interface AdviceJson {
  drive_ms: number;
  lat: number;
  lon: number;
  riders: number;
}
export interface TokensJson {
  drive: string;
  read: string;
  ride: string;
}
export interface AddPeerJson {
  address: string;
}
export interface AllowFareJson {
  amount: number;
  currency: string;
}
export interface BoardJson {
  code: string;
}
export interface BookingRequestJson {
  allow_next_ride?: boolean;
  allow_taximeter?: boolean;
  class?: string | null;
  features?: string[];
  follows?: boolean;
  for_passenger?: boolean;
  from: WaypointJson;
  max_fare?: number | null;
  name?: string;
  note?: string;
  phone?: string;
  pickup_at: string;
  seats?: number | null;
  to: WaypointJson;
  via?: WaypointJson[];
}
export interface ChangeRequestJson {
  to?: WaypointJson | null;
  total: number;
  via?: WaypointJson[] | null;
}
export interface ChoiceJson {
  choice: Choice;
  name?: string | null;
  plate?: string | null;
}
export interface ComplaintJson {
  contact?: string;
  text: string;
}
export interface CompleteJson {
  discount?: number | null;
  dist_m?: number | null;
  extra?: number | null;
  ride_time_ms?: number | null;
}
export interface CorrectedPaymentJson {
  amount?: number | null;
  method: "cash" | "transfer" | "card" | "account";
  refunded?: number | null;
}
export interface CounterJson {
  fare: number;
}
export interface DeskPushJson {
  subscription?: SubscriptionJson | null;
}
export interface SubscriptionJson {
  endpoint: string;
  keys: {
    auth: string;
    p256dh: string;
  };
  tags?: boolean;
}
export interface DisputeJson {
  text: string;
}
export interface DriverCardJson {
  code?: string;
  phone?: string;
}
export interface EnRouteJson {
  eta_ms?: number | null;
}
export interface EnrolmentJson {
  class?: string | null;
  colour?: string;
  licence: string;
  model?: string;
  name: string;
  plate: string;
}
export interface JoinJson {
  code: string;
  device?: string;
}
export interface LateEntryJson {
  amount: number;
  kind: "payment" | "refund";
  method: "cash" | "transfer" | "card" | "account";
  reference: string;
}
export interface LinkRequestJson {
  phone?: boolean;
  scope?: string | null;
}
export interface LiveSiteJson {
  site?: string | null;
}
export interface NewHeadingJson {
  go_offline?: boolean | null;
  name?: string | null;
  to: Point;
}
export interface NewRouteJson {
  to?: WaypointJson | null;
  via?: WaypointJson[] | null;
}
export interface OrderRequestJson {
  deadline_ms?: number | null;
  personal?: boolean | null;
  trip: RideRequestJson;
}
export interface RideRequestJson {
  allow_next_ride?: boolean | null;
  allow_taximeter?: boolean;
  change_car?: boolean | null;
  class?: string | null;
  currency?: string | null;
  driver?: string | null;
  features?: string[];
  for_passenger?: boolean;
  from: Point;
  max_fare?: number | null;
  name?: string;
  note?: string;
  only_drivers?: string[];
  open?: boolean | null;
  patience_ms?: number | null;
  phone?: string;
  pickup_within_ms?: number | null;
  seats?: number | null;
  to?: Point | null;
  via?: WaypointJson[];
}
export interface PassedJson {
  count: number;
}
export interface PlaceLabelsJson {
  drop?: string;
  pickup?: string;
}
export interface PositionJson {
  lat: number;
  lon: number;
  share?: boolean | null;
  sure?: boolean;
}
export interface Problem {
  allowed?: string[] | null;
  code: Code;
  detail: string;
  message?: Message;
  state?: RideState;
  status: number;
  title: string;
  type: string;
}
export interface PushTokenJson {
  site: string;
  token: string;
}
export interface QuoteRequestJson {
  allow_taximeter?: boolean;
  class?: string | null;
  features?: string[];
  from: Point;
  pickup_within_ms?: number | null;
  seats?: number | null;
  to?: Point | null;
  via?: WaypointJson[];
}
export interface RateJson {
  stars: number;
  text?: string;
}
export interface ReceivedJson {
  after?: number | null;
  amount?: number | null;
  method: "cash" | "transfer" | "card" | "account";
}
export interface SayJson {
  phone?: string | null;
  phrase?: string | null;
  text?: string | null;
}
export interface TipJson {
  amount: number;
}
