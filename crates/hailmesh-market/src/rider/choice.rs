//! Which driver a rider asks, and when (P14.7): what each car costs in time and money, and the longest
//! drive to the pickup that is allowed so far.

use std::cell::{Cell, LazyCell, RefCell};

use hailmesh_types::{Duration, Money, PublicKey, Role, Timestamp};
use hailmesh_wire::{AcceptMode, DriverOffer};
use itertools::Itertools as _;

use super::Rider;
use super::drives::Drives;
use super::request::estimate_trip;
use super::rule::added_cost_ms;
use super::search::Search;
use super::standing::Standings;
use super::wait::Wait;
use crate::book::BookedDriver;
use crate::command::RideRequest;
use crate::coop::Ineligibility;
use crate::journal::RideId;
use crate::matching::{
    COMPARED_CARS_MIN, DECISION_PERIOD, DRIVE_MAX, DriverWant, Exclusion, Explain, GoingRate, Query,
    TimeExtension, fare_as_time, inflated, is_high, ride_length, search_drivers, usual_ms,
};
use crate::order::RideOrder;
use crate::shared::Shared;
use crate::timers::Timer;
use crate::topics::published_cell::START_RESOLUTION;
use crate::trust::certificates::Level;
use crate::view::{Choice, Quote};

/// Most drivers that a rider compares while they answer.
const VIEW_MAX: usize = 64;
/// Most cars that a rider looks through to find `FINE_CARS_MIN` that show a fine cell.
const COARSE_VIEW_MAX: usize = 384;
const FINE_CARS_MIN: usize = 12;

/// How much more than the best car a favourite may cost, in time and money together, milliseconds (P27.5).
const FAVOURITE_MS: u64 = 300_000;

/// The greatest factor by which a map without speeds may overestimate a drive.
const ESTIMATE_ERROR_FACTOR_MAX: u32 = 3;

/// How long a rider remembers what cars asked.
const PRICE_TTL: Duration = Duration::from_secs(3_600);
/// Where so many of the nearest cars stand idle, a rider asks a car within this drive at once.
const QUIET_CARS: usize = 8;
const QUIET_DRIVE_MAX: Duration = Duration::from_secs(240);
/// An offer that is made so soon after a rider's first question may be the refresh of one that it has not heard yet.
const CATCH_UP_TIME: Duration = Duration::from_secs(2);

/// What a rider knows from its earlier searches.
#[derive(Default)]
pub(crate) struct Experience {
    /// The lowest going rate, for a ride of which length, and when it was seen. A driver that raises
    /// its price after the user has seen it, or that has booked the other cars away, is compared
    /// with this.
    rate: Option<(GoingRate, Duration, Timestamp)>,
    pub(super) standings: Standings,
    /// The wait of the last search, and when that ended.
    pub(super) last_wait: Option<(Wait, Timestamp)>,
    /// What cars have answered to the probes for the last quote.
    pub(super) quoted: Option<Drives>,
}

impl Experience {
    /// The answers to the probes for a quote, if they are recent and about this pickup.
    pub(super) fn quoted_drives(&self, request: &RideRequest, now: Timestamp) -> Option<&Drives> {
        self.quoted.as_ref().filter(|drives| drives.is_current(request, now))
    }

    /// Whether the quote for this car rests on its own answer.
    pub(crate) fn is_quote_told(&self, request: &RideRequest, car: &BookedDriver, now: Timestamp) -> bool {
        self.quoted_drives(request, now).is_some_and(|drives| drives.told(car).is_some())
    }

    /// Remembers the going rate for a ride of this length.
    pub(super) fn note_rate(&mut self, now: Timestamp, rate: Option<GoingRate>, ride_time: Duration) {
        let Some(rate) = rate else { return };
        if self.rate(now, ride_time).is_none_or(|known| rate < known) {
            self.rate = Some((rate, ride_time, now));
        }
    }

    fn rate(&self, now: Timestamp, ride_time: Duration) -> Option<GoingRate> {
        let (rate, of, _) = self.rate.filter(|(_, _, at)| now < *at + PRICE_TTL)?;
        Some(rate.scaled(of, ride_time))
    }
}

