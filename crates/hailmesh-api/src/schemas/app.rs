//! What the web app and its devices need.

use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

/// A link for a browser.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields, default)]
pub struct LinkRequestJson {
    /// What the browser may do: `read`, `ride`, `drive` or `admin`. The default is `admin`, and for a
    /// phone what this node does.
    pub scope: Option<String>,
    /// Whether the link is for a phone. A phone is never an administrator.
    pub phone: bool,
}

/// A link that signs one browser in.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct LinkJson {
    /// The address to open. It works once.
    pub url: String,
    /// How long the link works.
    pub valid_ms: u64,
    /// For a phone: the QR code of `url`, row by row, with 1 for a dark module.
    pub qr: Vec<String>,
}

/// The code of a link.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct JoinJson {
    /// What follows `#join=` in the link.
    pub code: String,
    /// A name for the device, by which its user knows it.
    #[serde(default)]
    pub device: String,
}

/// A new session.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct JoinedJson {
    /// The bearer token of the browser.
    pub token: String,
    /// The session.
    pub session: SessionJson,
}

/// A signed-in browser.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct SessionJson {
    /// The session's id.
    pub id: String,
    /// What the session may do.
    pub scope: String,
    /// The name of the device.
    pub device: String,
    /// When the browser was signed in.
    pub since: String,
    /// When it was last used, to the hour.
    pub used: String,
    /// Whether this request comes from that session.
    pub own: bool,
}

/// Signed-in browsers.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct SessionsJson {
    /// The sessions.
    pub items: Vec<SessionJson>,
}

/// A place that the user keeps.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct SavedPlaceJson {
    /// `home`, `work`, or empty.
    #[serde(default)]
    pub label: String,
    /// The place's name.
    pub name: String,
    /// Latitude.
    pub lat: f64,
    /// Longitude.
    pub lon: f64,
}

/// What a rider's node knows of its user. Only a chosen driver sees name and phone, and only when
/// the car is there.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields, default)]
pub struct MeJson {
    /// Name.
    pub name: String,
    /// Telephone number.
    pub phone: String,
    /// Home and work.
    #[schema(max_items = 20)]
    pub places: Vec<SavedPlaceJson>,
    /// Where the user went, the latest first.
    #[schema(max_items = 20)]
    pub recent: Vec<SavedPlaceJson>,
    /// The last ride whose end the user has seen.
    pub seen: String,
    /// The keys of drivers to ask first. A driver changes its key at least every 12 h.
    #[schema(max_items = 20)]
    pub favourites: Vec<String>,
}

/// A time online.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct OnlineJson {
    /// The period's beginning, milliseconds since 1970.
    pub from_ms: u64,
    /// The period's end, to the minute.
    pub to_ms: u64,
    /// The label of the shift, in a fleet.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub driver: Option<String>,
}

/// When a driver was online.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct HoursJson {
    /// The periods online, oldest first; at most 500.
    pub items: Vec<OnlineJson>,
    /// The zone in which the driver's days count, such as `Europe/Lisbon`, if its settings or its co-op name one.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub time_zone: Option<String>,
}

/// The map of a town.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, ToSchema)]
#[non_exhaustive]
pub struct MapJson {
    /// The source of the data, which must be shown beside the map.
    pub attribution: String,
    /// South, west, north and east, degrees.
    pub bounds: Vec<f64>,
    /// Places that can be found by name.
    pub places: u64,
    /// Where the places of the map are densest; without places the middle of `bounds`.
    pub centre: Option<super::Point>,
    /// In the answer to an import: the earlier map's fit to recorded trips does not suit this map, and is gone.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub is_fit_dropped: bool,
}

/// The name of a point.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize, utoipa::IntoParams)]
#[serde(deny_unknown_fields, default)]
#[into_params(parameter_in = Query)]
pub struct PointQuery {
    /// `LAT,LON`.
    pub point: String,
}

/// Places with a name.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, ToSchema)]
#[non_exhaustive]
pub struct PlacesJson {
    /// The best first.
    pub items: Vec<PlaceJson>,
    /// The `round` that searches farther; absent once the whole map was searched. Until then no place is `sure`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub next_round: Option<u8>,
}

/// A place with a name.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, ToSchema)]
pub struct PlaceJson {
    /// The place's name.
    pub name: String,
    /// `street`, `station`, `address`, `position`, `estimate` for a house between two known ones, or
    /// the tag value of OpenStreetMap.
    pub kind: String,
    /// The street or the part of the town. If the place matches by another name, that name comes first, in quotes.
    pub detail: String,
    /// Latitude.
    pub lat: f64,
    /// Longitude.
    pub lon: f64,
    /// Whether it has all that was looked for. If not, it is only similar.
    pub fits: bool,
    /// Whether it is surely meant, and may be taken without a question. At most the first place is.
    #[serde(default)]
    pub sure: bool,
}

/// The street of a point.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct StreetJson {
    /// The street's name; null when there is no street within 150 m.
    pub street: Option<String>,
}

/// The district of a point.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[non_exhaustive]
pub struct DistrictJson {
    /// The nearest town, village or part of a town; null when the map has none near.
    pub district: Option<String>,
}

/// A search for a place.
#[derive(Debug, Default, Deserialize, utoipa::IntoParams)]
#[serde(deny_unknown_fields, default)]
#[into_params(parameter_in = Query)]
pub(crate) struct SearchQuery {
    /// A name, an address or a kind of place, whole or begun; a position; or the link of another map.
    pub(crate) q: String,
    /// `LAT,LON`: of equal places the nearest come first. The default is the middle of the map.
    pub(crate) near: Option<String>,
    /// Maximum number of places in the answer, 1 to 50; the default is 8.
    #[param(minimum = 1, maximum = 50)]
    pub(crate) limit: Option<u8>,
    /// With 0, a node that downloads its map in pieces searches only the landmarks and around `near`. Each further
    /// round reaches twice as far. The default is the whole map.
    pub(crate) round: Option<u8>,
}

/// What the screen shows for which a tile is asked.
#[derive(Debug, Deserialize, utoipa::IntoParams)]
#[into_params(parameter_in = Query)]
pub(crate) struct TileQuery {
    /// `LAT,LON`. With `to`: a node that downloads its map in pieces does so only around and between the two.
    pub(crate) from: Option<String>,
    /// `LAT,LON`; it may equal `from`.
    pub(crate) to: Option<String>,
}
