//! Joins the application's nodes to a simulated run: their homes, their links, and the clock.

use std::path::PathBuf;
use std::sync::{Arc, Weak};
use std::time::Duration;

use hailmesh_account::MemoryStorage;
use hailmesh_account::orders::Orders;
use hailmesh_market::Output;
use hailmesh_node::home::HomeError;
use hailmesh_node::keys::IdentityKey;
use hailmesh_node::simulation::{CityLink, Inbox, Simulation, Store};
use hailmesh_node::{NodeConfig, NodeEvent};
use hailmesh_sim::Report;
use hailmesh_sim::city::{ExternalId, OpenRun, ToExternal};
use hailmesh_types::{PeerKey, Role};
use parking_lot::Mutex;
use tokio::sync::Notify;
use tokio::task::AbortHandle;
use tokio::time::{Instant, sleep_until};

use super::calls::CallObserver;
use super::faults::Injector;
use super::program::{Program, ProgramStart};
use crate::node::{Action, Refusal, Response, RideView, Update};
use crate::nodes::builder::Options;
use crate::nodes::cue::{Cue, CueKind};
use crate::nodes::running::Running;
use crate::nodes::{Error, Network};

/// An open city, as its nodes and its test share it.
pub(crate) struct World {
    pub(super) opened: Instant,
    /// None once the test has ended.
    state: Mutex<Option<State>>,
    /// Wakes [`World::run`], for which there may be something to do earlier.
    changed: Notify,
}

pub(super) struct State {
    pub(super) run: OpenRun,
    /// In the order of their first starts.
    pub(super) nodes: Vec<CityNode>,
    /// Where the replay goes.
    pub(super) replay_dir: Option<PathBuf>,
    pub(super) programs: Vec<Program>,
    /// Present in an explored run.
    pub(super) injector: Option<Injector>,
    /// Why a program has failed. That ends the test.
    pub(super) failure: Option<String>,
    pub(super) report_checks: Vec<ReportCheck>,
}

pub(super) type ReportCheck = Box<dyn FnOnce(&Report) + Send>;

/// A node of the application, over all starts from its home.
pub(super) struct CityNode {
    pub(super) id: ExternalId,
    pub(super) role: Role,
    /// The program that has last started it.
    pub(super) owner: Option<ProgramStart>,
    home: Option<PathBuf>,
    /// Whether the car is wherever its node is told that it is, as in a fleet.
    follows_fixes: bool,
    store: Store,
    documents: Arc<MemoryStorage>,
    /// Each start, so that the handles of an earlier one still name this node.
    pub(super) starts: Vec<Weak<Running>>,
    start_count: u32,
    /// The engine holds its link for as long as it runs, as it would hold the lock of its home.
    link: Weak<Link>,
    inbox: Option<Inbox>,
    task: Option<AbortHandle>,
}

impl CityNode {
    fn belongs_to(&self, program: usize) -> bool {
        self.owner.is_some_and(|owner| owner.program == program)
    }

    /// The node, unless it has stopped or crashed.
    pub(super) fn running(&self) -> Option<Arc<Running>> {
        self.starts.last().filter(|_| self.link.strong_count() > 0)?.upgrade()
    }
}

impl std::fmt::Debug for World {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("World").finish_non_exhaustive()
    }
}

impl World {
    pub(super) fn new(run: OpenRun, injector: Option<Injector>) -> Arc<Self> {
        let (nodes, replay_dir, programs, failure, report_checks) = Default::default();
        let state =
            Mutex::new(Some(State { run, nodes, replay_dir, programs, injector, failure, report_checks }));
        Arc::new(Self { opened: Instant::now(), state, changed: Notify::new() })
    }

    /// Does something to the city at this moment of tokio's clock; nothing once the test has ended.
    pub(super) fn try_with<T>(&self, act: impl FnOnce(&mut State) -> T) -> Option<T> {
        self.changed.notify_one();
        self.at_present(act)
    }

    pub(super) fn with<T>(&self, act: impl FnOnce(&mut State) -> T) -> T {
        self.try_with(act).expect("an open city ends with its test")
    }

    pub(super) fn at_present<T>(&self, act: impl FnOnce(&mut State) -> T) -> Option<T> {
        let mut state = self.state.lock();
        let state = state.as_mut()?;
        state.run.set_time(u64::try_from(self.opened.elapsed().as_millis()).unwrap_or(u64::MAX));
        Some(act(state))
    }

    pub(super) fn close(&self) -> Option<State> {
        self.state.lock().take()
    }

