//! The rider's side: it looks for a car, agrees with one driver, and pays.
//!
//! * `searching`: how a search begins and ends; `evaluation`: one evaluation of the market; `planner`: whom to ask, and when.
//! * `choice`: the ranking of cars, and the limit of a fare; `admission`: which could come; `turn`: when each is asked; `shortage`: why none is.
//! * `request`, `ask`: the REQUEST and its answers; `deciding`: which ACCEPT counts; `offer`: how drivers hear of a rider.
//! * `drives`, `probe`: how far cars are; `conduct`, `standing`: how they have behaved, in a search and before it.
//! * `search`, `asked`: the state of one search, and of one REQUEST; `certificates`: what a desk presents.
//! * `accept`: from an ACCEPT to the end of the ride; `ending`: the user's own ends.
//! * `ride`: what the driver says on the way.
//! * `transition`: signs, stores and sends what the handshake's table asks for.
//! * `leaving`: when it leaves its car; `change`: for which. `need`, `wide_search`: cars beyond the topics.
//! * `boarding`: which car the passenger is in, where no code has shown that.
//! * `bill`: what the driver asks in the end. `ride_key`: the key of one wanted ride.

mod accept;
mod admission;
mod ask;
mod asked;
mod bill;
mod boarding;
mod certificates;
mod change;
mod choice;
mod conduct;
mod deciding;
mod drives;
mod ending;
mod evaluation;
mod handover;
mod keepalive;
pub(crate) mod leaving;
mod link;
mod need;
mod offer;
mod planner;
mod probe;
mod request;
mod ride;
mod ride_key;
mod rule;
mod search;
mod searching;
mod seeded_bugs;
mod shortage;
mod stage;
mod standing;
mod transition;
mod turn;
mod wide_search;

use std::collections::{BTreeMap, VecDeque};

use hailmesh_types::{
    Cell, Duration, GeoPoint, PeerKey, Private, PublicKey, Resolution, Role, StatementId, Timestamp,
};
use hailmesh_wire::DriverOffer;

use crate::action::{Action, Response};
use crate::codes::Refusal;
use crate::context::Context;
use crate::handshake::{RiderChain, RiderState};
use crate::input::Origin;
use crate::journal::{RideId, SlotRef};
use crate::offers::Offers;
use crate::ride::OffersMut;
use crate::shared::Shared;
use crate::signing::Signer;
use crate::tables::rates::{Bucket, Buckets};
use crate::tables::sorted::SortedMap;
use crate::timers::{Owner, Timer, TimerKey};
use crate::topics::{WIDE_RADIUS_M, Width};
use crate::view::SideState;
use hailmesh_wire::RideState;
use search::Search;
use wide_search::WideSearch;

pub(crate) use asked::{AskFailure, Asked};
pub(crate) use choice::{Experience, quotes};
pub(crate) use wide_search::Page;

/// A rider who waits checks this often whether it has to listen farther around: cars may have left.
const LISTEN_PERIOD: Duration = Duration::from_secs(20);

/// Everything a rider has beyond its agreements.
pub(crate) struct Rider {
    /// The key of the next wanted ride, durable already so that a search starts at once.
    spare: Option<(Signer, Timestamp)>,
    chains: SortedMap<PublicKey, Chain>,
    /// The search of each ride that is not over. Only a desk has more than one.
    searches: BTreeMap<RideId, Box<Search>>,
    /// Whether the rider is a desk, which asks for many rides at once (P31.7).
    is_desk: bool,
    /// Whether the user has ordered a ride beside others. The node then listens at all pickups.
    has_parallel_rides: bool,
    pub(crate) experience: Experience,
    wide_search: WideSearch,
    quoted_cars: Option<keepalive::QuotedCars>,
    /// The last REQUESTs of this node, the oldest first. An answer that comes after the search may
    /// still contradict the offer, and the witness keeps it longer than statements of strangers.
    lately: VecDeque<Asked>,
    pub(crate) here: Option<Private<GeoPoint>>,
    /// The rider is bound and has left the offer topics.
    pub(crate) away: bool,
    /// Until when a bound rider listens because its user has asked for a quote.
    listens_until: Timestamp,
    /// The rate limit on the INVITEs of one peer.
    invites: Buckets<Option<PeerKey>>,
    /// The rate limit on the backoffs that INVITEs from one address end.
    ended_backoffs: Buckets<Option<Origin>>,
    unasked: Bucket,
}

