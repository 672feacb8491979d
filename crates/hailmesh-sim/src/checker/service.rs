//! The checks of service: what must happen, where the other checks say what must not.
//!
//! | check | fails when |
//! |---|---|
//! | served | a fitting free car could come well in time, and the rider has neither a car nor that driver's answer |
//! | near | a newly agreed car is over three minutes farther than such a car, and still is a minute later |
//! | nearer | a rider keeps its first car for 30 s of the free time, while such a car is beside it |
//! | comes | a rider keeps a car that has stopped or is far too late, while such a car would come far sooner |
//! | used | a free car stays free for 150 s while reachable riders want it, whatever their competition and their line |
//! | punctual | the drives to pickups take over 1.5 times as long or as short as promised, beyond chance and two minutes |
//! | private | a next rider or an offer has more of a ride on board than the cell and minute of its drop-off |
//! | told | a next rider whose car is late has no message, or would pay for leaving a car that has a passenger |
//! | unharmed | in a town without attackers, a defence refuses or blames a node, or a limit drops its offer |
//! | settled | the two sides of a ride keep different endings or sums, its rider cannot sign the bill, or its driver cannot record a payment |
//!
//! `losses` measures the harm: the minutes that riders lose. docs/testing.md names every case that these checks excuse.

mod comes;

use std::collections::{BTreeMap, BTreeSet};

use hailmesh_market::RideOrder;
use hailmesh_market::codes::WaitsFor;
use hailmesh_market::matching::{Spot, TravelTime};
use hailmesh_types::{Cell, Duration, Money, Resolution, Tariff};
use hailmesh_wire::{AcceptMode, DriverTerms};

pub(crate) use self::comes::Awaited;
use super::dealings::Dealings;
use super::losses::{Alternatives, Losses};
use super::{VIOLATIONS_MAX, Violation};
use crate::roads::{Junction, Roads};
use crate::traffic::LOG_DEVIATIONS;

/// The time between two looks at a town, milliseconds.
pub(crate) const LOOK_INTERVAL_MS: u64 = 5_000;
/// How long two reachable nodes may take to find each other, milliseconds.
pub(crate) const GRACE_MS: u64 = 30_000;
/// How long a car may stay free while riders want it, milliseconds.
const UNUSED_MAX_MS: u64 = 150_000;
/// How much farther than another free car the agreed one may be, milliseconds.
const FARTHER_MAX_MS: u64 = 180_000;
/// How long a rider may take to correct a poor choice, milliseconds.
const CORRECTION_MS: u64 = 60_000;
/// A car within this drive is beside a rider, milliseconds.
const BESIDE_MAX_MS: u64 = 180_000;
/// A drive or a fare is well within a limit if it takes at most this share of it.
const WITHIN_PERCENT_MAX: u64 = 80;
/// The drive that a published cell may hide, milliseconds.
const CELL_DRIVE_MS: u64 = 60_000;
/// The maximum bias of promised times, and the standard errors that chance may add to it.
const PROMISE_BIAS_MAX: f64 = 1.5;
const STANDARD_ERRORS_MAX: f64 = 3.0;
/// A drive that differs by less from its promised time is punctual, milliseconds.
const PUNCTUAL_WITHIN_MS: u64 = 120_000;

/// A car, as it truly is.
#[derive(Clone)]
pub(crate) struct Car {
    pub(crate) at: Junction,
    pub(crate) terms: DriverTerms,
    pub(crate) has_taximeter: bool,
    /// The cell of its last offer.
    pub(crate) cell: Cell,
    /// Whether its driver is online and has no ride, or offers a next one.
    pub(crate) is_idle: bool,
    /// With this, `at` is the drop-off.
    pub(crate) finishing: Option<Finishing>,
    pub(crate) rest_of_drive: RestOfDrive,
    /// Whether the car is held or firm.
    pub(crate) is_bound: bool,
    /// Since when its node runs and has a signal; in the future while it does not.
    pub(crate) reachable_ms: u64,
}

/// What is left of the drive that a car is on. Times are in milliseconds.
#[derive(Clone, Copy)]
pub(crate) struct RestOfDrive {
    pub(crate) end: Junction,
    /// How long the streets to the end take, and how much longer stops and slowdowns will make that.
    pub(crate) ahead_ms: u64,
    pub(crate) held_up_ms: u64,
    pub(crate) standing_since_ms: Option<u64>,
    pub(crate) is_stopped_for_good: bool,
}

