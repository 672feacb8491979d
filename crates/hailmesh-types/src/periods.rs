//! The periods of a tariff on a town's clock, and the tariff for a time (P9.14).

use jiff::civil::DateTime;
use jiff::tz::{Offset, TimeZone};
use jiff::{SignedDuration, ToSpan as _};
use serde::{Deserialize, Serialize};

use crate::period::{DAY_MINUTES, clock_time};
use crate::{Duration, GeoPoint, Period, Tariff, Timestamp, zones};

/// The maximum number of periods of one tariff.
pub const PERIODS_MAX: usize = 16;
/// How far ahead the changes of a town's clocks are listed, and how many there may be.
const CLOCK_HORIZON: SignedDuration = SignedDuration::from_hours(10 * 366 * 24);
const UTC_OFFSETS_MAX: usize = 64;
/// Within so many days, each yearly date falls on each weekday, apart from a leap day.
const CALENDAR_CYCLE_DAYS: usize = 12 * 366;
const MINUTE_MS: u64 = 60_000;
/// Periods begin and end at multiples of so many minutes, unless their last or first minute was written.
const BOUND_STEP_MINUTES: u16 = 5;

/// The periods of a tariff. The first one that covers a time counts.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Periods {
    /// The periods in their order.
    pub list: Vec<Period>,
    /// The town's offsets from UTC, each after the Unix time from which it holds, in seconds. Phones have no zone data.
    pub utc_offsets: Vec<(i64, i64)>,
}

impl Periods {
    /// Periods in a time zone, by its rules for the next ten years.
    #[must_use]
    pub fn in_zone(list: Vec<Period>, zone: &TimeZone, now: jiff::Timestamp) -> Self {
        let since = now - SignedDuration::from_hours(31 * 24);
        let changes = zones::changes(zone, since).take_while(|at| *at < now + CLOCK_HORIZON);
        let offset = |at: jiff::Timestamp| (at.as_second(), zone.to_offset(at).seconds().into());
        Self {
            list,
            utc_offsets: [since].into_iter().chain(changes).map(offset).take(UTC_OFFSETS_MAX).collect(),
        }
    }

    /// Whether periods that were read from a document are within all bounds.
    #[must_use]
    pub fn is_valid(&self) -> bool {
        self.list.len() <= PERIODS_MAX
            && self.list.iter().all(Period::is_valid)
            && self.utc_offsets.len() <= UTC_OFFSETS_MAX
    }

    /// The town's offset from UTC at a Unix time, in seconds.
    fn offset_s(&self, unix_s: i64) -> i64 {
        let begun = self.utc_offsets.iter().rfind(|(from_s, _)| *from_s <= unix_s);
        begun.or(self.utc_offsets.first()).map_or(0, |(_, offset_s)| *offset_s)
    }

    /// The town's offset from UTC.
    #[must_use]
    pub fn offset(&self, at: jiff::Timestamp) -> Offset {
        let seconds = i32::try_from(self.offset_s(at.as_second())).ok();
        seconds.and_then(|seconds| Offset::from_seconds(seconds).ok()).unwrap_or(Offset::UTC)
    }

    /// Whether the clock can be that of a town.
    #[must_use]
    pub fn fits(&self, town: GeoPoint, now: jiff::Timestamp) -> bool {
        zones::winter_offset_fits(self.offset(now).min(self.offset(now + zones::HALF_YEAR)), town)
    }

    /// Whether the clock has the offsets of a zone throughout the year from `now`.
    #[must_use]
    pub fn follows(&self, zone: &TimeZone, now: jiff::Timestamp) -> bool {
        let year = now..now + 2 * zones::HALF_YEAR;
        let own =
            self.utc_offsets.iter().filter_map(|(from_s, _)| jiff::Timestamp::from_second(*from_s).ok());
        let of_zone = zones::changes(zone, now).take_while(|at| year.contains(at));
        let mut changes = own.filter(|at| year.contains(at)).chain(of_zone).chain([now]);
        changes.all(|at| self.offset(at) == zone.to_offset(at))
    }

    /// What the town's clocks show.
    #[must_use]
    pub fn wall_time(&self, at: Timestamp) -> DateTime {
        let unix_s = (at.as_millis() / 1_000).cast_signed();
        let local_s = unix_s.saturating_add(self.offset_s(unix_s));
        Offset::UTC.to_datetime(jiff::Timestamp::from_second(local_s).unwrap_or_default())
    }

    /// The period at a time on the town's clocks.
    #[must_use]
    pub fn at_wall_time(&self, at: DateTime) -> Option<&Period> {
        self.list.iter().find(|period| period.covers(at))
    }

