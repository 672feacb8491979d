//! The entry point of a marketplace: inputs, commands and timers in, outputs out.
//!
//! The contract is in the crate's first paragraph: drain [`Marketplace::poll_output`] after
//! every input, in order, and make what is to be persisted durable before what follows it.

mod catch_up;
mod clock;
mod coop;
mod exchanges;
mod fleet;
mod gossip;
mod mail;
mod queries;
mod recover;
mod rides;
mod settings;
mod settling;
mod unusual;

use std::sync::Arc;

use hailmesh_types::{Cell, PeerKey, Resolution, Role, Timestamp};
use hailmesh_wire::{Address, AnyStatement, Ed25519, Fault, Heard, RideState, Signatures, Topic};

use crate::action::{Action, Response};
use crate::codes::{Reason, Refusal};
use crate::config::{Config, ConfigError};
use crate::driver::{Driver, Shifts};
use crate::input::{Input, Origin};
use crate::journal::SecretSeed;
use crate::matching::TravelTime;
use crate::output::Output;
use crate::peers::link::NetworkPath;
use crate::ride::Agreement;
use crate::rider::Rider;
use crate::shared::Shared;
use crate::signing::{Halt, Keys};
use crate::timers::{Owner, Timer, TimerKey};

/// The marketplace of one node. See the crate's documentation for its contract.
pub struct Marketplace {
    pub(crate) shared: Shared,
    pub(crate) side: Side,
}

/// The side of the market that a node is on.
pub(crate) enum Side {
    Driver(Box<Driver>),
    Rider(Box<Rider>),
    /// Neither driver nor rider: the node passes gossip on.
    Relay,
}

impl Side {
    /// A side with fresh keys.
    pub(crate) fn new(shared: &mut Shared, keys: &Keys, shifts: Shifts) -> Self {
        match keys.role {
            Some(Role::Driver) => {
                let driver =
                    Driver::first(&mut shared.context, &mut shared.signing, &shared.coop, shifts, keys.lost);
                driver.arm_rotation(&mut shared.context, &shared.coop);
                Self::Driver(Box::new(driver))
            }
            Some(Role::Rider) => {
                let mut rider = Rider::new(&shared.context);
                rider.start(shared, keys);
                Self::Rider(Box::new(rider))
            }
            None => Self::Relay,
        }
    }
}

impl Marketplace {
    /// A marketplace with nothing to remember.
    ///
    /// `seed` is the only source of randomness: nonces, keys, delays.
    ///
    /// # Errors
    /// The first configuration value outside its bounds.
    pub fn new(
        config: impl Into<Arc<Config>>,
        keys: Keys,
        seed: [u8; 32],
        now: Timestamp,
    ) -> Result<Self, ConfigError> {
        Self::new_with(config, keys, seed, now, Arc::new(Ed25519))
    }

    /// A new marketplace with this implementation of signatures: for simulations, whose hosts all
    /// have the same. A node on a network never calls this.
    ///
    /// # Errors
    /// The first configuration value outside its bounds.
    pub fn new_with(
        config: impl Into<Arc<Config>>,
        keys: Keys,
        seed: [u8; 32],
        now: Timestamp,
        signatures: Arc<dyn Signatures>,
    ) -> Result<Self, ConfigError> {
        let mut shared = Shared::new(config.into(), &keys, seed, now, signatures)?;
        let side = Side::new(&mut shared, &keys, Shifts::default());
        Ok(Self::opened(shared, side))
    }

    /// The last step of every start.
    pub(crate) fn opened(mut shared: Shared, side: Side) -> Self {
        shared.context.out(Output::Subscribe(Topic::evidence(&shared.context.config().network)));
        Self { shared, side }
    }

    /// Uses these driving times instead of straight lines: a map of roads is public knowledge. Call
    /// it before the first input.
    #[must_use]
    pub fn with_travel_time(mut self, travel: Arc<dyn TravelTime>) -> Self {
        self.set_travel_time(travel);
        self
    }

