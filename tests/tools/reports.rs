//! The reports of runs.

use hailmesh_sim::{Batch, BuiltIn, City, Dispatcher, Order};
use hailmesh_sim_tools::report::markdown;

struct Mine;

impl Dispatcher for Mine {
    fn assign(&mut self, batch: &Batch<'_>) -> Vec<Order> {
        BuiltIn::Batched.assign(batch)
    }
}

#[test]
fn a_dispatcher_is_reported_under_its_own_name() {
    let city = City::grid().drivers(16).riders_per_hour(120.0).minutes(10);
    let document = city.dispatch(5, Mine).document(&[&city.dispatch(5, BuiltIn::Batched)]);
    let text = markdown(&document, &Default::default(), &Default::default(), None);
    assert!(text.contains("| Mine |"), "{text}");
}
