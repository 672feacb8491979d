//! Shorthand for the tests of a co-op (P27): its rules, its members, and what their nodes show.

use std::sync::Arc;

use hailmesh_market::coop::{CoopCommand, FareBand, Membership, Rules, Vouched};
use hailmesh_market::{Action, Config, DriverProfile, RideId, Role};
use hailmesh_types::{Class, NetworkName, Private, PublicKey, Tariff, Text};
use hailmesh_wire::{
    Body, Credential, CredentialMode, DriverOffer, Extensions, MemberCard, NetworkId, Revocation, RideState,
    Roles, Signed, VehicleCard, Verified,
};

use crate::common::{key, public, secs};
use crate::scenarios::{NEAR, THERE};
use crate::world::*;

/// The number of the issuer's key.
pub(crate) const ISSUER: u32 = 900;
pub(crate) const DAY_S: u32 = 86_400;
const SALT: [u8; 32] = [5; 32];

/// The default tariff at so many percent, with fees that fit every such tariff.
pub(crate) fn tariff(percent: u32) -> Tariff {
    let [base, per_km, per_min, minimum] = [250, 120, 30, 500].map(|price| price * percent / 100);
    Tariff { base, per_km, per_min, minimum, ..Tariff::usual_fees(base, per_min, minimum) }
}

/// One issuer, and a band of 80 to 120 %.
pub(crate) fn rules(issuer: u32) -> Rules {
    let band = FareBand { class: Class::STANDARD, least: tariff(80), most: tariff(120) };
    Rules { issuers: vec![public(&key(issuer))], bands: vec![band] }
}

pub(crate) fn card() -> MemberCard {
    MemberCard { name: Text::new("Driver One").unwrap(), photo: Some(b"a photograph".repeat(600)) }
}

/// The ordinary car with another plate.
pub(crate) fn with_plate(plate: &str) -> DriverProfile {
    DriverProfile {
        vehicle: VehicleCard { plate: Text::new(plate).unwrap(), ..profile().vehicle },
        ..profile()
    }
}

pub(crate) fn signed<T: Body>(signer: u32, body: T) -> Verified<T> {
    Verified::sign(&key(signer), NetworkId::of(&NetworkName::default()), body)
}

pub(crate) trait Cooperative {
    /// Starts a node under the co-op's rules.
    fn join_coop(&mut self, role: Option<Role>) -> Name;
    /// A member that is online in the ordinary car.
    fn member(&mut self, at: &str) -> Name;
    /// A rider at `NEAR` that has heard of the cars around it.
    fn coop_rider(&mut self) -> Name;
    /// A credential for seven days and this car, whose serial is the number of the host.
    fn credential(&self, driver: Name, car: &DriverProfile) -> Credential;
    fn present(&mut self, driver: Name, issuer: u32, credential: Credential) -> Verified<Credential>;
    /// Gives a driver a fresh credential for the ordinary car.
    fn enrol(&mut self, driver: Name) -> Verified<Credential>;
    fn revocation(&self, seq: u64, drivers: &[Name]) -> Arc<[u8]>;
    /// The offer that a driver has published last.
    fn offer(&self, driver: Name) -> Signed<DriverOffer>;
    /// The keys of the cars that a rider would ask, in that order.
    fn would_ask(&mut self, rider: Name) -> Vec<PublicKey>;
    /// Asks for a ride, and waits until the car is on its way.
    fn book(&mut self, rider: Name) -> RideId;
    fn await_car(&mut self, rider: Name, ride: RideId);
    fn vouched(&self, rider: Name, ride: RideId) -> Vouched;
}

impl Cooperative for World {
    fn join_coop(&mut self, role: Option<Role>) -> Name {
        let name = self.add(role, Config::default());
        self.tell_coop(name, CoopCommand::Rules(rules(ISSUER))).unwrap();
        self.start(name);
        name
    }

    fn member(&mut self, at: &str) -> Name {
        let driver = self.join_coop(Some(Role::Driver));
        self.enrol(driver);
        self.go_online_at(driver, at, profile());
        driver
    }

    fn coop_rider(&mut self) -> Name {
        let rider = self.join_coop(Some(Role::Rider));
        self.execute(rider, Action::Move(place(NEAR))).unwrap();
        self.run(1_000);
        rider
    }

    fn credential(&self, driver: Name, car: &DriverProfile) -> Credential {
        let vehicle =
            VehicleCard { photo: Some(card().hash()), credential_salt: Some(SALT), ..car.vehicle.clone() };
        Credential {
            serial: driver as u64,
            issued: self.clock(),
            mode: CredentialMode::Accountable,
            subject: self.identity(driver),
            roles: Roles::DRIVER,
            from: self.clock(),
            until: self.clock() + secs(7 * DAY_S),
            classes: vec![car.class],
            vehicle_commit: vehicle.credential_commit(),
            ext: Extensions::NONE,
        }
    }

    fn present(&mut self, driver: Name, issuer: u32, credential: Credential) -> Verified<Credential> {
        let credential = signed(issuer, credential);
        let member = Membership { credential: credential.clone(), salt: Private(SALT), card: card() };
        self.tell_coop(driver, CoopCommand::Member(Some(member))).unwrap();
        credential
    }

    fn enrol(&mut self, driver: Name) -> Verified<Credential> {
        self.present(driver, ISSUER, self.credential(driver, &profile()))
    }

    fn revocation(&self, seq: u64, drivers: &[Name]) -> Arc<[u8]> {
        let (issued, serials) = (self.clock(), drivers.iter().map(|driver| *driver as u64).collect());
        let body =
            Revocation { seq, issued, until: issued + secs(30 * DAY_S), serials, ext: Extensions::NONE };
        Arc::clone(signed(ISSUER, body).bytes())
    }

    fn offer(&self, driver: Name) -> Signed<DriverOffer> {
        Signed::decode(self.hosts[driver].offer.clone().expect("an offer")).unwrap()
    }

    fn would_ask(&mut self, rider: Name) -> Vec<PublicKey> {
        let now = self.time(rider);
        let (quotes, _) =
            self.hosts[rider].market.as_mut().unwrap().quote_order(now, &ride_request(NEAR, THERE));
        quotes.iter().map(|quote| quote.driver).collect()
    }

    fn book(&mut self, rider: Name) -> RideId {
        let ride = self.request(rider, NEAR, THERE);
        self.await_car(rider, ride);
        ride
    }

    fn await_car(&mut self, rider: Name, ride: RideId) {
        let comes = self.run_until(30_000, |world| world.state(rider, ride) == Some(RideState::EnRoute));
        assert!(comes, "{}", self.transcript());
    }

    fn vouched(&self, rider: Name, ride: RideId) -> Vouched {
        self.hosts[rider].market.as_ref().unwrap().vouched(ride).expect("a credential")
    }
}