    /// Runs the simulated part of the city and its faults until this time, or until a program fails. Returns that failure.
    pub(super) async fn run(&self, until: Instant) -> Option<String> {
        while Instant::now() < until {
            let next = match self.at_present(|state| state.advance(self.opened.elapsed())).transpose() {
                Ok(next) => next.flatten().map_or(until, |next| until.min(self.opened + next)),
                Err(failure) => return Some(failure),
            };
            tokio::select! {
                biased;
                () = self.changed.notified() => {}
                () = sleep_until(next) => {}
            }
        }
        None
    }

    pub(in crate::nodes) fn network_name(&self) -> String {
        self.with(|state| state.run.network().to_string())
    }

    /// Starts a node of the application.
    pub(in crate::nodes) async fn start(
        self: &Arc<Self>,
        mut options: Options,
        mut config: NodeConfig,
        network: &Network,
        owner: Option<ProgramStart>,
    ) -> Result<Arc<Running>, Error> {
        let number = self.with(|state| state.admit(&options, owner))?;
        options.observer = owner.map(|owner| CallObserver { world: Arc::clone(self), number, owner });
        let (simulation, documents) = self.with(|state| state.prepare_start(self, number, &mut config));
        let setup = options.setup(options.home.as_ref().map(|_| documents as _), None, None, &mut config)?;
        options.start.simulation = Some(simulation);
        let (running, task) = options.launch(config, setup, network).await?;
        // A ride may have gone on just before a crash, without an event.
        let rides = running.node().rides().await?;
        self.with(|State { run, nodes, .. }| {
            let node = &mut nodes[number];
            node.starts.push(Arc::downgrade(&running));
            node.task = Some(task);
            rides.iter().rev().for_each(|view| run.observe_ride(node.id, view));
        });
        if running.node().role() == Some(Role::Rider) {
            tokio::spawn(Arc::clone(self).observe_orders(number, Arc::clone(&running.orders)));
        }
        self.observe_cue(number, Cue::new(CueKind::NodeStarted, None));
        Ok(running)
    }

    /// Tells the checks of service which orders of a node are open, for as long as the node runs.
    async fn observe_orders(self: Arc<Self>, number: usize, orders: Arc<Orders>) -> Option<()> {
        let mut after = 0;
        loop {
            orders.wait_for_feed(after).await.ok()?;
            let page = orders.feed(after).await.ok()?;
            after = page.next;
            for entry in page.entries {
                let Some((key, state)) = entry.order_key.zip(entry.order_state) else { continue };
                let ride = (!state.is_over()).then_some(entry.ride);
                self.try_with(|State { run, nodes, .. }| run.observe_order(nodes[number].id, key, ride))?;
            }
        }
    }
}

fn deliver(nodes: &[CityNode], id: ExternalId, message: ToExternal) {
    let node = nodes.binary_search_by_key(&id, |node| node.id).ok().map(|number| &nodes[number]);
    match (node.and_then(|node| node.inbox.as_ref()), message) {
        (Some(inbox), ToExternal::Input(input)) => inbox.deliver(input),
        (Some(inbox), ToExternal::RoundTrip(round_trip)) => inbox.set_round_trip(round_trip.into()),
        (Some(inbox), ToExternal::KeepsMail(relay)) => inbox.report_mail_relay(relay),
        _ => {}
    }
}

impl State {
    /// Lets all happen that is due. Returns when there is more to do, or the failure of a program.
    fn advance(&mut self, now: Duration) -> Result<Option<Duration>, String> {
        let Self { run, nodes, programs, injector, failure, .. } = self;
        failure.take().map_or(Ok(()), Err)?;
        let next_fault = injector.as_mut().and_then(|injector| injector.advance(now, run, programs));
        let next_event =
            run.advance(&mut |id, message| deliver(nodes, id, message)).map(Duration::from_millis);
        Ok(next_fault.into_iter().chain(next_event).min())
    }

    /// Returns the number of a node that is about to start, and gives it to its program.
    fn admit(&mut self, options: &Options, owner: Option<ProgramStart>) -> Result<usize, Error> {
        if owner.is_some_and(|owner| self.programs[owner.program].has_crashed_since(owner.start)) {
            return Err(Error::invalid("this network was given to a program that has crashed since"));
        }
        let number = self.node_of_home(options)?;
        self.nodes[number].owner = owner;
        owner.into_iter().for_each(|owner| self.programs[owner.program].nodes.push(self.nodes[number].id));
        Ok(number)
    }