impl RestOfDrive {
    /// That of a car which is on no drive.
    pub(crate) const fn none(at: Junction) -> Self {
        Self { end: at, ahead_ms: 0, held_up_ms: 0, standing_since_ms: None, is_stopped_for_good: false }
    }
}

/// The rest of a ride after which a car has offered a next one.
#[derive(Clone, Copy)]
pub(crate) struct Finishing {
    pub(crate) true_ms: u64,
    pub(crate) offered_ms: u64,
}

/// An order whose passenger has not boarded.
pub(crate) struct Order {
    pub(crate) host: u32,
    pub(crate) placed_ms: u64,
    /// When its first search began. An order with a key can have several, and a driver's answer holds for all.
    pub(crate) first_placed_ms: u64,
    pub(crate) request: RideOrder,
    pub(crate) allows_taximeter: bool,
    /// Tells the order from its host's other ones, if it may have any. They compete as other riders do.
    pub(crate) parallel_id: Option<u32>,
    /// Whether the host's line is congested. Only *used* holds then.
    pub(crate) is_congested: bool,
    /// As [`Car::reachable_ms`].
    pub(crate) reachable_ms: u64,
    /// The host of the agreed car.
    pub(crate) car: Option<u32>,
    pub(crate) awaited: Option<Awaited>,
    /// The tariff of the agreement. The car may ask another one by now.
    pub(crate) signed_tariff: Option<Tariff>,
    pub(crate) waits_for: Option<WaitsFor>,
}

/// What holds for all orders of a town.
pub(crate) struct Town<'a> {
    pub(crate) roads: &'a Roads,
    /// The driving times that nodes expect.
    pub(crate) travel: &'a dyn TravelTime,
    pub(crate) pickup_max: Duration,
    /// The usual tariff. A rider without a limit may pass over a dearer car.
    pub(crate) tariff: Tariff,
}

/// Names an order by its host, its time and its `parallel_id`.
type OrderKey = (u32, u64, Option<u32>);

