//! Shorthand for the market's tests over the [cluster](hailmesh_sim::cluster), in which all
//! marketplaces run.

use std::sync::Arc;

use ed25519_dalek::SigningKey;
use hailmesh_market::{
    Action, Config, DriverProfile, Input, Record, Response, RideId, RideOrder, RideView, Role, Update,
    WorkOrder,
};
use hailmesh_types::{PeerKey, PublicKey};
use hailmesh_wire::{
    AcceptMode, AnyStatement, Body, Ed25519, Frame, FrameContent, Kind, RideState, Signed, pow_search,
};

use hailmesh_sim::checker::Violation;
pub(crate) use hailmesh_sim::cluster::people::{place, ride_request, usd};
pub(crate) use hailmesh_sim::cluster::{Cluster as World, Name, StoreFault};

/// Who signed a statement.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Whose {
    Own,
    Theirs,
}

/// An ordinary car whose node auto-accepts.
pub(crate) fn profile() -> DriverProfile {
    hailmesh_sim::cluster::people::profile(AcceptMode::Auto)
}

/// Cancelling costs after two minutes, which is before a car that stands counts as stalled.
pub(crate) fn with_early_fee(car: &mut DriverProfile) {
    car.tariff.cancel_free = hailmesh_types::Duration::from_mins(2);
}

pub(crate) trait Shorthand {
    /// A world with real signatures, in which a message takes 5 to 20 ms.
    fn of(seed: u64) -> Self;
    /// Adds a host and starts it.
    fn join(&mut self, role: Option<Role>, config: Config) -> Name;
    fn driver(&mut self, at: &str) -> Name;
    fn driver_with(
        &mut self,
        at: &str,
        configure: impl Fn(&mut Config),
        change: impl Fn(&mut DriverProfile),
    ) -> Name;
    fn rider(&mut self) -> Name;
    fn go_online_at(&mut self, driver: Name, at: &str, profile: DriverProfile);

    /// The rider asks for a ride from place to place.
    fn request(&mut self, rider: Name, from: &str, to: &str) -> RideId {
        self.ask(rider, ride_request(from, to))
    }
    fn ask(&mut self, rider: Name, request: RideOrder) -> RideId;

    fn view(&self, name: Name, ride: RideId) -> RideView;
    fn state(&self, name: Name, ride: RideId) -> Option<RideState>;
    /// The newest ride of a host.
    fn last_ride(&self, name: Name) -> Option<RideView>;
    fn last_state(&self, name: Name) -> Option<RideState> {
        self.last_ride(name).map(|ride| ride.state)
    }
    /// How many notices of a host hold this text.
    fn warned(&self, name: Name, text: &str) -> usize;
    fn is_up(&self, name: Name) -> bool;
    fn peer(&self, name: Name) -> PeerKey;

    /// Finds the proofs of work that a host has ordered. Returns how many.
    fn work(&mut self, name: Name) -> usize;

    /// The statements of a kind in the journal of a host.
    fn statements<T: Body>(&self, name: Name, whose: Whose) -> Vec<Signed<T>>;
    /// The secret behind a key of a host.
    fn secret(&self, name: Name, key: &PublicKey) -> SigningKey;
    /// Sends a statement to a host. Returns its immediate answer.
    fn say<T: Body>(&mut self, from: PeerKey, to: Name, statement: &Signed<T>) -> Option<Frame> {
        self.say_frame(from, to, Frame::statement(statement.bytes()).encode())
    }
    fn say_frame(&mut self, from: PeerKey, to: Name, frame: Vec<u8>) -> Option<Frame>;

    /// How many statements of a kind a host has sent.
    fn times_sent(&self, name: Name, kind: Kind) -> usize;
    /// All statements that were sent, for failures and for tests that search the text.
    fn transcript(&self) -> String;
}

impl Shorthand for World {
    fn of(seed: u64) -> Self {
        println!("seed {seed}");
        let mut world = Self::new(Arc::new(Ed25519), seed);
        world.network.latency_ms = (5, 20);
        world
    }

    fn join(&mut self, role: Option<Role>, config: Config) -> Name {
        let name = self.add(role, config);
        self.start(name);
        name
    }

    fn driver(&mut self, at: &str) -> Name {
        self.driver_with(at, |_| {}, |_| {})
    }

    fn driver_with(
        &mut self,
        at: &str,
        configure: impl Fn(&mut Config),
        change: impl Fn(&mut DriverProfile),
    ) -> Name {
        let (mut config, mut profile) = (Config::default(), profile());
        configure(&mut config);
        change(&mut profile);
        let name = self.join(Some(Role::Driver), config);
        self.go_online_at(name, at, profile);
        name
    }

