use hailmesh_sdk::{Error, prelude::*};

/// Answers requests by hand until one becomes a job. The car was started with `by_hand()`.
pub(crate) async fn find_work(car: &Driver) -> Result<Job, Error> {
    car.go_online().await?;
    loop {
        let ask = car.next_ask().await?;
        if ask.wanted().seats.get() > 3 {
            ask.decline().await?;
        } else if ask.accept().await? {
            return car.next_job().await;
        }
    }
}