    /// Uses these driving times from the next input on, as when a map is imported. What was agreed stays.
    pub fn set_travel_time(&mut self, travel: Arc<dyn TravelTime>) {
        self.shared.estimator.set_travel(travel);
        self.shared.rides.relearn(&mut self.shared.estimator);
        // A driver's check of its ride or of a REQUEST, or a rider's search, may have waited for a route.
        if self.shared.estimator.travel().guesses() > 0 {
            match &mut self.side {
                Side::Driver(driver) => {
                    driver.check_route(&mut self.shared.market_mut());
                    self.shared.context.set_timer_by(Timer::Collect, self.shared.context.now());
                }
                Side::Rider(rider) => rider.wake_searches(&mut self.shared.context),
                _ => {}
            }
        }
    }

    /// Reads the offers that come in frames with this function instead of [`Heard::new`]. Many nodes in
    /// one process can so share what one of them has decoded. Each node still judges every offer.
    #[must_use]
    pub fn with_offer_reader(mut self, read: fn(&[u8]) -> Heard) -> Self {
        self.shared.offers.set_offer_reader(read);
        self
    }

    /// Handles one input. Never fails: bad bytes from a stranger become a verdict and a count.
    pub fn handle_input(&mut self, now: Timestamp, input: Input) {
        self.shared.advance_to(now);
        let sender = match input {
            Input::Request { peer, .. } | Input::Response { peer, .. } => Some(peer),
            _ => None,
        };
        if let Side::Rider(rider) = &mut self.side
            && (sender.is_some() || matches!(input, Input::Gossip { .. }))
        {
            rider.on_link_proven(&mut self.shared);
        }
        match input {
            Input::Gossip { message, topic, heard } => self.on_gossip(message, &topic, &heard),
            Input::Request { exchange, peer, frame } => self.on_request(exchange, peer, &frame),
            Input::Response { ask, peer, frame } => {
                self.on_response(ask, peer, &frame);
                if let Side::Rider(rider) = &mut self.side {
                    rider.on_link_measured(
                        &mut self.shared.context,
                        &mut self.shared.peers,
                        &mut self.shared.offers,
                    );
                }
            }
            Input::SendFailed { ask, .. } => self.on_send_failed(ask),
            Input::PeerConnected { peer, origin } => self.on_peer_connected(peer, origin),
            Input::PeerGone { peer } => {
                self.shared.peers.on_disconnected(&peer);
                self.shared.offers.forget_listener(&peer, &mut self.shared.context);
            }
            Input::PeerSubscribed { peer, topic } => self.on_peer_subscribed(peer, topic),
            Input::Addresses(addresses) => self.on_addresses(addresses),
            Input::Work { order, pow } => {
                if self.shared.signing.take_work(&order, pow, &self.shared.context) {
                    self.on_worked();
                }
            }
            Input::Timeout => {}
        }
        self.shared.rides_mut().take_corrections();
        match (&mut self.side, sender.is_some()) {
            (Side::Driver(driver), true) => {
                driver.check_route(&mut self.shared.market_mut());
                driver.resume_code(
                    &mut self.shared.context,
                    &mut self.shared.peers,
                    &self.shared.rides,
                    sender,
                );
            }
            (Side::Rider(rider), true) => rider.leave_if_other_vehicle(&mut self.shared, sender),
            _ => {}
        }
        if let Side::Rider(rider) = &self.side {
            Rider::warn_if_revoked(&mut self.shared.rides_mut());
            rider.prepare_work(&mut self.shared.context, &mut self.shared.signing);
        }
        if sender.is_some() && self.shared.signing.halted().is_none() {
            self.shared.rides_mut().send_prepared_notes(sender);
        }
        self.run_timers();
    }

    /// Carries out a command of the local user.
    ///
    /// The answer may be given to the user once the outputs that it caused are durable.
    ///
    /// # Errors
    /// Why it cannot be done; nothing has changed then. An unusual sum is refused unless it is [confirmed](Action::confirmed).
    pub fn execute(&mut self, now: Timestamp, action: impl Into<Action>) -> Result<Response, Refusal> {
        self.shared.advance_to(now);
        let action = action.into();
        self.question(&action).map_or_else(|| self.carry_out(action), Err)
    }

