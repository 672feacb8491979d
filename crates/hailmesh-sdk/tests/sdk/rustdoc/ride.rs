use hailmesh_sdk::{Error, prelude::*};

/// Follows a ride to its end, and pays tolls of up to five dollars.
pub(crate) async fn follow(ride: &Ride, tell_passenger: impl FnOnce(String)) -> Result<Receipt, Error> {
    ride.arrived().await?;
    tell_passenger(ride.boarding_code().await?);
    ride.billed().await?;
    let agreed = ride.view().await?.fare.map_or(0, |(fare, _)| fare.minor());
    match ride.pay().await {
        Err(Error::Bill(bill)) if bill.amount.minor() <= agreed + 500 => ride.accept_bill(bill.amount).await,
        paid => paid,
    }
}