/// The chain of one ride key.
struct Chain {
    signer: Signer,
    until: Timestamp,
    chain: RiderChain,
    seq: u64,
    seq_limit: u64,
}

impl Rider {
    pub(crate) fn new(context: &Context) -> Self {
        let limits = &context.config().limits;
        Self {
            spare: None,
            chains: SortedMap::new(),
            searches: BTreeMap::new(),
            is_desk: false,
            has_parallel_rides: false,
            experience: Experience::default(),
            wide_search: WideSearch::default(),
            quoted_cars: None,
            lately: VecDeque::new(),
            here: None,
            away: false,
            listens_until: Timestamp::MIN,
            invites: Buckets::new(limits.invites, limits.request_buckets, context.hash_key()),
            ended_backoffs: Buckets::new(limits.invites, limits.request_buckets, context.hash_key()),
            unasked: Bucket::FULL,
        }
    }

    /// The slot to which a ride key is bound now, if any.
    fn bound_slot(&self, key: &PublicKey) -> Option<SlotRef> {
        let chain = &self.chains.get(key)?.chain;
        chain.binding().map(|_| SlotRef { key: *key, lane: 0, slot: chain.slot })
    }

    /// The bound slot that keeps the rider from another ride (P3.4). A desk has none.
    fn bound(&self) -> Option<SlotRef> {
        self.chains.iter().take_while(|_| !self.is_desk).find_map(|(key, _)| self.bound_slot(key))
    }

    /// The ride whose search signs with this key.
    fn ride_of_key(&self, key: &PublicKey) -> Option<RideId> {
        self.searches.values().find(|search| search.key == *key).map(|search| search.ride)
    }

    /// The ride whose search waits for the answer to this REQUEST.
    fn ride_of_request(&self, request: &StatementId) -> Option<RideId> {
        self.searches.values().find(|search| search.asks.contains_key(request)).map(|search| search.ride)
    }

    /// The rides that need a car, or may change to a nearer one.
    pub(crate) fn searching_rides(&self) -> impl Iterator<Item = RideId> {
        let searching =
            self.searches.values().filter(|search| !search.stage.is_agreed() || search.may_change());
        searching.map(|search| search.ride)
    }

    /// The ride key of the oldest search.
    pub(crate) fn search_key(&self) -> Option<PublicKey> {
        self.searches.values().next().map(|search| search.key)
    }

    /// Makes each search that needs a car evaluate the market now.
    pub(crate) fn wake_searches(&self, context: &mut Context) {
        for ride in self.searching_rides().filter(|ride| self.is_shopping(*ride)) {
            context.wake_search(ride, context.now());
        }
    }

    /// Whether the search for this ride is looking for a driver.
    pub(crate) fn is_shopping(&self, ride: RideId) -> bool {
        let chain = self.searches.get(&ride).filter(|search| !search.stage.is_agreed());
        let chain = chain.and_then(|search| self.chains.get(&search.key));
        chain.is_some_and(|chain| chain.chain.state == RiderState::Shopping)
    }

    /// The state of the chain that is in use.
    pub(crate) fn state(&self) -> SideState {
        let states = self.chains.values().map(|chain| &chain.chain.state);
        let live = states.into_iter().find(|state| **state != RiderState::Idle);
        match live {
            None | Some(RiderState::Idle) => SideState::Idle,
            Some(RiderState::Shopping) => SideState::Shopping,
            Some(RiderState::Committed(_)) => SideState::Committed,
            Some(RiderState::Firm { .. }) => SideState::Firm,
        }
    }

