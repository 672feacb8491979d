//! The driver's side: it offers rides, answers REQUESTs, and drives.
//!
//! * `offer`, `own_offers`: what it publishes, `periods` at which prices; `invite`: which waiting rider it invites to send a REQUEST.
//! * `request`: what a REQUEST gets, `terms` on which terms, `queue` and `pending` when not at once; `firm`: from there to the end.
//! * `drives`: how far a pickup is, for the user and for an asking rider.
//! * `transition`: signs, stores and sends what the handshake's table asks for.
//! * `ride`, `boarding`, `bill`: the user's commands on the way; `misstated`: a ride that is not the requested one.
//! * `taximeter`: whether the car charges by one; `handover`: a ride that goes to another car of its fleet.
//! * `next_ride`: what it offers with a passenger on board; `plan`: its rides in order.
//! * `shift_key`: the key it signs with. `listening`: when it stops listening to offers.
//! * `repositioning`: where a free car would be of more use; `rule`: asks a rule of the user's own; `heading`: a goal.
//! * `abuse_limits`, `hold_budget`: rate limits, and riders that hold the car without riding.

mod abuse_limits;
mod bill;
mod boarding;
mod drives;
mod firm;
mod handover;
mod heading;
mod hold_budget;
mod invite;
mod listening;
mod misstated;
mod next_ride;
mod offer;
mod own_offers;
mod pending;
mod periods;
pub(crate) mod plan;
mod queue;
mod repositioning;
mod request;
mod ride;
mod rule;
mod shift_key;
mod taximeter;
mod terms;
mod transition;

use std::collections::{BTreeMap, VecDeque};

use hailmesh_types::{Cell, GeoPoint, PeerKey, PublicKey, StatementId, Tariff, Timestamp};
use hailmesh_wire::{Counter, Request, Verified};

use crate::action::{Action, Response};
use crate::codes::Refusal;
use crate::command::DriverProfile;
use crate::context::Context;
use crate::handshake::{DriverChain, LaneState};
use crate::input::InboundId;
use crate::journal::{RideId, SlotRef};
use crate::ride::Rides;
use crate::shared::Shared;
use crate::timers::Timer;
use crate::topics::published_cell::PublishedPosition;
use crate::view::Wanted;
use abuse_limits::AbuseLimits;
use boarding::PendingBoardAsk;
use next_ride::DropOff;
use offer::OwnOffer;
use queue::Queued;
use shift_key::Shift;

pub(crate) use boarding::boarding_refused;
pub use offer::BREAK_MAX;
pub(crate) use shift_key::{Shifts, key_in_use};

/// Everything a driver has beyond its agreements.
pub(crate) struct Driver {
    pub(crate) shift: Shift,
    offer: OwnOffer,
    requests: Requests,
    abuse: AbuseLimits,
    /// The goal of the last advice to reposition, and when it was given.
    advised: Option<(Cell, Timestamp)>,
    pub(crate) chain: DriverChain,
    /// Chains of earlier shift keys, which sign nothing new.
    retired: BTreeMap<PublicKey, DriverChain>,
    /// When each former key was last in use.
    replaced_at: BTreeMap<PublicKey, Timestamp>,
    profile: Option<DriverProfile>,
    pub(crate) online: bool,
    /// Whether the node may be stopped without notice (P5.19).
    is_background: bool,
    /// When the user last went offline.
    offline_since: Option<Timestamp>,
    position: Option<PublishedPosition>,
    /// Since when the receiver has had no fix. The last position still serves the rides under way.
    position_lost_at: Option<Timestamp>,
    /// Since when the driver has waited for a ride.
    free_since: Timestamp,
    /// Since when no REQUEST has waited for the user.
    open_since: Timestamp,
    asking: Option<PendingBoardAsk>,
    /// When the ride under way is expected to end.
    ride_ends: Option<Timestamp>,
    /// Where and when the latest passenger gets out, if a next ride depends on that.
    drop_off: Option<DropOff>,
    /// The ride whose rider has said that the person in the car is somebody else.
    denied_ride: Option<RideId>,
    /// Whether the driver has stopped listening to offers, because it is busy.
    pub(crate) away: bool,
    /// Until when the driver does not listen to other cars, because many are free.
    pub(crate) crowded_until: Timestamp,
    /// How many free cars were near when it last stopped listening to them.
    counted_cars: usize,
    /// The tariff that was compared with those of others.
    compared: Option<Tariff>,
    /// On a new host, the driver listens for a copy of itself until then, and offers nothing (P11.9).
    listens_until: Timestamp,
}

/// Negotiations with riders that have not led to an ACCEPT.
#[derive(Default)]
struct Requests {
    /// The REQUEST that the user sees.
    pending: BTreeMap<RideId, Pending>,
    /// The REQUESTs that wait for their turn, the best first.
    queue: Vec<Queued>,
    /// When all riders around last began to ask for this car (P5.17).
    contested_since: Option<Timestamp>,
    unrouted: Vec<Unrouted>,
    counters: BTreeMap<StatementId, Verified<Counter>>,
    invites: Vec<OpenInvite>,
    /// Ride keys whose ride the user has declined or cancelled: the node neither invites them nor
    /// agrees, and the phone does not ring again for the same ride.
    declined: VecDeque<PublicKey>,
    expected: Option<Box<handover::Expected>>,
}

