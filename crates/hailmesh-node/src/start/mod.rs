//! Starts a node from its settings.

mod fleet;

use std::sync::Arc;

use futures::future::BoxFuture;
use hailmesh_market::limits::Rate;
use hailmesh_market::rules::NodeRules;
use hailmesh_market::{Action, Marketplace, NetworkPath, Record, Role};
use hailmesh_net as net;
use hailmesh_rt::JoinHandle;
use hailmesh_store::{Store, StoreUrl};
use hailmesh_types::{PeerKey, Private, Timestamp};
use hailmesh_wire::Ed25519;
use hailmesh_wire::limits::RELAY_TOPICS_MAX;
use prometheus_client::registry::Registry;
use tokio::sync::{mpsc, watch};
use tracing::Instrument as _;
use zeroize::Zeroizing;

pub use self::fleet::{FleetJournal, FleetNode};
use crate::clock::Clock;
use crate::contacts::{CONTACTS_KEPT, Retention};
use crate::engine::fail_point::FailPoints;
use crate::engine::fleet::{CarLink, Directory, Eviction, Hub};
use crate::engine::journal::{Journal, Writer};
use crate::engine::proof_of_work::Worker;
use crate::engine::queue::Queue;
use crate::engine::{
    BATTERY_TICK_INTERVAL, Engine, Erasing, Identity, LastSettings, Link, MailService, PEER_SAVE_DELAY,
    Queued, RuleFaults, TICK_INTERVAL, Upkeep,
};
use crate::error::{NodeError, StartError};
use crate::events::{CAR_EVENTS_KEPT, EVENTS_KEPT, EventLog};
use crate::handle::{NodeHandle, Shared};
use crate::home_types::{ABSENT_MARK, Losses, Mark, agree, mark_after};
use crate::keys::{IdentityKey, peer_of};
use crate::platform::home::{Home, HomeLock};
use crate::settings::Settings;
use crate::simulation::Simulation;
use crate::status::Observations;
use crate::status::clock_skew::ClockSkew;
use crate::status::metrics::Metrics;

/// Maximum number of requests that may wait for the loop.
const PENDING_REQUESTS_MAX: usize = 256;

/// A relay limits the offers of a peer only in each topic and by its share of the verifications: it may be a fleet.
const RELAYED_OFFER_RATE: Rate = Rate::per_second(2_000, 8_000);

/// The configuration of a node's start.
#[derive(Debug)]
pub struct NodeConfig {
    /// Driver or rider; none for a relay, which only forwards gossip.
    pub role: Option<Role>,
    /// The node's settings.
    pub settings: Settings,
    /// The folder of the node; without it nothing is on disk unless the settings name a
    /// store.
    pub home: Option<Home>,
    /// The identity key of the node's user.
    pub identity: IdentityKey,
    /// The registry of the metrics.
    pub registry: Registry,
}

impl NodeConfig {
    /// A node that stores nothing, with a new identity.
    ///
    /// # Errors
    /// When the system gives no random numbers.
    pub fn ephemeral(role: Option<Role>, settings: Settings) -> Result<Self, StartError> {
        let identity = IdentityKey::ephemeral()?;
        Ok(Self { role, settings, home: None, identity, registry: Registry::default() })
    }
}

/// What a program that embeds a node decides beyond its settings.
#[derive(Debug, Default)]
#[non_exhaustive]
pub struct StartOptions {
    /// The rules that the node follows from its first offer on.
    pub rules: NodeRules,
    /// Whether a driver publishes no offer until it is told to.
    pub is_offline: bool,
    /// A driver's own periods.
    pub periods: Option<Arc<hailmesh_market::coop::OwnPeriods>>,
    /// The prices of a driver's co-op, which its first offer needs.
    pub coop_prices: Option<hailmesh_market::coop::CoopCommand>,
    /// The cells in which a driver began its last shifts, the latest first (P14.9).
    pub shift_starts: Vec<hailmesh_types::Cell>,
    /// The simulated city in which the node runs.
    pub simulation: Option<Simulation>,
    /// A callback for the node's commits, for tests that kill the process at one of them.
    pub fail_points: Option<FailPoints>,
    /// What the node is to a fleet.
    fleet: Option<InFleet>,
}

