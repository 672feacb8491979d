//! What goes on while a phone sleeps: `tests/web/push.py` and `tests/web/live.py` have the scenarios.

use crate::phones::{place, play_from};

macro_rules! scenarios {
    ($($name:ident: $file:literal, $scenario:literal;)*) => {$(
        #[test]
        #[cfg_attr(
            any(lacks = "time", lacks = "phone", lacks = "firefox"),
            ignore = "slow; set HAILMESH_TEST_ALL=1; needs chromium, firefox-esr, playwright, websockets, deploy/bundle"
        )]
        fn $name() {
            play_from($file, &place(), &[], &[$scenario]);
        }
    )*};
}

scenarios! {
    firefox_notifies_a_rider_whose_page_is_closed: "push.py", "rider";
    firefox_tells_a_driver_of_a_closed_page_and_of_waiting_riders: "push.py", "driver";
    a_relay_and_a_driver_ask_only_whom_they_know: "push.py", "refusals";
    firefox_tells_of_bookings_and_promises: "push.py", "bookings";
    a_link_shows_the_car_while_the_riders_page_is_closed: "live.py", "phones";
    native_nodes_share_a_ride_through_a_restart_of_the_relay: "live.py", "native";
    a_rider_that_runs_needs_no_driver_at_the_site: "live.py", "rider_alone";
}
