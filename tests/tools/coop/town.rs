//! The co-op, its relay, and the nodes that have opened its link.

use std::collections::BTreeSet;
use std::sync::Arc;

use hailmesh_coop::{Grant, Issuer, Pass, Profile, ProfileError, Sealed, Vehicle};
use hailmesh_market::coop::CoopCommand;
use hailmesh_market::{Action, Config, RideView, Role};
use hailmesh_sim::cluster::people::{NEAR, THERE, place, profile, ride_request, was_firm};
use hailmesh_sim::cluster::{Cluster, Name};
use hailmesh_types::{Duration, NetworkName, PublicKey, Text};
use hailmesh_wire::{
    AcceptMode, Frame, FrameContent, MemberCard, Request, RideState, Signed, SigningKey, SimulatedSignatures,
};

/// The numbers of the co-op's keys.
pub(crate) const ROOT_KEY: u8 = 1;
pub(crate) const ISSUER_KEY: u8 = 2;

pub(crate) fn key(number: u8) -> SigningKey {
    SigningKey::from_bytes(&[number; 32])
}

pub(crate) fn public(number: u8) -> PublicKey {
    key(number).verifying_key().into()
}

/// The co-op's profile of this number, with this issuer.
pub(crate) fn coop_profile(number: u64, issuer: u8) -> Profile {
    Profile { number, issuers: vec![public(issuer)], ..hailmesh_sim_tools::day::profile() }
}

pub(crate) struct Town {
    pub(crate) cluster: Cluster,
    /// The profile that nodes have; none in a town without a co-op.
    profile: Option<Profile>,
    pub(crate) relay: Name,
}

impl Town {
    /// A town in which every message takes 20 ms.
    pub(crate) fn new(seed: u64, profile: Option<Profile>) -> Self {
        println!("seed {seed}");
        let cluster = Cluster::new(Arc::new(SimulatedSignatures::new([7; 32])), seed);
        let mut town = Self { cluster, profile, relay: 0 };
        town.relay = town.join(None);
        town
    }

    pub(crate) fn of_coop(seed: u64) -> Self {
        Self::new(seed, Some(coop_profile(1, ISSUER_KEY)))
    }

    /// Starts a node that has opened the link.
    pub(crate) fn join(&mut self, role: Option<Role>) -> Name {
        let name = self.cluster.add(role, Config::default());
        if let Some(profile) = &self.profile {
            self.cluster.tell_coop(name, CoopCommand::Rules(profile.rules())).unwrap();
        }
        self.cluster.start(name);
        name
    }

    /// A node is served a profile, and takes it if it passes the checks of P28.3.
    pub(crate) fn serve(&mut self, name: Name, sealed: &Sealed<Profile>) -> Result<(), ProfileError> {
        let profile = sealed.accept(&public(ROOT_KEY), self.profile.as_ref())?;
        self.cluster.tell_coop(name, CoopCommand::Rules(profile.rules())).unwrap();
        Ok(())
    }

    pub(crate) fn issuer(&self, number: u8) -> Issuer {
        Issuer::new(key(number), &NetworkName::default())
            .with_signatures(Arc::clone(&self.cluster.signatures))
    }

    /// A pass for the ordinary car.
    pub(crate) fn pass(&self, issuer: u8, serial: usize, identity: PublicKey) -> Pass {
        let (now, car) = (self.cluster.clock(), profile(AcceptMode::Auto));
        let (plate, model, colour) = (car.vehicle.plate, car.vehicle.model, car.vehicle.colour);
        let [plate, model, colour] = [plate.as_str(), model.as_str(), colour.as_str()].map(str::to_owned);
        let grant = Grant {
            serial: serial.try_into().unwrap(),
            identity,
            card: MemberCard { name: Text::new("Driver One").unwrap(), photo: None },
            vehicle: Vehicle { class: car.class, plate, model, colour },
            salt: [9; 32],
            papers_end: now + Duration::from_hours(30 * 24),
        };
        self.issuer(issuer).pass(now, &grant).unwrap()
    }

    /// A driver fetches a pass, whose serial is the number of its host.
    pub(crate) fn enrol(&mut self, driver: Name, issuer: u8) {
        let identity = self.cluster.identity(driver);
        let member = self.pass(issuer, driver, identity).open(&identity, &*self.cluster.signatures).unwrap();
        self.cluster.tell_coop(driver, CoopCommand::Member(Some(member))).unwrap();
    }

    /// A driver that is online, with a pass of this issuer where there is a co-op.
    pub(crate) fn driver(&mut self, at: &str, issuer: u8) -> Name {
        let driver = self.join(Some(Role::Driver));
        if self.profile.is_some() {
            self.enrol(driver, issuer);
        }
        self.cluster.go_online(driver, at, profile(AcceptMode::Auto));
        driver
    }

    /// A rider that has just opened the app at `NEAR`.
    pub(crate) fn rider(&mut self) -> Name {
        let rider = self.join(Some(Role::Rider));
        self.cluster.execute(rider, Action::Move(place(NEAR))).unwrap();
        rider
    }

    pub(crate) fn revoke(&mut self, driver: Name) {
        let serials = BTreeSet::from([driver.try_into().unwrap()]);
        let revocation = self.issuer(ISSUER_KEY).revocation(self.cluster.clock(), 1, &serials).unwrap();
        self.cluster.tell_coop(self.relay, CoopCommand::Revocation(revocation)).unwrap();
    }

    /// How many cars a rider would ask.
    pub(crate) fn cars(&mut self, rider: Name) -> usize {
        let now = self.cluster.time(rider);
        self.cluster.hosts[rider]
            .market
            .as_mut()
            .unwrap()
            .quote_order(now, &ride_request(NEAR, THERE))
            .0
            .len()
    }

    /// A rider asks for a ride, and all act until it is over. Returns it, and the driver that has completed it.
    pub(crate) fn ride(&mut self, rider: Name) -> (RideView, Option<Name>) {
        self.cluster.act(rider);
        let drivers = self.cluster.names(Role::Driver);
        for _ in 0..120 {
            self.cluster.run(1_000);
            let ride = self.cluster.rides(rider).remove(0);
            let is_its = |driver: &Name| {
                self.cluster
                    .rides(*driver)
                    .first()
                    .is_some_and(|its| its.agreement == ride.agreement && was_firm(its))
            };
            let driver = drivers.iter().copied().find(is_its);
            if ride.state.is_over() {
                assert_eq!(self.cluster.checker.violations, []);
                let driver = driver.filter(|_| ride.state == RideState::Completed);
                return (ride, driver);
            }
            if let Some(driver) = driver {
                self.cluster.act(driver);
                self.cluster.act(rider);
            }
        }
        panic!("the ride does not end: {:?}", self.cluster.rides(rider));
    }

    /// How many REQUESTs a rider has sent to a driver.
    pub(crate) fn requests(&self, rider: Name, driver: Name) -> usize {
        let is_request = |frame: &[u8]| match Frame::decode(frame).map(|frame| frame.content) {
            Ok(FrameContent::Statement(bytes)) => Signed::<Request>::decode(bytes).is_ok(),
            _ => false,
        };
        let peer = self.cluster.hosts[driver].peer;
        self.cluster
            .sent
            .iter()
            .filter(|(from, to, frame)| (*from, *to) == (rider, peer) && is_request(frame))
            .count()
    }
}