    fn rider(&mut self) -> Name {
        self.join(Some(Role::Rider), Config::default())
    }

    fn go_online_at(&mut self, driver: Name, at: &str, profile: DriverProfile) {
        self.execute(driver, Action::Move(place(at))).unwrap();
        self.execute(driver, Action::GoOnline(profile)).unwrap();
    }

    fn ask(&mut self, rider: Name, request: RideOrder) -> RideId {
        match self.execute(rider, request).unwrap() {
            Response::Ride(ride) => ride,
            _ => panic!("a request gives a ride"),
        }
    }

    fn view(&self, name: Name, ride: RideId) -> RideView {
        self.hosts[name].market.as_ref().unwrap().ride(ride, self.time(name)).unwrap()
    }

    fn state(&self, name: Name, ride: RideId) -> Option<RideState> {
        // Here, because every test looks at a ride (P11.1).
        let is_early = |violation: &Violation| violation.property == "P11.1";
        assert_eq!(self.checker.violations.iter().find(|one| is_early(one)), None);
        Some(self.hosts[name].market.as_ref()?.ride(ride, self.time(name))?.state)
    }

    fn last_ride(&self, name: Name) -> Option<RideView> {
        self.rides(name).into_iter().next()
    }

    fn warned(&self, name: Name, text: &str) -> usize {
        let says = |event: &&Update| matches!(event, Update::Notice(told) if told.to_string().contains(text));
        self.hosts[name].events.iter().filter(says).count()
    }

    fn is_up(&self, name: Name) -> bool {
        self.hosts[name].is_up()
    }

    fn peer(&self, name: Name) -> PeerKey {
        self.hosts[name].peer
    }

    fn work(&mut self, name: Name) -> usize {
        let orders = std::mem::take(&mut self.hosts[name].work);
        for order in &orders {
            let WorkOrder { network, signer, cell, issued, bits, first } = order;
            let pow = pow_search(*network, signer, *cell, *issued, *bits, *first, u64::MAX);
            let pow = pow.expect("somewhere among all candidates");
            self.input(name, Input::Work { order: order.clone(), pow });
        }
        orders.len()
    }

    fn statements<T: Body>(&self, name: Name, whose: Whose) -> Vec<Signed<T>> {
        let of_kind = |record: &Record| match record {
            Record::Statement { kind, own, bytes, .. }
                if *kind == T::KIND && *own == (whose == Whose::Own) =>
            {
                Some(Signed::decode(Arc::clone(bytes)).unwrap())
            }
            _ => None,
        };
        self.hosts[name].journal.records.iter().filter_map(of_kind).collect()
    }

    fn secret(&self, name: Name, key: &PublicKey) -> SigningKey {
        let of_key = |record: &Record| match record {
            Record::Key(made) => {
                let signing = SigningKey::from_bytes(&made.secret.0);
                (PublicKey::from(signing.verifying_key()) == *key).then_some(signing)
            }
            _ => None,
        };
        self.hosts[name].journal.records.iter().find_map(of_key).expect("a key of this host")
    }

    fn say_frame(&mut self, from: PeerKey, to: Name, frame: Vec<u8>) -> Option<Frame> {
        self.ask_by_hand(from, to, frame).map(|frame| Frame::decode(&frame).unwrap())
    }

    fn times_sent(&self, name: Name, kind: Kind) -> usize {
        let is_it = |frame: &[u8]| statement(frame).is_some_and(|statement| statement.kind() == kind);
        self.sent.iter().filter(|(from, _, frame)| *from == name && is_it(frame)).count()
    }

    fn transcript(&self) -> String {
        let line = |(from, _, frame): &(Name, PeerKey, Vec<u8>)| {
            let what = match statement(frame) {
                Some(AnyStatement::Reject(reject)) => format!("REJECT {}", reject.body().reason),
                Some(statement) => statement.kind().to_string(),
                None => format!("{:?}", Frame::decode(frame).map(|frame| frame.content)),
            };
            format!("{from}: {what}\n")
        };
        let said: String = self.sent.iter().map(line).collect();
        let events: String = self.hosts.iter().map(|host| format!("{:?}\n", host.events)).collect();
        said + &events
    }
}

/// The statement that a frame carries.
pub(crate) fn statement(frame: &[u8]) -> Option<AnyStatement> {
    match Frame::decode(frame).ok()?.content {
        FrameContent::Statement(bytes) => AnyStatement::decode(bytes).ok(),
        _ => None,
    }
}
