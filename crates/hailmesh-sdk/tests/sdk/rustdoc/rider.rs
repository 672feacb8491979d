use hailmesh_sdk::{Error, prelude::*};

/// Orders a guest's ride if there is a car. After a crash, the same call finds the same ride.
pub(crate) async fn order(hotel: &Rider, number: u32, trip: Trip) -> Result<Option<Ride>, Error> {
    let key = format!("order-{number}");
    if hotel.ride_of(&key).await?.is_none() && hotel.quote(trip).await?.is_empty() {
        return Ok(None);
    }
    let guest = Passenger::new("Room 12", "+1 212 555 0112").note("at the side door");
    hotel.begin_for(&guest, &key, trip).await.map(Some)
}
