//! What a rider does: it asks for a ride, waits, boards, and leaves at the destination.

mod bill;
mod booked_fare;
mod careless;
mod dearer_car;
mod order_screen;
mod orders;

use hailmesh_market::codes::WaitsFor;
use hailmesh_market::route::{NewRoute, RouteCommand};
use hailmesh_market::{Action, Boarding, Record, Response, RideId, RideOrder, RideView, Role, Waypoint};
use hailmesh_order::{Order, SearchRateLimiter};
use hailmesh_types::{AgreementId, Amount, Duration, Money, Private, Seats, Text};
use hailmesh_wire::RideState;

use super::host::{Host, Person};
use super::messages::OutgoingKind;
use super::people::{Arrival, Remark};
use super::shared::Shared;
use super::unusual::Unusual;
use crate::city::prices::route_fare;
use crate::draws::Draws;
use crate::outcome::RideOutcome;

/// How long a node stays up after its ride, for what is still to be delivered.
const LINGER_MS: u64 = 20_000;

/// A person who wants a ride.
pub(super) struct RiderPerson {
    pub(super) request: u32,
    next_ms: Option<u64>,
    /// The orders that the rider's node has stored.
    orders: Vec<Order>,
    /// When the node next advances them.
    look_ms: Option<u64>,
    rate_limiter: SearchRateLimiter,
    /// Whether the car of the open order has fallen silent near the pickup.
    is_car_silent: bool,
    /// When the rider notices that the app wants an answer.
    notice_ms: Option<u64>,
    pub(super) outcome: RideOutcome,
    /// The fare on the receipt and that of the fastest route, until the shard takes them.
    pub(super) fares: Option<(Amount, Option<Amount>)>,
    /// How long the search for the first car took, until the shard takes it.
    pub(super) first_car_ms: Option<u64>,
    has_had_car: bool,
    /// What the search waits for, and since when.
    waiting: Option<(WaitsFor, u64)>,
    /// The fare of a dearer car, to which the rider has agreed.
    raised_limit: Option<Money>,
    /// Whether the rider's node has passed over a car for its fare.
    pub(super) is_too_dear: bool,
    pub(super) mood: Phase,
    pub(super) ride: Option<RideId>,
    /// The agreement to which the rider's node was bound last.
    agreed: Option<AgreementId>,
    /// The agreement of the car that the rider has entered.
    boarded: Option<AgreementId>,
    /// The total of the last bill about which the node has asked.
    shown_total: Option<Amount>,
    /// The agreement and the sum to which the rider has last said yes, carelessly or in a correction.
    answered: Option<(AgreementId, Option<Amount>)>,
    /// Whether the rider's node is no longer needed.
    pub(super) done: bool,
}

/// The stage of the ride.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Phase {
    /// The rider has not asked yet.
    Early,
    /// The rider waits for a car.
    Waiting,
    /// The rider sits in the car.
    Riding,
    /// The rider has arrived, and reads the bill.
    Paying {
        /// When the driver has sent the bill, milliseconds.
        billed_ms: u64,
    },
    /// The rider has paid, or has given up.
    Leaving,
    /// The rider has closed the app, and opens it again in the evening.
    Gone,
}

impl RiderPerson {
    pub(super) fn new(request: u32, outcome: RideOutcome, call_ms: u64) -> Self {
        let next_ms = Some(call_ms);
        Self {
            request,
            next_ms,
            orders: Vec::new(),
            look_ms: None,
            rate_limiter: SearchRateLimiter::default(),
            is_car_silent: false,
            notice_ms: None,
            outcome,
            fares: None,
            first_car_ms: None,
            waiting: None,
            has_had_car: false,
            raised_limit: None,
            is_too_dear: false,
            mood: Phase::Early,
            ride: None,
            agreed: None,
            boarded: None,
            shown_total: None,
            answered: None,
            done: false,
        }
    }

    /// When the rider, or its node's orders, next do something.
    pub(super) fn acts_ms(&self) -> Option<u64> {
        [self.look_ms, self.notice_ms, self.next_ms].into_iter().flatten().min()
    }

    fn act_by(&mut self, at_ms: u64) {
        self.next_ms = Some(self.next_ms.map_or(at_ms, |planned_ms| planned_ms.min(at_ms)));
    }
}

