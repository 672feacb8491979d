//! Fake rider offers at many places, in a quiet town.

use hailmesh_sim::City;
use hailmesh_sim::adversary::Behaviour;

#[test]
fn fake_demand_all_over_a_town_hardly_delays_its_riders() {
    let (drivers, attackers, minutes) = if crate::is_full_run() { (140, 12, 20) } else { (40, 2, 4) };
    let town = || City::grid().drivers(drivers).riders_per_hour(300.0).minutes(minutes).seed(0);
    let (fair, report) = (town().run(), town().adversary(Behaviour::FalseWishes, attackers).run());
    println!("without attackers: {fair}\nwith fake demand: {report}");
    report.assert_sound();
    assert_eq!(report.served(), fair.served());
    // The few riders of the quick run make no statistic.
    assert!(report.mean_wait_s() < 1.1 * fair.mean_wait_s() || !crate::is_full_run());
}