/// A driver that could be asked.
pub(super) struct Ranked {
    pub(super) booked: BookedDriver,
    /// Expected drive to the pickup.
    pub(super) drive: Duration,
    /// The shortest drive that the car may yet tell (P5.20). For a car that will tell none, the expected one.
    pub(super) least_drive: Duration,
    /// What the ride costs.
    pub(super) fare: Option<Money>,
    /// The fare as time, milliseconds.
    pub(super) fare_ms: u64,
    /// What the rider's own rule adds to the cost, or takes from it, milliseconds.
    rule_ms: i64,
    /// From when on the driver is asked.
    pub(super) due: Timestamp,
    /// The user has named this driver, or likes it.
    pub(super) is_first: bool,
    /// Whether the car's fare is so high that the rider first looks around.
    pub(super) is_high: bool,
}

impl Ranked {
    /// What the rider spends on this car, time and money together, milliseconds.
    pub(super) fn cost(&self) -> u64 {
        self.fare_ms.saturating_add(self.drive.as_millis().into()).saturating_add_signed(self.rule_ms)
    }

    /// The rider prefers the car for which this is least, milliseconds.
    pub(super) fn preference(&self) -> u64 {
        if self.is_first { 0 } else { self.cost() }
    }

    pub(super) fn is_human(&self) -> bool {
        self.booked.decides()
    }
}

impl BookedDriver {
    /// Whether the driver's user decides on each REQUEST (P5.9).
    pub(super) fn decides(&self) -> bool {
        self.offer.body().live.as_ref().is_some_and(|terms| terms.accept_mode == AcceptMode::Ask)
    }

    /// Whether the driver's node may have been stopped without notice (P5.19).
    pub(super) fn is_background(&self) -> bool {
        TimeExtension::Background.read(&self.offer.body().ext).is_some()
    }
}

/// What a rider sees of the drivers around it.
pub(super) struct Survey {
    /// The drivers, in the order in which the rider asks them.
    pub(super) ranked: Vec<Ranked>,
    pub(super) explain: Explain,
    pub(super) near: Option<Duration>,
    pub(super) rate: Option<GoingRate>,
    /// The length of the ride that the rate is for.
    pub(super) length: Duration,
}

/// The fare of a ride with each car that this node would ask, in that order, and why it would not
/// ask the others.
pub(crate) fn quotes(
    shared: &Shared,
    experience: &mut Experience,
    now: Timestamp,
    order: &RideOrder,
) -> (Vec<Quote>, Explain) {
    let (dist_m, ride_time) = estimate_trip(shared, order);
    let survey = rank(shared, experience, now, order, None);
    experience.note_rate(now, survey.rate, survey.length);
    let quote = |one: &Ranked| {
        let terms = one.booked.offer.body().live.as_ref()?;
        Some(Quote {
            driver: *one.booked.key(),
            fare: one.fare?,
            tariff: terms.tariff,
            drive: one.drive,
            accept_mode: terms.accept_mode,
            dist_m,
            ride_time,
        })
    };
    (survey.ranked.iter().filter_map(quote).collect(), survey.explain)
}

