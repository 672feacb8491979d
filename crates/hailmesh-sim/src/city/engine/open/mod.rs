//! A run that nodes of an application join. They run outside, on their own engines: the caller passes their outputs
//! in and their inputs out, and says what time it is.
//!
//! * `link`: the network of such an *external* node, with its faults.
//! * `streets`: where its car is, and what its people and the simulated ones tell each other.
//! * `rides`: what it tells its user, for the `checks` and the report; `story`: the same in words.

mod checks;
mod link;
mod rides;
mod story;
mod streets;

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use hailmesh_market::matching::TravelTime;
use hailmesh_market::{Input, OutboundId, Output, RideId};
use hailmesh_types::{AgreementId, Duration, GeoPoint, NetworkName, PeerKey, Role, Timestamp};
use hailmesh_wire::Signatures;

pub use self::checks::Findings;
use self::checks::OpenOrder;
use self::link::Link;
use self::rides::RideLog;
use self::story::Line;
pub use self::streets::AwaitedCar;
use self::streets::{Meeting, Odometer};
use super::{Engine, populate};
use crate::city::Shares;
use crate::city::clock::Clock;
use crate::city::messages::{Outgoing, OutgoingKind};
use crate::city::settings::{Options, RunError, Settings};
use crate::city::shard::Shard;
use crate::scenario::Scenario;
use crate::settings_error::SettingsError;
use crate::start_time::WARM_UP_MS;

/// Names a node of the application, over all its restarts.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub struct ExternalId(usize);

/// What reaches a node of the application.
#[derive(Debug)]
#[non_exhaustive]
pub enum ToExternal {
    /// An input of the network.
    Input(Input),
    /// What its pings measure from now on.
    RoundTrip(Duration),
    /// This connected relay keeps mail.
    KeepsMail(PeerKey),
}

/// A node of the application.
struct External {
    role: Role,
    /// Its name in stories.
    name: String,
    host: u32,
    link: Link,
    odometer: Odometer,
    /// What has happened to it, apart from its rides.
    lines: Vec<Line>,
}

/// Something that waits for its time. It is void once its node has connected anew.
enum Due {
    Send(Output),
    Deliver(ToExternal),
    Timeout(OutboundId),
}

/// A city that runs as far as its caller says.
pub struct OpenRun {
    engine: Engine,
    shards: Vec<Shard>,
    /// The seeds in words.
    seeds: String,
    /// The caller's time. Like all times here, it includes the warm-up.
    now_ms: u64,
    nodes: Vec<External>,
    /// By time and number: for which node and which of its connections.
    due: BTreeMap<(u64, u64), (ExternalId, u32, Due)>,
    next_due: u64,
    rides: BTreeMap<(ExternalId, RideId), RideLog>,
    /// How often the application's nodes have taken an order.
    order_count: u32,
    meetings: BTreeMap<AgreementId, Meeting>,
    /// By their node and their key.
    open_orders: BTreeMap<(ExternalId, String), OpenOrder>,
    /// The rides that the checks of service look at, so that their cost does not grow with the past ones.
    watched: BTreeSet<(ExternalId, RideId)>,
}

impl OpenRun {
    /// A city whose cars are online, at the moment from which riders come.
    pub(crate) fn new(
        scenario: &Arc<Scenario>,
        settings: &Settings,
        options: &Options,
        rules: &Shares,
        (fleet, seed): (u32, u64),
        seeds: String,
    ) -> Result<Self, RunError> {
        settings.check()?;
        options.check_prices()?;
        if settings.faults.is_some() {
            let expected = "none in an open city, whose test scripts the faults";
            return Err(SettingsError { what: "a plan of faults", value: "set".to_owned(), expected }.into());
        }
        let vehicles = if fleet == 0 { Vec::new() } else { scenario.fleet(fleet, seed)? };
        let settings = Settings { threads: 1, ..settings.clone() };
        let options = Options { is_open: true, checks_service: true, ..*options };
        let (engine, shards) = populate(
            (scenario, &crate::scenario::Operations::default()),
            &settings,
            &options,
            rules,
            &vehicles,
            seed,
        )?;
        let mut run = Self {
            engine,
            shards,
            seeds,
            now_ms: WARM_UP_MS,
            nodes: Vec::new(),
            due: BTreeMap::new(),
            next_due: 0,
            rides: BTreeMap::new(),
            order_count: 0,
            meetings: BTreeMap::new(),
            open_orders: BTreeMap::new(),
            watched: BTreeSet::new(),
        };
        run.advance(&mut |_, _| {});
        Ok(run)
    }

    /// Sets the time since the opening, at which the next calls happen.
    pub fn set_time(&mut self, elapsed_ms: u64) {
        self.now_ms = self.now_ms.max(WARM_UP_MS + elapsed_ms);
    }

