//! Stops and changes of a ride, as extensions and as the content of notes (P30).

use hailmesh_types::{Amount, Duration, GeoPoint, Private, StatementId, Text};

use crate::statements::Extensions;

/// Maximum number of stops of a route.
pub const STOPS_MAX: usize = 3;
/// Maximum number of changes that a rider asks for in one ride.
pub const CHANGES_MAX: u8 = 4;
/// Maximum size in bytes of a place's label, so that four places fit into a note.
const LABEL_BYTES_MAX: usize = 128;
/// The bounds of a REQUEST's figures (P4.5).
const DIST_MAX_M: u32 = 500_000;
const RIDE_TIME_MAX: Duration = Duration::from_hours(12);

const STOP_COUNT: u16 = 0x0057;
const ROUTE_SUPPORT: u16 = 0x0058;
const BILLED_CHANGE: u16 = 0x0059;

impl Extensions {
    pub(crate) fn and(self, id: u16, value: Option<Vec<u8>>) -> Self {
        let Some(value) = value else { return self };
        Self::new(self.iter().map(|(id, value)| (id, value.to_vec())).chain([(id, value)]).collect())
            .unwrap_or(self)
    }

    /// Adds the number of stops to the extensions of a REQUEST, which must all have lower ids.
    #[must_use]
    pub fn with_stop_count(self, count: usize) -> Self {
        self.and(STOP_COUNT, u8::try_from(count).ok().filter(|count| *count > 0).map(|count| vec![count]))
    }

    /// How many stops a REQUEST announces.
    #[must_use]
    pub fn stop_count(&self) -> usize {
        match self.get(STOP_COUNT) {
            Some(&[count]) if usize::from(count) <= STOPS_MAX => count.into(),
            _ => 0,
        }
    }

    /// The extensions of an ACCEPT whose driver supports stops and changes (P30).
    #[must_use]
    pub fn of_route_support() -> Self {
        Self::NONE.and(ROUTE_SUPPORT, Some(vec![1]))
    }

    /// Whether the driver of an ACCEPT supports stops and changes (P30).
    #[must_use]
    pub fn supports_routes(&self) -> bool {
        self.get(ROUTE_SUPPORT).is_some()
    }

    /// The extensions of a COMPLETE that rests on this change.
    #[must_use]
    pub fn of_billed_change(change: Option<StatementId>) -> Self {
        Self::NONE.and(BILLED_CHANGE, change.map(|id| id.as_bytes().to_vec()))
    }

    /// The change that a COMPLETE rests on.
    #[must_use]
    pub fn billed_change(&self) -> Option<StatementId> {
        self.get(BILLED_CHANGE)?.try_into().ok().map(StatementId::from_bytes)
    }
}

/// A stop or a destination.
#[derive(Debug, Clone, PartialEq, Eq)]
#[non_exhaustive]
pub struct Waypoint {
    /// The position of the waypoint.
    pub point: Private<GeoPoint>,
    /// The rider's name for the waypoint; may be empty. A note holds its first 128 bytes.
    pub label: Private<Text<200>>,
}

impl Waypoint {
    /// A place with its name.
    #[must_use]
    pub const fn new(point: GeoPoint, label: Text<200>) -> Self {
        Self { point: Private(point), label: Private(label) }
    }

    /// The waypoint with its label cut to the 128 bytes that a note holds.
    #[doc(hidden)]
    #[must_use]
    pub fn shortened(&self) -> Self {
        Self::new(self.point.0, self.label.0.beginning(LABEL_BYTES_MAX))
    }
}

/// The places of a change. The change names their note by its id, which the salt makes a commitment.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ChangePlaces {
    /// The random salt that makes the note's id a commitment to the places.
    pub salt: Private<[u8; 16]>,
    /// The point at which the car leaves the previous route.
    pub from: Private<GeoPoint>,
    /// The stops of the new route.
    pub via: Vec<Waypoint>,
    /// The destination.
    pub to: Waypoint,
}

/// What a rider signs to change a ride.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Change {
    /// The number of the change within its ride, from 1.
    pub number: u8,
    /// How far the car had come, as the rider knew.
    pub after: Progress,
    /// The length of the whole ride, metres.
    pub dist: u32,
    /// The expected duration of the whole ride.
    pub ride_time: Duration,
    /// The fare of the whole ride, without waiting.
    pub total: Amount,
    /// The id of the note with the places of the change.
    pub places: StatementId,
}

/// How far a car has come.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct Progress {
    /// The number of the change whose route the car follows; 0 for the route of the REQUEST.
    pub route: u8,
    /// How many stops of its current route the car has passed.
    pub passed: u8,
}