pub(super) fn rank(
    shared: &Shared,
    experience: &Experience,
    now: Timestamp,
    order: &RideOrder,
    search: Option<&Search>,
) -> Survey {
    let ride_request = &order.request;
    let (dist_m, ride_time) = estimate_trip(shared, order);
    let config = &shared.config;
    let length = ride_length(dist_m, ride_time, config.speed_kmh);
    let want = DriverWant {
        class: Some(ride_request.class),
        seats: ride_request.party,
        features: ride_request.features,
        max_fare: ride_request.max_fare.filter(|_| !order.is_promised()),
        hour_value: config.hour_value,
        dist_m: Some(dist_m),
        ride_time: Some(ride_time),
        // P16.5: without issuers every driver is L0.
        min_level: if config.issuers.is_empty() { Level::L0 } else { config.driver_level },
    };
    let newest = |key: &PublicKey| shared.book.driver(key).map_or(0, |booked| booked.offer.body().seq);
    let most = longest_asked(shared, now, ride_request, search);
    let hailed = shared.coop.hailed_by(order);
    let shuns = Cell::new(search.is_some_and(Search::shuns));
    // The drive is computed once for each car, before other reasons exclude it.
    let (drives, unasked) = (RefCell::new(Vec::new()), LazyCell::new(|| Drives::new(ride_request, now)));
    let known = search.map(|search| &search.drives).or_else(|| experience.quoted_drives(ride_request, now));
    let estimates = known.unwrap_or_else(|| &unasked);
    let longest = longest_drive(shared, now, ride_request, search);
    let exclude = |key: &PublicKey| {
        if search.is_some_and(|search| search.leaves_alone(key, || newest(key), now)) {
            return Some(Exclusion::Busy);
        }
        let booked = shared.book.driver(key);
        if hailed.is_some() && booked.and_then(BookedDriver::identity) != hailed.as_ref() {
            return Some(Exclusion::Busy);
        }
        if shuns.get() && booked.zip(search).is_some_and(|(booked, search)| search.is_shunned(booked)) {
            return Some(Exclusion::Unreachable);
        }
        let [least, drive] = booked.map_or([DRIVE_MAX; 2], |booked| estimates.of(shared, booked));
        drives.borrow_mut().push((*key, [least, drive]));
        let is_late =
            booked.zip(search).is_some_and(|(car, search)| search.wait.is_late(car.offer.body().cell));
        let is_told_far = drive > longest && booked.is_some_and(|car| estimates.told(car).is_some());
        let is_far = least > most
            || is_told_far
            || drive >= DRIVE_MAX
            || is_late && ride_request.pickup_within.is_some();
        let is_excused = order.is_promised()
            && booked.is_some_and(|car| shared.flaw_of(car, now) == Some(Ineligibility::OutsideBand));
        shared
            .never(key, now)
            .filter(|why| !is_excused || *why != Exclusion::Level)
            .or(is_far.then_some(Exclusion::TooFar))
    };
    let query = Query {
        near: *ride_request.from.expose(),
        radius_m: None,
        limit: view_size(shared, now, ride_request)
            .max(VIEW_MAX << search.map_or(0, |search| search.escalation(now))),
        want,
        speed_kmh: config.speed_kmh,
        exclude: &exclude,
    };
    let mut report = search_drivers(&shared.book, now, &query);
    if report.candidates.is_empty() && shuns.replace(false) {
        report = search_drivers(&shared.book, now, &query);
    }
    let known_rate =
        search.and_then(|search| search.rate).into_iter().chain(experience.rate(now, length)).min();
    if report.candidates.is_empty()
        && ride_request.max_fare.is_none()
        && let Some(cheapest) = report.explain.passed_over
        && let Some(hour) = inflated(config.hour_value, cheapest.currency)
    {
        // Every car costs more than the table allows. If several do, or did a while ago, prices have risen.
        let want = DriverWant { hour_value: Some(hour), ..query.want.clone() };
        let around = search_drivers(&shared.book, now, &Query { want, ..query });
        if around.candidates.len() >= COMPARED_CARS_MIN || known_rate.is_some() {
            report = around;
        }
    }
    if let (true, Some(_), Some(offered)) = (report.candidates.is_empty(), search, ride_request.max_fare) {
        // No tariff is low enough, so the rider may offer its limit to drivers who decide
        // themselves.
        let want = DriverWant { max_fare: None, ..query.want.clone() };
        let others = search_drivers(&shared.book, now, &Query { want, ..query }).candidates;
        report.candidates = others.into_iter().filter_map(|one| one.offered(offered)).collect();
    }
    let mut explain = report.explain;
    let near = shared.near(now, Role::Driver);
    let worth = |fare: Money| {
        // For a currency outside the table, the user's limit shows its value.
        let by_limit =
            || Some(usual_ms(length) * fare.amount.minor() / ride_request.max_fare?.amount.minor().max(1));
        fare_as_time(config.hour_value, fare).or_else(by_limit)
    };
    // Candidates come in the order in which they were looked at.
    let mut drives = drives.into_inner().into_iter();
    let candidates = report.candidates.into_iter().map(|candidate| {
        let drive = drives.find(|(key, _)| key == candidate.booked.key());
        let [least_drive, drive] = drive.map_or([DRIVE_MAX; 2], |(_, drives)| drives);
        Ranked {
            drive,
            least_drive,
            booked: candidate.booked,
            fare: candidate.fare,
            fare_ms: candidate.fare.and_then(worth).unwrap_or(0),
            rule_ms: 0,
            due: now,
            is_first: false,
            is_high: false,
        }
    });
    let mut ranked: Vec<Ranked> = candidates.collect();
    let seen = (!ranked.is_empty()).then(|| GoingRate::of(ranked.iter().map(|one| one.fare_ms).collect()));
    let rate = seen.into_iter().chain(search.and_then(|search| search.rate)).min();
    if ride_request.max_fare.is_none() {
        let known = rate.into_iter().chain(known_rate).min();
        ranked.retain(|one| {
            let is_dear = known.is_some_and(|rate| rate.is_dear(one.fare_ms, length));
            if is_dear {
                explain.pass_over(Exclusion::Fare, one.fare);
            }
            !is_dear
        });
    }
    if let Some(search) = search {
        ranked.retain(|one| {
            let terms = one.booked.offer.body().live.as_ref();
            let is_worse = terms.is_some_and(|terms| search.is_worse(one.fare, &terms.tariff));
            if is_worse {
                explain.pass_over(Exclusion::Fare, one.fare);
            }
            !is_worse
        });
    }
    if let Some(rule) = shared.rules.rider.as_deref() {
        ranked.retain_mut(|one| {
            let added = one
                .fare
                .and_then(|fare| added_cost_ms(rule, &one.booked.offer, one.drive, (fare, one.fare_ms)));
            match added {
                Some(ms) => one.rule_ms = ms,
                None => explain.pass_over(Exclusion::Banned, None),
            }
            added.is_some()
        });
    }
    let is_poor = |one: &Ranked| experience.standings.is_poor(now, one.booked.key());
    if !ranked.iter().all(is_poor) {
        ranked.retain(|one| !is_poor(one));
    }
    let dearest = ranked.iter().map(Ranked::cost).min().unwrap_or(0).saturating_add(FAVOURITE_MS);
    let is_named = |one: &Ranked| hailed.is_some() || ride_request.first.as_ref() == Some(one.booked.key());
    let is_first = |one: &Ranked| {
        is_named(one) || shared.coop.is_favourite(one.booked.identity()) && one.cost() <= dearest
    };
    // Each search has its own order of equal drivers who decide, or all riders at a rank would wait for one.
    let salt = |one: &Ranked| search.filter(|_| one.is_human()).map_or(0, |search| search.key.as_bytes()[0]);
    ranked.sort_by_cached_key(|one| {
        let key = *one.booked.key().as_bytes();
        (!is_named(one), !is_first(one), one.cost(), key[0] ^ salt(one), key)
    });
    if let Some(search) = search {
        for one in &mut ranked {
            let surplus = rate.map_or(Duration::ZERO, |rate| rate.surplus(one.fare_ms));
            let farther = one.drive.saturating_add(surplus);
            one.due = due_at(shared, now, near, farther, search, &one.booked);
            one.is_first = is_first(one);
            if one.is_first {
                one.due = now;
            } else if ride_request.max_fare.is_none() && is_high(one.fare_ms, length) {
                one.due = one.due.max(search.has_looked_around());
                one.is_high = true;
            }
        }
        // Turns follow the drive, so a near car would otherwise overtake the one that a rule prefers.
        if let Some((best, others)) = ranked.split_first_mut() {
            others
                .iter_mut()
                .filter(|one| one.rule_ms > best.rule_ms)
                .for_each(|one| one.due = one.due.max(best.due));
        }
    }
    Survey { ranked, explain, near, rate, length }
}

