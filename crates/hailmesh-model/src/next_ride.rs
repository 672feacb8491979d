//! The city of next rides (P34), and its seeded faults.

use hailmesh_market::handshake::{DriverChain, DriverEvent, DriverWrite};
use hailmesh_wire::Outcome;

use crate::world::{Configuration, World};

/// One driver, and riders who each want one ride.
pub(crate) const fn chain_of(name: &'static str, riders: u8) -> Configuration {
    Configuration {
        driver_slots: riders,
        rider_slots: 1,
        attempts: 1,
        crashes: 1,
        ride: true,
        patient: true,
        ..Configuration::new(name, riders, 1)
    }
}

/// A seeded fault with two live rides. A configuration has the fault whose name it bears.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
#[non_exhaustive]
pub enum NextRideMutant {
    /// A firm driver accepts before the boarding.
    AcceptBeforeBoarding,
    /// A driver accepts with a secret that is not durable.
    SecretNotDurable,
    /// The hold timer ends the ride on board.
    HoldEndsOtherSlot,
    /// The end of the ride on board hits the next slot.
    EndHitsOtherSlot,
    /// A restart forgets the ride on board.
    RestartForgetsRide,
    /// The key changes with only the ride on board live.
    RotateWithPassenger,
    /// The ride on board is voided as cancelled.
    VoidedAsCancelled,
    /// The second rider boards beside the first.
    BoardsBeside,
}

impl NextRideMutant {
    /// All of them.
    pub const ALL: &[Self] = &[
        Self::AcceptBeforeBoarding,
        Self::SecretNotDurable,
        Self::HoldEndsOtherSlot,
        Self::EndHitsOtherSlot,
        Self::RestartForgetsRide,
        Self::RotateWithPassenger,
        Self::VoidedAsCancelled,
        Self::BoardsBeside,
    ];

    const fn name(self) -> &'static str {
        match self {
            Self::AcceptBeforeBoarding => "M22 driver accepts before the boarding",
            Self::SecretNotDurable => "M23 driver accepts before the secret is durable",
            Self::HoldEndsOtherSlot => "M24 hold timer ends the ride on board",
            Self::EndHitsOtherSlot => "M25 end of the ride on board hits the next slot",
            Self::RestartForgetsRide => "M26 restart forgets the ride on board",
            Self::RotateWithPassenger => "M27 shift key replaced with a ride on board",
            Self::VoidedAsCancelled => "M28 ride on board voided as cancelled",
            Self::BoardsBeside => "M29 second rider boards beside the first",
        }
    }

    /// A configuration with this fault.
    #[must_use]
    pub fn configuration(self) -> Configuration {
        let keys = self == Self::RotateWithPassenger;
        Configuration {
            keys,
            cancel: self == Self::VoidedAsCancelled,
            cap: Some(2_000_000),
            ..chain_of(self.name(), 2)
        }
    }
}

impl World {
    pub(crate) fn has(&self, mutant: NextRideMutant) -> bool {
        self.config.name == mutant.name()
    }

    pub(crate) fn has_any_fault(&self) -> bool {
        self.mutant.is_some() || NextRideMutant::ALL.iter().any(|mutant| self.has(*mutant))
    }

    /// What a faulty driver with two live slots writes for an event, in place of the table's write.
    pub(crate) fn faulty_write(
        &self,
        before: &DriverChain,
        event: DriverEvent,
        write: Option<DriverWrite>,
    ) -> Option<DriverWrite> {
        let first = before.on_board.as_ref()?.slot;
        let next = before.lane.held().and(Some(before.lane.slot))?;
        let end = |slot, outcome| Some(DriverWrite::End { slot, outcome, proof: None });
        match (event, write) {
            (DriverEvent::HoldEnded, Some(_)) if self.has(NextRideMutant::HoldEndsOtherSlot) => {
                end(first, Outcome::HoldLapsed)
            }
            (DriverEvent::Cancel, _) if self.has(NextRideMutant::VoidedAsCancelled) => {
                end(first, Outcome::DriverCancelled)
            }
            (DriverEvent::Boarded, _) if self.has(NextRideMutant::BoardsBeside) => {
                Some(DriverWrite::Ride { slot: next })
            }
            (_, Some(DriverWrite::End { outcome, proof, .. }))
                if self.has(NextRideMutant::EndHitsOtherSlot) =>
            {
                Some(DriverWrite::End { slot: next, outcome, proof })
            }
            _ => None,
        }
    }
}