/// A node that runs on a part of a fleet's journal.
#[derive(Debug)]
struct InFleet {
    store: Store,
    member: Member,
}

#[derive(Debug)]
enum Member {
    Node(Arc<Directory>),
    Car { name: String, fleet: FleetNode, is_lost: bool },
}

/// The entry point for starting a node.
#[derive(Debug, Clone, Copy)]
pub struct Node;

/// What a start gives: a handle, and the task that the node runs in.
pub type Started = Result<(NodeHandle, JoinHandle<Result<(), NodeError>>), StartError>;

/// Changes the configuration of the network before the node uses it.
type Change = Box<dyn FnOnce(&mut net::Config) + Send>;

// Every start gives a boxed future: an `async fn` would be compiled again, with all that it
// awaits, in each crate that starts nodes.
impl Node {
    /// Starts a node: locks its home, reads its journal, opens its ports and applies its
    /// settings. Returns a handle and the task of the node, which ends after
    /// [`NodeHandle::shutdown`] or when every handle is dropped.
    ///
    /// # Errors
    /// [`StartError`]; no node runs then, and no ride on disk has changed.
    pub fn start(config: NodeConfig) -> BoxFuture<'static, Started> {
        Self::start_with_clock(config, Clock::start())
    }

    /// Starts a node in a browser, which has opened the journal itself and has no home. A driver is offline
    /// until it is told otherwise.
    ///
    /// # Errors
    /// As [`Node::start`].
    pub fn start_in_browser(config: NodeConfig, store: Store) -> BoxFuture<'static, Started> {
        Box::pin(async move {
            let options = StartOptions { is_offline: true, ..StartOptions::default() };
            let (handle, task, _) =
                start(config, Some(store), Clock::start(), None, options, Box::new(|_| {})).await?;
            Ok((handle, task))
        })
    }

    /// Starts a node with a clock of the caller, for simulations and for tests of wrong skew.
    ///
    /// # Errors
    /// As [`Node::start`].
    pub fn start_with_clock(config: NodeConfig, clock: Clock) -> BoxFuture<'static, Started> {
        boxed(config, clock, None, StartOptions::default(), Box::new(|_| {}))
    }

    /// Starts a node with `change` applied to the configuration of the network, for options that are not
    /// settings: external addresses of the node, a [`Tap`](net::Tap) on its gossip.
    ///
    /// # Errors
    /// As [`Node::start`].
    pub fn start_with_network(
        config: NodeConfig,
        change: impl FnOnce(&mut net::Config) + Send + 'static,
    ) -> BoxFuture<'static, Started> {
        Self::start_with_options(config, StartOptions::default(), change)
    }

    /// Starts a node like [`Node::start_with_network`], with further options.
    ///
    /// # Errors
    /// As [`Node::start`].
    pub fn start_with_options(
        config: NodeConfig,
        options: StartOptions,
        change: impl FnOnce(&mut net::Config) + Send + 'static,
    ) -> BoxFuture<'static, Started> {
        let clock = options.simulation.as_ref().map_or_else(Clock::start, |city| Clock::simulated(city.now));
        boxed(config, clock, options.fail_points.clone(), options, Box::new(change))
    }

    /// Starts a node like [`Node::start_with_network`], with a callback for its commits, for tests that
    /// kill the process at one of them.
    ///
    /// # Errors
    /// As [`Node::start`].
    pub fn start_with_fail_points(
        config: NodeConfig,
        points: FailPoints,
        change: impl FnOnce(&mut net::Config) + Send + 'static,
    ) -> BoxFuture<'static, Started> {
        boxed(config, Clock::start(), Some(points), StartOptions::default(), Box::new(change))
    }
}

fn boxed(
    config: NodeConfig,
    clock: Clock,
    points: Option<FailPoints>,
    options: StartOptions,
    change: Change,
) -> BoxFuture<'static, Started> {
    Box::pin(async move {
        let (handle, task, _) = start(config, None, clock, points, options, change).await?;
        Ok((handle, task))
    })
}