    /// The period at a time.
    #[must_use]
    pub fn at(&self, at: Timestamp) -> Option<&Period> {
        self.list.first().and_then(|_| self.at_wall_time(self.wall_time(at)))
    }

    /// The tariff for a time. Offers, quotes, bookings and simulations all take it from here.
    #[must_use]
    pub fn tariff_at(&self, usual: &Tariff, at: Timestamp) -> Tariff {
        self.at(at).map_or(*usual, |period| period.tariff(usual))
    }

    /// The times after `from`, up to `until`, at which a period begins or ends.
    pub fn changes(&self, from: Timestamp, until: Timestamp) -> impl Iterator<Item = Timestamp> {
        let last_minute = if self.list.is_empty() { 0 } else { until.as_millis() / MINUTE_MS };
        let minutes = from.as_millis() / MINUTE_MS + 1..=last_minute;
        let starts = minutes.filter_map(|minute| Timestamp::from_millis(minute * MINUTE_MS).ok());
        starts.filter(|at| self.at(*at) != self.at(*at - Duration::from_millis(1)))
    }

    /// The period at a time, if a tariff has its prices rather than the usual ones.
    #[must_use]
    pub fn period_of(&self, tariff: &Tariff, usual: &Tariff, at: Timestamp) -> Option<&Period> {
        let distance = |other: &Tariff| -> u64 {
            let pairs = other.period_prices().into_iter().zip(tariff.period_prices());
            pairs.map(|(left, right)| u64::from(left.abs_diff(right))).sum()
        };
        self.at(at).filter(|period| distance(&period.tariff(usual)) <= distance(usual))
    }

    /// A sentence for each minute that a period misses.
    #[must_use]
    pub fn gap_warnings(&self) -> Vec<String> {
        self.list.iter().flat_map(|period| self.gaps_of(period)).collect()
    }

    /// Cities publish `20:00 to 21:59` and `22:01 to 06:00`, where a period's end is the first minute after it.
    fn gaps_of(&self, period: &Period) -> impl Iterator<Item = String> {
        let [from, to] = period.bounds();
        let ends_early = (to + 1) % BOUND_STEP_MINUTES == 0;
        let begins_late = from % BOUND_STEP_MINUTES == 1
            && self.list.iter().any(|other| other.bounds()[1] % DAY_MINUTES + 1 == from);
        let gaps =
            [ends_early.then(|| (to, "to", to + 1)), begins_late.then(|| (from - 1, "from", from - 1))];
        gaps.into_iter().flatten().map(|(minute, key, bound)| {
            let [minute, bound] = [minute, bound].map(clock_time);
            format!(
                "the period {:?} leaves a gap: the minute from {minute} has other prices; write {key} = {bound:?}",
                period.name()
            )
        })
    }

    /// The index of the first period that never applies from `now` on because earlier ones cover it, and a sentence
    /// with the remedy.
    #[must_use]
    pub fn first_covered(&self, now: Timestamp) -> Option<(usize, String)> {
        let times = self.telling_times(now);
        self.list.iter().enumerate().find_map(|(index, own)| {
            let mut firsts =
                times.iter().filter(|at| own.covers(**at)).filter_map(|at| self.at_wall_time(*at));
            let earlier = firsts.clone().next()?.name();
            let remedy = format!(
                "the period {:?} never applies, because the earlier period {earlier:?} covers it: swap them",
                own.name()
            );
            (!firsts.any(|first| std::ptr::eq(first, own))).then_some((index, remedy))
        })
    }

    /// A sentence for each period whose dates are past.
    #[must_use]
    pub fn warnings(&self, now: Timestamp) -> Vec<String> {
        let times = self.telling_times(now);
        let past = self.list.iter().filter(|period| !times.iter().any(|at| period.covers(*at)));
        past.map(|period| format!("the period {:?} never applies: its dates are past", period.name()))
            .collect()
    }

    /// Times on the town's clocks from today on. Any periods that will ever overlap do so at one of them.
    fn telling_times(&self, now: Timestamp) -> Vec<DateTime> {
        let today = self.wall_time(now).date();
        let single_days =
            self.list.iter().flat_map(Period::single_dates).flat_map(|day| day.series(1.day()).take(2));
        let cycle = today.series(1.day()).take(CALENDAR_CYCLE_DAYS);
        let days: Vec<_> = cycle.chain(single_days.filter(|day| *day >= today)).collect();
        let mut minutes: Vec<u16> = self.list.iter().flat_map(Period::bounds).chain([0]).collect();
        minutes.sort_unstable();
        minutes.dedup();
        let times = days.iter().flat_map(|day| {
            minutes.iter().map(move |minute| day.at(0, 0, 0, 0).saturating_add(i64::from(*minute).minutes()))
        });
        times.collect()
    }
}