/// Checks the service of a run, from regular looks at its cars and orders.
#[derive(Default)]
pub(crate) struct Service {
    pub(crate) violations: Vec<Violation>,
    pub(crate) dealings: Dealings,
    /// The losses of the orders that are over, and what each of the others could have had.
    pub(crate) losses: Losses,
    alternatives: BTreeMap<OrderKey, Alternatives>,
    /// Since when each free car has been free, to the next look.
    free_ms: BTreeMap<u32, u64>,
    /// When each car with a passenger has offered to be free.
    drop_off_ms: BTreeMap<u32, u64>,
    /// Since when each idle car has been wanted by some order, without a break.
    wanted_ms: BTreeMap<u32, u64>,
    /// Since when each order has been without a car; none for one that has a car.
    waiting_ms: BTreeMap<OrderKey, Option<u64>>,
    /// The first car of each order, and when the order had it.
    first_cars: BTreeMap<OrderKey, (u32, u64)>,
    /// The present car of each order, and since when it is a poor choice that *near* has yet to judge.
    choices: BTreeMap<OrderKey, (u32, Option<u64>)>,
    /// Since when each order has kept a failing car although it could have a better one.
    failing_ms: BTreeMap<OrderKey, u64>,
    /// The checks that have failed for a host. Each is reported once.
    failed: BTreeSet<(&'static str, u32)>,
}

impl Service {
    /// Checks *served* and *used* for the orders that wait, and *near*, *nearer* and *comes* for those that have a car.
    pub(crate) fn look(&mut self, now_ms: u64, town: &Town<'_>, cars: &BTreeMap<u32, Car>, orders: &[Order]) {
        self.note_free_cars(now_ms, cars);
        let before = std::mem::take(&mut self.waiting_ms);
        let failing_before = std::mem::take(&mut self.failing_ms);
        let choices_before = std::mem::take(&mut self.choices);
        let mut ended = std::mem::take(&mut self.alternatives);
        let mut wanted = BTreeSet::new();
        for order in orders {
            let pickup = town.roads.snap(order.request.from.0);
            let key = (order.host, order.placed_ms, order.parallel_id);
            let waiting_ms = before.get(&key).copied().unwrap_or(Some(now_ms));
            let first_car = order.car.map(|car| *self.first_cars.entry(key).or_insert((car, now_ms)));
            if let Some(car) =
                order.car.filter(|car| cars.get(car).is_some_and(|car| car.rest_of_drive.is_stopped_for_good))
            {
                self.dealings.note_stopped(now_ms, order.host, car);
            }
            let case = Case { service: self, town, cars, order, pickup, now_ms };
            wanted.extend(case.wanted_cars());
            let mut alternatives = ended.remove(&key).unwrap_or_default();
            case.compare_with(&mut alternatives);
            let (choice, far_car) = case.judge_choice(choices_before.get(&key).copied());
            let fault = match (waiting_ms, order.car) {
                _ if order.is_congested => None,
                (Some(since_ms), None) => case.unserved(since_ms).map(|what| ("served", what)),
                _ => far_car
                    .map(|what| ("near", what))
                    .or_else(|| Some(("nearer", case.kept_far_car(first_car?)?))),
            };
            let sighting = case.sighting();
            if let Some(what) = case.kept_failing_car().filter(|_| !order.is_congested) {
                let since_ms = failing_before.get(&key).copied().unwrap_or(now_ms);
                self.failing_ms.insert(key, since_ms);
                if since_ms + GRACE_MS <= now_ms {
                    self.fail(now_ms, "comes", order.host, &what);
                }
            }
            if let Some(sighting) = sighting {
                self.dealings.stories.note_sighting(now_ms, order.host, sighting);
            }
            if let Some((check, what)) = fault {
                self.fail(now_ms, check, order.host, &what);
            }
            self.waiting_ms.insert(key, order.car.is_none().then(|| waiting_ms.unwrap_or(now_ms)));
            self.choices.extend(choice.map(|choice| (key, choice)));
            self.alternatives.insert(key, alternatives);
        }
        for ((host, ..), alternatives) in ended {
            if let Some((car, lost_ms)) = alternatives.end(now_ms, &mut self.losses) {
                self.note_loss(now_ms, host, car, lost_ms);
            }
        }
        self.first_cars.retain(|key, _| self.waiting_ms.contains_key(key));
        self.check_used(now_ms, &wanted);
    }

    /// A new time of drop-off, or the drop-off itself, has to reach riders as a newly free car does.
    fn note_free_cars(&mut self, now_ms: u64, cars: &BTreeMap<u32, Car>) {
        let offered = cars.iter().filter_map(|(host, car)| Some((*host, now_ms + car.finishing?.offered_ms)));
        let earlier_ms = std::mem::replace(&mut self.drop_off_ms, offered.collect());
        self.free_ms.retain(|host, _| earlier_ms.get(host) == self.drop_off_ms.get(host));
        let free = cars.iter().filter(|(_, car)| car.is_idle && !car.is_bound);
        self.free_ms =
            free.map(|(host, _)| (*host, self.free_ms.get(host).copied().unwrap_or(now_ms))).collect();
    }

    fn check_used(&mut self, now_ms: u64, wanted: &BTreeSet<u32>) {
        self.wanted_ms.retain(|car, _| wanted.contains(car));
        for car in wanted {
            let unused_ms = now_ms - *self.wanted_ms.entry(*car).or_insert(now_ms);
            if unused_ms >= UNUSED_MAX_MS {
                self.fail(
                    now_ms,
                    "used",
                    *car,
                    &format!("has been free and wanted for {} s", unused_ms / 1_000),
                );
            }
        }
    }

    /// Checks *punctual* for the drives to pickups, each with its promised time.
    pub(crate) fn check_punctual(&mut self, at_ms: u64, times_ms: &[[u64; 2]]) {
        let count = times_ms.len() as f64;
        let wrong = times_ms.iter().filter(|[took, promised]| took.abs_diff(*promised) >= PUNCTUAL_WITHIN_MS);
        let bias = wrong.map(|[took, promised]| (*took as f64 / *promised as f64).ln()).sum::<f64>() / count;
        let (_, deviation) = LOG_DEVIATIONS[0];
        if bias.abs() > PROMISE_BIAS_MAX.ln() + STANDARD_ERRORS_MAX * deviation / count.sqrt() {
            let what = format!("{count} pickups took {:.2} times as long as promised", bias.exp());
            self.violations.push(Violation { property: "punctual", at_ms, what });
        }
    }

