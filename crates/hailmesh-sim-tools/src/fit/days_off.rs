//! Chooses a town's days off. The trips of one day share its weather and its events, so whole days are held out.

use std::collections::BTreeMap;

use hailmesh_roads::times::{DaysOff, TimeModel};
use hailmesh_types::Timestamp;

/// A week has at most so many days off.
const DAYS_OFF_MAX: usize = 3;
/// Other days off than the usual ones must explain more: by this many times the variance of a trip, and by this share.
const GAIN_MIN_VARIANCES: f64 = 25.0;
const GAIN_MIN_SHARE: f64 = 0.25;
/// A smaller share is enough for a doubt, if a weekday shows it on so many days.
const DOUBT_MIN_SHARE: f64 = 0.05;
const DOUBT_DAYS_MIN: usize = 2;
/// Of the days that change their kind, this share must be explained better.
const BETTER_DAYS_MIN_SHARE: f64 = 0.75;
/// The mean residual of an hour is shrunk as if it had so many further trips without one.
const HOUR_PRIOR_TRIPS: f64 = 2.0;

/// The residuals of one hour.
#[derive(Clone, Copy, Default)]
struct Hour {
    sum: f64,
    trips: f64,
}

struct Day {
    weekday: u8,
    hours: [Hour; 24],
}

/// The days off that explain the trips best, beside others that are assumed.
pub(super) struct Comparison {
    assumed: DaysOff,
    best: DaysOff,
    /// How much more the best days explain, as a share of all that they explain; 0 if that can be chance.
    gain_share: f64,
    /// The weekday of each day that changes its kind, and whether that explains it better.
    changed: Vec<(u8, bool)>,
}

impl Comparison {
    /// Each residual is what a model without hours leaves unexplained of a trip, after that trip's start.
    pub(super) fn of(
        town: &TimeModel,
        assumed: DaysOff,
        residuals: impl Iterator<Item = (Timestamp, f64)>,
    ) -> Option<Self> {
        let residuals: Vec<_> =
            residuals.map(|(start, residual)| (start, residual.clamp(-1.0, 1.0))).collect();
        let days = by_day(town, &residuals);
        // A day without trips is no reason for a day off.
        let is_candidate = |off: &DaysOff| {
            off.weekdays().count() <= DAYS_OFF_MAX
                && off.weekdays().all(|weekday| days.iter().any(|day| day.weekday == weekday))
        };
        let total = |off: DaysOff| explained(&days, off).iter().sum::<f64>();
        let scored = DaysOff::all().filter(is_candidate).map(|off| (total(off), off));
        let (most, best) = scored.max_by(|first, second| first.0.total_cmp(&second.0))?;

        let squares: f64 = residuals.iter().map(|(_, residual)| residual * residual).sum();
        let variance = (squares - most) / residuals.len() as f64;
        let gain = most - total(assumed);
        let gain_share = if gain > GAIN_MIN_VARIANCES * variance { gain / most.max(0.0) } else { 0.0 };
        let compared = days.iter().zip(explained(&days, best).into_iter().zip(explained(&days, assumed)));
        let changed = compared
            .filter(|(day, _)| best.contains(day.weekday) != assumed.contains(day.weekday))
            .map(|(day, (by_best, by_assumed))| (day.weekday, by_best > by_assumed))
            .collect();
        Some(Self { assumed, best, gain_share, changed })
    }

    /// The assumed days off, unless the best ones are clearly better.
    pub(super) fn choice(&self) -> DaysOff {
        let is_clear = self.gain_share > GAIN_MIN_SHARE && self.explains_better(|_| true, 1);
        if is_clear { self.best } else { self.assumed }
    }

    /// The best days off, if some weekday contradicts the assumed ones week after week.
    pub(super) fn contradiction(&self) -> Option<DaysOff> {
        let recurs = |weekday| self.explains_better(|day| day == weekday, DOUBT_DAYS_MIN);
        (self.gain_share > DOUBT_MIN_SHARE && (0..7).any(recurs)).then_some(self.best)
    }

    /// Whether at least so many days of these weekdays change their kind, and most of them for the better.
    fn explains_better(&self, counts: impl Fn(u8) -> bool, days_min: usize) -> bool {
        let days: Vec<_> = self.changed.iter().filter(|(weekday, _)| counts(*weekday)).collect();
        let better = days.iter().filter(|(_, is_better)| *is_better).count();
        days.len() >= days_min && better as f64 >= BETTER_DAYS_MIN_SHARE * days.len() as f64
    }
}

fn by_day(town: &TimeModel, residuals: &[(Timestamp, f64)]) -> Vec<Day> {
    let mut days = BTreeMap::new();
    for (start, residual) in residuals {
        let (Some((weekday, hour)), Some(number)) = (town.weekday_and_hour(*start), town.day_number(*start))
        else {
            continue;
        };
        let day = days.entry(number).or_insert(Day { weekday, hours: [Hour::default(); 24] });
        day.hours[usize::from(hour)].sum += residual;
        day.hours[usize::from(hour)].trips += 1.0;
    }
    days.into_values().collect()
}

/// For each day, how much of its squared residuals the other days of its kind explain, hour by hour.
fn explained(days: &[Day], off: DaysOff) -> Vec<f64> {
    let kind = |day: &Day| usize::from(off.contains(day.weekday));
    let mut totals = [[Hour::default(); 24]; 2];
    for day in days {
        for (total, own) in totals[kind(day)].iter_mut().zip(day.hours) {
            total.sum += own.sum;
            total.trips += own.trips;
        }
    }
    let of_hour = |(total, own): (&Hour, Hour)| {
        let mean = (total.sum - own.sum) / (total.trips - own.trips + HOUR_PRIOR_TRIPS);
        2.0 * mean * own.sum - own.trips * mean * mean
    };
    days.iter().map(|day| totals[kind(day)].iter().zip(day.hours).map(of_hour).sum()).collect()
}
