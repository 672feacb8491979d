use hailmesh_sdk::prelude::*;

struct LongRides;

impl DriverRule for LongRides {
    fn takes(&self, request: &Request, _: &Surroundings<'_>) -> bool {
        request.dist_m > 2_500
    }
}

#[test]
fn refusing_short_rides_serves_fewer_riders() {
    let city = City::grid().drivers(20).riders_per_hour(120.0).minutes(10);
    let usual = city.run();
    let choosy = city.driver_rule(1.0, LongRides).run(); // 1.0: all cars
    println!("served: {} usually, {} with the rule", usual.served(), choosy.served());
    choosy.assert_sound();
    assert!(choosy.served() < usual.served());
}