/// Opens the journal that the settings name. That of a rider or a driver must be its home's one journal.
async fn open_store(
    role: Option<Role>,
    settings: &Settings,
    home: Option<&Home>,
    identity: &IdentityKey,
) -> Result<(Store, Losses), StartError> {
    let options = settings.store.options();
    let url: StoreUrl = settings.store_url(home.map(Home::dir)).parse()?;
    match home.filter(|_| role.is_some()) {
        Some(home) => home.open_store(&url, &identity.public(), options).await,
        None => Ok((Store::open(&url, &identity.public(), options).await?, Losses::default())),
    }
}

/// Starts a node with a journal, which tests of this crate can make fail.
pub(crate) async fn start(
    config: NodeConfig,
    of_browser: Option<Store>,
    clock: Clock,
    points: Option<FailPoints>,
    options: StartOptions,
    change: Change,
) -> Result<(NodeHandle, JoinHandle<Result<(), NodeError>>, Journal), StartError> {
    let NodeConfig { role, settings, home, identity, registry } = config;
    settings.check()?;
    let mut market_config = settings.market_config()?;
    if role.is_none() {
        market_config.limits.topics = RELAY_TOPICS_MAX;
        market_config.limits.peer = RELAYED_OFFER_RATE;
    }
    market_config.evicts_rides = role.is_some() && options.fleet.is_some();
    let lock = home.as_ref().map(Home::lock).transpose()?;
    let is_browser = of_browser.is_some();
    let span = match &options.fleet {
        Some(InFleet { member: Member::Car { name, .. }, .. }) => tracing::warn_span!("car", name),
        _ => tracing::Span::none(),
    };
    let given =
        options.simulation.as_ref().map(|city| &city.store).or(options.fleet.as_ref().map(|it| &it.store));
    let (store, losses) = match of_browser.or_else(|| given.cloned()) {
        Some(store) => (store, Losses::default()),
        None => open_store(role, &settings, home.as_ref(), &identity).await?,
    };
    let journal = Journal::new(store, points);
    let closed = watch::Sender::new(false);
    let opening = Opening {
        role,
        is_browser,
        settings: &settings,
        home: home.as_ref(),
        journal: &journal,
        closed: &closed,
    };
    let opened = opening.open(identity, clock, Arc::new(market_config), options, registry, change).await;
    let (engine, shared, requests) = match opened {
        Ok(opened) => opened,
        Err(error) => {
            // The next attempt needs the store.
            journal.store().close().await;
            return Err(error);
        }
    };
    let end = End { closed, log: Arc::clone(&shared.log) };
    let handle = NodeHandle { requests, shared: Arc::new(Shared { losses, ..shared }) };
    let task = hailmesh_rt::spawn(run(engine, lock, end).instrument(span));
    Ok((handle, task, journal))
}

/// Runs the loop and holds the lock of the home; then it signals the end.
async fn run(engine: Box<Engine>, lock: Option<HomeLock>, end: End) -> Result<(), NodeError> {
    let outcome = engine.run().await;
    drop(lock);
    drop(end);
    outcome
}

/// Tells the handles that the node has ended, also when its task is aborted.
struct End {
    closed: watch::Sender<bool>,
    log: Arc<EventLog>,
}

impl Drop for End {
    fn drop(&mut self) {
        self.closed.send_replace(true);
        self.log.close();
    }
}

type Opened = (Box<Engine>, Shared, mpsc::Sender<crate::engine::Request>);

/// The parts of a node that is starting.
struct Opening<'a> {
    role: Option<Role>,
    is_browser: bool,
    settings: &'a Settings,
    home: Option<&'a Home>,
    journal: &'a Journal,
    closed: &'a watch::Sender<bool>,
}

