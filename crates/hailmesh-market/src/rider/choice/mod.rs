//! Which driver a rider asks (P14.7). [`rank`] decides in four stages: admission, price, order and turn.

mod fare_limit;

use hailmesh_types::{Duration, Money, Timestamp};
use hailmesh_wire::AcceptMode;

use self::fare_limit::{TariffSample, UsualTariffs, may_have_risen};
use super::Rider;
use super::request::estimate_trip;
use super::rule::added_cost_ms;
use super::search::Search;
use super::standing::Standings;
use crate::book::BookedDriver;
use crate::codes::WaitsFor;
use crate::context::Context;
use crate::journal::RideId;
use crate::matching::{DECISION_PERIOD, Exclusion, Explain, GoingRate, TimeExtension, ride_length};
use crate::order::RideOrder;
use crate::quote::Quote;
use crate::ride::fare::Fare;
use crate::ride::{Rides, RidesMut, RidesView};
use crate::view::Choice;

/// How much more than the best car a favourite may cost, in time and money together, milliseconds (P27.5).
const FAVOURITE_MS: u64 = 300_000;

/// What a rider knows from its earlier searches.
#[derive(Default)]
pub(crate) struct Experience {
    pub(super) tariffs: UsualTariffs,
    pub(super) standings: Standings,
}

/// A driver that could be asked.
pub(super) struct Ranked {
    pub(super) booked: BookedDriver,
    /// Expected drive to the pickup.
    pub(super) drive: Duration,
    /// The drive by which the car is compared with others. It differs from the expected one only for a hidden car.
    pub(super) compared_drive: Duration,
    /// The shortest drive that the car may yet tell (P5.20). For a car that will tell none, the expected one.
    pub(super) least_drive: Duration,
    /// How much worse the car ranks because it has a passenger.
    pub(super) penalty: Duration,
    /// What the ride costs.
    pub(super) fare: Option<Money>,
    /// The fare as time, milliseconds.
    pub(super) fare_ms: u64,
    /// What the rider's own rule adds to the cost, or takes from it, milliseconds.
    pub(super) rule_ms: i64,
    /// From when on the driver is asked.
    pub(super) due: Timestamp,
    /// The user has named this driver or likes it, or the rider has left it for a car that has failed.
    pub(super) is_first: bool,
    pub(super) is_connected: bool,
}

impl Ranked {
    /// Whether the car may yet tell a shorter drive than the expected one.
    pub(super) fn may_be_nearer(&self) -> bool {
        self.least_drive < self.drive
    }

    /// What the rider spends on this car, time and money together, milliseconds.
    pub(super) fn cost(&self) -> u64 {
        self.fare_ms
            .saturating_add(self.compared_drive.saturating_add(self.penalty).as_millis().into())
            .saturating_add_signed(self.rule_ms)
    }

    /// The rider prefers the car for which this is least, milliseconds.
    pub(super) fn preference(&self) -> u64 {
        if self.is_first { 0 } else { self.cost() }
    }

    pub(super) fn is_human(&self) -> bool {
        self.booked.decides()
    }

