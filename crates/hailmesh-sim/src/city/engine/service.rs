//! Shows the checks of service the truth about a city: its cars, its orders, and the frames between them.

use std::collections::BTreeMap;

use hailmesh_market::{OutboundId, RideView};
use hailmesh_types::{AgreementId, Cell, Duration};
use hailmesh_wire::{DriverTerms, Frame, FrameContent, Kind, RejectReason, RideState};

use super::Engine;
use super::frames::Exchange;
use crate::checker::{
    Awaited, Car, Fate, Finishing, GRACE_MS, LOOK_INTERVAL_MS, Message, Order, Service, Step, Town,
};
use crate::city::host::{Host, Person};
use crate::city::rider::Phase;
use crate::city::shard::Shard;

/// The latest answer in an exchange, as from a phone that was frozen, milliseconds.
const ANSWER_DELAY_MAX_MS: u64 = 600_000;

/// What the engine keeps for the checks of service.
#[derive(Default)]
pub(super) struct ServiceLog {
    pub(super) checks: Service,
    next_look_ms: u64,
    /// The terms and the cell of each car's last offer, and whether it was for the taximeter.
    pub(super) terms: BTreeMap<u32, (DriverTerms, Cell, bool)>,
    /// When each car is free by its last offer, if that was marked.
    pub(super) free_ms: BTreeMap<u32, u64>,
    /// The car of each agreement.
    pub(super) cars: BTreeMap<AgreementId, u32>,
    /// The recent exchanges of rides under way, with their times. Their limits pace a repeated message, and drop nothing.
    /// A frame that arrives twice has two answers.
    repeated: BTreeMap<(u32, OutboundId), u64>,
}

impl Engine {
    pub(super) fn is_look_due(&self, at_ms: u64) -> bool {
        self.service.as_ref().is_some_and(|log| log.next_look_ms <= at_ms)
    }

    /// Checks the service of the simulated cars and orders, together with these of an application.
    pub(super) fn check_service(
        &mut self,
        shards: &[Shard],
        at_ms: u64,
        mut cars: BTreeMap<u32, Car>,
        mut orders: Vec<Order>,
    ) {
        for host in shards.iter().flat_map(Shard::hosts) {
            cars.extend(self.car_of(host, at_ms).map(|car| (host.id, car)));
            orders.extend(self.order_of(host, at_ms));
        }
        self.check_next_riders(shards, at_ms, &cars, &orders);
        orders.sort_by_key(|order| order.host);
        let shared = &self.shared;
        let calm_ms = shared.calm_since_ms(at_ms);
        cars.values_mut().for_each(|car| car.reachable_ms = car.reachable_ms.max(calm_ms));
        let travel = shared.travel(0);
        let town = Town {
            roads: shared.roads(),
            travel: &*travel,
            pickup_max: shared.config.pickup_max,
            tariff: shared
                .operations
                .tariff_at(&shared.options.tariff, at_ms.saturating_sub(crate::start_time::WARM_UP_MS)),
        };
        if let Some(log) = self.service.as_mut() {
            log.next_look_ms = at_ms + LOOK_INTERVAL_MS;
            log.repeated.retain(|_, sent_ms| at_ms < *sent_ms + ANSWER_DELAY_MAX_MS);
            log.checks.look(at_ms, &town, &cars, &orders);
        }
    }

    fn car_of(&self, host: &Host, at_ms: u64) -> Option<Car> {
        let Person::Driver(driver) = &host.person else { return None };
        let (terms, cell, has_taximeter) = self.service.as_ref()?.terms.get(&host.id)?.clone();
        let drop_off = driver.drop_off().zip(self.service.as_ref()?.free_ms.get(&host.id));
        let finishing = drop_off.map(|((.., true_ms), offered_ms)| Finishing {
            true_ms: true_ms.saturating_sub(at_ms),
            offered_ms: offered_ms.saturating_sub(at_ms),
        });
        Some(Car {
            at: drop_off.map_or_else(|| driver.set_out_from(&self.shared, at_ms), |((_, place, _), _)| place),
            finishing,
            rest_of_drive: driver.rest_of_drive(&self.shared, at_ms),
            terms,
            has_taximeter,
            cell,
            is_idle: driver.is_free() && driver.slowed_until_ms <= at_ms
                || finishing.is_some() && self.has_live_offer(host.id),
            is_bound: self.checker.bookings.is_bound(host.id),
            reachable_ms: self.reachable_ms(host, at_ms),
        })
    }

