//! What a host needs of its marketplace when its wall clock is set (P12).

use hailmesh_types::Timestamp;
use hailmesh_wire::RideState;

use super::{Marketplace, Side};
use crate::codes::Reason;
use crate::view::SideState;

impl Marketplace {
    /// Whether a search, a pending request or a handshake is in progress. A step of a few seconds would end those.
    #[must_use]
    pub fn is_matching(&self, now: Timestamp) -> bool {
        let is_open = match &self.side {
            Side::Driver(driver) => driver.has_pending(),
            Side::Rider(rider) => rider.searching_rides().any(|ride| rider.is_shopping(ride)),
            Side::Relay => false,
        };
        is_open || matches!(self.snapshot(now).state, SideState::Held | SideState::Committed)
    }

    /// Ends every search and every pending request, because the time is about to jump from `now`. What is bound stays
    /// bound. Drain the outputs afterwards, as after an input.
    pub fn prepare_for_clock_jump(&mut self, now: Timestamp) {
        let shared = &mut self.shared;
        shared.advance_to(now);
        match &mut self.side {
            Side::Driver(driver) => driver.refuse_pending(&mut shared.rides_mut(), &Reason::ClockJumped),
            Side::Rider(rider) => {
                for ride in rider.searching_rides().collect::<Vec<_>>() {
                    rider.stop_search(shared, ride, RideState::Expired, Some(Reason::ClockJumped));
                }
            }
            Side::Relay => {}
        }
    }

    /// Takes over the ended searches and requests of the marketplace that this one replaces. No journal holds them.
    pub fn take_over_ended_searches(&mut self, earlier: &Self) {
        self.shared.rides.take_over_ended_searches(&earlier.shared.rides);
    }
}