/// The content of a note about the route.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum RouteNote {
    /// The stops that the REQUEST has announced.
    Stops(Vec<Waypoint>),
    /// The places of the next change.
    Places(ChangePlaces),
    /// The rider asks for a change.
    Change(Change),
    /// The driver accepts or declines the change in the note with this id.
    Answer(StatementId, bool),
    /// The driver has passed a stop.
    Progress(Progress),
}

impl RouteNote {
    /// The number of the note's content type (P26.2).
    #[must_use]
    pub const fn content_type(&self) -> u8 {
        match self {
            Self::Stops(_) => 12,
            Self::Places(_) => 13,
            Self::Change(_) => 14,
            Self::Answer(..) => 15,
            Self::Progress(_) => 16,
        }
    }

    /// Encodes the content of the route note.
    #[must_use]
    pub fn encode(&self) -> Vec<u8> {
        match self {
            Self::Stops(stops) => stops.iter().flat_map(place_bytes).collect(),
            Self::Places(ChangePlaces { salt, from, via, to }) => {
                let places = via.iter().chain([to]).flat_map(place_bytes);
                salt.0.into_iter().chain(point_bytes(from.0)).chain(places).collect()
            }
            Self::Change(change) => [
                &[change.number, change.after.route, change.after.passed][..],
                &change.dist.to_be_bytes(),
                &change.ride_time.as_millis().to_be_bytes(),
                &change.total.minor().to_be_bytes(),
                change.places.as_bytes(),
            ]
            .concat(),
            Self::Answer(change, is_accepted) => [&change.as_bytes()[..], &[u8::from(*is_accepted)]].concat(),
            Self::Progress(progress) => vec![progress.route, progress.passed],
        }
    }

    /// Reads content of this type; none if it is malformed.
    #[must_use]
    pub fn decode(content_type: u8, bytes: &[u8]) -> Option<Self> {
        let mut input = Input(bytes);
        let note = match content_type {
            12 => Self::Stops(input.places(STOPS_MAX)?),
            13 => {
                let (salt, from) = (Private(input.take()?), Private(input.point()?));
                let mut via = input.places(STOPS_MAX + 1)?;
                let to = via.pop()?;
                Self::Places(ChangePlaces { salt, from, via, to })
            }
            14 => Self::Change(input.change()?),
            15 => match (input.take()?, input.take()?) {
                (change, [answer @ (0 | 1)]) => Self::Answer(StatementId::from_bytes(change), answer == 1),
                _ => return None,
            },
            16 => Self::Progress(input.progress()?),
            _ => return None,
        };
        input.0.is_empty().then_some(note)
    }
}

fn point_bytes(point: GeoPoint) -> Vec<u8> {
    [point.lat_e7().to_be_bytes(), point.lon_e7().to_be_bytes()].concat()
}

fn place_bytes(place: &Waypoint) -> Vec<u8> {
    let label = place.shortened().label.0;
    let length = u8::try_from(label.as_str().len()).unwrap_or(u8::MAX);
    [&point_bytes(place.point.0)[..], &[length], label.as_str().as_bytes()].concat()
}

/// The bytes that are left to read.
struct Input<'a>(&'a [u8]);

impl Input<'_> {
    fn take<const N: usize>(&mut self) -> Option<[u8; N]> {
        self.0.split_off(..N)?.try_into().ok()
    }

    fn point(&mut self) -> Option<GeoPoint> {
        let (lat, lon) = (i32::from_be_bytes(self.take()?), i32::from_be_bytes(self.take()?));
        GeoPoint::from_e7(lat, lon).ok()
    }

    fn places(&mut self, most: usize) -> Option<Vec<Waypoint>> {
        let mut places = Vec::new();
        while places.is_empty() || !self.0.is_empty() && places.len() < most {
            let (point, [length]) = (self.point()?, self.take()?);
            let label =
                self.0.split_off(..usize::from(length)).filter(|label| label.len() <= LABEL_BYTES_MAX)?;
            places.push(Waypoint::new(point, Text::new(std::str::from_utf8(label).ok()?).ok()?));
        }
        Some(places)
    }

    fn progress(&mut self) -> Option<Progress> {
        let [route, passed] = self.take()?;
        (route <= CHANGES_MAX && usize::from(passed) <= STOPS_MAX).then_some(Progress { route, passed })
    }

    fn change(&mut self) -> Option<Change> {
        let change = Change {
            number: u8::from_be_bytes(self.take()?),
            after: self.progress()?,
            dist: u32::from_be_bytes(self.take()?),
            ride_time: Duration::from_millis(u32::from_be_bytes(self.take()?)),
            total: Amount::from_minor(u64::from_be_bytes(self.take()?)).ok()?,
            places: StatementId::from_bytes(self.take()?),
        };
        let is_numbered = change.after.route < change.number && change.number <= CHANGES_MAX;
        (is_numbered && change.dist <= DIST_MAX_M && change.ride_time <= RIDE_TIME_MAX).then_some(change)
    }
}