    fn carry_out(&mut self, action: Action) -> Result<Response, Refusal> {
        match action {
            Action::Confirmed(action) => self.carry_out(*action),
            Action::Shutdown => {
                self.shut_down();
                Ok(Response::Done)
            }
            Action::Note(command) => {
                self.shared.signing.is_running()?;
                let result = self.shared.rides_mut().on_note_command(command);
                self.run_timers();
                result.map(|()| Response::Done)
            }
            Action::Route(command) => {
                self.shared.signing.is_running()?;
                self.shared.rides_mut().on_route_command(command)?;
                if let Side::Driver(driver) = &mut self.side {
                    driver.follow_change(&mut self.shared.offers_mut());
                }
                self.run_timers();
                Ok(Response::Done)
            }
            Action::Coop(command) => self.on_coop_command(command).map(|()| Response::Done),
            Action::Background(is_background) => {
                let Side::Driver(driver) = &mut self.side else { return Err(Refusal::RiderCannotDrive) };
                driver.set_background(&mut self.shared, is_background);
                Ok(Response::Done)
            }
            Action::Probe(order) => {
                self.shared.signing.is_running()?;
                let Side::Rider(rider) = &mut self.side else { return Ok(Response::Done) };
                rider.connect_to_best(&mut self.shared, &order);
                Ok(Response::Done)
            }
            Action::HideStart(hides) => {
                let Side::Driver(driver) = &mut self.side else { return Err(Refusal::RiderCannotDrive) };
                driver.set_hides_start(&mut self.shared.market_mut(), hides);
                Ok(Response::Done)
            }
            Action::Prefer(preferences) => {
                self.set_preferences(preferences);
                Ok(Response::Done)
            }
            Action::SignComplaint { ride, content } => {
                self.complaint_signature(ride, &content).map(Response::Signature).ok_or(Refusal::KeyErased)
            }
            Action::CancelWithin(ride, fee_max) => {
                self.shared.view().check_cancel_fee(ride, fee_max)?;
                self.on_side_action(Action::Cancel(ride))
            }
            Action::ForCar(car, action) => self.on_car_action(Some(car), *action),
            action => self.on_car_action(None, action),
        }
    }

    /// Carries out an action about an offer, a position or a step of a ride.
    fn on_side_action(&mut self, action: Action) -> Result<Response, Refusal> {
        self.shared.signing.is_running()?;
        let shared = &mut self.shared;
        let answer = match (&mut self.side, action) {
            (side, Action::Move(point)) => {
                shared.market_mut().located(point);
                let place = *point.expose();
                match side {
                    Side::Driver(driver) => driver.on_fix(&mut shared.market_mut(), place),
                    Side::Rider(rider) => {
                        rider.here = Some(point);
                        rider.listen(&mut shared.offers_mut());
                        rider.prepare_work(&mut shared.context, &mut shared.signing);
                    }
                    Side::Relay => {
                        shared.offers.listen_around(
                            Cell::at(place, Resolution::TOPIC),
                            &mut shared.context,
                            &mut shared.peers,
                        );
                    }
                }
                Ok(Response::Done)
            }
            (_, Action::Rate(ride, stars, text)) => shared.rides_mut().rate(ride, stars, text),
            (side, Action::Dispute(ride, text)) => {
                shared.rides_mut().dispute_ride(ride, text).inspect(|_| {
                    if let (Side::Rider(rider), Ok(slot)) = (side, shared.rides.slot_of_ride(ride)) {
                        rider.replace_if_failing(shared, slot);
                    }
                })
            }
            (Side::Driver(driver), action) => driver.execute(shared, action),
            (Side::Rider(rider), action) => rider.execute(shared, action),
            (Side::Relay, _) => Err(Refusal::Relay),
        };
        self.run_timers();
        answer
    }

    /// The next output; none when the caller has taken them all.
    pub fn poll_output(&mut self) -> Option<Output> {
        self.shared.context.poll_output()
    }