    /// Carries out a command of the user that is not the same for both sides.
    pub(crate) fn execute(&mut self, shared: &mut Shared, action: Action) -> Result<Response, Refusal> {
        match action {
            Action::Order(order) => self.request_ride(shared, *order),
            Action::Accept(ride) => self.agree_to_fare(shared, ride, None),
            Action::AcceptFare(ride, total) => self.agree_to_fare(shared, ride, Some(total)),
            Action::Decline(ride) => self.dispute_fare(shared, ride),
            Action::Cancel(ride) => self.cancel(shared, ride),
            Action::Leave(ride) => self.leave(shared, ride),
            Action::SeekNearerCar(ride, order) => self.seek_nearer_car(shared, ride, *order),
            Action::AllowFare(ride, fare) => self.allow_fare(shared, ride, fare),
            // The marketplace answers about a ride that has a car.
            Action::AnswerBoarding(ride, _) => Err(shared.rides.wrong_state(ride, &[RideState::Firm])),
            Action::EndAlone(ride) => self.end_alone(shared, ride, false),
            Action::EndAsAgreed(ride) => self.end_alone(shared, ride, true),
            Action::NoShow(ride) => self.claim_no_show(shared, ride),
            Action::SharePosition(on) => {
                shared.whereabouts.set_shares_position(on);
                shared.rides_mut().share_position();
                Ok(Response::Done)
            }
            Action::GoOnline(_)
            | Action::Head(_)
            | Action::LosePosition
            | Action::GoOffline
            | Action::Handover(_)
            | Action::AtKnownPlace(_) => Err(Refusal::RiderCannotDrive),
            Action::Counter(ride, _)
            | Action::EnRoute(ride, _)
            | Action::Arrive(ride)
            | Action::BoardUnconfirmed(ride)
            | Action::Board(ride, _)
            | Action::WithdrawBill(ride)
            | Action::Complete(ride, _)
            | Action::CompleteByTaximeter(ride, ..)
                if shared.rides.contains(&ride) =>
            {
                Err(Refusal::DriversOnly)
            }
            Action::Counter(ride, _)
            | Action::EnRoute(ride, _)
            | Action::Arrive(ride)
            | Action::BoardUnconfirmed(ride)
            | Action::Board(ride, _)
            | Action::WithdrawBill(ride)
            | Action::Complete(ride, _)
            | Action::CompleteByTaximeter(ride, ..) => Err(Refusal::UnknownRide { ride }),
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

    pub(crate) fn on_timer(&mut self, shared: &mut Shared, key: TimerKey) {
        match (key.timer, key.owner) {
            (Timer::Doubt(slot), _) => self.on_ack_timeout(shared, slot),
            (Timer::Cosign(slot), _) => _ = self.apply_deferred_void(shared, slot),
            (Timer::RidersWord(slot), _) => _ = self.leave_other_cars(shared, slot),
            (Timer::Ask(request), _) => self.on_ask_overdue(shared, request),
            (Timer::Decide, Owner::Search(ride)) => self.continue_search(shared, ride),
            (Timer::OpenAfter, Owner::Search(ride)) => self.open_search(shared, ride),
            (Timer::Patience, Owner::Search(ride)) => self.on_patience_over(shared, ride),
            (Timer::Publish, Owner::Search(ride)) => {
                self.publish(&mut shared.context, &mut shared.signing, &mut shared.offers, ride)
            }
            (_, Owner::LinkCheck) if !self.searches.is_empty() || self.quoted_cars.is_some() => {
                shared.peers.check_link(&mut shared.context)
            }
            (_, Owner::Quote) => self.on_keepalive_due(&mut shared.rides_mut()),
            (_, Owner::WideSearch) => self.ask_for_far_cars(&mut shared.rides_mut()),
            (Timer::Ring | Timer::Listen, _) => self.on_more_known(&mut shared.offers_mut()),
            _ => {}
        }
    }

    pub(crate) const fn is_desk(&self) -> bool {
        self.is_desk
    }

    // ---- listening (P13.2) ----

    /// Joins and leaves topics by place and search.
    pub(crate) fn listen(&mut self, shared: &mut OffersMut<'_>) {
        let is_handed_over =
            self.searches.values().any(|search| search.handed_to(shared.context.now()).is_some());
        if self.is_desk || self.has_parallel_rides || is_handed_over {
            return self.listen_for_all(shared);
        }
        let Some(here) = self.here else { return };
        let is_shopping = self.searching_rides().any(|ride| self.is_shopping(ride));
        self.away &= self.bound().is_some();
        if !self.away {
            let cell = Cell::at(*here.expose(), Resolution::RIDER);
            shared.offers.set_idle(!is_shopping);
            match self.searching_rides().find_map(|ride| self.leavable(shared.view(), ride)) {
                // Only a car beside the rider is worth a change.
                Some(car) if car.is_near() && shared.context.now() >= self.listens_until => {
                    shared.offers.hear_partners(cell, Width::Near, shared.context, shared.peers)
                }
                _ => shared.offers.listen_around(cell, shared.context, shared.peers),
            }
        }
        if is_shopping {
            shared.context.set_timer(Timer::Listen, shared.context.now() + LISTEN_PERIOD);
        }
    }

    /// Listens around each pickup that needs a car, or around the member who has promised it. Unlike a desk, a rider
    /// also listens where it is.
    fn listen_for_all(&self, shared: &mut OffersMut<'_>) {
        let place = |search: &Search| {
            let member = search.order.desk.as_ref().and_then(|desk| desk.member_area);
            member.map_or_else(|| Cell::at(search.order.from.0, Resolution::RIDER), |area| area.0)
        };
        let here = self.here.filter(|_| !self.is_desk).map(|here| Cell::at(here.0, Resolution::RIDER));
        let needs_cars = |search: &Search| {
            !search.stage.is_agreed() || self.leavable(shared.view(), search.ride).is_some()
        };
        let pickups = self.searches.values().filter(|search| needs_cars(search)).map(|search| place(search));
        let handed = self.searches.values().filter_map(|search| search.handed_to(shared.context.now()));
        let new_cars = handed.map(|it| Cell::at(it.handover.cell.centre(), Resolution::RIDER));
        let places: Vec<Cell> = here.into_iter().chain(pickups).chain(new_cars).collect();
        shared.offers.hear_partners_around_all(&places, shared.context, shared.peers);
    }

    /// More offers are known than before: perhaps enough to listen less.
    pub(crate) fn on_more_known(&mut self, shared: &mut OffersMut<'_>) {
        let bound = self.bound().and_then(|slot| shared.rides.agreement(&slot));
        if bound.is_some_and(|agreement| agreement.is_firm()) {
            self.leave_if_firm(shared);
        }
        self.listen(shared);
    }

    /// A user who asks for a quote during a ride wants to know the cars that are free now.
    fn listen_for_quote(&mut self, context: &mut Context) {
        self.listens_until = context.now() + LISTEN_PERIOD;
        if std::mem::take(&mut self.away) {
            context.set_timer_by(Timer::Listen, context.now());
        }
    }

    /// A firm rider looks for no car. It leaves the offer topics under the same conditions as a
    /// driver, and joins them again when it is no longer bound. STATUS tells it what its driver
    /// does (P8.8).
    fn leave_if_firm(&mut self, shared: &mut OffersMut<'_>) {
        if shared.context.now() < self.listens_until
            || self.searching_rides().find_map(|ride| self.leavable(shared.view(), ride)).is_some()
        {
            return shared.context.set_timer_by(Timer::Listen, shared.context.now() + LISTEN_PERIOD);
        }
        // The cars of a wide search pass on no gossip here.
        let cars = self.here.map_or(0, |here| {
            shared.offers.book().count_within::<DriverOffer>(here.0, WIDE_RADIUS_M, shared.context.now())
        });
        let known_offers = cars + shared.offers.book().live_count(Role::Rider, shared.context.now());
        let has_one_ride = !self.is_desk && !self.has_parallel_rides;
        if has_one_ride && Offers::may_leave_topics(known_offers, shared.context, shared.peers) {
            self.away = true;
            shared.offers.leave_topics(shared.context);
        }
    }
}