/// How many of the nearest cars a rider compares. Those of a coarse cell all seem to stand in its middle, so they
/// would hide cars that are surely near.
fn view_size(shared: &Shared, now: Timestamp, ride_request: &RideRequest) -> usize {
    if shared.book.live_count(Role::Driver, now) <= VIEW_MAX {
        return VIEW_MAX;
    }
    let nearest = shared.book.nearest_drivers(*ride_request.from.expose(), now).take(COARSE_VIEW_MAX);
    let is_fine = |car: &BookedDriver| !car.decides() || car.cell().resolution() > START_RESOLUTION;
    nearest.positions(|(car, _)| is_fine(car)).take(FINE_CARS_MIN).last().map_or(0, |last| last + 1)
}

/// The longest drive to the pickup that still helps.
pub(super) fn longest_drive(
    shared: &Shared,
    now: Timestamp,
    ride_request: &RideRequest,
    search: Option<&Search>,
) -> Duration {
    let waited = search.map_or(Duration::ZERO, |search| Duration::between(search.started, now));
    ride_request.pickup_within.map_or(shared.config.pickup_max, |within| within.saturating_sub(waited))
}

/// The longest useful drive by this node's estimate. Without the town's pace the estimate may be far off, so the
/// driver's node decides (P5.16).
fn longest_asked(
    shared: &Shared,
    now: Timestamp,
    ride_request: &RideRequest,
    search: Option<&Search>,
) -> Duration {
    let most = longest_drive(shared, now, ride_request, search);
    let is_unsure = search.is_some() && ride_request.pickup_within.is_some() && shared.travel.learns();
    if is_unsure && !shared.town_pace.is_known() {
        most.saturating_mul(ESTIMATE_ERROR_FACTOR_MAX)
    } else {
        most
    }
}

