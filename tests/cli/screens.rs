//! What riders and drivers meet in the app, under the rules of Android and iOS. `tests/web` has the scenarios.

use std::path::Path;
use std::process::Command;

use crate::phones::{place, play_from};
use crate::process::texts;

macro_rules! scenarios {
    ($lacks:meta, $needs:literal; $($name:ident: $file:literal $scenario:literal;)*) => {$(
        #[test]
        #[cfg_attr($lacks, ignore = $needs)]
        fn $name() {
            play_from($file, &place(), &[], &[$scenario]);
        }
    )*};
}

scenarios! {
    lacks = "browser", "needs chromium and the Python package playwright";
    a_driver_works_through_a_ride: "driver.py" "ride_on_ios";
}

scenarios! {
    any(lacks = "time", lacks = "browser"), "slow; set HAILMESH_TEST_ALL=1; needs chromium and playwright";
    an_emergency_needs_no_node_and_tells_the_other_side_nothing: "rider.py" "emergency";
    a_rider_sees_how_old_the_cars_position_is: "rider.py" "a_car_that_comes";
    a_rider_chooses_vehicle_seats_and_payment: "rider.py" "wishes";
    only_a_car_within_the_pickup_limit_is_near: "rider.py" "a_car_on_another_continent";
    no_tap_is_lost_while_another_waits_for_its_answer: "rider.py" "faster_than_the_node";
    a_late_answer_brings_no_closed_ride_back: "rider.py" "a_late_cancellation";
    the_newest_position_is_the_pickup: "rider.py" "a_late_pickup";
    the_map_names_places_turns_vehicles_and_follows_a_car: "map_view.py" "labels_vehicles_and_following";
    going_online_asks_for_the_position_and_the_best_fix_wins: "driver.py" "position_on_android";
    a_driver_is_guided_through_noise_gaps_and_wrong_turns: "guidance.py" "a_guided_drive";
    a_driver_heads_home_with_two_taps: "driver.py" "heading_home";
    a_driver_sees_its_periods: "driver.py" "prices_by_the_hour";
    my_car_asks_about_doubtful_prices_and_sets_the_fees: "driver.py" "prices_and_fees";
    a_shift_outlasts_its_node: "driver.py" "shift_on_ios";
    a_slow_answer_does_not_take_the_screen_back: "driver.py" "slow_answers";
    a_driver_decides_on_one_request_at_a_time: "driver.py" "requests_on_android";
    unsigned_claims_are_no_earnings: "driver.py" "claims_on_android";
    two_people_write_and_pay: "together.py" "on_native_nodes";
    a_return_trip_goes_stop_by_stop_and_is_changed: "stops.py" "on_native_nodes";
    a_visitor_of_the_demo_rides_to_the_airport: "demo.py" "a_ride_to_the_airport";
    a_visitor_of_the_demo_drives_a_rider: "demo.py" "a_drive_with_a_toll";
    a_ride_in_indonesian: "language_ride.py" "a_ride_in_indonesian";
    the_language_can_be_chosen_and_may_run_right_to_left: "language_ride.py" "a_choice_of_language";
    a_notification_that_throws_leaks_no_stream: "language_ride.py" "a_throw_leaks_no_stream";
    a_driver_corrects_a_bill_a_signed_sum_and_a_payment: "corrections.py" "a_mistyped_sum";
    a_riders_correction_waits_for_the_driver: "corrections.py" "a_riders_correction";
    a_rider_answers_another_car_of_its_ride: "corrections.py" "another_cars_correction";
    a_rider_takes_a_boarding_back: "corrections.py" "a_boarding_taken_back";
    a_rider_says_that_it_sits_in_the_earlier_car: "corrections.py" "in_the_earlier_car";
    one_tap_on_another_car_makes_one_ride: "corrections.py" "another_car_at_one_tap";
    a_booker_is_not_told_that_it_has_arrived: "stops.py" "a_passenger_arrives";
    the_question_about_next_rides_shows_its_answers: "rider.py" "the_question_about_next_rides";
    the_answer_about_an_earlier_car_names_the_fee_and_restores_its_ride: "corrections.py" "a_second_car_that_costs_a_fee";
    both_phones_name_what_is_left_to_pay: "balances.py" "a_part_payment";
    a_driver_gives_money_back_and_the_rider_confirms_that: "balances.py" "a_refund";
    a_rider_sees_a_debt_until_it_is_settled: "balances.py" "a_debt_after_done";
    a_toll_that_is_paid_after_its_bill_is_no_tip: "balances.py" "a_toll_after_its_bill";
    an_unsigned_sum_is_not_shown_as_zero: "balances.py" "a_refund_of_an_unsigned_sum";
    a_denial_after_a_signed_fare_is_a_proposal: "corrections.py" "a_signed_fare_denied";
    an_unanswered_discount_lowers_the_sum: "balances.py" "an_unanswered_discount";
    each_ride_keeps_its_toll: "balances.py" "a_toll_outlasts_a_reload_and_another_checkout";
    every_unusual_sum_gets_the_same_question: "balances.py" "unusual_sums";
    a_button_waits_when_its_sum_has_changed: "balances.py" "a_sum_that_changes_under_a_finger";
    a_driver_is_asked_about_an_arrival_far_from_the_pickup: "balances.py" "an_arrival_far_from_the_pickup";
    a_cancelled_ride_keeps_its_trip_and_its_names: "stops.py" "the_same_trip_again";
    the_destination_is_refused_as_a_stop: "stops.py" "the_destination_as_a_stop";
    every_listed_action_of_an_ordinary_ride_has_a_button: "buttons.py" "an_ordinary_ride";
    every_listed_action_of_a_ride_with_setbacks_has_a_button: "buttons.py" "setbacks";
    a_taximeter_is_chosen_and_billed_in_rupiah: "checkout.py" "in_rupiah";
}

