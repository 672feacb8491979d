//! The co-op's machine: the desk, its store and its node. They run and stop together.

use std::collections::BTreeMap;
use std::sync::Arc;

use ed25519_dalek::SigningKey;
use hailmesh_coop::booking::{BookedCar, BookingId, Desk, Member, RideReport, Write};
use hailmesh_coop::{Fares, Grant, Issuer, Profile, Vehicle};
use hailmesh_market::coop::CoopCommand;
use hailmesh_market::journal::SecretSeed;
use hailmesh_market::{Config, DriverProfile, RideId, Role};
use hailmesh_types::{Class, Currency, NetworkName, Tariff, Text, Timestamp};
use hailmesh_wire::MemberCard;

use crate::cluster::{Cluster, Name};

const ISSUER_SEED: [u8; 32] = [2; 32];

/// The profile of the simulated co-op: the default tariff, in a band of 80 to 120 %.
#[must_use]
pub fn profile() -> Profile {
    let Tariff { base, per_km, per_min, minimum, .. } = Tariff::default();
    let (class, low_percent, high_percent) = (Class::STANDARD, 80, 120);
    Profile {
        number: 1,
        name: "Town Taxis".to_owned(),
        url: "https://ride.example.org".to_owned(),
        network: NetworkName::default(),
        relays: Vec::new(),
        issuers: vec![SigningKey::from_bytes(&ISSUER_SEED).verifying_key().into()],
        currency: Currency::USD,
        cash_step: None,
        fares: vec![Fares { class, base, per_km, per_min, minimum, low_percent, high_percent }],
        map: None,
        emergency_number: None,
        complaint_number: None,
        street_hails: true,
    }
}

/// Starts a node under the co-op's rules.
pub(super) fn join(cluster: &mut Cluster, role: Option<Role>) -> Name {
    let host = cluster.add(role, Config::default());
    cluster
        .tell_coop(host, CoopCommand::Rules(profile().rules()))
        .expect("a host that is down takes any rules");
    cluster.start(host);
    host
}

/// Makes a driver a member.
pub(super) fn enrol(cluster: &mut Cluster, host: Name, offer: &DriverProfile) -> Member {
    let (identity, class, card) = (cluster.identity(host), offer.class, &offer.vehicle);
    let car = BookedCar {
        plate: card.plate.to_string(),
        model: card.model.to_string(),
        colour: card.colour.to_string(),
    };
    let BookedCar { plate, model, colour } = car.clone();
    let grant = Grant {
        serial: host.try_into().expect("fewer hosts than serials"),
        identity,
        card: MemberCard { name: Text::new("Member").expect("short"), photo: None },
        vehicle: Vehicle { class, plate, model, colour },
        salt: [9; 32],
        papers_end: Timestamp::MAX,
    };
    let issuer = Issuer::new(SigningKey::from_bytes(&ISSUER_SEED), &NetworkName::default());
    let pass = issuer.with_signatures(Arc::clone(&cluster.signatures)).pass(cluster.clock(), &grant);
    let membership = pass.ok().and_then(|pass| pass.open(&identity, &*cluster.signatures).ok());
    cluster.tell_coop(host, CoopCommand::Member(membership)).expect("a credential of this driver");
    Member { identity, class, car }
}

pub(super) struct Office {
    pub(super) host: Name,
    /// The run of the host whose memory holds `desk`.
    run: u64,
    desk: Desk,
    store: BTreeMap<BookingId, String>,
    /// The last ride of each booking.
    rides: BTreeMap<BookingId, RideId>,
    pub(super) writes: u64,
}

impl Office {
    pub(super) fn open(cluster: &mut Cluster) -> Self {
        let host = join(cluster, Some(Role::Rider));
        cluster.checker.desks.insert(host);
        Self {
            host,
            run: 0,
            desk: Desk::default(),
            store: BTreeMap::new(),
            rides: BTreeMap::new(),
            writes: 0,
        }
    }

    /// Uses the desk and stores what has changed. None while it is off.
    pub(super) fn with_desk<T>(
        &mut self,
        cluster: &mut Cluster,
        call: impl FnOnce(&mut Desk, &Cluster) -> T,
    ) -> Option<T> {
        let host = Some(&cluster.hosts[self.host]).filter(|host| host.is_up())?;
        if std::mem::replace(&mut self.run, host.run) != host.run {
            self.desk =
                Desk::restore(self.store.values().map(|row| serde_json::from_str(row).expect("as written")));
        }
        let result = call(&mut self.desk, cluster);
        for write in self.desk.take_writes() {
            self.writes += 1;
            match write {
                Write::Put(booking) => {
                    let id = booking.status.id;
                    self.store.insert(id, serde_json::to_string(&booking).expect("plain data"));
                    let before = booking.ride().and_then(|ride| self.rides.insert(id, ride));
                    let left = before.filter(|_| before != booking.ride() || booking.status.state.is_over());
                    let view = left.and_then(|ride| cluster.ride(self.host, ride));
                    if view.is_some_and(|view| !view.state.is_over()) {
                        cluster.checker.violation("P31.6", "a booking has moved on while its ride goes on");
                    }
                }
                Write::Erase(id) => _ = self.store.remove(&id),
            }
        }
        Some(result)
    }

    pub(super) fn advance(&mut self, cluster: &mut Cluster) {
        let (host, now) = (self.host, cluster.time(self.host));
        let actions = self.with_desk(cluster, |desk, cluster| {
            desk.advance(now, &SecretSeed(ISSUER_SEED), |ride| {
                let details = cluster.hosts[host].market.as_ref()?.details(ride, now);
                let is_out_of_reach = details.is_some_and(|it| it.is_out_of_reach);
                Some(RideReport { view: cluster.ride(host, ride)?, is_out_of_reach })
            })
        });
        for action in actions.into_iter().flatten() {
            cluster.execute(host, action).ok();
        }
    }
}