fn due_at(
    shared: &Shared,
    now: Timestamp,
    near: Option<Duration>,
    drive: Duration,
    search: &Search,
    car: &BookedDriver,
) -> Timestamp {
    if car.decides() {
        return search.turn_with(shared, car, drive);
    }
    let together = search.started.max(car.since).min(now);
    let due = shared.config.reach().due(aged(shared, near, search, car), drive, together);
    // A far car is better than none, and the other half of the patience is for cars that refuse.
    let latest = together + Duration::between(together, search.deadline).half();
    let due = if search.paused { due } else { due.min(latest) };
    if due > now && drive <= QUIET_DRIVE_MAX && is_quiet(shared, now, search) { together } else { due }
}

/// Whether the rider has seen no sign that waiting brings a nearer car: no other rider competes, and the nearest cars
/// were all free before it began to listen. The age of their offers cannot show that, because offers are refreshed.
fn is_quiet(shared: &Shared, now: Timestamp, search: &Search) -> bool {
    // Only a node that knows its path waits until it has caught up (P15.4).
    let Some(since) = shared.listening.catch_up.since.filter(|_| shared.path.is_some()) else {
        return false;
    };
    let pickup = *search.order.request.from.expose();
    let mut nearest = shared.book.nearest::<DriverOffer>(pickup, now).take(QUIET_CARS);
    // Riders who leave so many cars standing do not want them, or do not exist.
    let has_spare_cars = || shared.count_near::<DriverOffer>(pickup) >= QUIET_CARS;
    nearest.all(|(car, _)| car.since <= since + CATCH_UP_TIME)
        && (search.other_riders == 0 || has_spare_cars())
}

/// A rider that has waited long reaches farther. A driver who decides has no reach (P5.17).
fn aged(shared: &Shared, near: Option<Duration>, search: &Search, car: &BookedDriver) -> Option<Duration> {
    let waited = Duration::between(search.started, car.since.min(shared.now));
    near.filter(|_| !car.decides()).map(|near| shared.config.reach().aged(near, waited))
}

impl Search {
    /// The drivers that could be asked, in order, and why the others are not.
    pub(super) fn rank_drivers(&self, shared: &Shared, experience: &Experience) -> Survey {
        rank(shared, experience, shared.now, &self.order, Some(self))
    }

    /// Remembers why this driver is asked.
    pub(super) fn note_choice(&self, shared: &mut Shared, chosen: &Ranked, survey: &Survey) {
        let together = Duration::between(self.started.max(chosen.booked.since), shared.now);
        let near = aged(shared, survey.near, self, &chosen.booked);
        let choice = Choice {
            driver: *chosen.booked.key(),
            drive: chosen.drive,
            limit: near.map(|near| shared.config.reach().limit(near, together).max(chosen.drive)),
            candidates: survey.ranked.len(),
            explain: survey.explain.clone(),
        };
        if let Some(entry) = shared.rides.get_mut(&self.ride) {
            entry.choice = Some(choice);
        }
    }
}

impl Rider {
    /// A driver's offer came in while this rider searches. This computes only when that driver's
    /// turn comes.
    pub(crate) fn on_driver_heard(&self, shared: &mut Shared, ride: RideId, booked: &BookedDriver) {
        let now = shared.now;
        let Some(search) = self.searches.get(&ride) else { return };
        let [least, drive] = search.drives.of(shared, booked);
        if !self.is_shopping(ride) {
            return self.on_nearer_heard(shared, ride, booked, drive);
        }
        if least > longest_asked(shared, now, &search.order.request, Some(search)) {
            return;
        }
        let due = due_at(shared, now, shared.near(now, Role::Driver), drive, search, booked);
        let soonest = search.looked.map_or(now, |looked| looked + DECISION_PERIOD);
        shared.timers.set_by(Timer::Decide.of(ride), due.max(soonest).max(now));
    }
}