impl Shared {
    /// The order of a request.
    pub(super) fn order(&self, index: u32, patience: Duration) -> RideOrder {
        let trip = self.request(index);
        let request = RideOrder {
            max_fare: self.options.limit_of(&self.scenario, self.seed, index),
            party: Seats::new(trip.party.clamp(1, 16)).unwrap_or(Seats::ONE),
            patience,
            pickup_within: Some(patience),
            change_car: self.settings.change_car,
            ..RideOrder::new(self.pickup(index), Some(self.roads().point(trip.to_junction)))
        };
        self.order_of(index, request)
    }
}

impl Host {
    fn rider(&mut self) -> &mut RiderPerson {
        match &mut self.person {
            Person::Rider(person) => person,
            _ => unreachable!("a driver does not ride"),
        }
    }

    /// When the rider gives up.
    fn deadline(&mut self, shared: &Shared) -> u64 {
        let limit_ms = shared.options.search_limit_ms.filter(|_| !self.rider().has_had_car);
        self.rider().outcome.requested_ms + limit_ms.map_or(u64::MAX, u64::from).min(shared.patience_ms)
    }

    fn latest_pickup_ms(&mut self, shared: &Shared) -> u64 {
        self.rider().outcome.requested_ms + shared.patience_ms
    }

    pub(super) fn rider_starts(&mut self, shared: &Shared, at_ms: u64) {
        let request = self.rider().request;
        let from = shared.pickup(request);
        self.execute(shared, at_ms, Action::Move(Private(from)));
        // A crash ends a search, but not an agreement.
        let open = match self.market.as_ref() {
            Some(market) => {
                let now = self.clock.reads(at_ms);
                market.rides(now).into_iter().find(|view| view.state.is_open()).map(|view| view.ride)
            }
            None => None,
        };
        let person = self.rider();
        if person.mood == Phase::Waiting {
            person.ride = open;
            person.next_ms = Some(at_ms);
        }
        if !person.orders.is_empty() {
            self.note_ride_change(at_ms);
        }
    }

    /// Reads the fare from the receipt of the ride that the rider has boarded.
    fn read_receipt(&mut self, shared: &Shared, at_ms: u64) {
        let person = self.rider();
        let ride = person.ride.filter(|_| person.outcome.picked_up_ms.is_some());
        let receipt = ride.and_then(|ride| self.market.as_ref()?.receipt(ride));
        if let Some(facts) = receipt.and_then(|bytes| shared.check_receipt(&bytes).ok()) {
            let (request, tariff) =
                (self.rider().request, ride.and_then(|ride| self.ride(at_ms, ride)?.tariff));
            let due = |fare| shared.due_fare(request, tariff.as_ref(), fare);
            // An unusual request has another route than its trip.
            let tariff = tariff.filter(|_| shared.unusual(request).is_none());
            let by_route = tariff.and_then(|tariff| route_fare(&tariff, &shared.scenario, request)).map(due);
            let limit = shared.options.limit_of(&shared.scenario, shared.seed, request);
            let by_route = by_route.map(|fare| limit.map_or(fare, |limit| fare.min(limit.amount)));
            self.rider().fares = Some((due(facts.total.unwrap_or(facts.fare.0)), by_route));
        }
    }

    /// Notes whether a rider who gives up sees only cars that are too dear, however long it would wait.
    fn note_prices(&mut self, shared: &Shared, at_ms: u64) {
        let mut order = shared.order(self.rider().request, Duration::from_secs(1));
        order.pickup_within = None;
        order.via.clear();
        let Some(market) = self.market.as_mut() else { return };
        let (quotes, explain) = market.quote_order(self.clock.reads(at_ms), &order);
        self.rider().is_too_dear = quotes.is_empty() && explain.passed_over.is_some();
    }

