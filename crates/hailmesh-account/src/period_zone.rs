//! The time zone in which a driver's periods count.

use std::fmt;

use hailmesh_coop::PriceList;
use hailmesh_types::{GeoPoint, Periods, zones};
use jiff::Timestamp;

/// A zone that the user has named may be this much further ahead of the sun, as Beijing's is in Kashgar.
const NAMED_ZONE_SLACK_DEGREES: f64 = 6.0;

/// Where the zone of periods came from.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
#[non_exhaustive]
pub enum ZoneSource {
    /// `driver.time_zone`.
    Settings,
    /// The profile of the co-op.
    Coop,
    /// The import of the map has named it.
    Map,
    /// This machine.
    Machine,
    /// The import of the map has guessed it.
    MapGuess,
    /// No other is known.
    Fallback,
}

/// The zone of periods. It shows as its name and its source.
#[derive(Debug, Clone)]
pub struct PeriodZone {
    pub(crate) name: String,
    pub(crate) source: ZoneSource,
    /// The offsets, without a period.
    pub(crate) clock: Periods,
    /// A better zone that could not be read, and why.
    pub(crate) unread: Option<String>,
}

impl PeriodZone {
    /// The zone as a co-op has signed it; none if the co-op has no periods.
    #[must_use]
    pub fn of_coop(prices: &PriceList) -> Option<Self> {
        let signed = prices.classes.iter().find(|class| !class.periods.list.is_empty())?;
        Some(Self::new(prices.time_zone.clone()?, ZoneSource::Coop, signed.periods.utc_offsets.clone()))
    }

    pub(crate) const fn new(name: String, source: ZoneSource, utc_offsets: Vec<(i64, i64)>) -> Self {
        Self { name, source, clock: Periods { list: Vec::new(), utc_offsets }, unread: None }
    }

    /// The name, such as `Europe/Lisbon` or `UTC+05`.
    #[must_use]
    pub fn name(&self) -> &str {
        &self.name
    }

    /// Whether the zone can be that of a car's place. Any can, while the place is unknown.
    pub(crate) fn fits(&self, place: Option<GeoPoint>) -> bool {
        // `Timestamp::now` panics in a browser.
        let now = Timestamp::from_millisecond(crate::now().as_millis().cast_signed()).unwrap_or_default();
        let is_named = matches!(self.source, ZoneSource::Settings | ZoneSource::Coop);
        let east = |place: GeoPoint| {
            GeoPoint::from_degrees(place.lat(), place.lon() + NAMED_ZONE_SLACK_DEGREES).ok()
        };
        let fits = |place| self.clock.fits(place, now);
        place.is_none_or(|place| fits(place) || is_named && east(place).is_some_and(fits))
    }

    /// Why the zone cannot be that of a town.
    #[must_use]
    pub fn misfit(&self, town: Option<GeoPoint>) -> Option<String> {
        let offset = zones::solar_offset(town.filter(|_| !self.fits(town))?);
        Some(format!("the time zone {} does not fit the town's longitude, near UTC{offset}", self.name))
    }

    /// Why periods may begin at the wrong hour for a car at a place.
    #[must_use]
    pub fn doubt(&self, place: Option<GeoPoint>) -> Option<String> {
        let misfit = place.filter(|_| !self.fits(place)).map(|place| {
            format!("which does not fit the town's longitude, near UTC{}", zones::solar_offset(place))
        });
        let is_guess = matches!(self.source, ZoneSource::MapGuess | ZoneSource::Fallback);
        let guess = is_guess.then(|| "which is a guess, and may lack the town's summer time".to_owned());
        let reasons: Vec<String> = misfit.or(guess).into_iter().chain(self.unread.clone()).collect();
        (!reasons.is_empty())
            .then(|| format!("periods count in the time zone {self}, {}", reasons.join(", ")))
    }

    /// How to correct the zone.
    #[must_use]
    pub const fn remedy(&self) -> &'static str {
        match self.source {
            ZoneSource::Coop => "the co-op sets time_zone in coop.toml, and signs it",
            _ => "set driver.time_zone to the town's zone",
        }
    }

    /// The doubt with its remedy.
    #[must_use]
    pub fn warning(&self, place: Option<GeoPoint>) -> Option<String> {
        Some(format!("{}; {}", self.doubt(place)?, self.remedy()))
    }
}

impl fmt::Display for PeriodZone {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let source = match self.source {
            ZoneSource::Settings => "from driver.time_zone",
            ZoneSource::Coop => "from the co-op",
            ZoneSource::Map | ZoneSource::MapGuess => "from the map",
            ZoneSource::Machine | ZoneSource::Fallback => "from this machine",
        };
        write!(f, "{} ({source})", self.name)
    }
}
