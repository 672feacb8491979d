//! Queries to the marketplace, which change nothing.

use hailmesh_market::Role;
use hailmesh_market::coop::Ineligibility;
use hailmesh_market::matching::{Candidate, DRIVE_MAX, DriverWant, Query, RiderWant, free_at};
use hailmesh_market::{Marketplace, RideId, RideOrder, Snapshot};
use hailmesh_types::{GeoPoint, PeerKey, PublicKey, SEATS_MAX, Seats, Timestamp};
use hailmesh_wire::{Address, DriverOffer, RiderOffer, Topic};
use tokio::sync::oneshot;

use super::{Engine, Queued};
use crate::error::NodeError;
use crate::search::{QuoteAnswer, SearchAnswer, SearchItem, SearchRequest};
use crate::status::clock_skew::ClockSkew;
use crate::status::{Observations, Problem};

/// Maximum number of answers to a search.
const ITEMS_MAX: usize = 500;

/// What is left of a query once it has looked: it gives its answer, or the failure of the store.
type Answer = Box<dyn FnOnce(Option<NodeError>) + Send>;
/// A query that looks at the marketplace, or gets the reason why the node has halted.
type DurableQuery = Box<dyn FnOnce(Result<(&Marketplace, Timestamp), NodeError>) -> Option<Answer> + Send>;

/// A query, as a closure that the event loop runs. Its caller may be gone: then the answer is dropped.
pub(crate) enum Lookup {
    AtOnce(Box<dyn FnOnce(&mut Engine) + Send>),
    /// Answered when the reported state is durable, so that a ride reported as firm stays firm.
    WhenDurable(DurableQuery),
}

impl Lookup {
    pub(crate) fn at_once<T: Send + 'static>(
        reply: oneshot::Sender<T>,
        look: impl FnOnce(&mut Engine) -> T + Send + 'static,
    ) -> Self {
        Self::AtOnce(Box::new(move |engine| drop(reply.send(look(engine)))))
    }

    pub(crate) fn when_durable<T: Send + 'static>(
        reply: oneshot::Sender<Result<T, NodeError>>,
        look: impl FnOnce(&Marketplace, Timestamp) -> T + Send + 'static,
    ) -> Self {
        Self::WhenDurable(Box::new(move |state| match state {
            Ok((market, now)) => {
                let seen = look(market, now);
                Some(Box::new(move |failure| drop(reply.send(failure.map_or(Ok(seen), Err)))))
            }
            Err(error) => {
                drop(reply.send(Err(error)));
                None
            }
        }))
    }
}

/// The part of a status that only the loop knows.
pub(crate) struct EngineStatus {
    pub(crate) snapshot: Snapshot,
    pub(crate) now: Timestamp,
    pub(crate) connected_ms: Option<u64>,
    pub(crate) uptime_ms: u64,
    pub(crate) is_desk_connected: bool,
    /// Why the store does not work, if so.
    pub(crate) store_error: Option<String>,
    pub(crate) last_error: Option<Problem>,
    pub(crate) seen: Observations,
    pub(crate) skew: ClockSkew,
    pub(crate) positioned: bool,
    pub(crate) lacks_fix: bool,
    pub(crate) topics: Vec<Topic>,
    pub(crate) flaw: Option<Ineligibility>,
    /// The transport identity and the addresses of a fleet's car, which are not those of the service that it shows.
    pub(crate) of_car: Option<(PeerKey, Vec<Address>)>,
}

/// How a driver is doing, without a question to the network.
#[derive(Debug, Clone)]
#[non_exhaustive]
pub struct CarStatus {
    /// The state of the marketplace.
    pub snapshot: Snapshot,
    /// The open rides and requests, the newest first; none while the node has halted.
    pub open_rides: Option<Vec<RideId>>,
    /// Why the co-op's riders do not take the car.
    pub flaw: Option<Ineligibility>,
    /// Whether a fleet's car has no address at which riders could reach it.
    pub is_unreachable: bool,
    /// Whether the car has a position that counts.
    pub is_positioned: bool,
}

impl Engine {
    pub(super) async fn read(&mut self, lookup: Lookup) {
        match lookup {
            Lookup::AtOnce(query) => query(self),
            Lookup::WhenDurable(query) => {
                let state =
                    self.halt.as_ref().map_or(Ok((&self.market, self.clock.now())), |halt| Err(halt.error()));
                if let Some(answer) = query(state) {
                    self.queue.push(Queued::Reply(answer));
                    self.flush().await;
                }
            }
        }
    }

    /// The marketplace, and the time by the node's clock.
    pub(crate) fn market_now(&mut self) -> (&mut Marketplace, Timestamp) {
        (&mut self.market, self.clock.now())
    }

    pub(crate) fn core(&self) -> EngineStatus {
        let now = self.clock.now();
        EngineStatus {
            snapshot: self.snapshot(),
            now,
            is_desk_connected: self.is_desk_connected(),
            connected_ms: self.connected_since.map(|since| now.millis_since(since)),
            uptime_ms: u64::try_from(self.clock.uptime().as_millis()).unwrap_or(u64::MAX),
            store_error: self.halt.as_ref().map(|halt| halt.text().to_owned()),
            last_error: self.last_error.clone(),
            seen: self.seen.clone(),
            skew: self.skew.clone(),
            positioned: self.last.position.is_some() && !self.last.lacks_fix,
            lacks_fix: self.last.lacks_fix,
            topics: self.topics.iter().cloned().collect(),
            flaw: self.market.own_flaw(now),
            of_car: self.link.car.as_ref().and_then(|car| Some((car.key()?, self.link.offered()))),
        }
    }

