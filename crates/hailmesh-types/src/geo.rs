//! Points on the globe as integers.

use std::fmt;

use geo::{Bearing, Distance, Haversine, Point};

/// Greatest latitude in 1e-7 degree.
const LAT_MAX_E7: i32 = 900_000_000;
/// Least longitude in 1e-7 degree; the greatest is one step below its negative.
const LON_MIN_E7: i32 = -1_800_000_000;
const LON_MAX_E7: i32 = 1_799_999_999;
const E7: f64 = 1e7;

/// A position: latitude −90 … 90, longitude −180 … 180 (180 itself is −180), in steps
/// of 1e-7 degree (about 11 mm).
///
/// `Debug` prints no coordinates: positions are personal and logs are not.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct GeoPoint {
    lat_e7: i32,
    lon_e7: i32,
}

/// Why something is not a position.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum GeoError {
    /// Latitude outside −90 … 90, or not a number.
    #[error("latitude {0}: expected a number from -90 to 90")]
    Latitude(String),
    /// Latitude outside −90 … 90, but valid as a longitude.
    #[error("latitude {lat}: expected a number from -90 to 90; did you mean {meant}?")]
    LatitudeSwapped {
        /// The latitude.
        lat: String,
        /// The position with latitude and longitude exchanged.
        meant: String,
    },
    /// Latitude and longitude are probably exchanged ([`GeoPoint::likely_swapped`]).
    #[error("{place} is far from where people drive: did you mean {meant}? If not, write {sure}")]
    Swapped {
        /// The position as given.
        place: String,
        /// The position with latitude and longitude exchanged.
        meant: String,
        /// How to write the position so that it is accepted as given.
        sure: String,
    },
    /// Longitude outside −180 … 180, or not a number.
    #[error("longitude {0}: expected a number from -180 to 180")]
    Longitude(String),
    /// Not two numbers.
    #[error("position {0:?}: expected LAT,LON in degrees, for example 40.7580,-73.9855")]
    Form(String),
}

impl GeoPoint {
    /// A position from 1e-7 degrees.
    ///
    /// # Errors
    /// When a value is off the globe; longitude 180° is written −180°.
    pub fn from_e7(lat_e7: i32, lon_e7: i32) -> Result<Self, GeoError> {
        if !(-LAT_MAX_E7..=LAT_MAX_E7).contains(&lat_e7) {
            return Err(GeoError::Latitude(format!("{}", f64::from(lat_e7) / E7)));
        }
        if !(LON_MIN_E7..=LON_MAX_E7).contains(&lon_e7) {
            return Err(GeoError::Longitude(format!("{}", f64::from(lon_e7) / E7)));
        }
        Ok(Self { lat_e7, lon_e7 })
    }

    /// The nearest position to the given degrees.
    ///
    /// # Errors
    /// When a value is not a finite number or off the globe.
    pub fn from_degrees(lat: f64, lon: f64) -> Result<Self, GeoError> {
        on_globe(lat, lon)?;
        if !(-180.0..=180.0).contains(&lon) {
            return Err(GeoError::Longitude(lon.to_string()));
        }
        let lon_e7 = round_e7(lon);
        Self::from_e7(round_e7(lat), if lon_e7 > LON_MAX_E7 { LON_MIN_E7 } else { lon_e7 })
    }

    /// Latitude in 1e-7 degree.
    #[must_use]
    pub const fn lat_e7(self) -> i32 {
        self.lat_e7
    }

    /// Longitude in 1e-7 degree.
    #[must_use]
    pub const fn lon_e7(self) -> i32 {
        self.lon_e7
    }

    /// Latitude in degrees.
    #[must_use]
    pub fn lat(self) -> f64 {
        f64::from(self.lat_e7) / E7
    }

    /// Longitude in degrees.
    #[must_use]
    pub fn lon(self) -> f64 {
        f64::from(self.lon_e7) / E7
    }

    /// Great-circle distance in metres on a sphere of mean radius 6,371,008.8 m
    /// (haversine, as in the `geo` crate).
    #[must_use]
    pub fn distance_m(self, other: Self) -> f64 {
        Haversine.distance(self.to_point(), other.to_point())
    }

    /// How far east of here another place lies, by the shorter way around the globe: −180 to 180 degrees of longitude.
    #[must_use]
    pub fn degrees_east_to(self, other: Self) -> f64 {
        wrapped_longitude(other.lon() - self.lon())
    }