    fn has_taximeter(&self) -> bool {
        self.booked.offer.body().has_taximeter()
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
#[derive(Default)]
pub(super) struct Survey {
    /// The drivers, in the order in which the rider asks them.
    pub(super) ranked: Vec<Ranked>,
    /// The cars that only the node's own limit rules out.
    pub(super) above_own_limit: Vec<Ranked>,
    pub(super) explain: Explain,
    pub(super) rate: Option<GoingRate>,
    /// The tariffs to remember.
    pub(super) sample: Option<TariffSample>,
    /// The rate that the search keeps. It rests on no offer from before a period could last begin.
    pub(super) current_rate: Option<GoingRate>,
    /// Why a search without a car has none to ask, or none but a car that is too dear.
    pub(super) shortage: Option<WaitsFor>,
    /// The longest drive for which the rider would leave its agreed car, if it has one.
    pub(super) change_limit: Option<Duration>,
    /// Whether no car is left to ask, and none is being asked.
    pub(super) is_exhausted: bool,
    /// Whether the node is still hearing of the cars around it, so that it is too early to ask any.
    pub(super) is_early: bool,
    /// Whether the node may yet hear of a better car, unless the best is nearer than it seems.
    pub(super) may_lack_better: bool,
}

impl Survey {
    pub(super) fn cars(&self) -> impl Iterator<Item = &BookedDriver> {
        self.ranked.iter().map(|car| &car.booked)
    }
}

/// The fare of a ride with each car that this node would ask, in that order, and why it would not
/// ask the others.
pub(crate) fn quotes(
    shared: &mut RidesMut<'_>,
    mut rider: Option<&mut Rider>,
    now: Timestamp,
    order: &RideOrder,
) -> (Vec<Quote>, Explain) {
    let start = order.priced_at.unwrap_or(now);
    let order = &RideOrder { priced_at: Some(start), ..order.clone() };
    let (dist_m, fare_time) = estimate_trip(shared.context, shared.estimator, order);
    let points = order.points().filter(|_| order.desk.is_none());
    let ride_time = points
        .and_then(|points| shared.estimator.time_by_road(&points, order.class, start))
        .unwrap_or(fare_time);
    let none = Experience::default();
    let mut survey =
        rank(shared.view(), rider.as_ref().map_or(&none, |rider| &rider.experience), now, order, None);
    if let Some(rider) = &mut rider {
        rider.experience.tariffs.note(survey.sample.take());
        rider.note_quote(shared.context, shared.offers, now, order, &survey);
    }
    let prices = shared.coop.prices(order.class);
    let quote = |car: &Ranked| {
        let offer = car.booked.offer.body();
        let terms = offer.live.as_ref()?;
        let fare = car.fare?;
        let period = prices.and_then(|prices| prices.periods.period_of(&terms.tariff, &prices.usual, now));
        let period = period.map(|period| period.name().to_owned());
        let range =
            || shared.estimator.drive_range(order.class, car.booked.cell(), order.from.0, shared.context);
        Some(Quote {
            driver: *car.booked.key(),
            fare,
            tariff: terms.tariff,
            drive: car.drive,
            accept_mode: terms.accept_mode,
            dist_m,
            ride_time,
            price: Fare::asked(fare, offer.has_taximeter(), order.to.is_some(), period),
            drop_off_at: car.booked.free_at(),
            drive_range: car.booked.is_free().then(range).flatten(),
        })
    };
    (survey.ranked.iter().filter_map(quote).collect(), survey.explain)
}

/// One evaluation of the market, for a search or a quote.
pub(super) struct Evaluation<'a> {
    pub(super) shared: RidesView<'a>,
    pub(super) experience: &'a Experience,
    pub(super) now: Timestamp,
    pub(super) order: &'a RideOrder,
    pub(super) search: Option<&'a Search>,
    /// The ride's metres and its time.
    pub(super) trip: (u32, Duration),
    /// The length of the ride, by which fares are compared.
    pub(super) length: Duration,
}

/// The cars that a rider could ask, in order, and why it would not ask the others.
pub(super) fn rank(
    shared: RidesView<'_>,
    experience: &Experience,
    now: Timestamp,
    order: &RideOrder,
    search: Option<&Search>,
) -> Survey {
    let (dist_m, ride_time) = estimate_trip(shared.context, shared.estimator, order);
    let length = ride_length(dist_m, ride_time, shared.context.config().speed_kmh);
    let evaluation = Evaluation { shared, experience, now, order, search, trip: (dist_m, ride_time), length };
    let mut survey = evaluation.admit();
    evaluation.price(&mut survey);
    evaluation.sort(&mut survey.ranked);
    if let Some(search) = search {
        search.set_turns(shared.context, &mut survey);
        survey.spoil(search);
        survey.shortage = search.is_without_car().then(|| evaluation.shortage(search, &survey)).flatten();
    }
    survey
}

impl Evaluation<'_> {
    /// The lowest going rate of this search since a period could last begin.
    fn rate_of_search(&self) -> Option<GoingRate> {
        let search = self.search?;
        search.rate.filter(|_| search.evaluated_at.is_some_and(|at| !may_have_risen(at, self.now)))
    }