    pub(crate) fn car_status(&self) -> CarStatus {
        let open = self.market.ride_index().filter(|(_, state, _)| state.is_open()).map(|(ride, ..)| ride);
        CarStatus {
            snapshot: self.snapshot(),
            open_rides: self.halt.is_none().then(|| open.collect()),
            flaw: self.market.own_flaw(self.clock.now()),
            is_positioned: self.last.position.is_some() && !self.last.lacks_fix,
            is_unreachable: self.link.car.is_some() && self.link.offered().is_empty(),
        }
    }

    fn place(&self, near: Option<GeoPoint>) -> Result<GeoPoint, NodeError> {
        near.or(self.last.position).ok_or_else(|| {
            NodeError::BadInput("near: this node has no position yet, so LAT,LON is needed".to_owned())
        })
    }

    pub(crate) fn search(&self, request: &SearchRequest) -> Result<SearchAnswer, NodeError> {
        let near = self.place(request.near)?;
        if !(1..=ITEMS_MAX).contains(&request.limit) {
            return Err(NodeError::BadInput(format!("limit {}: expected 1 to {ITEMS_MAX}", request.limit)));
        }
        let now = self.clock.now();
        let (items, explain) = match request.side {
            Role::Driver => {
                let report = self.market.search_drivers(now, cars_around(near, request));
                (
                    report.candidates.iter().filter_map(|found| driver_item(now, near, found)).collect(),
                    report.explain,
                )
            }
            Role::Rider => {
                let want = RiderWant {
                    class: request.class,
                    seats: request.seats.unwrap_or(most_seats()),
                    features: hailmesh_types::Features::from_bits(u32::MAX),
                    tariff: None,
                    min_level: hailmesh_market::trust::certificates::Level::L0,
                };
                let report =
                    self.market.search_riders(now, around(near, request.radius_m, request.limit, want));
                (
                    report
                        .candidates
                        .iter()
                        .filter_map(|found| rider_item(now, near, found))
                        .collect::<Vec<_>>(),
                    report.explain,
                )
            }
        };
        Ok(SearchAnswer { items, explain, peers: self.peers.len(), now, hint: None })
    }

    pub(crate) fn finishing_cars(
        &self,
        request: &SearchRequest,
    ) -> Result<Vec<(SearchItem, Timestamp)>, NodeError> {
        let near = self.place(request.near)?;
        let now = self.clock.now();
        let report = self.market.search_finishing_drivers(now, cars_around(near, request));
        let with_time = |found| driver_item(now, near, found).zip(free_at(found.booked.offer.body()));
        Ok(report.candidates.iter().filter_map(with_time).collect())
    }

    pub(crate) fn taximeter_cars(&self, request: &SearchRequest) -> Result<Vec<PublicKey>, NodeError> {
        let (near, now) = (self.place(request.near)?, self.clock.now());
        let free = self.market.search_drivers(now, cars_around(near, request));
        let finishing = self.market.search_finishing_drivers(now, cars_around(near, request));
        let offers = free.candidates.iter().chain(&finishing.candidates).map(|found| &found.booked.offer);
        Ok(offers.filter(|offer| offer.body().has_taximeter()).map(|offer| *offer.signer()).collect())
    }

    pub(crate) fn quote(&mut self, order: &RideOrder) -> QuoteAnswer {
        let now = self.clock.now();
        let (items, explain) = self.market.quote_order(now, order);
        QuoteAnswer { items, explain, peers: self.peers.len(), now }
    }
}

fn driver_item(now: Timestamp, near: GeoPoint, found: &Candidate<DriverOffer>) -> Option<SearchItem> {
    let offer = found.booked.offer.body();
    let terms = offer.live.as_ref()?;
    Some(SearchItem {
        author: *found.booked.key(),
        side: Role::Driver,
        cell: offer.cell,
        bounds: offer.cell.bounds(near),
        eta: Some(found.eta).filter(|eta| *eta < DRIVE_MAX),
        class: terms.class,
        seats: terms.seats,
        features: terms.features,
        tariff: Some(terms.tariff),
        accept_mode: Some(terms.accept_mode),
        max_fare: None,
        age_ms: now.millis_since(offer.issued),
        expires_ms: found.booked.expires().millis_since(now),
    })
}

fn rider_item(now: Timestamp, near: GeoPoint, found: &Candidate<RiderOffer>) -> Option<SearchItem> {
    let offer = found.booked.offer.body();
    let terms = offer.live.as_ref()?;
    Some(SearchItem {
        author: *found.booked.key(),
        side: Role::Rider,
        cell: offer.cell,
        bounds: offer.cell.bounds(near),
        eta: Some(found.eta).filter(|eta| *eta < DRIVE_MAX),
        class: terms.class,
        seats: terms.seats,
        features: terms.features,
        tariff: None,
        accept_mode: None,
        max_fare: terms.max_fare,
        age_ms: now.millis_since(offer.issued),
        expires_ms: found.booked.expires().millis_since(now),
    })
}

/// A search without exclusions of its own; the marketplace adds the speed and excludes
/// banned keys.
fn around<W>(near: GeoPoint, radius_m: Option<u32>, limit: usize, want: W) -> Query<'static, W> {
    Query { near, radius_m, limit, want, speed_kmh: 0, exclude: &|_| None }
}

fn cars_around(near: GeoPoint, request: &SearchRequest) -> Query<'static, DriverWant> {
    let want = DriverWant {
        class: request.class,
        seats: request.seats.unwrap_or(Seats::ONE),
        ..DriverWant::default()
    };
    around(near, request.radius_m, request.limit.min(ITEMS_MAX), want)
}

fn most_seats() -> Seats {
    Seats::new(SEATS_MAX).unwrap_or(Seats::ONE)
}
