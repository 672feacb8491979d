use hailmesh_sdk::{Error, prelude::*};

/// Orders a guest's ride. After a crash, the same call finds the same order.
pub(crate) async fn order(hotel: &Rider, number: u32, trip: Trip) -> Result<PlacedOrder, Error> {
    let guest = Passenger::new("Room 12", "+1 212 555 0112").note("at the side door");
    hotel.place_order(&format!("order-{number}"), &guest, trip).await
}

/// Tells guests the code of each new car, and returns where to go on in the feed.
pub(crate) async fn tell_codes(
    hotel: &Rider,
    after: u64,
    mut tell: impl FnMut(String, String),
) -> Result<u64, Error> {
    let page = hotel.feed(after).await?;
    for entry in page.entries {
        if let Some((key, code)) = entry.order_key.zip(entry.boarding_code) {
            tell(key, code);
        }
    }
    Ok(page.next)
}
