//! The city's thread, and the nodes that a test has added.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::sync::mpsc::{self, RecvTimeoutError};
use std::time::{Duration, Instant};

use axum::Router;
use futures::future::join_all;
use hailmesh_account::Fleet;
use hailmesh_api::schemas::{Point, Problem};
use hailmesh_api::{Code, Embedded, Token};
use hailmesh_sdk::{AnyNode, Driver, Error, Rider, SteppedCity};
use hailmesh_sim::City;
use hailmesh_types::GeoPoint;
use tokio::sync::oneshot;
use tokio::task::AbortHandle;

use super::fleet::CityFleet;
use super::schemas::{NewNode, NodeRole};
use crate::exit::Failure;
use crate::output::say;

const NODES_MAX: usize = 1_000;
const NAME_BYTES_MAX: usize = 64;
/// How often a clock with a speed is advanced, in real time. A city that falls further behind skips the rest.
const TICK_INTERVAL: Duration = Duration::from_millis(20);
const LAG_MAX: Duration = Duration::from_millis(200);

type Call = Box<dyn FnOnce(&mut ServedCity) + Send>;

/// The way to the city's thread.
#[derive(Clone)]
pub(super) struct CityHandle(mpsc::Sender<Call>);

impl CityHandle {
    pub(super) async fn start(
        city: City,
        middle: GeoPoint,
        lacks_signatures: bool,
        speed: Option<u32>,
    ) -> Result<Self, Failure> {
        let (calls, inbox) = mpsc::channel();
        let (refuse, refused) = oneshot::channel();
        std::thread::spawn(move || match SteppedCity::open(&city) {
            Ok(city) => {
                drop(refuse);
                let (nodes, drives) = Default::default();
                ServedCity { city, middle, owes_signature_warning: lacks_signatures, nodes, drives }
                    .take_calls(&inbox, speed);
            }
            Err(error) => drop(refuse.send(error)),
        });
        refused.await.map_or(Ok(Self(calls)), |error| Err(Failure::usage(error)))
    }

    /// Does something in the city, after all earlier calls.
    pub(super) async fn call<T: Send + 'static>(
        &self,
        call: impl FnOnce(&mut ServedCity) -> Result<T, Problem> + Send + 'static,
    ) -> Result<T, Problem> {
        let (reply, answer) = oneshot::channel();
        let _seen_below = self.0.send(Box::new(|city| drop(reply.send(call(city)))));
        answer
            .await
            .map_err(|_| Problem::new(Code::Internal, "the city has failed with a bug: see its output"))?
    }
}

pub(super) struct ServedCity {
    pub(super) city: SteppedCity,
    /// A place on the roads, for a caller who names one elsewhere.
    middle: GeoPoint,
    /// Whether signatures are stand-ins, and the user has not been told what follows from that.
    owes_signature_warning: bool,
    nodes: BTreeMap<String, ServedNode>,
    /// The last drive of each car.
    drives: BTreeMap<String, AbortHandle>,
}

/// All that a node keeps over its restarts, beside its home.
#[derive(Clone)]
pub(super) struct NodePlan {
    pub(super) wanted: NewNode,
    /// The address of the node's API.
    pub(super) host: String,
    pub(super) token: Token,
}

pub(super) struct ServedNode {
    plan: NodePlan,
    handle: AnyNode,
    /// None while the node is down.
    api: Option<Router>,
    /// What a fleet keeps over its restarts, and its last run.
    fleet: Option<(Arc<CityFleet>, Fleet)>,
}

impl ServedNode {
    pub(super) fn api(&self) -> Result<Router, Problem> {
        self.api
            .clone()
            .ok_or_else(|| Problem::new(Code::ShuttingDown, "the node has crashed, and is not restarted"))
    }
}

pub(super) fn problem(error: Error) -> Problem {
    match error {
        Error::Refused(refusal) => refusal.into(),
        Error::Node(error) => error.into(),
        error => Problem::new(Code::WrongState, error.to_string()),
    }
}

impl ServedCity {
    fn take_calls(mut self, inbox: &mpsc::Receiver<Call>, speed: Option<u32>) {
        let Some(speed) = speed else { return inbox.iter().for_each(|call| call(&mut self)) };
        let mut ticked = Instant::now();
        loop {
            match inbox.recv_timeout(TICK_INTERVAL) {
                Ok(call) => call(&mut self),
                Err(RecvTimeoutError::Timeout) => {}
                Err(RecvTimeoutError::Disconnected) => return,
            }
            let lag = Duration::from_millis(ticked.elapsed().as_millis() as u64);
            ticked += lag;
            self.advance(lag.min(LAG_MAX) * speed);
        }
    }

