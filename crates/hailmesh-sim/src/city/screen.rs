//! The request on a driver's screen, and the answer to it.

use std::collections::VecDeque;

use hailmesh_market::{Action, RideId};
use hailmesh_types::PublicKey;
use hailmesh_wire::{AnyStatement, Frame, FrameContent, Kind, RideState};

use super::host::{Host, Person};
use super::shared::Shared;
use crate::draws::Draws;
use crate::driver_model::{Decision, DriverCounts};

/// A node shows a REQUEST before this many others have come.
const SENDERS_MAX: usize = 128;

/// What a driver is asked.
#[derive(Default)]
pub(super) struct Screen {
    shown: Option<(Request, Option<Decision>)>,
    /// The ride key and host of each of the latest REQUESTs.
    senders: VecDeque<(PublicKey, u32)>,
    /// The hosts of the riders whom the driver has declined. A node forgets a rider who asks with a new key.
    declined: Vec<u32>,
    /// The hosts of the riders to whom the driver has given no yes.
    pub(super) refused: Vec<u32>,
    pub(super) counts: DriverCounts,
}

#[derive(Clone, Copy)]
struct Request {
    ride: RideId,
    rider: Option<u32>,
}

impl Screen {
    /// When the driver answers.
    pub(super) fn answer_ms(&self) -> Option<u64> {
        Some(self.shown?.1?.at_ms)
    }
}

impl Host {
    /// Notes who sends a REQUEST, before the node reads it.
    pub(super) fn note_sender(&mut self, from: u32, frame: &[u8]) {
        if let Person::Driver(driver) = &mut self.person
            && Frame::peek_kind(frame) == Some(Kind::Request)
            && let Ok(FrameContent::Statement(bytes)) = Frame::decode(frame).map(|frame| frame.content)
            && let Ok(request) = AnyStatement::decode(bytes)
        {
            driver.screen.senders.truncate(SENDERS_MAX - 1);
            driver.screen.senders.push_front((*request.signer(), from));
        }
    }

    /// A rider wants a ride, and the driver decides.
    pub(super) fn driver_is_asked(&mut self, shared: &Shared, at_ms: u64, ride: RideId) {
        let key = self.ride(at_ms, ride).and_then(|view| view.counterparty);
        let screen = &mut self.driver().screen;
        let sender = screen.senders.iter().find(|(of, _)| Some(*of) == key).map(|(_, host)| *host);
        if screen.shown.is_some_and(|(request, _)| request.ride == ride) {
            return;
        }
        if sender.is_some_and(|host| screen.declined.contains(&host)) {
            self.execute(shared, at_ms, Action::Decline(ride));
            return;
        }
        screen.counts.shown += 1;
        // By the count alone, a driver would give the same answers in every town and to every demand.
        let decision = shared.drivers.decide(at_ms, Draws::of(shared.seed, 0x0ffe, self.id.into(), at_ms));
        let screen = &mut self.driver().screen;
        screen.refused.extend(sender.filter(|_| decision.is_none_or(|decision| !decision.is_yes)));
        screen.shown = Some((Request { ride, rider: sender }, decision));
    }

    /// Clears the request if it is gone.
    pub(super) fn update_screen(&mut self, at_ms: u64) {
        let Some((request, _)) = self.driver().screen.shown else { return };
        if self.ride(at_ms, request.ride).is_none_or(|view| view.state != RideState::Requested) {
            self.driver().screen.shown = None;
        }
    }

    /// Answers the request on the screen. Returns false if it is not time for that.
    pub(super) fn answer(&mut self, shared: &Shared, at_ms: u64) -> bool {
        let screen = &mut self.driver().screen;
        let Some((request, Some(decision))) = screen.shown else { return false };
        if at_ms < decision.at_ms {
            return false;
        }
        let command = if decision.is_yes {
            screen.counts.yeses += 1;
            Action::Accept(request.ride)
        } else {
            screen.declined.extend(request.rider);
            Action::Decline(request.ride)
        };
        // Answered once, even if the node refuses the command and keeps the request.
        screen.shown = Some((request, None));
        self.execute(shared, at_ms, command);
        self.update_screen(at_ms);
        true
    }
}