    /// In a town, a rider who is not in the car says so when its driver has begun the ride, unless it is careless.
    pub(super) fn answer_drivers_word(&mut self, shared: &Shared, at_ms: u64, ride: RideId) {
        let (Person::Rider(person), Some(_)) = (&self.person, shared.options.everyday) else { return };
        // The node may have replaced a silent car in which the rider sits.
        let is_aboard = person.boarded.is_some()
            && person.boarded == self.ride(at_ms, ride).and_then(|view| view.agreement);
        // The app does not ask about a car that it has given up, once another has proven the boarding.
        let later = person.ride.filter(|later| *later != ride).and_then(|later| self.ride(at_ms, later));
        let is_refuted = later.is_some_and(|later| later.details.boarding == Boarding::Proven);
        if !is_aboard && !is_refuted && self.agrees_to_anything(shared) {
            self.agree_blindly(shared, at_ms, ride);
            return;
        }
        let is_on_word = |view: RideView| view.details.boarding == Boarding::DriversWord;
        if !is_aboard && self.ride(at_ms, ride).is_some_and(is_on_word) {
            self.execute(shared, at_ms, Action::AnswerBoarding(ride, false));
        }
    }

    /// What the search of this rider waits for.
    pub(super) fn waits_for(&self) -> Option<&WaitsFor> {
        let Person::Rider(person) = &self.person else { return None };
        self.market.as_ref().filter(|_| !person.done)?.waits_for(person.ride?)
    }

    /// Returns what the search has waited for until now, and for how many milliseconds, if that has changed.
    pub(super) fn take_ended_wait(&mut self, at_ms: u64) -> Option<(WaitsFor, u64)> {
        let present = self.waits_for().cloned();
        let Person::Rider(person) = &mut self.person else { return None };
        if person.waiting.as_ref().map(|(waits_for, _)| waits_for) == present.as_ref() {
            return None;
        }
        let (ended, since_ms) =
            std::mem::replace(&mut person.waiting, present.map(|waits_for| (waits_for, at_ms)))?;
        Some((ended, at_ms.saturating_sub(since_ms)))
    }

    pub(super) fn rider_hears(&mut self, shared: &Shared, at_ms: u64, ride: RideId, state: RideState) {
        self.note_ride_change(at_ms);
        if state == RideState::Completed {
            self.check_signature(shared, at_ms, ride);
            self.read_receipt(shared, at_ms);
            self.answer_drivers_word(shared, at_ms, ride);
        }
        if self.rider().mood != Phase::Waiting || self.rider().ride.is_some_and(|own| own != ride) {
            return;
        }
        let person = self.rider();
        if state == RideState::Firm && !std::mem::replace(&mut person.has_had_car, true) {
            person.first_car_ms = Some(at_ms.saturating_sub(person.outcome.requested_ms));
        }
        let deadline = self.deadline(shared);
        match state {
            RideState::Firm => {
                self.check_consent(shared, at_ms, ride);
                let eta = self.ride(at_ms, ride).and_then(|view| view.eta);
                let person = self.rider();
                let promised =
                    eta.map(|eta| person.outcome.requested_ms.max(at_ms + u64::from(eta.as_millis())));
                person.outcome.promised_ms = person.outcome.promised_ms.or(promised);
                person.ride = Some(ride);
                person.outcome.matched_ms = Some(at_ms);
                person.next_ms = Some(deadline);
            }
            // The app knows the arrival exactly now. A car that comes too late is of no use, and can
            // serve another rider.
            RideState::EnRoute => {
                let eta = self.ride(at_ms, ride).and_then(|view| view.eta);
                if eta.is_some_and(|eta| at_ms + u64::from(eta.as_millis()) > deadline) {
                    self.replace_order(shared, at_ms, ride);
                }
            }
            state if !state.is_open() => {
                let person = self.rider();
                person.ride = None;
                person.outcome.matched_ms = None;
            }
            _ => {}
        }
    }

    /// The node writes records, which may change a ride.
    pub(super) fn note_change(&mut self, at_ms: u64, records: &[Record]) {
        let (Person::Rider(_), Some(market)) = (&self.person, &self.market) else { return };
        if records.iter().any(|record| market.ride_changed_by(record).is_some()) {
            self.note_ride_change(at_ms);
        }
        self.note_change_of_car(at_ms, records);
    }

    /// A rider's node leaves one car for a nearer one in a single write. The user sees one ride that goes on, so
    /// the checker hears here that the first agreement is over.
    fn note_change_of_car(&mut self, at_ms: u64, records: &[Record]) {
        let person = self.rider();
        let bound = records.iter().find_map(|record| match record {
            Record::Bound(bound) => Some(bound.agreement),
            _ => None,
        });
        let Some(before) = bound.and_then(|agreement| person.agreed.replace(agreement)) else { return };
        if records.iter().any(|record| matches!(record, Record::Ended { .. })) {
            person.outcome.changes += 1;
            self.say(at_ms, OutgoingKind::Bound { role: Role::Rider, agreement: before, live: false });
        }
    }