    /// What this node has refused since the last call, and why: a frame, an offer, or a statement by its kind.
    pub fn take_refusals(&mut self) -> Vec<(&'static str, Fault)> {
        self.shared.context.take_refusals()
    }

    /// When to give [`Input::Timeout`], and why.
    #[must_use]
    pub const fn poll_timeout(&self) -> Option<(Timestamp, Timer)> {
        self.shared.context.timers().next()
    }

    /// The seed of a driver's transport identity, which is its shift key.
    #[must_use]
    pub fn transport_seed(&self) -> Option<SecretSeed> {
        match &self.side {
            Side::Driver(driver) => Some(SecretSeed(driver.signing_key())),
            _ => None,
        }
    }

    /// The last message of a node whose store has failed (P11.1): the withdrawal of `sent`, the
    /// offer that it published last. None if no key in use has signed `sent`, if `sent` was a
    /// withdrawal itself, or if no sequence number is known to be free.
    ///
    /// Call it after records could not be made durable and before this value is dropped. Call
    /// nothing else in between.
    ///
    /// A withdrawal binds nothing, but it is signed, so it must contradict nothing. Memory is ahead
    /// of the store: the node that restarts from the store may never have ended a slot or drafted
    /// an ACCEPT that this value knows. An offer that named them would be evidence against this key
    /// (E9). So the withdrawal repeats slot, head and cell of the offer that *was sent*. Only its
    /// sequence number is new. It comes from the block whose reservation that offer proves to be
    /// durable (W10). The restarted node begins above that block, so no number is used twice (E6).
    pub fn final_withdrawal(&mut self, now: Timestamp, sent: &[u8]) -> Option<Output> {
        self.shared.context.set_now(now);
        let sent =
            AnyStatement::decode(sent.to_vec()).ok().filter(|_| self.shared.signing.halted().is_none())?;
        match &mut self.side {
            Side::Driver(driver) => {
                driver.final_withdrawal(&self.shared.context, &self.shared.signing, &sent)
            }
            Side::Rider(rider) => rider.final_withdrawal(&self.shared.context, &self.shared.signing, &sent),
            Side::Relay => None,
        }
    }

    // ---- timers ----

    pub(crate) fn run_timers(&mut self) {
        while let Some(timer) = self.shared.context.pop_due_timer() {
            self.on_timer(timer);
        }
    }

    fn on_timer(&mut self, key: TimerKey) {
        let (shared, timer) = (&mut self.shared, key.timer);
        match timer {
            Timer::Outbox => shared.rides_mut().send_due(),
            Timer::Status(slot) => match &mut self.side {
                Side::Rider(rider) if shared.view().is_alone(&slot) => rider.leave_silent(shared, slot),
                Side::Driver(driver) if shared.view().is_alone(&slot) => {
                    driver.leave_silent(&mut shared.market_mut(), slot)
                }
                Side::Rider(rider) => {
                    shared.rides_mut().on_status_due(slot);
                    shared.rides_mut().note_lateness(slot);
                    rider.replace_if_failing(shared, slot);
                }
                _ => shared.rides_mut().on_status_due(slot),
            },
            Timer::Share => shared.rides_mut().share_position(),
            Timer::CatchUp if key.owner == Owner::Node => {
                shared.offers.catch_up(&mut shared.context, &shared.signing, &mut shared.peers)
            }
            Timer::Evidence => shared.offers.gossip_evidence(&mut shared.context),
            Timer::Flush => shared.context.flush(),
            Timer::Expiry => {
                if shared.offers.expire(&mut shared.context) {
                    self.listen();
                }
            }
            _ => match &mut self.side {
                Side::Driver(driver) => driver.on_timer(shared, timer),
                Side::Rider(rider) => rider.on_timer(shared, key),
                Side::Relay => {}
            },
        }
    }

    fn listen(&mut self) {
        match &mut self.side {
            Side::Driver(driver) => {
                driver.listen(&mut self.shared.context, &mut self.shared.peers, &mut self.shared.offers)
            }
            Side::Rider(rider) => rider.listen(&mut self.shared.offers_mut()),
            Side::Relay => {}
        }
    }

