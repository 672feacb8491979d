//! A driver's lane together with its ride on board (P34.1).

use super::{DriverEvent, DriverLane, DriverSend, DriverSlot, DriverWrite, Held, LaneState, Transition};

/// The slots of one driver key. A proven boarding opens the next slot, so at most two are live.
#[derive(Debug, Clone, Default, PartialEq, Eq, Hash)]
#[non_exhaustive]
pub struct DriverChain {
    /// The ended slots, and the one that is open or promised to a waiting rider.
    pub lane: DriverLane,
    /// The slot whose boarding secret is known, as a lane of that slot alone.
    pub on_board: Option<DriverLane>,
}

impl DriverChain {
    /// The chain after a restart (P11.6), from its slots in rising order.
    #[must_use]
    pub fn from_journal(slots: impl IntoIterator<Item = DriverSlot>) -> Self {
        let (boarded, others): (Vec<_>, Vec<_>) =
            slots.into_iter().partition(|slot| slot.boarded && slot.ended.is_none());
        let on_board = (!boarded.is_empty()).then(|| DriverLane::from_journal(boarded));
        let mut lane = DriverLane::from_journal(others);
        lane.slot = lane.slot.max(on_board.as_ref().map_or(0, |ride| ride.slot + 1));
        Self { lane, on_board }
    }

    /// The lane of the earliest slot that has not ended.
    #[must_use]
    pub fn current(&self) -> &DriverLane {
        self.on_board.as_ref().unwrap_or(&self.lane)
    }

    /// What has bound a slot, live or ended.
    #[must_use]
    pub fn binding(&self, slot: u64) -> Option<&Held> {
        match [self.current(), &self.lane].into_iter().find(|lane| lane.slot == slot) {
            Some(lane) => lane.held(),
            None => Some(&self.lane.past.get(&slot)?.held),
        }
    }

    /// Applies one event to the slot that it concerns, by the table of P6.
    pub fn transition(&mut self, event: DriverEvent) -> Transition<DriverWrite, DriverSend> {
        let step = match &mut self.on_board {
            // P34.2: one party at a time.
            Some(_) if matches!(event, DriverEvent::Arrived | DriverEvent::Boarded) => Transition::nothing(),
            Some(ride) if ride.held().is_some_and(|held| is_for_ride_on_board(event, held)) => {
                ride.transition(event)
            }
            _ => self.lane.transition(event),
        };
        if let Some(ended) = self.on_board.take_if(|ride| ride.state == LaneState::Free) {
            self.lane.past.extend(ended.past);
        }
        if matches!(self.lane.state, LaneState::Firm { boarded: true, .. }) {
            let state = std::mem::replace(&mut self.lane.state, LaneState::Free);
            self.on_board = Some(DriverLane { slot: self.lane.slot, state, ..DriverLane::default() });
            self.lane.slot += 1;
        }
        step
    }
}

/// A statement names its slot. Each of the driver's own events can occur only before a boarding, or only after it.
fn is_for_ride_on_board(event: DriverEvent, held: &Held) -> bool {
    match event {
        DriverEvent::Request { request, .. } => request == held.request,
        DriverEvent::Confirm { accept, .. }
        | DriverEvent::Release { accept, .. }
        | DriverEvent::Cosign { accept, .. } => accept == held.accept,
        DriverEvent::Complete { .. } | DriverEvent::EndAlone => true,
        DriverEvent::HoldEnded
        | DriverEvent::Cancel
        | DriverEvent::NoShow
        | DriverEvent::Arrived
        | DriverEvent::Boarded => false,
    }
}