impl Opening<'_> {
    async fn open(
        &self,
        key: IdentityKey,
        clock: Clock,
        market_config: Arc<hailmesh_market::Config>,
        options: StartOptions,
        mut registry: Registry,
        change: Change,
    ) -> Result<Opened, StartError> {
        let Self { role, is_browser, settings, home, journal, closed } = *self;
        let StartOptions {
            mut rules, is_offline, periods, coop_prices, shift_starts, simulation, fleet, ..
        } = options;
        let is_in_fleet = fleet.is_some();
        let (directory, car) = match fleet.map(|fleet| fleet.member) {
            Some(Member::Node(directory)) => (Some(directory), None),
            Some(Member::Car { name, fleet, is_lost }) => (None, Some((name, fleet, is_lost))),
            None => (None, None),
        };
        let fleet = car.as_ref().map(|(_, fleet, _)| fleet.clone());
        let random = |purpose| random(simulation.as_ref(), purpose);
        let signatures =
            simulation.as_ref().map_or_else(|| Arc::new(Ed25519) as _, |city| Arc::clone(&city.signatures));
        #[cfg(test)]
        let clock = clock.faulty(&journal.faults);
        // A fleet has one mark for all its nodes.
        let marks = Marks::compare(home.filter(|_| !is_in_fleet), journal.store()).await?;
        let lost = marks.as_ref().is_some_and(|marks| marks.lost) || matches!(car, Some((.., true)));
        if let Some(home) = home.filter(|_| lost) {
            tracing::warn!(
                "the journal of {} is not that of the last run (restored, copied, lost, or kept in memory), so \
                 the node takes new keys and gives up its open rides (P11.8)",
                home.dir().display()
            );
        }
        let new_host = home.map(Home::is_on_new_host).transpose()?.unwrap_or(false);
        if new_host {
            tracing::warn!(
                "this home comes from another host: the node offers no rides for two refresh periods (P11.9)"
            );
        }
        let new_host = new_host || fleet.as_ref().is_some_and(|fleet| fleet.0.is_on_new_host);
        let records = journal.store().load().await?;
        let (retention, contacts_spared_until) = match settings.store.retention()? {
            Some(retention) => (retention, Timestamp::MIN),
            None => {
                (Retention::Limited(CONTACTS_KEPT), journal.store().contacts_spared_until(clock.now()).await?)
            }
        };
        // A relay keeps its transport key, so that others find it again; it has no rides
        // that the key could link.
        let own_seed = match role {
            None => key.relay_seed(),
            Some(_) if is_browser => key.seed_of_day(clock.now()),
            Some(_) if settings.rider.known_customer => key.customer_seed(),
            Some(_) => random("transport")?,
        };
        let transport = (role != Some(Role::Driver)).then(|| peer_of(&own_seed));
        let identity = Identity { role, key, transport };
        let now = clock.now();
        let stored_keys: Vec<PeerKey> = records.iter().filter_map(stored_key).collect();
        let mut market = Marketplace::recover_with(
            market_config.clone(),
            identity.keys(lost, new_host),
            *random("market")?,
            records,
            now,
            Arc::clone(&signatures),
        )
        .map_err(StartError::Recover)?;
        let rule_faults = RuleFaults::default();
        let mut preferences = market.preferences();
        preferences.next_ride = if role == Some(Role::Driver) {
            settings.driver.next_ride
        } else {
            settings.rider.allow_next_ride
        };
        preferences.taximeter = settings.driver.taximeter;
        market.set_preferences(preferences);
        market.set_own_periods(periods);
        market.restore_shift_starts(shift_starts);
        // A marketplace takes any prices.
        let _ = coop_prices.map(|prices| market.execute(now, prices));
        rules.customers.extend(&settings.driver.customers);
        market.set_rules(rule_faults.guard(rules));
        simulation.iter().for_each(|city| market.set_travel_time(Arc::clone(&city.travel)));
        // Until the first ping has returned.
        let path = NetworkPath::new(hailmesh_types::Duration::ZERO, car.is_some());
        market.set_path(path);
        let seed = market.transport_seed().map_or(own_seed, |seed| Zeroizing::new(seed.0));
        let tick = if settings.network.saver { BATTERY_TICK_INTERVAL } else { TICK_INTERVAL };
        // A fleet checks its journal itself, and one in memory cannot get lost.
        let is_watched = !is_in_fleet && journal.store().has_durable_orders();
        let writer = if is_watched { Writer::watching(journal.clone(), tick) } else { Writer::default() };
        let (requests, inbox) = mpsc::channel(PENDING_REQUESTS_MAX);
        let log =
            EventLog::new(&*random("events")?, if car.is_some() { CAR_EVENTS_KEPT } else { EVENTS_KEPT });
        let mail_seed = random("mail")?;
        let mut start = Start { market, queue: Queue::default() };
        // A key may sign or be named only when it is durable (W9).
        start.settle(journal).await?;
        // The mark comes only now: if this start fails before it has replaced the keys, the
        // next one must see the difference again.
        if let Some(marks) = &marks {
            marks.write(journal.store()).await?;
        }
        let hub = directory.clone().map(|directory| Box::new(Hub::new(directory, peer_of(&seed))));
        let (link, mail) = if let Some((name, fleet, _)) = car {
            let car = CarLink::new(Arc::clone(&fleet.0.berth), name, requests.downgrade(), &start.market);
            (Link::of_car(car, seed).await?, None)
        } else {
            let mut network = network_config(role, settings, journal.store()).await?;
            if let Some(phones) = settings.network.relay_phones.filter(|_| role.is_none()) {
                network.limits = net::Limits::for_phones(phones);
            }
            network.fleet = directory.map(|directory| net::FleetRole::Node(directory));
            change(&mut network);
            let phones = network.limits.relayed_peers;
            // P15.16: the same ports under a new key would link two shifts. Invite lines end with their key, too.
            let keeps_key = role.is_none() || stored_keys.contains(&peer_of(&seed));
            let has_open_ride = start.market.rides(now).iter().any(|ride| ride.state.is_open());
            let (city, is_driver) = (simulation.map(|city| city.link), role == Some(Role::Driver));
            let link = Link::start(network, seed, home.cloned(), city, is_driver, keeps_key || has_open_ride)
                .await?;
            (
                link,
                role.is_none().then(|| MailService::start(home.cloned(), phones, &mail_seed, &mut registry)),
            )
        };
        let (metrics, registry) = match &fleet {
            Some(fleet) => (fleet.0.metrics.clone(), Arc::clone(&fleet.node().shared.registry)),
            None => (Metrics::register(&mut registry), Arc::new(registry)),
        };
        let remember_at = fleet.is_none().then(|| hailmesh_rt::time::Instant::now() + PEER_SAVE_DELAY);
        let Start { market, queue } = start;
        let shared = Shared {
            role,
            network: market_config.network.clone(),
            bootstrap: settings.network.bootstrap.len(),
            mdns: settings.network.mdns,
            speed_kmh: market_config.speed_kmh,
            pickup_max: market_config.pickup_max,
            retention,
            contacts_spared_until,
            losses: Losses::default(),
            journal: journal.store().clone(),
            signatures,
            registry,
            is_car: fleet.is_some(),
            log: Arc::clone(&log),
            current: link.current().subscribe(),
            closed: closed.subscribe(),
        };
        let mut engine = Box::new(Engine {
            identity,
            config: market_config,
            clock,
            market,
            halt: None,
            journal: journal.clone(),
            mark: marks.map(|marks| marks.mark),
            writer,
            worker: Worker::default(),
            queue,
            erasing: Erasing::new(retention, contacts_spared_until, now),
            link,
            mail,
            mail_relays: std::collections::BTreeSet::new(),
            relay_groups: Vec::new(),
            peers: std::collections::BTreeMap::new(),
            connected_since: None,
            path,
            topics: std::collections::BTreeSet::new(),
            upkeep: Upkeep::new(tick, remember_at),
            hub,
            eviction: Eviction::default(),
            watcher: None,
            last_verdict: None,
            coop_news: Default::default(),
            key_replaced: false,
            rebuild_due: false,
            seen: Observations::default(),
            skew: ClockSkew::default(),
            reported: Vec::new(),
            flawed_since: None,
            last: LastSettings::default(),
            rule_faults,
            offer_out: None,
            last_error: None,
            log,
            metrics,
            requests: inbox,
        });
        if let Err(error) = engine.begin(first_commands(role, settings, is_offline)?).await {
            engine.abandon().await;
            return Err(error);
        }
        Ok((engine, shared, requests))
    }
}