    // ---- peers ----

    fn on_peer_connected(&mut self, peer: PeerKey, origin: Origin) {
        let shared = &mut self.shared;
        if let Side::Rider(rider) = &mut self.side
            && shared.peers.presence().is_cut_off()
        {
            rider.on_reconnected(shared);
        }
        shared.peers.on_connected(peer, origin, &shared.context);
        shared.rides.wake_rows(&peer, &shared.context);
        shared.offers_mut().resume_at_relay(peer);
        shared.rides.arm_outbox(&mut shared.context);
        // P8.8: on every connect, to every counterparty with something open. P26.3: while notes pass, it also learns
        // the transport identity of a rider's new run, or of a driver's new key.
        let is_due = |agreement: &&Agreement| {
            agreement.peer() == peer
                && (agreement.ended.is_none() || shared.view().has_new_identity(agreement))
        };
        for slot in shared.rides.agreements().filter(is_due).map(Agreement::slot).collect::<Vec<_>>() {
            shared.rides_mut().send_status(slot);
        }
        // This node may have been alone for a while: now it may find those that it lacks.
        let lacking = |agreement: &&Agreement| {
            agreement.ended.is_none() && !shared.peers.is_connected(&agreement.peer())
        };
        let lacking: Vec<_> = shared.rides.agreements().filter(lacking).map(Agreement::slot).collect();
        for slot in lacking {
            shared.context.set_timer_by(Timer::Status(slot), shared.context.now());
        }
        shared.rides_mut().share_position();
    }

    /// Sets what the host has measured of the network. Timers that wait for other nodes grow with its round trip (P12.2).
    pub const fn set_path(&mut self, path: NetworkPath) {
        self.shared.peers.set_path(path);
    }

    /// A relay has said where a connected peer comes from (P15.14).
    pub fn peer_comes_from(&mut self, peer: PeerKey, origin: Origin) {
        self.shared.peers.set_origin(&peer, origin);
    }

    /// Whether this peer is the other side of an agreement that has not ended.
    #[must_use]
    pub fn is_bound_to(&self, peer: &PeerKey) -> bool {
        self.shared.rides.agreements().any(|agreement| agreement.ended.is_none() && agreement.peer() == *peer)
    }

    fn on_addresses(&mut self, addresses: Vec<Address>) {
        if self.shared.peers.set_addresses(addresses)
            && let Side::Driver(driver) = &self.side
        {
            driver.addresses_changed(&mut self.shared.context, &self.shared.signing);
        }
    }

    /// A proof of work is done, for which an offer or a REQUEST may wait. A published offer may
    /// wait, too, because it needs new work every hour.
    fn on_worked(&mut self) {
        let now = self.shared.context.now();
        match &mut self.side {
            Side::Driver(driver) if driver.online => self.shared.context.set_timer_by(Timer::Publish, now),
            Side::Rider(rider) => {
                for ride in rider.searching_rides().filter(|ride| rider.is_open(*ride)) {
                    self.shared.context.set_timer_by(Timer::Publish.of(ride), now);
                }
                rider.wake_searches(&mut self.shared.context);
            }
            _ => {}
        }
    }

    /// Withdraws what is offered and takes no new business; what is bound stays bound.
    fn shut_down(&mut self) {
        let shared = &mut self.shared;
        match &mut self.side {
            Side::Driver(driver) => driver.withdraw(&mut shared.offers_mut()),
            Side::Rider(rider) => {
                for ride in rider.searching_rides().collect::<Vec<_>>() {
                    rider.stop_search(shared, ride, RideState::Cancelled, Some(Reason::NodeStopped));
                }
            }
            Side::Relay => {}
        }
        shared.context.flush();
        shared.signing.halt(Halt::Shutdown);
        shared.rides_mut().post_before_end();
        shared.context.clear_timer(Timer::Publish);
        shared.context.clear_timer(Timer::Invite);
    }
}
