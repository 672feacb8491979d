use hailmesh_sdk::prelude::*;

#[test]
fn one_ride() {
    let city = City::grid().drivers(0).riders_per_hour(0.0).loss(0.0);
    let report = OpenCity::run(&city, async |city| {
        let (pickup, goal) = ("40.018,-73.965".parse()?, "40.030,-73.950".parse()?);
        let driver = Driver::at("40.015,-73.970".parse()?).start(&city.network()).await?;
        let rider = Rider::at(pickup).start(&city.network()).await?;

        let order = rider.place_order("order-1", &Passenger::default(), Trip::new(pickup, goal)).await?;
        let job = driver.next_job().await?;
        city.drive(&job, pickup).await;
        job.arrive().await?;
        let ride = order.arrived().await?;
        job.board(ride.boarding_code().await?).await?;
        city.drive(&job, goal).await;
        job.complete().await?;
        assert!(ride.pay().await?.is_signed);
        println!("{}", city.story(&ride, ride.id()));
        Ok(())
    });
    report.assert_sound();
}