/// A REQUEST that waits for a human (P5.9).
struct Pending {
    request: Verified<Request>,
    peer: PeerKey,
    wanted: Wanted,
}

/// A REQUEST that waits for the route to its pickup.
struct Unrouted {
    since: Timestamp,
    exchange: Option<InboundId>,
    peer: PeerKey,
    request: Verified<Request>,
}

/// An INVITE that may still be answered (P5.11).
struct OpenInvite {
    rider: PublicKey,
    attempt: u16,
    slot: u64,
    until: Timestamp,
}

impl Driver {
    fn new(shift: Shift, context: &Context) -> Self {
        Self {
            shift,
            offer: OwnOffer::default(),
            requests: Requests::default(),
            abuse: AbuseLimits::new(&context.config().limits, context.hash_key()),
            advised: None,
            chain: DriverChain::default(),
            retired: BTreeMap::new(),
            replaced_at: BTreeMap::new(),
            profile: None,
            online: false,
            is_background: false,
            offline_since: None,
            position: None,
            position_lost_at: None,
            free_since: Timestamp::MIN,
            open_since: Timestamp::MIN,
            asking: None,
            ride_ends: None,
            drop_off: None,
            denied_ride: None,
            away: false,
            crowded_until: Timestamp::MIN,
            counted_cars: 0,
            compared: None,
            listens_until: context.started(),
        }
    }

    /// Forgets the offers, negotiations and rides of a shift key. What is known of the car and its driver stays.
    fn forget_state_of_key(&mut self, context: &Context) {
        self.offer = OwnOffer::default();
        self.requests = Requests::default();
        self.abuse = AbuseLimits::new(&context.config().limits, context.hash_key());
        self.chain = DriverChain::default();
        self.asking = None;
        self.ride_ends = None;
        self.drop_off = None;
        self.away = false;
    }

    /// The chain that a statement to `key` belongs to.
    fn chain_of(&mut self, key: &PublicKey) -> Option<&mut DriverChain> {
        if self.shift.key == *key { Some(&mut self.chain) } else { self.retired.get_mut(key) }
    }

    const fn slot_ref(&self, slot: u64) -> SlotRef {
        SlotRef { key: self.shift.key, lane: 0, slot }
    }

    /// The slot of the ride that the car serves first.
    fn current_slot(&self) -> SlotRef {
        self.slot_ref(self.chain.current().slot)
    }

    const fn is_position_lost(&self) -> bool {
        self.position_lost_at.is_some()
    }

    /// Whether no slot is live.
    pub(crate) fn is_free(&self) -> bool {
        self.chain.current().state == LaneState::Free
    }

    const fn is_held(&self) -> bool {
        matches!(self.chain.lane.state, LaneState::Held(_))
    }

    /// Whether the car is firm with a rider whose boarding is not proven yet.
    const fn is_promised(&self) -> bool {
        matches!(self.chain.lane.state, LaneState::Firm { .. })
    }

    /// Whether the car's rides leave it nothing to offer.
    fn is_taken(&self) -> bool {
        self.is_promised() || self.chain.on_board.is_some() && self.offered_drop_off().is_none()
    }

    /// Whether a REQUEST can get an ACCEPT now.
    fn can_accept(&self) -> bool {
        !self.is_held() && !self.is_taken()
    }

    /// The time before which the driver offers and accepts nothing.
    fn quiet_until(&self, rides: &Rides) -> Timestamp {
        self.listens_until.max(rides.occupied_until())
    }

    /// The cell that is published.
    pub(crate) fn cell(&self) -> Option<Cell> {
        self.offered_drop_off().map(|drop_off| drop_off.cell).or_else(|| self.position.as_ref()?.cell())
    }

    /// Whether the car is where its driver lives. With a passenger, its place must change no answer.
    fn is_home(&self, context: &Context) -> bool {
        self.chain.on_board.is_none() && context.is_at_home(self.place())
    }

    pub(crate) const fn profile(&self) -> Option<&DriverProfile> {
        self.profile.as_ref()
    }

    /// The exact place, which stays on this node.
    fn place(&self) -> Option<GeoPoint> {
        self.position.as_ref().and_then(PublishedPosition::position)
    }

    /// Sequence number and time of the offer that is out.
    pub(crate) fn live_offer(&self) -> Option<(u64, Timestamp)> {
        let offer = self.offer.live_offer()?;
        Some((offer.body().seq, offer.body().issued))
    }

    /// Who asks for a ride that waits for the user, and for what.
    pub(crate) fn wanted(&self, ride: RideId) -> Option<(PublicKey, Wanted)> {
        let pending = self.requests.pending.get(&ride)?;
        Some((*pending.request.signer(), pending.wanted))
    }

