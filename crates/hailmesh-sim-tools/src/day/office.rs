//! The co-op's machine: the desk, its store and its node. They run and stop together.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use ed25519_dalek::SigningKey;
use hailmesh_coop::booking::{
    Booking, BookingId, BookingState, BookingStatus, Conditions, Desk, Member, Write,
};
use hailmesh_coop::{Fares, Grant, Issuer, PriceList, Profile, Vehicle};
use hailmesh_market::coop::{ClassPrices, CoopCommand};
use hailmesh_market::journal::SecretSeed;
use hailmesh_market::matching::{DriverWant, Query};
use hailmesh_market::{Config, DriverProfile, RideId, Role};
use hailmesh_order::RideReport;
use hailmesh_sim::cluster::{Cluster, Name};
use hailmesh_types::{Class, Currency, Duration, NetworkName, PublicKey, Tariff, Text, Timestamp};
use hailmesh_wire::MemberCard;

const ISSUER_SEED: [u8; 32] = [2; 32];
const OFFER_LIFE_MAX: Duration = Duration::from_mins(3);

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
pub(super) fn join(cluster: &mut Cluster, role: Option<Role>, profile: &Profile) -> Name {
    let host = cluster.add(role, Config::default());
    cluster
        .tell_coop(host, CoopCommand::Rules(profile.rules()))
        .expect("a host that is down takes any rules");
    cluster.start(host);
    host
}

fn issuer(cluster: &Cluster) -> Issuer {
    Issuer::new(SigningKey::from_bytes(&ISSUER_SEED), &NetworkName::default())
        .with_signatures(Arc::clone(&cluster.signatures))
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
    pub(super) conditions: Conditions,
    backup: BTreeMap<BookingId, String>,
    /// The host of each serial that the co-op has given.
    serials: Vec<Name>,
    revoked_serials: BTreeSet<u32>,
    /// When each former member was revoked.
    pub(super) revoked_at: BTreeMap<Name, Timestamp>,
    /// Since when the desk has run without a stop.
    pub(super) up_since: Timestamp,
    /// Since when the present prices have held.
    pub(super) priced_since: Timestamp,
    /// The bookings whose car was called in another period than that of their pickup.
    pub(super) across_periods: BTreeSet<BookingId>,
}

impl Office {
    pub(super) fn open(cluster: &mut Cluster) -> Self {
        let host = join(cluster, Some(Role::Rider), &profile());
        cluster.checker.desks.insert(host);
        Self {
            host,
            run: 0,
            desk: Desk::default(),
            store: BTreeMap::new(),
            rides: BTreeMap::new(),
            writes: 0,
            conditions: Conditions {
                profile: profile(),
                prices: PriceList::from(&profile()),
                members: BTreeMap::new(),
                erased: BTreeSet::new(),
                clock: None,
            },
            backup: BTreeMap::new(),
            serials: Vec::new(),
            revoked_serials: BTreeSet::new(),
            revoked_at: BTreeMap::new(),
            up_since: cluster.clock(),
            priced_since: Timestamp::MIN,
            across_periods: BTreeSet::new(),
        }
    }

    /// Starts a node under the present rules and revocations.
    pub(super) fn join(&self, cluster: &mut Cluster, role: Role) -> Name {
        let host = join(cluster, Some(role), &self.conditions.profile);
        cluster.tell_coop(host, self.conditions.prices.command()).ok();
        self.tell_revocations(cluster);
        host
    }

    /// Makes a driver a member with the vehicle of its offer. An earlier credential is revoked.
    pub(super) fn enrol(&mut self, cluster: &mut Cluster, host: Name, offer: &DriverProfile) {
        let (identity, class, card) = (cluster.identity(host), offer.class, &offer.vehicle);
        let (plate, model, colour) =
            (card.plate.to_string(), card.model.to_string(), card.colour.to_string());
        let grant = Grant {
            serial: self.serials.len().try_into().expect("fewer credentials than serials"),
            identity,
            card: MemberCard { name: Text::new("Member").expect("short"), photo: None },
            vehicle: Vehicle { class, plate, model, colour },
            salt: [9; 32],
            papers_end: Timestamp::MAX,
        };
        self.revoke_serials(cluster, host);
        self.serials.push(host);
        let pass = issuer(cluster).pass(cluster.clock(), &grant);
        let membership = pass.ok().and_then(|pass| pass.open(&identity, &*cluster.signatures).ok());
        cluster.tell_coop(host, CoopCommand::Member(membership)).expect("a credential of this driver");
        self.conditions.members.insert(identity, Member::new(identity, grant.vehicle, grant.papers_end));
        self.revoked_at.remove(&host);
    }

    pub(super) fn revoke(&mut self, cluster: &mut Cluster, host: Name) {
        self.conditions.members.remove(&cluster.identity(host));
        self.revoked_at.insert(host, cluster.clock());
        self.revoke_serials(cluster, host);
    }

    fn revoke_serials(&mut self, cluster: &mut Cluster, host: Name) {
        let own = (0..).zip(&self.serials).filter(|(_, holder)| **holder == host);
        self.revoked_serials.extend(own.map(|(serial, _)| serial));
        self.tell_revocations(cluster);
    }

    fn tell_revocations(&self, cluster: &mut Cluster) {
        let count = self.revoked_serials.len() as u64;
        if count > 0
            && let Ok(list) = issuer(cluster).revocation(cluster.clock(), count, &self.revoked_serials)
        {
            for host in 0..cluster.hosts.len() {
                cluster.tell_coop(host, CoopCommand::Revocation(list[..].into())).ok();
            }
        }
    }