    pub(super) fn rider_acts(&mut self, shared: &Shared, at_ms: u64) {
        let is_due = |planned_ms: Option<u64>| planned_ms.is_some_and(|ms| ms <= at_ms);
        if is_due(self.rider().look_ms) {
            self.follow_orders(shared, at_ms);
            return self.see_order(at_ms);
        }
        if is_due(self.rider().notice_ms) {
            return self.answer_app(shared, at_ms);
        }
        let deadline = self.deadline(shared);
        self.rider().next_ms = None;
        let mood = self.rider().mood;
        match mood {
            Phase::Early => {
                self.rider().mood = Phase::Waiting;
                self.rider().next_ms = Some(deadline);
                self.quote_other_trip(shared, at_ms);
                self.order_car(shared, at_ms);
            }
            Phase::Waiting if at_ms >= deadline => {
                self.note_prices(shared, at_ms);
                let person = self.rider();
                person.mood = Phase::Leaving;
                person.outcome.matched_ms = None;
                person.next_ms = Some(at_ms + LINGER_MS);
                self.cancel_order(shared, at_ms);
            }
            Phase::Waiting => {
                self.rider().next_ms = Some(deadline);
                if self.needs_order() {
                    self.order_car(shared, at_ms);
                } else {
                    self.take_offered_car(shared, at_ms);
                }
            }
            Phase::Riding if !shared.cancels(self.id, 0) => _ = self.change_destination(shared, at_ms),
            Phase::Riding => {
                if let Some(ride) = self.rider().ride
                    && self.cancel_ride(shared, at_ms, ride)
                {
                    self.rider().mood = Phase::Leaving;
                    self.rider().next_ms = Some(at_ms + LINGER_MS);
                }
            }
            Phase::Gone => {}
            Phase::Paying { billed_ms } => _ = self.answer_bill(shared, at_ms, billed_ms),
            Phase::Leaving if self.rider().notice_ms.is_some() => {
                self.rider().next_ms = Some(at_ms + LINGER_MS);
                self.answer_app(shared, at_ms);
            }
            Phase::Leaving if shared.options.everyday.is_some() => self.close_app(shared, at_ms),
            // With a plan of faults the node stays up until everything is delivered.
            Phase::Leaving => self.rider().done = shared.settings.faults.is_none(),
        }
    }

    /// The rider's trip with the patience that is left, if any is.
    fn trip_at(&mut self, shared: &Shared, at_ms: u64) -> Option<RideOrder> {
        let left_ms = self.latest_pickup_ms(shared).saturating_sub(at_ms);
        let patience = Duration::from_millis(u32::try_from(left_ms).unwrap_or(u32::MAX));
        let mut order = (left_ms >= 1_000).then(|| shared.order(self.rider().request, patience))?;
        let limit = order.max_fare.map(|limit| shared.limit_at(self.rider().request, limit, at_ms));
        order.max_fare = self.rider().raised_limit.or(limit);
        order.allows_next_ride = Some(!shared.refuses_next_ride(self.id));
        Some(order)
    }

    fn change_destination(&mut self, shared: &Shared, at_ms: u64) -> Option<Response> {
        let ride = self.rider().ride?;
        let (_, place) = shared.new_destination(self.id)?;
        let route = NewRoute::new(Vec::new(), Some(Waypoint::new(place, Text::default())));
        let quote = self.market.as_mut()?.quote_change(self.clock.reads(at_ms), ride, &route).ok()?;
        self.execute(shared, at_ms, RouteCommand::Change(ride, route, quote.total.amount).into())?.ok()
    }

    /// In a town, a rider closes the app after its ride, once no crash can bring the node back.
    fn close_app(&mut self, shared: &Shared, at_ms: u64) {
        self.rider().next_ms =
            shared.calm_from().filter(|calm_ms| at_ms <= *calm_ms).map(|calm_ms| calm_ms + LINGER_MS);
        if self.rider().next_ms.is_none() {
            self.rider().mood = Phase::Gone;
            self.freeze = None;
            self.stop(at_ms);
            self.back_ms = Some(shared.evening_ms().max(at_ms + LINGER_MS));
        }
    }