    /// Lets all happen that is due by now. Returns when there is more to do, counted from the opening.
    ///
    /// A window runs only when it is over, so a message reaches the application up to one window late.
    pub fn advance(&mut self, deliver: &mut dyn FnMut(ExternalId, ToExternal)) -> Option<u64> {
        loop {
            let window = self.engine.next_window(&self.shards);
            let window_ms = window.map_or(u64::MAX, |window| window.until_ms());
            let due_ms = self.due.first_key_value().map_or(u64::MAX, |((at_ms, _), _)| *at_ms);
            let next_ms = window_ms.min(due_ms);
            if next_ms > self.now_ms {
                return (next_ms < u64::MAX).then(|| next_ms - WARM_UP_MS);
            }
            if let Some(window) = window.filter(|_| window_ms <= due_ms) {
                self.check_service(window.start_ms());
                self.engine.step(&mut self.shards, &[], window, &mut |_| {});
                for (at_ms, host, arrival) in std::mem::take(&mut self.shards[0].to_external) {
                    let id = ExternalId((host - self.engine.shared.first_external()) as usize);
                    self.arrive(id, at_ms, arrival);
                }
            } else if let Some((_, (id, connection, due))) = self.due.pop_first()
                && self.nodes[id.0].link.is_current(connection)
            {
                match due {
                    Due::Send(output) => self.carry_out(id, output),
                    Due::Deliver(message) => self.hand_over(id, message, deliver),
                    Due::Timeout(ask) => self.time_out(id, ask),
                }
            }
        }
    }

    /// When the last simulated rider has had time to arrive, counted from the opening.
    #[must_use]
    pub fn end_ms(&self) -> u64 {
        self.engine.shared.scenario.end_ms()
    }

    /// When the last simulated rider may come, counted from the opening.
    #[must_use]
    pub fn demand_end_ms(&self) -> u64 {
        self.engine.shared.scenario.hour_ms
    }

    /// The seed of the run.
    #[must_use]
    pub fn seed(&self) -> u64 {
        self.engine.shared.seed
    }

    /// The time of day.
    #[must_use]
    pub fn now(&self) -> Timestamp {
        Clock::default().reads(self.now_ms)
    }

    /// The name of the city's network.
    #[must_use]
    pub fn network(&self) -> &NetworkName {
        &self.engine.shared.config.network
    }

    /// The signature scheme of all nodes.
    #[must_use]
    pub fn signatures(&self) -> Arc<dyn Signatures> {
        Arc::clone(&self.engine.shared.signatures)
    }

    /// The driving times that nodes expect.
    #[must_use]
    pub fn travel(&self) -> Arc<dyn TravelTime> {
        self.engine.shared.travel(0)
    }

    /// Bytes that follow from the seed, for the identity of a node (0) or for one of its starts (from 1).
    #[must_use]
    pub fn secret(&self, id: ExternalId, start: u32) -> [u8; 32] {
        let mut hasher = blake3::Hasher::new();
        hasher.update(&self.engine.shared.seed.to_le_bytes()).update(b"external");
        hasher.update(&self.nodes[id.0].host.to_le_bytes()).update(&start.to_le_bytes());
        hasher.finalize().into()
    }

    /// Adds a node of the application. Stories number the nodes of a role, and name a home.
    pub fn add(&mut self, role: Role, place: GeoPoint, home: Option<&str>) -> ExternalId {
        let number = self.nodes.iter().filter(|node| node.role == role).count() + 1;
        let home = home.map_or_default(|home| format!(" ({home})"));
        self.nodes.push(External {
            role,
            name: format!("{role} {number}{home}"),
            host: self.engine.shared.first_external() + self.nodes.len() as u32,
            link: Link::default(),
            odometer: Odometer::at(self.engine.shared.roads(), place),
            lines: Vec::new(),
        });
        ExternalId(self.nodes.len() - 1)
    }

    /// A node's name in stories.
    #[must_use]
    pub fn name(&self, id: ExternalId) -> &str {
        &self.nodes[id.0].name
    }

    fn plan(&mut self, id: ExternalId, at_ms: u64, due: Due) {
        self.next_due += 1;
        let connection = self.nodes[id.0].link.connection;
        self.due.insert((at_ms.max(self.now_ms), self.next_due), (id, connection, due));
    }

    /// Passes on what a node does, as the engine does for a simulated host.
    fn say(&mut self, id: ExternalId, what: OutgoingKind) {
        self.engine.pass_on(
            &mut self.shards,
            Outgoing { at_ms: self.now_ms, from: self.nodes[id.0].host, number: 0, what },
        );
    }
}