    /// The order of a waiting rider. A rider with a rule of its own may pass over any car.
    fn order_of(&self, host: &Host, at_ms: u64) -> Option<Order> {
        let Person::Rider(rider) = &host.person else { return None };
        let shared = &self.shared;
        let log = self
            .service
            .as_ref()
            .filter(|_| rider.mood == Phase::Waiting && shared.rules.rules(host.id).is_none())?;
        let patience = Duration::from_millis(u32::try_from(shared.patience_ms).unwrap_or(u32::MAX));
        let ride = rider.ride.and_then(|ride| host.ride(at_ms, ride));
        let is_abandoned = |agreement| {
            log.cars.get(&agreement).is_some_and(|car| !self.checker.bookings.holds(*car, agreement))
        };
        let awaited = ride.as_ref().and_then(|ride| Some(awaited(ride, is_abandoned(ride.agreement?))));
        let signed_tariff = ride.as_ref().and_then(|ride| ride.tariff);
        let agreement = ride
            .filter(|ride| ride.state.is_open() && ride.state != RideState::Requested)
            .and_then(|ride| ride.agreement);
        Some(Order {
            host: host.id,
            parallel_id: None,
            is_congested: shared.crowd_of(host.id).is_some()
                && self.lines.iter().any(|line| line.is_congested(at_ms)),
            placed_ms: rider.outcome.requested_ms,
            first_placed_ms: rider.outcome.requested_ms,
            request: shared.order(rider.request, patience),
            allows_taximeter: shared.allows_taximeter(rider.request),
            reachable_ms: self.reachable_ms(host, at_ms),
            car: agreement.and_then(|agreement| log.cars.get(&agreement).copied()),
            awaited,
            signed_tariff,
            waits_for: host.waits_for().cloned(),
        })
    }

    pub(super) fn reachable_ms(&self, host: &Host, at_ms: u64) -> u64 {
        let runs = host.market.is_some() && !host.is_frozen();
        if runs { host.awake_ms.max(self.shared.signal_since_ms(host.id, at_ms)) } else { u64::MAX }
    }

    /// Notes the frame that begins an exchange.
    pub(super) fn note_request(&mut self, at_ms: u64, exchange: Exchange, to: u32, frame: &[u8], fate: Fate) {
        let Some(log) = self.service.as_mut() else { return };
        // A node counts its exchanges anew after a restart.
        log.repeated.remove(&(exchange.asker, exchange.ask));
        if let Some(message) = Message::of(frame) {
            log.checks.dealings.note(Step { at_ms, from: exchange.asker, to, message, fate });
        } else if matches!(Frame::peek_kind(frame), Some(Kind::Status | Kind::BoardAsk))
            || Frame::decode(frame).is_ok_and(|frame| matches!(frame.content, FrameContent::Position(_)))
        {
            log.repeated.insert((exchange.asker, exchange.ask), at_ms);
        }
    }

    /// Notes the answer in an exchange.
    pub(super) fn note_answer(
        &mut self,
        at_ms: u64,
        exchange: Exchange,
        from: u32,
        frame: &[u8],
        fate: Fate,
    ) {
        let Some(log) = self.service.as_mut() else { return };
        let is_repeated = log.repeated.contains_key(&(exchange.asker, exchange.ask));
        let Some(message) = Message::of(frame).filter(|_| !is_repeated) else { return };
        log.checks.dealings.note(Step { at_ms, from, to: exchange.asker, message, fate });
        if message == Message::Refusal(RejectReason::Rate)
            && !log.checks.dealings.excuse_refusal(at_ms, exchange.asker, from)
        {
            self.harmed(at_ms, exchange.asker, &format!("is refused by a limit of host {from}"));
        }
    }

    /// A defence has struck a host. That is a fault unless the town has attackers, or its network is failing.
    pub(super) fn harmed(&mut self, at_ms: u64, host: u32, what: &str) {
        let is_peaceful =
            self.shared.attackers.is_empty() && self.shared.calm_since_ms(at_ms) + GRACE_MS <= at_ms;
        if let Some(log) = self.service.as_mut().filter(|_| is_peaceful) {
            log.checks.harmed(at_ms, host, what);
        }
    }
}

/// What a rider's node makes of a car that has yet to come.
fn awaited(ride: &RideView, is_abandoned: bool) -> Awaited {
    let ms = |time: Duration| u64::from(time.as_millis());
    let watch = &ride.details.watch;
    let seen_m = ride.seen_at.zip(ride.pickup).map(|((car, _), pickup)| car.0.distance_m(pickup.0));
    Awaited {
        is_abandoned,
        has_arrived: ride.state == RideState::Arrived,
        shown_ms: ride.eta.map(ms),
        seen_m,
        standstill_ms: ms(watch.standstill),
        overdue_ms: ms(watch.overdue),
    }
}
