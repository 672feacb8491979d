use hailmesh_sdk::{Error, prelude::*};

/// Pays a ride, with tolls of up to five dollars.
pub(crate) async fn pay(ride: &Ride) -> Result<Receipt, Error> {
    ride.billed().await?;
    let agreed = ride.view().await?.fare.map_or(0, |(fare, _)| fare.minor());
    match ride.pay().await {
        Err(Error::Bill(bill)) if bill.amount.minor() <= agreed + 500 => ride.accept_bill(bill.amount).await,
        paid => paid,
    }
}