    /// The number of the node that has this home, or of a new one.
    fn node_of_home(&mut self, options: &Options) -> Result<usize, Error> {
        let Options { role, place, home, .. } = options;
        if let Some(path) = home
            && let Some(number) = self.nodes.iter().position(|node| node.home == *home)
        {
            let node = &self.nodes[number];
            if node.link.strong_count() > 0 {
                return Err(Error::start(HomeError::AlreadyRunning {
                    path: path.clone(),
                    pid: Some(std::process::id()),
                }));
            }
            if node.role != *role {
                return Err(Error::Invalid(format!("{} is the home of a {}", path.display(), node.role)));
            }
            return Ok(number);
        }
        let home_name = home.as_ref().and_then(|home| home.file_name()).map(|name| name.to_string_lossy());
        self.nodes.push(CityNode {
            id: self.run.add(*role, *place, home_name.as_deref()),
            role: *role,
            owner: None,
            home: home.clone(),
            follows_fixes: options.lacks_position(),
            store: Store::memory(),
            documents: Arc::default(),
            starts: Vec::new(),
            start_count: 0,
            link: Weak::new(),
            inbox: None,
            task: None,
        });
        Ok(self.nodes.len() - 1)
    }

    /// Gives a node its identity, and what stands in for the world in its next run.
    fn prepare_start(
        &mut self,
        world: &Arc<World>,
        number: usize,
        config: &mut NodeConfig,
    ) -> (Simulation, Arc<MemoryStorage>) {
        let node = &mut self.nodes[number];
        let link = Arc::new(Link { world: Arc::clone(world), number });
        node.link = Arc::downgrade(&link);
        node.start_count += 1;
        self.run.note(node.id, "starts");
        config.identity = IdentityKey::from_seed(&self.run.secret(node.id, 0));
        let simulation = Simulation {
            now: self.run.now(),
            seed: self.run.secret(node.id, node.start_count),
            store: node.store.clone(),
            signatures: self.run.signatures(),
            travel: self.run.travel(),
            link,
        };
        (simulation, Arc::clone(&node.documents))
    }

    /// Kills the nodes of a program.
    pub(super) fn crash_program(&mut self, program: usize) {
        for number in 0..self.nodes.len() {
            if self.nodes[number].belongs_to(program) {
                self.crash(number);
            }
        }
    }

    /// Whether a node of a program still holds the lock of its home.
    pub(super) fn holds_home(&self, program: usize) -> bool {
        self.nodes.iter().any(|node| node.belongs_to(program) && node.link.strong_count() > 0)
    }

    /// Ends a node's task where it stands. Nothing that it has not sent yet leaves it.
    pub(super) fn crash(&mut self, number: usize) {
        let node = &mut self.nodes[number];
        let Some(task) = node.task.take().filter(|task| !task.is_finished()) else { return };
        task.abort();
        node.running().into_iter().for_each(|running| running.account.closing().cancel());
        node.inbox = None;
        self.run.note_fault(node.id, "crashes");
        self.run.disconnect(node.id);
    }
}

/// The way from one run of a node into the city.
struct Link {
    world: Arc<World>,
    number: usize,
}

impl Link {
    fn tell(&self, tell: impl FnOnce(&mut OpenRun, &mut CityNode)) {
        self.world.try_with(|state| tell(&mut state.run, &mut state.nodes[self.number]));
    }
}

impl CityLink for Link {
    fn connect(&self, peer: PeerKey, inbox: Inbox) {
        self.tell(|run, node| {
            node.inbox = Some(inbox);
            run.connect(node.id, peer);
        });
    }

    fn send(&self, output: Output) {
        self.tell(|run, node| run.send(node.id, output));
    }

    fn disconnect(&self) {
        self.tell(|run, node| {
            if node.inbox.take().is_some() {
                run.note(node.id, "closes its connections");
                run.disconnect(node.id);
            }
        });
    }

    fn observe_event(&self, event: &NodeEvent, ride: Option<&RideView>) {
        self.tell(|run, node| match event {
            NodeEvent::Market(event) => run.observe_event(node.id, event, ride),
            NodeEvent::Problem(problem) => run.note(node.id, &format!("has a problem: {}", problem.what)),
            _ => {}
        });
        let cue = match event {
            NodeEvent::Market(Update::Ride { ride, state, .. }) => Cue::changed(*ride, state.name()),
            NodeEvent::Market(Update::FareDisputed { ride, .. }) => Cue::changed(*ride, "billed"),
            _ => return,
        };
        self.world.observe_cue(self.number, cue);
    }

    fn observe_action(&self, action: &Action, result: &Result<Response, Refusal>) {
        self.tell(|run, node| {
            if let (Action::Move(place), Ok(_), true) = (action, result, node.follows_fixes)
                && run.contains(place.0)
            {
                run.move_car(node.id, place.0);
            }
            run.observe_action(node.id, action, result);
        });
    }

    fn observe_rule_panic(&self, what: &str) {
        self.tell(|run, node| run.violate(node.id, "P32", what));
    }
}
