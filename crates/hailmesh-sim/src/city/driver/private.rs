//! The driver's part of the check *private*: each position that the car sends to a next rider, until it has arrived.

use hailmesh_market::RideId;
use hailmesh_wire::{Frame, FrameContent, RideState};

use super::Task;
use crate::city::host::{Host, Person};
use crate::city::messages::OutgoingKind;
use crate::city::shared::Shared;
use crate::roads::Junction;

/// A position within this distance of a drop-off gives its door away, metres.
const DOOR_RADIUS_M: f64 = 200.0;

/// A ride that was agreed while the car had a passenger, and where that passenger gets out.
#[derive(Clone, Copy)]
pub(super) struct Overlap {
    next_ride: RideId,
    pub(super) door: Junction,
}

impl Host {
    /// A ride has become firm.
    pub(super) fn note_overlap(&mut self, shared: &Shared, at_ms: u64, next_ride: RideId) -> Option<()> {
        let (Task::ToDrop(trip) | Task::Paying(trip)) = self.driver().task else { return None };
        let on_board = self.ride(at_ms, trip.ride).filter(|_| shared.options.everyday.is_some())?;
        (on_board.state == RideState::InProgress)
            .then(|| self.driver().overlap = Some(Overlap { next_ride, door: trip.leg.to }))
    }

    /// Checks a frame that this host sends.
    pub(in crate::city) fn check_private(&mut self, shared: &Shared, at_ms: u64, frame: &[u8]) -> Option<()> {
        let Person::Driver(driver) = &self.person else { return None };
        let Overlap { next_ride, door } = driver.overlap?;
        let FrameContent::Position(position) = Frame::decode(frame).ok()?.content else { return None };
        let next =
            self.ride(at_ms, next_ride).filter(|next| next.agreement == Some(position.agreement_id))?;
        let what = match driver.task {
            _ if !matches!(next.state, RideState::Firm | RideState::EnRoute) => return None,
            Task::ToDrop(_) => "the way of its passenger",
            _ if position.point.distance_m(shared.roads().point(door)) < DOOR_RADIUS_M => {
                "its passenger's door"
            }
            _ => return None,
        };
        self.driver().overlap = None;
        self.say(
            at_ms,
            OutgoingKind::Violation("private", format!("car {} shows a next rider {what}", self.id)),
        );
        Some(())
    }
}