    /// The point at a share, 0 to 1, of the straight line to a place nearby.
    #[must_use]
    pub fn part_way_to(self, other: Self, share: f64) -> Self {
        let share = share.clamp(0.0, 1.0);
        let lat = self.lat() + (other.lat() - self.lat()) * share;
        let lon = wrapped_longitude(self.lon() + self.degrees_east_to(other) * share);
        Self::from_degrees(lat, lon).unwrap_or(self)
    }

    /// The direction in which `other` lies from here: one of the eight points of the
    /// compass.
    #[must_use]
    pub fn towards(self, other: Self) -> &'static str {
        let bearing = Haversine.bearing(self.to_point(), other.to_point());
        let names = [
            (22.5, "north"),
            (67.5, "north-east"),
            (112.5, "east"),
            (157.5, "south-east"),
            (202.5, "south"),
            (247.5, "south-west"),
            (292.5, "west"),
            (337.5, "north-west"),
        ];
        names.iter().find(|(end, _)| bearing < *end).map_or("north", |(_, name)| name)
    }

    fn to_point(self) -> Point {
        Point::new(self.lon(), self.lat())
    }
}

/// Rounds degrees that are known to lie within ±180 to 1e-7 degree.
#[expect(clippy::cast_possible_truncation, reason = "at most 1.8e9, which an i32 holds")]
fn round_e7(degrees: f64) -> i32 {
    (degrees * E7).round() as i32
}

impl fmt::Debug for GeoPoint {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("<position>")
    }
}

/// Nearly all towns lie between these latitudes.
pub(crate) const TOWNS: std::ops::RangeInclusive<f64> = -56.0..=72.0;

/// Checks a latitude and a longitude from a file or a user.
///
/// # Errors
/// As [`GeoPoint::from_degrees`]; a latitude that can only be a longitude is
/// [`GeoError::LatitudeSwapped`].
pub(crate) fn on_globe(lat: f64, lon: f64) -> Result<(), GeoError> {
    if (-90.0..=90.0).contains(&lat) {
        return Ok(());
    }
    if (-180.0..=180.0).contains(&lat) && TOWNS.contains(&lon) {
        return Err(GeoError::LatitudeSwapped { lat: lat.to_string(), meant: format!("{lon},{lat}") });
    }
    Err(GeoError::Latitude(lat.to_string()))
}

/// A sum or a difference of two longitudes, between −180 and 180 degrees.
#[must_use]
pub fn wrapped_longitude(degrees: f64) -> f64 {
    if degrees.abs() > 180.0 { degrees - 360.0_f64.copysign(degrees) } else { degrees }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn directions_have_the_names_of_the_compass() {
        let here: GeoPoint = "40.7580,-73.9855".parse().unwrap();
        for (there, name) in [
            ("40.80,-73.9856", "north"),
            ("40.7880,-73.9455", "north-east"),
            ("40.7581,-73.90", "east"),
            ("40.70,-73.9855", "south"),
            ("40.7280,-74.0255", "south-west"),
            ("40.7880,-74.0255", "north-west"),
        ] {
            assert_eq!(here.towards(there.parse().unwrap()), name, "{there}");
        }
        let (east, west): (GeoPoint, GeoPoint) = ("0,179.9".parse().unwrap(), "0,-179.9".parse().unwrap());
        assert_eq!((east.towards(west), west.towards(east)), ("east", "west"), "over the date line");
        assert_eq!(east.part_way_to(west, 0.75), "0,-179.95".parse().unwrap());
    }

    #[test]
    fn bad_positions_are_named() {
        let error = |text: &str| text.parse::<GeoPoint>().unwrap_err().to_string();
        assert_eq!(error("91,91"), "latitude 91: expected a number from -90 to 90");
        assert_eq!(error("0,181"), "longitude 181: expected a number from -180 to 180");
        assert!(GeoPoint::from_degrees(f64::NAN, 0.0).is_err());
        assert!(GeoPoint::from_degrees(0.0, f64::INFINITY).is_err());
        assert!(error("here").contains("expected LAT,LON"));
    }

    #[test]
    fn the_antimeridian_has_one_name() {
        let east: GeoPoint = "0,180".parse().unwrap();
        assert_eq!(east, "0,-180".parse().unwrap());
    }

    #[test]
    fn known_distance() {
        // London to Paris, 343.6 km on the sphere.
        let london: GeoPoint = "51.5074,-0.1278".parse().unwrap();
        let paris: GeoPoint = "48.8566,2.3522".parse().unwrap();
        assert!((london.distance_m(paris) - 343_560.0).abs() < 100.0);
    }

    #[test]
    fn debug_hides_the_place() {
        let point: GeoPoint = "40.7580,-73.9855".parse().unwrap();
        assert_eq!(format!("{point:?}"), "<position>");
    }
}