    fn place(&self, point: Point) -> Result<GeoPoint, Problem> {
        let place =
            GeoPoint::from_degrees(point.lat, point.lon).ok().filter(|place| self.city.contains(*place));
        place.ok_or_else(|| {
            let example = format!(r#"{{"lat": {:.4}, "lon": {:.4}}}"#, self.middle.lat(), self.middle.lon());
            Problem::new(
                Code::BadValue,
                format!(
                    "the place is outside the city: expected one within 5 km of its roads, such as {example}"
                ),
            )
        })
    }

    /// Warns at the first request for something that only real signatures make valid.
    pub(super) fn warn_of_signatures(&mut self, name: &str, path: &str) {
        // A fleet's own statement holds no receipts.
        if path == "/v1/statement" && self.nodes.get(name).is_some_and(|node| node.fleet.is_some()) {
            return;
        }
        let needs_them = matches!(path.rsplit('/').next(), Some("statement" | "receipt" | "payment-proof"));
        if needs_them && std::mem::take(&mut self.owes_signature_warning) {
            say(
                "warning: receipts and the rows of statements are invalid, because this city's signatures are \
                 stand-ins; start it with --signatures real",
            );
        }
    }

    pub(super) fn advance(&self, time: Duration) {
        self.city.run(async |_| tokio::time::sleep(time).await);
    }

    pub(super) fn node(&self, name: &str) -> Result<&ServedNode, Problem> {
        self.nodes.get(name).ok_or_else(|| {
            Problem::new(Code::NotFound, format!("no node is named {name:?}: add it with POST /v1/nodes"))
        })
    }

    /// The node of this name, which may be the car `FLEET.CAR`.
    pub(super) fn node_as(&self, name: &str, role: NodeRole) -> Result<AnyNode, Problem> {
        let (found, node) = match name.split_once('.') {
            None => self.node(name).map(|node| (node.plan.wanted.role, node.handle.clone()))?,
            Some((fleet, car)) => {
                let node =
                    self.node(fleet)?.fleet.as_ref().and_then(|(fleet, _)| fleet.cars().get(car).cloned());
                let unknown = || Problem::new(Code::NotFound, format!("{fleet} has no car {car:?}"));
                (NodeRole::Driver, node.ok_or_else(unknown)?)
            }
        };
        if found != role {
            let role = if role == NodeRole::Driver { "driver" } else { "rider" };
            return Err(Problem::new(Code::WrongRole, format!("the node {name} is no {role}")));
        }
        Ok(node)
    }

    /// The node of this name, and the cars of a fleet.
    pub(super) fn nodes_of(&self, name: &str) -> Result<Vec<AnyNode>, Problem> {
        if name.contains('.') {
            return Ok(vec![self.node_as(name, NodeRole::Driver)?]);
        }
        let node = self.node(name)?;
        let cars = node.fleet.iter().flat_map(|(fleet, _)| Vec::from_iter(fleet.cars().values().cloned()));
        Ok(cars.chain([node.handle.clone()]).collect())
    }

    pub(super) fn add(&mut self, plan: NodePlan) -> Result<(), Problem> {
        let name = &plan.wanted.name;
        let is_plain = name.chars().all(|c| c.is_ascii_alphanumeric() || "-_".contains(c));
        if !is_plain || !(1..=NAME_BYTES_MAX).contains(&name.len()) {
            return Err(Problem::new(
                Code::BadValue,
                format!("name: expected 1 to {NAME_BYTES_MAX} letters, digits, - and _"),
            ));
        }
        if self.nodes.contains_key(name) {
            return Err(Problem::new(Code::BadValue, format!("name: there is a node {name} already")));
        }
        if self.nodes.len() >= NODES_MAX {
            return Err(Problem::new(Code::BadValue, format!("a city takes at most {NODES_MAX} nodes")));
        }
        self.start(self.place(plan.wanted.at)?, plan)
    }

    fn start(&mut self, at: GeoPoint, plan: NodePlan) -> Result<(), Problem> {
        let NodePlan { wanted, host, token } = &plan;
        let earlier = self.nodes.get(&wanted.name).and_then(|node| Some(Arc::clone(&node.fleet.as_ref()?.0)));
        let started = self.city.run(async |city| {
            let (name, network) = (&wanted.name, city.network());
            let handle = match wanted.role {
                NodeRole::Driver => {
                    AnyNode::of(&wanted.configure(Driver::at(at)).home(name).start(&network).await?)
                }
                // A fleet's own node only has its token and its clock. A rider without an order is none of the market.
                NodeRole::Rider | NodeRole::Fleet => {
                    AnyNode::of(&wanted.configure(Rider::at(at)).home(name).start(&network).await?)
                }
            };
            let api =
                Embedded::new(handle.account().clone(), token.clone(), host, handle.settings().rider.clone());
            if wanted.role != NodeRole::Fleet {
                return Ok((handle, api.router(), None));
            }
            let kept = earlier.unwrap_or_else(|| CityFleet::new(wanted, at, network));
            let fleet = CityFleet::start(&kept, &handle).await?;
            Ok((
                handle,
                api.fleet_router(fleet.clone(), crate::statement_workbook::write),
                Some((kept, fleet)),
            ))
        });
        let (handle, api, fleet) = started
            .map_err(|error: Box<dyn std::error::Error>| Problem::new(Code::BadValue, error.to_string()))?;
        self.nodes.insert(wanted.name.clone(), ServedNode { plan, handle, api: Some(api), fleet });
        Ok(())
    }

    pub(super) fn crash(&mut self, name: &str) -> Result<(), Problem> {
        self.node(name)?.fleet.iter().for_each(|(_, running)| running.closing().cancel());
        let nodes = self.nodes_of(name)?;
        self.city.run(async |city| join_all(nodes.iter().map(|node| city.crash(node))).await);
        self.nodes.entry(name.to_owned()).and_modify(|node| node.api = None);
        Ok(())
    }

    pub(super) fn restart(&mut self, name: &str) -> Result<(), Problem> {
        self.crash(name)?;
        let node = self.node(name)?;
        self.start(self.city.place(&node.handle), node.plan.clone())
    }

    /// Sends a car on its way, in place of an earlier drive. Returns how many milliseconds it needs.
    pub(super) fn drive(&mut self, name: &str, to: Point) -> Result<u64, Problem> {
        let to = self.place(to)?;
        let car = self.node_as(name, NodeRole::Driver)?;
        self.drives.get(name).into_iter().for_each(AbortHandle::abort);
        let ms = self.city.drive_ms(&car, to);
        let drive = self.city.run(async |city| {
            let city = city.clone();
            tokio::spawn(async move { city.drive(&car, to).await }).abort_handle()
        });
        self.drives.insert(name.to_owned(), drive);
        Ok(ms)
    }
}