    fn note_loss(&mut self, at_ms: u64, host: u32, car: u32, lost_ms: u64) {
        if self.losses.stories.len() < VIOLATIONS_MAX {
            let (lost_s, story) = (lost_ms / 1_000, self.dealings.stories.of(host));
            self.losses
                .stories
                .push(format!("at {at_ms} ms, host {host} has lost {lost_s} s against car {car}{story}"));
        }
    }

    /// A defence has struck a host in a town without attackers.
    pub(crate) fn harmed(&mut self, now_ms: u64, host: u32, what: &str) {
        self.fail(now_ms, "unharmed", host, what);
    }

    /// Notes that a check has failed for a host.
    pub(crate) fn fail(&mut self, at_ms: u64, property: &'static str, host: u32, what: &str) {
        if self.violations.len() < VIOLATIONS_MAX && self.failed.insert((property, host)) {
            let what = format!("host {host} {what}{}", self.dealings.stories.of(host));
            self.violations.push(Violation { property, at_ms, what });
        }
    }
}

/// One order at one look.
struct Case<'a> {
    service: &'a Service,
    town: &'a Town<'a>,
    cars: &'a BTreeMap<u32, Car>,
    order: &'a Order,
    pickup: Junction,
    now_ms: u64,
}

impl Case<'_> {
    fn unserved(&self, waiting_ms: u64) -> Option<String> {
        // A driver may have agreed and cancelled between two looks.
        let waiting_ms = waiting_ms.max(self.service.dealings.firm_ms(self.order.host));
        let has_yes = self.service.dealings.has_yes_in_hand(self.order.host, self.now_ms);
        if has_yes || !self.has_lasted(waiting_ms.max(self.order.reachable_ms)) {
            return None;
        }
        let (host, car) = self.able_cars().min_by_key(|(_, car)| self.drive_ms(car))?;
        let waited_s = (self.now_ms - waiting_ms) / 1_000;
        let drive_s = self.drive_ms(car) / 1_000;
        let reason = self.order.waits_for.as_ref().map(|reason| format!("; its search says: {reason}"));
        Some(format!(
            "has had no car for {waited_s} s, while car {host} is free {drive_s} s away{}",
            reason.unwrap_or_default()
        ))
    }

    /// Follows the order's car for *near*. Returns what to remember of it, and the fault of a choice that has lasted.
    fn judge_choice(
        &self,
        before: Option<(u32, Option<u64>)>,
    ) -> (Option<(u32, Option<u64>)>, Option<String>) {
        // A rider that is down shows no car, and makes no new choice when it is back.
        let is_down = self.order.reachable_ms > self.now_ms;
        let Some(car) = self.order.car else { return (before.filter(|_| is_down), None) };
        match before.filter(|(known, _)| *known == car) {
            None => (Some((car, self.passed_over(car, 0, u64::MAX).map(|_| self.now_ms))), None),
            Some((_, Some(since_ms))) if since_ms + CORRECTION_MS <= self.now_ms => {
                (Some((car, None)), self.passed_over(car, self.now_ms - since_ms, u64::MAX))
            }
            waiting => (waiting, None),
        }
    }

    fn kept_far_car(&self, (first_host, agreed_ms): (u32, u64)) -> Option<String> {
        let agreed = self.cars.get(&first_host).filter(|_| self.order.car == Some(first_host))?;
        let driven_ms = self.now_ms - agreed_ms;
        let could_change = self.order.request.change_car
            && driven_ms < ms(self.town.tariff.cancel_free.min(agreed.terms.tariff.cancel_free))
            && self.order.reachable_ms.max(agreed.reachable_ms) <= agreed_ms
            && self.has_lasted(agreed_ms);
        could_change.then(|| self.passed_over(first_host, driven_ms, BESIDE_MAX_MS))?
    }

    /// Names a far better car within a drive than the agreed one, which has been on its way for a time.
    fn passed_over(&self, agreed_host: u32, driven_ms: u64, within_ms: u64) -> Option<String> {
        let is_by_distance = self.order.request.first.is_none();
        let gain_ms = FARTHER_MAX_MS + driven_ms;
        let agreed =
            self.cars.get(&agreed_host).filter(|car| is_by_distance && self.drive_ms(car) > gain_ms)?;
        let is_far_better = |car: &Car| {
            self.drive_ms(car) + gain_ms < self.drive_ms(agreed)
                && self.expected_ms(car) <= within_ms
                && self.expected_ms(car) + self.penalty_ms(car) + gain_ms < self.expected_ms(agreed)
                && self.costs_at_most(car, self.signed_fare(agreed), 100)
                && (agreed.has_taximeter || !car.has_taximeter)
        };
        let (host, car) = self.able_cars().find(|(_, car)| is_far_better(car))?;
        let [agreed_s, nearer_s] =
            [self.drive_ms(agreed) - driven_ms, self.drive_ms(car)].map(|ms| ms / 1_000);
        Some(format!("has car {agreed_host}, {agreed_s} s away, while car {host} is free {nearer_s} s away"))
    }

    /// The idle cars that could serve a waiting order. A driver who decides has answered once its phone may have rung.
    fn wanted_cars(&self) -> impl Iterator<Item = u32> {
        let Order { host: rider, placed_ms, reachable_ms, car: agreed, .. } = *self.order;
        let dealings = &self.service.dealings;
        self.cars.iter().filter_map(move |(&host, car)| {
            let has_answered = || {
                dealings.has_declined(rider, host, self.order.first_placed_ms)
                    || car.terms.accept_mode == AcceptMode::Ask && dealings.shown_ms(rider, host) >= placed_ms
            };
            let can_meet =
                agreed.is_none() && car.is_idle && reachable_ms.max(car.reachable_ms) <= self.now_ms;
            (can_meet && !has_answered() && self.is_in_time(car) && self.fits(car)).then_some(host)
        })
    }

    /// The cars that could serve the order, and have not answered it.
    fn able_cars(&self) -> impl Iterator<Item = (u32, &Car)> {
        let Service { free_ms, dealings, .. } = self.service;
        let rider = self.order.host;
        free_ms.iter().filter_map(move |(&host, &free_ms)| {
            let car = self.cars.get(&host)?;
            let is_able = self.has_lasted(free_ms.max(car.reachable_ms).max(dealings.disturbed_ms(
                rider,
                self.order.parallel_id.is_some(),
                host,
            ))) && !dealings.has_declined(rider, host, self.order.first_placed_ms)
                && !(car.terms.accept_mode == AcceptMode::Ask
                    && dealings.shown_ms(rider, host)
                        >= free_ms.saturating_sub(LOOK_INTERVAL_MS).max(self.order.placed_ms))
                && self.is_in_time(car)
                && self.fits(car);
            is_able.then_some((host, car))
        })
    }

    const fn has_lasted(&self, since_ms: u64) -> bool {
        since_ms.saturating_add(GRACE_MS) <= self.now_ms
    }

    fn is_in_time(&self, car: &Car) -> bool {
        let waited_ms = self.now_ms.saturating_sub(self.order.placed_ms);
        let left_ms =
            self.order.request.pickup_within.map_or(u64::MAX, |within| ms(within).saturating_sub(waited_ms));
        let most_ms = left_ms.min(ms(self.town.pickup_max)) * WITHIN_PERCENT_MAX / 100;
        // P34.5: a car with a passenger may take a quarter longer.
        let most_ms = if car.finishing.is_some() { most_ms * 4 / 5 } else { most_ms };
        self.drive_ms(car) + CELL_DRIVE_MS <= most_ms && self.expected_ms(car) + CELL_DRIVE_MS <= most_ms
    }

    /// P34.5: the drive from a drop-off counts twice.
    fn penalty_ms(&self, car: &Car) -> u64 {
        car.finishing.map_or(0, |rest| self.expected_ms(car) - rest.offered_ms)
    }

    fn fits(&self, car: &Car) -> bool {
        let request = &self.order.request;
        let is_affordable = match request.max_fare {
            Some(most) => self.costs_at_most(car, Some(most), WITHIN_PERCENT_MAX),
            None => self.costs_at_most(car, self.fare(&self.town.tariff), 100),
        };
        car.terms.class == request.class
            && car.terms.seats >= request.party
            && car.terms.features.contains(request.features)
            && (self.order.allows_taximeter || !car.has_taximeter)
            && is_affordable
    }

    fn costs_at_most(&self, car: &Car, limit: Option<Money>, percent: u64) -> bool {
        self.fare(&car.terms.tariff).zip(limit).is_some_and(|(fare, limit)| {
            fare.currency == limit.currency && fare.amount.minor() <= limit.amount.minor() * percent / 100
        })
    }

    fn signed_fare(&self, agreed: &Car) -> Option<Money> {
        self.fare(self.order.signed_tariff.as_ref().unwrap_or(&agreed.terms.tariff))
    }

    fn fare(&self, tariff: &Tariff) -> Option<Money> {
        let roads = self.town.roads;
        let trip = roads.drive(self.pickup, self.order.request.to.map_or(self.pickup, |to| roads.snap(to.0)));
        let fare = tariff.fare(trip.m, Duration::from_millis(trip.ms), Duration::ZERO).ok()?;
        Some(Money { amount: fare.total, currency: tariff.currency })
    }

    fn drive_ms(&self, car: &Car) -> u64 {
        let drive = self.town.roads.drive_at(car.at, self.pickup, self.now_ms);
        car.finishing.map_or(0, |rest| rest.true_ms) + u64::from(drive.ms)
    }

    /// The drive that a node would expect if it knew all that it may ask.
    fn expected_ms(&self, car: &Car) -> u64 {
        let [from, to] = [car.at, self.pickup].map(|junction| Spot::Point(self.town.roads.point(junction)));
        if let Some(rest) = car.finishing {
            return rest.offered_ms + ms(self.town.travel.drive(Spot::Cell(car.cell), to));
        }
        let is_hidden = car.cell.resolution() < Resolution::DRIVER;
        ms(self.town.travel.drive(if is_hidden { Spot::Cell(car.cell) } else { from }, to))
    }
}