    /// Finds the going rate, drops the cars that are too dear, and lets the user's rule price the others.
    ///
    /// A taximeter's estimate binds nobody, so it is compared with all fares, and sets no limit for fixed ones.
    fn price(
        &self,
        Survey { ranked, above_own_limit, explain, rate, current_rate, sample, .. }: &mut Survey,
    ) {
        let rate_of = |fares_ms: Vec<u64>| (!fares_ms.is_empty()).then(|| GoingRate::of(fares_ms));
        let seen = rate_of(ranked.iter().filter(|car| !car.has_taximeter()).map(|car| car.fare_ms).collect());
        let with_estimates = rate_of(ranked.iter().map(|car| car.fare_ms).collect());
        *rate = seen.into_iter().chain(self.rate_of_search()).min();
        let has_old_offer = ranked.iter().any(|car| may_have_risen(car.booked.offer.body().issued, self.now));
        *current_rate = if has_old_offer { self.rate_of_search() } else { *rate };
        let known = self.known_rate();
        *sample = (!has_old_offer).then(|| self.cheaper_sample(ranked, known)).flatten();
        let usual = (*rate).into_iter().chain(known).min();
        let usual_for =
            |car: &Ranked| usual.into_iter().chain(with_estimates.filter(|_| car.has_taximeter())).min();
        for dear in ranked.extract_if(.., |car| self.breaks_known_terms(car)) {
            explain.pass_over(Exclusion::Fare, dear.fare);
        }
        above_own_limit.extend(ranked.extract_if(.., |car| self.is_above_own_limit(car, usual_for(car))));
        for dear in above_own_limit {
            explain.pass_over(Exclusion::Fare, dear.fare);
        }
        let Some(rule) = self.shared.context.rules().rider.as_deref() else { return };
        ranked.retain_mut(|car| {
            let added = car
                .fare
                .and_then(|fare| added_cost_ms(rule, &car.booked.offer, car.drive, (fare, car.fare_ms)));
            match added {
                Some(ms) => car.rule_ms = ms,
                None => explain.pass_over(Exclusion::Banned, None),
            }
            added.is_some()
        });
    }

    /// Puts the named car first, then favourites and the cars that were left, then the cheapest. Cars of poor standing stay only if all are.
    fn sort(&self, ranked: &mut Vec<Ranked>) {
        let coop = &self.shared.coop;
        let is_poor = |car: &Ranked| self.experience.standings.is_poor(self.now, car.booked.key());
        if !ranked.iter().all(is_poor) {
            ranked.retain(|car| !is_poor(car));
        }
        let is_hailed = coop.hailed_by(self.order).is_some() || self.handed_fare().is_some();
        let is_named = |car: &Ranked| is_hailed || self.order.first.as_ref() == Some(car.booked.key());
        let dearest = ranked.iter().map(Ranked::cost).min().unwrap_or(0).saturating_add(FAVOURITE_MS);
        for car in &mut *ranked {
            let was_left = self.search.is_some_and(|search| search.left_cars.contains(car.booked.key()));
            car.is_first = is_named(car)
                || was_left
                || coop.is_favourite(car.booked.identity()) && car.cost() <= dearest;
        }
        // Each search has its own order of equal cars, or all riders at a rank would ask the same one.
        let salt = self.search.map_or(0, |search| search.key.as_bytes()[0]);
        ranked.sort_by_cached_key(|car| {
            let key = *car.booked.key().as_bytes();
            (!is_named(car), !car.is_first, car.cost(), key[0] ^ salt, key)
        });
    }
}

/// The longest drive to the pickup that still helps.
pub(super) fn longest_drive(
    context: &Context,
    now: Timestamp,
    ride_request: &RideOrder,
    search: Option<&Search>,
) -> Duration {
    let waited = search.map_or(Duration::ZERO, |search| Duration::between(search.started, now));
    ride_request.pickup_within.map_or(context.config().pickup_max, |within| within.saturating_sub(waited))
}

impl Search {
    /// The drivers that could be asked, in order, and why the others are not.
    pub(super) fn rank_drivers(&self, shared: RidesView<'_>, experience: &Experience) -> Survey {
        rank(shared, experience, shared.context.now(), &self.order, Some(self))
    }

    /// Remembers why this driver is asked.
    pub(super) fn note_choice(&self, rides: &mut Rides, chosen: &Ranked, survey: &Survey) {
        let choice = Choice {
            driver: *chosen.booked.key(),
            drive: chosen.drive,
            limit: None,
            candidates: survey.ranked.len(),
            explain: survey.explain.clone(),
        };
        if let Some(entry) = rides.get_mut(&self.ride) {
            entry.choice = Some(choice);
        }
    }
}

impl Rider {
    /// A driver's offer came in while this rider searches. This computes only when that driver's
    /// turn comes.
    pub(crate) fn on_driver_heard(&self, shared: &mut RidesMut<'_>, ride: RideId, booked: &BookedDriver) {
        let now = shared.context.now();
        let Some(search) = self.searches.get(&ride) else { return };
        if !self.is_shopping(ride) {
            return self.on_nearer_heard(shared, search, booked);
        }
        let range = longest_drive(shared.context, now, &search.order, Some(search));
        if search.drives.is_out_of_range(shared.view(), booked, range) {
            return;
        }
        let [least, drive] = search.drives.of(shared.view(), booked);
        if least > range {
            return;
        }
        let due = search.turn_with(shared.context, booked, drive);
        let soonest = search.evaluated_at.map_or(now, |evaluated_at| evaluated_at + DECISION_PERIOD);
        shared.context.wake_search(ride, due.max(soonest).max(now));
    }
}