    pub(super) fn rider_is_told(&mut self, shared: &Shared, at_ms: u64, from: u32, remark: Remark) {
        match remark {
            Remark::Here(arrival) => self.greet(shared, at_ms, from, arrival),
            Remark::There { at_ms: there, billed_ms } => {
                let person = self.rider();
                if person.mood == Phase::Riding {
                    person.outcome.dropped_ms = Some(there);
                    self.get_out(shared, at_ms, billed_ms);
                }
            }
            Remark::Sum(truth) => self.hear_true_sum(truth),
            Remark::Code { .. } | Remark::Gone { .. } | Remark::Later { .. } => {}
        }
    }

    /// A car is here.
    fn greet(&mut self, shared: &Shared, at_ms: u64, from: u32, arrival: Arrival) {
        let deadline = self.deadline(shared);
        let agreement = arrival.agreement;
        let person = self.rider();
        let is_elsewhere = shared.options.everyday.is_some() && person.boarded != Some(agreement);
        let waits = person.mood == Phase::Riding && !is_elsewhere
            || (person.mood == Phase::Waiting && arrival.at_ms <= deadline);
        if !waits {
            return self.say(at_ms, OutgoingKind::Remark { to: from, remark: Remark::Gone { agreement } });
        }
        let ride = person.ride;
        // A node that is down cannot show its code: the driver asks again.
        let Some(view) = ride.and_then(|ride| self.ride(at_ms, ride)) else { return };
        if view.agreement != Some(agreement) {
            // A rider whose node has just changed to another car gets out of this one, and waits at the kerb again.
            let person = self.rider();
            if person.boarded.take_if(|boarded| *boarded == agreement).is_some() {
                person.mood = Phase::Waiting;
                person.outcome.picked_up_ms = None;
                person.next_ms = Some(at_ms);
                self.note_ride_change(at_ms);
            }
            return self.say(at_ms, OutgoingKind::Remark { to: from, remark: Remark::Gone { agreement } });
        }
        let booked_ms = self.rider().outcome.requested_ms;
        if arrival.at_ms < booked_ms {
            let remark = Remark::Later { agreement, at_ms: booked_ms };
            return self.say(at_ms, OutgoingKind::Remark { to: from, remark });
        }
        // Half of the people read six digits aloud, the others show the QR code.
        let by_code = Draws::of(shared.seed, 0xc0de, self.id.into(), 0).next() & 1 == 0;
        let by_code = by_code && !arrival.show_secret;
        let code = if by_code { view.boarding_code } else { view.boarding_secret };
        let Some(code) = code else { return };
        let RiderPerson { request, outcome: RideOutcome { to, .. }, .. } = *self.rider();
        let tells_way =
            shared.options.everyday.is_some() || shared.unusual(request) == Some(Unusual::NoDestination);
        let direction = tells_way.then_some(to);
        let regrets = shared.cancels(self.id, 0);
        let regret_ms = at_ms
            + u64::from(
                Draws::of(shared.seed, 0xc0df, self.id.into(), 0)
                    .between(1, 3 * shared.settings.latency_ms.1),
            );
        let remark = Remark::Code { agreement, code: code.expose().clone(), direction };
        self.say(at_ms, OutgoingKind::Remark { to: from, remark });
        let change_ms = shared.new_destination(self.id).map(|(after_ms, _)| at_ms + after_ms);
        let person = self.rider();
        person.mood = Phase::Riding;
        person.boarded = Some(agreement);
        person.shown_total = None;
        person.next_ms = regrets.then_some(regret_ms).or(change_ms);
        let outcome = &mut person.outcome;
        outcome.vehicle = Some(from);
        // A car next to the rider can be there before the node says that it comes.
        outcome.matched_ms.get_or_insert(arrival.at_ms);
        outcome.picked_up_ms = Some(arrival.at_ms);
        outcome.set_out = Some(arrival.set_out);
        outcome.pickup_m = arrival.drive_m;
        outcome.pickup_ms = arrival.drive_ms;
        self.read_receipt(shared, at_ms);
    }
}
