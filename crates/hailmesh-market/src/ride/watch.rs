//! What a program needs to judge the car of a ride that no person watches.

use hailmesh_types::{Duration, PublicKey, Timestamp};
use hailmesh_wire::{EndReason, Outcome};

use super::RidesView;
use super::agreement::Agreement;
use crate::journal::SlotRef;

/// What an order or a booking has to do about its car.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub enum CarVerdict {
    /// Nothing.
    #[default]
    Keep,
    /// The car is failing, and the node needs the order to look for a sooner one.
    SeekNearer,
    /// The car is lost.
    Replace,
    /// The trip must be over, and no person has ended the ride.
    Finish,
}

/// What a rider's node knows of its own link, and of the car of one ride.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct WatchFacts {
    /// Since when the node has run with a peer, without a gap.
    pub online_since: Option<Timestamp>,
    /// Whether a connected relay may hold mail that came while the node was away.
    pub has_unread_mail: bool,
    /// What the order or the booking has to do about the car, before its deadline and after it.
    pub verdict: CarVerdict,
    /// See `verdict`.
    pub verdict_after_deadline: CarVerdict,
    /// For how long the awaited car has stood, and has come no nearer since it was due (P7.26).
    pub standstill: Duration,
    /// See `standstill`.
    pub overdue: Duration,
    /// Whether the driver has been silent for far longer than the trip should take.
    pub is_driver_gone: bool,
    /// Whether the rider has left the ride, and its driver has yet to say how it ended.
    pub awaits_driver: bool,
    /// Whether the node has lost the ride's key, so that its driver was never told of the end (P11.8).
    pub is_key_lost: bool,
    /// Whether the rider has said that the passenger is not in this car.
    pub is_wrong_passenger: bool,
    /// Whether the driver has reported the arrival, and the car has not been at the pickup, or has left it early.
    pub is_car_elsewhere: bool,
    /// The drivers who have cancelled this ride.
    pub lost_drivers: Vec<PublicKey>,
}

impl WatchFacts {
    /// The verdict that holds now for an order or a booking with this deadline.
    #[must_use]
    pub fn verdict_at(&self, now: Timestamp, deadline: Timestamp) -> CarVerdict {
        if now < deadline { self.verdict } else { self.verdict_after_deadline }
    }
}

impl RidesView<'_> {
    /// Whether a connected relay may hold mail that came while the node was away.
    pub(crate) fn has_unread_mail(&self) -> bool {
        self.rides.mail.unread_relays().any(|relay| self.peers.is_connected(relay))
    }

    pub(crate) fn watch_facts(
        &self,
        now: Timestamp,
        agreement: &Agreement,
        [verdict, verdict_after_deadline]: [CarVerdict; 2],
    ) -> WatchFacts {
        let slots = (0..=agreement.slot().slot)
            .filter_map(|slot| self.rides.agreements.get(&SlotRef { slot, ..agreement.slot() }));
        let has_cancelled = |agreement: &&Agreement| {
            let void = agreement.void().filter(|void| void.body().outcome == Outcome::DriverCancelled);
            void.is_some_and(|void| void.body().reason == EndReason::User)
        };
        let stall = self.stall_of(now, agreement);
        WatchFacts {
            online_since: self.peers.presence().online_since(),
            has_unread_mail: self.has_unread_mail(),
            verdict,
            verdict_after_deadline,
            standstill: stall.map_or(Duration::ZERO, |stall| stall.standstill),
            overdue: stall.map_or(Duration::ZERO, |stall| stall.overdue),
            is_driver_gone: now > agreement.driver_gone_after(),
            awaits_driver: agreement.awaits_void_until().is_some_and(|until| now < until),
            is_key_lost: agreement.awaits_void_until().is_some() && agreement.own_end().is_none(),
            is_wrong_passenger: agreement.is_wrong_passenger(),
            is_car_elsewhere: agreement.has_not_waited(now),
            lost_drivers: slots.filter(has_cancelled).map(Agreement::counterparty).collect(),
        }
    }
}