scenarios! {
    any(lacks = "time", lacks = "browser", lacks = "faketime"),
    "slow; set HAILMESH_TEST_ALL=1; needs chromium, playwright and faketime";
    a_ride_in_a_silent_car_is_completed_and_gets_its_sum: "corrections.py" "a_dead_phone_at_the_pickup";
    both_people_are_asked_about_a_forgotten_ride: "corrections.py" "a_forgotten_ride";
    every_listed_action_of_a_late_ride_has_a_button: "buttons.py" "an_hour_too_late";
}

scenarios! {
    any(lacks = "time", lacks = "phone"),
    "slow; set HAILMESH_TEST_ALL=1; needs chromium, playwright, deploy/bundle";
    phones_with_wrong_clocks_ride: "devices.py" "wrong_clocks";
    links_survive_messengers_and_drivers_learn_of_separate_storages: "devices.py" "links_and_browsers";
    stops_and_changes_with_nodes_in_browsers: "stops.py" "in_browsers";
    a_booker_tells_the_passenger_of_each_car: "stops.py" "for_someone_else";
    a_booking_is_promised_and_ridden_while_the_riders_page_is_closed: "bookings.py" "promised_and_ridden";
    a_booking_says_truthfully_how_it_stands: "bookings.py" "setbacks";
    a_booking_is_cancelled_for_a_fee: "bookings.py" "reminded_and_cancelled_for_a_fee";
    a_clerks_correction_is_shown_as_the_co_ops: "bookings.py" "corrected_by_a_clerk";
    no_fare_is_lost_between_rides_back_to_back: "evening.py" "a_busy_evening";
    a_rider_returns_after_her_driver_has_left: "evening.py" "a_late_return";
    a_driver_collects_from_a_rider_whose_phone_stays_dark: "evening.py" "a_dark_phone";
    a_rider_that_slept_shows_the_drivers_waiting_time_as_his_word: "evening.py" "a_late_look";
    an_order_outlasts_its_page_and_two_drivers_but_not_a_long_absence: "orders.py" "a_long_search";
    a_search_offers_the_car_above_its_limit: "orders.py" "a_dearer_car";
    a_rider_who_is_not_in_the_car_owes_nothing: "orders.py" "a_wrong_passenger";
    a_rider_says_that_it_sits_in_a_silent_car: "orders.py" "in_a_silent_car";
    a_second_cars_claim_names_its_plate_and_needs_a_confirmation: "orders.py" "a_second_car";
    a_toll_that_is_signed_at_the_door_is_collected_there: "next_ride.py" "a_toll_at_the_door";
    the_checkout_tells_of_a_lost_ride_and_works_while_a_request_comes: "next_ride.py" "news_at_the_checkout";
    a_slow_answer_brings_no_bill_back_that_was_put_off: "next_ride.py" "later_during_a_reading";
    a_driver_who_leaves_a_bill_for_a_cancelled_ride_reads_why: "next_ride.py" "later_as_the_next_rider_cancels";
    the_checkout_closes_if_the_car_moves_as_it_opens: "next_ride.py" "off_as_the_checkout_opens";
    the_manuals_pictures_can_be_taken: "tour.py" "a_tour";
    a_shift_in_a_browser: "driver.py" "shift_in_a_browser";
    the_period_stands_beside_each_price: "periods.py" "named_everywhere";
    a_rider_who_has_seen_about_signs_a_taximeters_sum: "taximeter.py" "about_and_the_sum";
    two_people_write_and_pay_with_nodes_in_their_browsers: "together.py" "in_browsers";
    a_clerk_approves_renews_and_revokes: "staff.py" "a_clerks_day";
}

#[test]
#[cfg_attr(lacks = "browser", ignore = "needs chromium and the Python package playwright")]
fn every_language_has_every_text() {
    let script = Path::new(env!("CARGO_MANIFEST_DIR")).join("web/languages.py");
    let run = Command::new(env!("PYTHON")).arg("-B").arg(script).output().expect("Python is installed");
    assert!(run.status.success(), "{:?}", texts(&run));
}
