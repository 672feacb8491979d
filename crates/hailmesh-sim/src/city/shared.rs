//! What all hosts of a run share.

use std::collections::BTreeSet;
use std::sync::Arc;

use hailmesh_market::coop::OwnPeriods;
use hailmesh_market::matching::TravelTime;
use hailmesh_market::{Config, NetworkPath, Origin};
use hailmesh_types::{Duration, GeoPoint, PeerKey};
use hailmesh_wire::relays::GroupRelay;
use hailmesh_wire::{Ed25519, Receipt, ReceiptFacts, Signatures, SimulatedSignatures};

use super::host_faults::origin_of;
use super::hostile::attackers;
use super::settings::{Options, Settings, Signing};
use super::travel;
use crate::adversary::Behaviour;
use crate::city::Assigned;
use crate::draws::Draws;
use crate::driver_model::DriverModel;
use crate::roads::Roads;
use crate::scenario::{Operations, Scenario, TripRequest};
use crate::start_time::WARM_UP_MS;

/// The transport key of a relay.
pub(super) const fn relay_key(number: u8) -> PeerKey {
    PeerKey::from_bytes([0xff - number; 32])
}

/// What all hosts of a run share, and no host can change.
pub(super) struct Shared {
    pub(super) seed: u64,
    /// The number of cars, whose hosts come first.
    pub(super) fleet: u32,
    pub(super) settings: Settings,
    /// The settings without loss and duplication, for the time after the last fault.
    calm: Option<Box<Settings>>,
    /// Share of the hosts that freeze now and then while there are faults, 0 to 1.
    pub(super) freezing: f64,
    /// How drivers answer and follow advice.
    pub(super) drivers: DriverModel,
    /// Whether drivers answer requests themselves.
    pub(super) drivers_decide: bool,
    pub(super) options: Options,
    pub(super) operations: Operations,
    /// The periods of all cars, if they have any.
    pub(super) periods: Option<Arc<OwnPeriods>>,
    pub(super) rules: Assigned,
    pub(super) patience_ms: u64,
    pub(super) boarding_ms: u64,
    pub(super) config: Arc<Config>,
    pub(super) signatures: Arc<dyn Signatures>,
    /// The expected driving times, one instance for each thread.
    travel: Vec<Arc<dyn TravelTime>>,
    /// What each attacker does. Their hosts come after all others.
    pub(super) attackers: Vec<Behaviour>,
    pub(super) first_hostile: u32,
    /// Nodes that hear only attackers, and that only attackers hear.
    eclipsed: BTreeSet<u32>,
    pub(super) scenario: Arc<Scenario>,
    /// The group of all relays.
    pub(super) relays: Vec<GroupRelay>,
}

impl Shared {
    pub(super) fn new(
        scenario: &Arc<Scenario>,
        operations: &Operations,
        settings: &Settings,
        options: &Options,
        rules: Assigned,
        fleet: u32,
        seed: u64,
    ) -> Self {
        let overlay = if options.is_relayed { settings.overlay.through_relay() } else { settings.overlay };
        let settings = &Settings { overlay, ..settings.clone() };
        let first_hostile = fleet + u32::try_from(scenario.requests.len()).unwrap_or(u32::MAX - fleet);
        let attackers = attackers(settings);
        let relay_count = if options.is_relayed || options.is_open { options.relay_partners + 1 } else { 0 };
        let calm = || Box::new(Settings { loss: 0.0, duplication: 0.0, ..settings.clone() });
        Self {
            seed,
            fleet,
            eclipsed: eclipsed(&attackers, first_hostile, seed),
            attackers,
            first_hostile,
            settings: settings.clone(),
            calm: settings.faults.as_ref().map(|_| calm()),
            freezing: options.freezing,
            drivers: options.drivers.unwrap_or(DriverModel::accepting(settings.acceptance, settings.follow)),
            drivers_decide: options.drivers.is_some() || settings.acceptance < 1.0,
            options: *options,
            operations: operations.clone(),
            periods: (!operations.periods.list.is_empty()).then(|| {
                Arc::new(OwnPeriods {
                    currency: options.tariff.currency,
                    periods: operations.periods.clone(),
                })
            }),
            rules,
            patience_ms: scenario.patience_ms,
            boarding_ms: scenario.boarding_ms,
            config: Arc::new(config(settings, operations)),
            signatures: signatures(settings.signing, seed),
            travel: travel::for_threads(&scenario.roads, &settings.node, settings.threads),
            scenario: Arc::clone(scenario),
            relays: (0..relay_count)
                .map(|number| GroupRelay { key: relay_key(number), has_socket: true })
                .collect(),
        }
    }

    pub(super) fn roads(&self) -> &Roads {
        &self.scenario.roads
    }

    /// Whether a car works at a time of the engine, and when that changes.
    pub(super) fn shift_at(&self, car: u32, at_ms: u64) -> (bool, u64) {
        let (works, change_ms) = self.operations.shift_at(car, at_ms.saturating_sub(WARM_UP_MS));
        (works, change_ms.saturating_add(WARM_UP_MS))
    }

    /// The driving times of a host.
    pub(super) fn travel(&self, host: u32) -> Arc<dyn TravelTime> {
        Arc::clone(&self.travel[host as usize % self.travel.len()])
    }

