//! Each seeded bug fails a scripted test, so none can hide within the random towns' budget of failures.

use hailmesh_market::seeded_bug::ServiceBug;

use crate::{deciding, lateness, matching, probes, queue, wide_search};

#[test]
fn each_seeded_bug_fails_a_scripted_test() {
    let guards: [(ServiceBug, fn()); 9] = [
        (ServiceBug::IgnoresCost, probes::of_the_cars_in_one_fine_cell_only_the_nearest_rings),
        (
            ServiceBug::RareWideSearch,
            wide_search::a_far_car_that_is_free_only_later_comes_and_peers_learn_no_finer_place,
        ),
        (ServiceBug::LateTurn, matching::a_freed_car_takes_the_nearest_waiting_rider),
        (ServiceBug::RefusesRivals, queue::the_driver_sees_one_request_at_a_time_and_the_nearest_next),
        (ServiceBug::ShortWideSearch, wide_search::the_nearest_far_car_is_quoted_with_its_drive_and_comes),
        (
            ServiceBug::QueueWithoutTimer,
            queue::after_an_unanswered_request_the_next_one_leaves_time_to_decide,
        ),
        (ServiceBug::IgnoresNewOffers, deciding::a_new_offer_wakes_a_search),
        (ServiceBug::HalvesEstimates, wide_search::the_nearest_far_car_is_quoted_with_its_drive_and_comes),
        (ServiceBug::IgnoresCongestion, lateness::a_rider_on_a_congested_link_blames_no_car_and_gets_one),
    ];
    let survives = |(bug, test): &(ServiceBug, fn())| bug.during(|| std::panic::catch_unwind(test).is_ok());
    let survivors: Vec<ServiceBug> = guards.into_iter().filter(survives).map(|(bug, _)| bug).collect();
    assert_eq!(survivors, []);
}
