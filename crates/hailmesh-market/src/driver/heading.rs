//! A driver who is going somewhere: what it refuses, and when that ends (P32.6).

use hailmesh_types::{Duration, Money};
use hailmesh_wire::{RejectReason, Request, Verified};

use super::Driver;
use crate::codes::Notice;
use crate::context::Context;
use crate::peers::Responder;
use crate::peers::frames::Rejection;
use crate::ride::{MarketMut, RidesMut};
use crate::rules::Heading;
use crate::timers::Timer;
use crate::whereabouts::Whereabouts;

/// How long a refused rider should leave the car alone. It is fixed, so that it shows nothing of the heading.
const HEADING_RETRY: Duration = Duration::from_mins(5);

impl Driver {
    /// Sets or ends the heading.
    pub(super) fn head(&mut self, shared: &mut MarketMut<'_>, heading: Option<Heading>) {
        self.set_heading(shared.context, shared.whereabouts, heading);
        self.end_heading_if_due(shared);
    }

    /// The riders whom the last heading has refused leave the car alone for minutes, so they may be invited again.
    fn set_heading(
        &mut self,
        context: &mut Context,
        whereabouts: &mut Whereabouts,
        heading: Option<Heading>,
    ) {
        if whereabouts.replace_heading(heading).is_some_and(|before| Some(before) != heading) {
            self.requests.invites.retain(|invite| invite.until > context.now());
            context.set_timer_by(Timer::Invite, context.now());
        }
    }

    /// Refuses a REQUEST that leads elsewhere. Returns whether it has.
    pub(super) fn refuse_if_off_course(
        &mut self,
        shared: &mut RidesMut<'_>,
        to: &mut Responder,
        request: &Verified<Request>,
        fare: Money,
    ) -> bool {
        if !shared
            .whereabouts
            .heading()
            .is_some_and(|heading| self.is_refused_by(&heading, shared.view(), request.body(), fare))
        {
            return false;
        }
        self.note_invited(*request.signer(), request.body().attempt, shared.context.now());
        let refusal = Rejection {
            to: *request.signer(),
            about: request.id(),
            reason: RejectReason::Policy,
            slot: Some(self.chain.lane.slot),
            retry: HEADING_RETRY,
        };
        shared.peers.reject(to, &self.shift.signer, &refusal, shared.context, shared.signing);
        true
    }

    /// Ends the heading of a car that has arrived without a passenger, or whose time is over.
    pub(super) fn end_heading_if_due(&mut self, shared: &mut MarketMut<'_>) {
        let Some(heading) = shared.whereabouts.heading() else { return };
        // A cell that holds the goal can have its centre beyond the goal's cell.
        let mut places = self.cell().map(|cell| cell.centre()).into_iter().chain(self.place());
        let has_arrived = self.is_free() && places.any(|place| heading.is_reached_at(place));
        if !has_arrived && shared.context.now() < heading.until {
            return;
        }
        self.set_heading(shared.context, shared.whereabouts, None);
        shared.context.tell(if has_arrived { Notice::HeadingReached } else { Notice::HeadingExpired });
        if heading.goes_offline && self.online {
            self.go_offline(&mut shared.offers_mut());
            shared.context.tell(Notice::HeadingOffline);
        }
    }
}
