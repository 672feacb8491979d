use hailmesh_sdk::prelude::*;

#[test]
fn an_order_outlasts_a_partition() {
    let report = OpenCity::run(&City::grid().drivers(20).riders_per_hour(0.0), async |city| {
        let (door, station) = ("40.018,-73.965".parse()?, "40.030,-73.950".parse()?);
        let rider = Rider::at(door).start(&city.network()).await?;
        city.cut(&rider);
        let order = rider.place_order("order-1", &Passenger::default(), Trip::new(door, station)).await?;
        tokio::time::sleep(Duration::from_mins(2)).await;
        assert_eq!(order.status().await?.state, OrderState::Searching);
        city.heal(&rider);
        order.arrived().await?;
        Ok(())
    });
    report.assert_sound();
}