    /// The REQUEST of a ride that waits for the user.
    pub(crate) fn pending_request(&self, ride: RideId) -> Option<&Request> {
        self.requests.pending.get(&ride).map(|pending| pending.request.body())
    }

    pub(crate) fn signing_key(&self) -> [u8; 32] {
        self.shift.signer.to_bytes()
    }

    /// Carries out a command of the user that is not the same for both sides.
    pub(crate) fn execute(&mut self, shared: &mut Shared, action: Action) -> Result<Response, Refusal> {
        match action {
            Action::GoOnline(profile) => self.go_online(shared, profile),
            Action::GoOffline => {
                self.denied_ride = None;
                self.go_offline(&mut shared.offers_mut());
                Ok(Response::Done)
            }
            Action::Head(heading) => {
                self.head(&mut shared.market_mut(), heading);
                Ok(Response::Done)
            }
            Action::LosePosition => {
                self.position_lost_at.get_or_insert(shared.context.now());
                self.withdraw(&mut shared.offers_mut());
                Ok(Response::Done)
            }
            Action::AtKnownPlace(is_known) => {
                shared.whereabouts.set_at_known_place(is_known);
                Ok(Response::Done)
            }
            Action::Handover(command) => self.on_handover_command(&mut shared.market_mut(), command),
            Action::Accept(ride) => self.accept_request(&mut shared.offers_mut(), ride),
            Action::Decline(ride) => self.decline_request(&mut shared.rides_mut(), ride),
            Action::Counter(ride, fare) => self.counter_request(&mut shared.rides_mut(), ride, fare),
            Action::Cancel(ride) => self.cancel(&mut shared.market_mut(), ride),
            Action::EnRoute(ride, eta) => self.set_out(&mut shared.rides_mut(), ride, eta),
            Action::Arrive(ride) => self.report_arrival(&mut shared.market_mut(), ride),
            Action::Board(ride, code) => self.board(&mut shared.market_mut(), ride, &code),
            Action::BoardUnconfirmed(ride) => self.board_unconfirmed(&mut shared.market_mut(), ride),
            Action::Complete(ride, figures) => self.complete(&mut shared.market_mut(), ride, None, figures),
            Action::CompleteByTaximeter(ride, reading, figures) => {
                self.complete(&mut shared.market_mut(), ride, Some(reading), figures)
            }
            Action::WithdrawBill(ride) => self.withdraw_bill(&mut shared.rides_mut(), ride),
            Action::EndAlone(ride) => self.end_alone(&mut shared.market_mut(), ride),
            Action::NoShow(ride) => self.claim_no_show(&mut shared.market_mut(), ride),
            Action::SharePosition(_) => Err(Refusal::DriverAlwaysShares),
            Action::Order(_) => Err(Refusal::DriverCannotRequest),
            Action::AcceptFare(..)
            | Action::EndAsAgreed(_)
            | Action::AnswerBoarding(..)
            | Action::Leave(_)
            | Action::AllowFare(..)
            | Action::SeekNearerCar(..) => Err(Refusal::RidersOnly),
            // The marketplace carries these out itself, for both sides alike.
            Action::Background(_)
            | Action::CancelWithin(..)
            | Action::Confirmed(_)
            | Action::Coop(_)
            | Action::Correct(..)
            | Action::ForCar(..)
            | Action::Dispute(..)
            | Action::HideStart(_)
            | Action::Prefer(_)
            | Action::Move(_)
            | Action::Note(_)
            | Action::Probe(_)
            | Action::Rate(..)
            | Action::Route(_)
            | Action::Shutdown
            | Action::SignComplaint { .. } => Ok(Response::Done),
        }
    }

    pub(crate) fn on_timer(&mut self, shared: &mut Shared, timer: Timer) {
        match timer {
            Timer::Hold(slot) => self.on_hold_ended(&mut shared.market_mut(), slot),
            Timer::Cosign(slot) => self.on_cosign_overdue(&mut shared.market_mut(), slot),
            Timer::EnRoute(slot) if Some(slot) == self.slot_on_board() => {
                self.follow_drop_off(&mut shared.offers_mut())
            }
            Timer::EnRoute(slot) => self.on_en_route_due(&mut shared.rides_mut(), slot),
            Timer::Code => self.send_code(&mut shared.context, &mut shared.peers, &shared.rides),
            Timer::Collect => self.serve_requests(&mut shared.market_mut()),
            Timer::Pending(ride) => self.on_pending_overdue(&mut shared.context, &mut shared.rides, ride),
            Timer::Invite => self.invite(shared),
            Timer::Publish => self.publish(shared),
            Timer::Withdraw => self.withdraw_due(&mut shared.offers_mut()),
            Timer::Position => self.on_position_tick(&mut shared.offers_mut()),
            Timer::Ring => self.listen(&mut shared.context, &mut shared.peers, &mut shared.offers),
            Timer::Listen => self.on_listen_due(&mut shared.context, &mut shared.peers, &mut shared.offers),
            Timer::Rotate => self.rotate_key(shared),
            _ => {}
        }
    }
}
