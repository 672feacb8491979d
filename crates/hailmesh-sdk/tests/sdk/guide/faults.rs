use hailmesh_sdk::prelude::*;

#[test]
fn faults_double_book_nobody() {
    let city = City::grid().drivers(40).riders_per_hour(240.0).minutes(10);
    let calm = city.run();
    let rough = city.partition(2, 8, 0.5).churn_per_min(0.1).run();
    println!("mean wait: {:.0} s usually, {:.0} s with faults", calm.mean_wait_s(), rough.mean_wait_s());
    rough.assert_sound();
}