fn ms(time: Duration) -> u64 {
    time.as_millis().into()
}

#[cfg(test)]
mod tests {
    use hailmesh_market::matching::StraightLine;
    use hailmesh_types::Private;

    use super::*;
    use crate::cluster::people::{HERE, THERE, profile, ride_request};
    use crate::scenario::GridCity;

    /// Random towns seldom free a car beside a rider who can still change.
    #[test]
    fn a_rider_who_keeps_a_far_car_beside_a_free_one_fails_nearer() {
        let roads = GridCity::default().generate().unwrap().roads;
        let [pickup, far] = [0, roads.len() as u32 - 1].map(Junction);
        let travel = StraightLine { speed_kmh: 20 };
        let pickup_max = Duration::from_hours(1);
        let tariff = Tariff::default();
        let town = Town { roads: &roads, travel: &travel, pickup_max, tariff };
        let offered = profile(AcceptMode::Auto);
        let car = |at, is_idle: bool| Car {
            at,
            terms: DriverTerms {
                class: offered.class,
                seats: offered.seats,
                features: offered.features,
                tariff,
                accept_mode: AcceptMode::Auto,
            },
            cell: Cell::at(roads.point(at), Resolution::DRIVER),
            has_taximeter: false,
            is_idle,
            finishing: None,
            rest_of_drive: RestOfDrive::none(at),
            is_bound: !is_idle,
            reachable_ms: 0,
        };
        for change_car in [true, false] {
            let request =
                RideOrder { from: Private(roads.point(pickup)), change_car, ..ride_request(HERE, THERE) };
            let orders = [Order {
                host: 2,
                placed_ms: 1,
                request,
                allows_taximeter: false,
                first_placed_ms: 1,
                parallel_id: None,
                is_congested: false,
                reachable_ms: 0,
                car: Some(0),
                awaited: None,
                signed_tariff: None,
                waits_for: None,
            }];
            let mut service = Service::default();
            for now_ms in (1..10).map(|look| look * LOOK_INTERVAL_MS) {
                let cars = [(0, car(far, false)), (1, car(pickup, now_ms > LOOK_INTERVAL_MS))];
                service.look(now_ms, &town, &cars.into(), &orders);
            }
            let failed: Vec<_> = service.violations.iter().map(|violation| violation.property).collect();
            assert_eq!(failed, Vec::from_iter(change_car.then_some("nearer")));
        }
    }
}