/// A marketplace before its first message.
struct Start {
    market: Marketplace,
    queue: Queue<Queued>,
}

impl Start {
    /// Makes the records of recovery durable, and keeps the effects for later.
    async fn settle(&mut self, journal: &Journal) -> Result<(), StartError> {
        while let Some(output) = self.market.poll_output() {
            match output {
                hailmesh_market::Output::Persist(records) => self.queue.push_batch(records),
                output => self.queue.push(Queued::Output(output)),
            }
        }
        if let Some(batches) = self.queue.begin_commit() {
            journal.append_all(batches).await?;
            self.queue.committed();
        }
        Ok(())
    }
}

/// The first commands to the marketplace: position and profile from the settings.
fn first_commands(
    role: Option<Role>,
    settings: &Settings,
    is_offline: bool,
) -> Result<Vec<Action>, StartError> {
    let position = match role {
        Some(Role::Driver) => settings.driver.position()?,
        Some(Role::Rider) => settings.rider.position()?,
        None => None,
    };
    let position = position.map(|point| Action::Move(Private(point)));
    let profile = match role {
        Some(Role::Driver) if !is_offline => Some(Action::GoOnline(settings.driver.profile()?)),
        _ => None,
    };
    Ok(position.into_iter().chain(profile).collect())
}