    /// What a real node would measure by its pings. Like a relay, the model of gossip needs no car to forward it,
    /// so only the nodes of a town's trial know when they have none.
    pub(super) fn path(&self, host: u32) -> NetworkPath {
        let (least_ms, most_ms) = self.settings.latency_ms;
        let is_town = self.options.everyday.is_some();
        // Among faults most hosts take their links for fast, so that more handshakes race.
        let is_measured = self.settings.faults.is_none() || is_town || host.is_multiple_of(4);
        NetworkPath::new(
            Duration::from_millis(if is_measured { least_ms + most_ms } else { 0 }),
            self.options.is_relayed || !is_town,
        )
    }

    /// Where the connections of a host come from. A relay names each address behind it by a key (P15.14).
    pub(super) fn origin(&self, host: u32) -> Origin {
        let host = if self.crowd_of(host).is_some() { self.fleet } else { host };
        let host =
            self.options.everyday.and_then(|everyday| everyday.addresses).map_or(host, |count| host % count);
        if !self.options.is_relayed {
            return origin_of(host);
        }
        let mut key = [0; 32];
        key[..4].copy_from_slice(&host.to_be_bytes());
        Origin::Relay(PeerKey::from_bytes(key))
    }

    /// Where a rider waits: at the junction where cars stop for its request.
    pub(super) fn pickup(&self, request: u32) -> GeoPoint {
        self.roads().point(self.request(request).from_junction)
    }

    pub(super) fn request(&self, index: u32) -> &TripRequest {
        &self.scenario.requests[index as usize]
    }

    /// What this host does, if it is an attacker.
    pub(super) fn hostile(&self, host: u32) -> Option<Behaviour> {
        let number = host.checked_sub(self.first_hostile)?;
        self.attackers.get(number as usize).copied()
    }

    /// The first host of an application's nodes, which come after the attackers.
    pub(super) fn first_external(&self) -> u32 {
        self.first_hostile + self.attackers.len() as u32
    }

    /// Whether attackers stand between these two.
    pub(super) fn is_eclipsed(&self, from: u32, to: u32) -> bool {
        !self.eclipsed.is_empty()
            && (self.eclipsed.contains(&from) || self.eclipsed.contains(&to))
            && self.hostile(from).is_none()
    }

    /// Verifies a receipt as a stranger would.
    pub(super) fn check_receipt(&self, bytes: &[u8]) -> Result<ReceiptFacts, String> {
        let verify = |receipt: Receipt| receipt.verify_with(&self.settings.node.issuers, &*self.signatures);
        Receipt::decode(bytes).and_then(verify).map_err(|error| error.to_string())
    }

    /// Loss and duplication at a time: none once nothing goes wrong any more.
    pub(super) fn at(&self, at_ms: u64) -> &Settings {
        match (&self.calm, self.calm_from()) {
            (Some(calm), Some(from)) if at_ms >= from => calm,
            _ => &self.settings,
        }
    }

    /// When the faults of a plan are over.
    pub(super) fn calm_from(&self) -> Option<u64> {
        self.settings.faults.as_ref().map(|faults| faults.until_ms)
    }

    /// When the plan of faults and the latest partition that has begun by a time are over.
    pub(super) fn calm_since_ms(&self, at_ms: u64) -> u64 {
        let begun = self.settings.partitions.iter().filter(|partition| partition.from_ms <= at_ms);
        begun.map(|partition| partition.until_ms).chain(self.calm_from()).max().unwrap_or(0)
    }

    /// Whether a host asks a relay for the offers that it has missed, instead of other hosts.
    pub(super) fn has_relay(&self, host: u32) -> bool {
        self.options.is_relayed && host < self.first_hostile || host >= self.first_external()
    }

    /// How much longer a message takes by the plan of faults.
    pub(super) fn late_ms(&self, from: u32, to: u32, at_ms: u64, draws: &mut Draws) -> u32 {
        let faults = self.settings.faults.as_ref();
        faults.map_or(0, |faults| faults.extra_ms(self.seed, from, to, at_ms, draws))
    }
}

/// The victims of eclipses: one honest node for each attacker that passes nothing on.
fn eclipsed(hostile: &[Behaviour], honest: u32, seed: u64) -> BTreeSet<u32> {
    let eclipses = hostile.iter().filter(|behaviour| **behaviour == Behaviour::Eclipse);
    let victim = |number: u64| Draws::of(seed, 0xec11, number, 0).between(0, honest.max(1) - 1);
    (0..).zip(eclipses).map(|(number, _)| victim(number)).collect()
}

/// The configuration of every node of a run.
fn config(settings: &Settings, operations: &Operations) -> Config {
    let mut config = settings.node.clone();
    config.rider_precision = settings.rider_precision;
    if operations.booking_count() > 0 {
        // As for a promised ride, drivers go any distance to a booking.
        config.pickup_max = hailmesh_market::matching::DRIVE_MAX;
    }
    config
}

fn signatures(signing: Signing, seed: u64) -> Arc<dyn Signatures> {
    match signing {
        Signing::Real => Arc::new(Ed25519),
        Signing::StandIn => {
            let mut secret = [0; 32];
            secret[..8].copy_from_slice(&seed.to_le_bytes());
            Arc::new(SimulatedSignatures::new(secret))
        }
    }
}
