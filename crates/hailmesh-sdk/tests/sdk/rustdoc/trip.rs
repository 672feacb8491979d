use hailmesh_sdk::prelude::*;

/// Three people, with a stop on the way, for 30 dollars at most.
pub(crate) fn family_trip(home: GeoPoint, shop: GeoPoint, station: GeoPoint) -> Trip {
    let limit = Money::read("30 USD", None).expect("a sum");
    Trip::new(home, station).stop_at(shop).seats(3).max_fare(limit).deadline(Duration::from_mins(15))
}