async fn network_config(
    role: Option<Role>,
    settings: &Settings,
    store: &Store,
) -> Result<net::Config, StartError> {
    let remembered = store.peers().await?;
    let remembered =
        remembered.into_iter().filter_map(|(key, addr)| Some((key, addr.parse().ok()?))).collect();
    let is_relay = role.is_none();
    let mut config = net::Config {
        network: settings.network.network_name()?,
        listen: settings.network.listen_addrs()?,
        external: settings.network.external_addrs()?,
        bootstrap: settings.network.bootstrap_addrs()?,
        mdns: settings.network.mdns,
        remembered,
        is_relay,
        limits: if is_relay { net::Limits::of_a_relay() } else { net::Limits::default() },
        gossip: if is_relay { net::GossipConfig::of_a_relay() } else { net::GossipConfig::default() },
        ..net::Config::default()
    };
    let saving = net::Config::default().saving();
    if is_relay {
        // Each tick looks at every phone.
        config.tick = saving.tick;
    }
    if config.listen.is_empty() {
        // A node without a port has little mesh to keep up: its relay forwards everything.
        config.gossip.heartbeat = saving.gossip.heartbeat;
    }
    Ok(if settings.network.saver { config.saving() } else { config })
}

/// The mark of this start, and the marks of the last one.
struct Marks<'a> {
    home: &'a Home,
    journal: Option<Mark>,
    mark: Mark,
    /// Whether the marks of journal and file differ.
    lost: bool,
}

impl<'a> Marks<'a> {
    /// Compares the mark in the journal with the one beside it (P11.8). Without a home
    /// there are none. A journal in memory has no mark either, so it counts as lost from
    /// the second start on.
    async fn compare(home: Option<&'a Home>, store: &Store) -> Result<Option<Self>, StartError> {
        let Some(home) = home else { return Ok(None) };
        let file = home.start_marks()?;
        let journal = store.start_mark().await?;
        let lost = !agree(journal, &file);
        Ok(Some(Self { home, journal, mark: mark_after(journal, *random(None, "mark")?), lost }))
    }

    /// Writes the new mark to both. The file keeps the old one until the journal has the
    /// new one.
    async fn write(&self, store: &Store) -> Result<(), StartError> {
        self.home.set_start_marks(&[self.journal.unwrap_or(ABSENT_MARK), self.mark])?;
        store.set_start_mark(self.mark).await?;
        self.home.set_start_marks(&[self.mark])
    }
}

/// Random bytes of the system, or those that follow from a simulation's seed.
fn random(simulation: Option<&Simulation>, purpose: &str) -> Result<Zeroizing<[u8; 32]>, StartError> {
    if let Some(city) = simulation {
        return Ok(Zeroizing::new(blake3::keyed_hash(&city.seed, purpose.as_bytes()).into()));
    }
    let mut bytes = Zeroizing::new([0; 32]);
    getrandom::fill(bytes.as_mut()).map_err(|error| StartError::Random(error.to_string()))?;
    Ok(bytes)
}

fn stored_key(record: &Record) -> Option<PeerKey> {
    if let Record::Key(key) = record { Some(key.key.to_peer_key()) } else { None }
}

#[cfg(test)]
mod tests;