    /// As a real node does, the desk's node rebuilds its marketplace after a step back. The desk itself runs on.
    pub(super) fn set_skew(&mut self, cluster: &mut Cluster, skew_ms: i64) {
        let host = &mut cluster.hosts[self.host];
        if std::mem::replace(&mut host.skew_ms, skew_ms) > skew_ms && host.is_up() {
            cluster.stop(self.host);
            cluster.start(self.host);
            self.run += 1;
        }
    }

    pub(super) fn back_up(&mut self) {
        let copy = |(id, row): (&BookingId, &String)| {
            let mut booking: Booking = serde_json::from_str(row).expect("as written");
            booking.is_restored = true;
            (*id, serde_json::to_string(&booking).expect("plain data"))
        };
        self.backup = self.store.iter().map(copy).collect();
    }

    pub(super) fn restore(&mut self, cluster: &mut Cluster) {
        (self.host, self.run, self.store) = (self.join(cluster, Role::Rider), 0, self.backup.clone());
        cluster.checker.desks.insert(self.host);
    }

    pub(super) fn is_unconfirmed(&self, id: BookingId) -> bool {
        self.desk.get(id).is_some_and(Booking::is_unconfirmed)
    }

    /// The driver of the booking with the soonest pickup among those that have one, and have not begun.
    pub(super) fn next_driver(&self) -> Option<PublicKey> {
        let waiting = self.desk.bookings().filter(|booking| booking.status.state < BookingState::InProgress);
        waiting
            .filter_map(|booking| Some((booking.status.pickup_at, booking.expected_driver()?)))
            .min()
            .map(|(_, key)| key)
    }

    /// Uses the desk and stores what has changed. None while it is off.
    pub(super) fn with_desk<T>(
        &mut self,
        cluster: &mut Cluster,
        call: impl FnOnce(&mut Desk, &Conditions, &Cluster) -> T,
    ) -> Option<T> {
        let host = Some(&cluster.hosts[self.host]).filter(|host| host.is_up())?;
        if std::mem::replace(&mut self.run, host.run) != host.run {
            self.up_since = cluster.clock();
            self.desk = Desk::restore(
                cluster.time(self.host),
                self.store.values().map(|row| serde_json::from_str(row).expect("as written")),
            );
        }
        let result = call(&mut self.desk, &self.conditions, cluster);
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
        let actions = self.with_desk(cluster, |desk, conditions, cluster| {
            desk.review(now, conditions);
            estimate_nearest_cars(desk, cluster);
            desk.advance(now, &SecretSeed(ISSUER_SEED), |ride| report(cluster, host, ride))
        });
        for action in actions.into_iter().flatten() {
            cluster.execute(host, action).ok();
        }
        self.check_tariffs(cluster);
    }

    /// Compares the ended bookings whose turn it is with their rides.
    pub(super) fn follow_endings(&mut self, cluster: &mut Cluster) {
        let (host, now) = (self.host, cluster.time(self.host));
        self.with_desk(cluster, |desk, _, cluster| {
            for id in desk.ended_in_turn(now) {
                let rides = desk.get(id).map_or_default(Booking::settling_rides);
                let reports: Vec<_> =
                    rides.into_iter().filter_map(|ride| report(cluster, host, ride)).collect();
                desk.follow_ending(now, id, &reports);
            }
        });
    }

    /// Checks that each car which the desk has called under the present prices has the tariff of its pickup time.
    fn check_tariffs(&mut self, cluster: &mut Cluster) {
        let ClassPrices { usual, periods, .. } = &self.conditions.prices.classes[0];
        for booking in self.desk.bookings().filter(|booking| booking.status.state == BookingState::Firm) {
            let BookingStatus { id, pickup_at, .. } = booking.status;
            let view = booking.ride().and_then(|ride| cluster.ride(self.host, ride));
            let view = view.filter(|view| view.created > self.priced_since + OFFER_LIFE_MAX);
            let Some((called_at, tariff)) = view.and_then(|view| Some((view.created, view.tariff?))) else {
                continue;
            };
            let is_new = periods.at(called_at) != periods.at(pickup_at) && self.across_periods.insert(id);
            if is_new && tariff.period_prices() != periods.tariff_at(usual, pickup_at).period_prices() {
                cluster
                    .checker
                    .violation("P31.8", "a booking has another tariff than that of its pickup time");
            }
        }
    }
}

fn report(cluster: &Cluster, host: Name, ride: RideId) -> Option<RideReport> {
    let market = cluster.hosts[host].market.as_ref()?;
    let driver = market.vouched(ride).map(|it| it.identity);
    Some(RideReport { view: cluster.ride(host, ride)?, driver })
}

/// Tells the desk what its relay knows of the free cars near each pickup that no member has promised.
fn estimate_nearest_cars(desk: &mut Desk, cluster: &Cluster) {
    let mut relays = cluster.hosts.iter().filter(|host| host.role.is_none());
    let Some(relay) = relays.find_map(|host| host.market.as_ref()) else { return };
    let due: Vec<_> = desk
        .bookings()
        .filter_map(|booking| Some((booking.status.id, booking.unpromised_pickup()?)))
        .collect();
    for (id, near) in due {
        let query = Query {
            near,
            radius_m: None,
            limit: 1,
            want: DriverWant::default(),
            speed_kmh: 0,
            exclude: &|_| None,
        };
        desk.note_nearest_car(
            id,
            relay.search_drivers(cluster.clock(), query).candidates.first().map(|car| car.eta),
        );
    }
}
