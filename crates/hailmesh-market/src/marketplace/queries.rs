//! What a marketplace shows of itself: rides, receipts, searches, a snapshot.

use std::sync::Arc;

use hailmesh_types::{Duration, PeerKey, Private, PublicKey, Role, StatementId, Timestamp};
use hailmesh_wire::{Address, DriverOffer, RideState, RiderOffer};

use super::{Marketplace, Side};
use crate::admission::AdmissionStats;
use crate::config::DEFAULT_PICKUP_MAX;
use crate::driver::plan::PlannedRide;
use crate::handshake::LaneState;
use crate::journal::RideId;
use crate::matching::{
    DRIVE_MAX, DriverWant, Exclusion, Explain, Query, RiderWant, SearchReport, TimeExtension, search_drivers,
    search_riders,
};
use crate::order::RideOrder;
use crate::quote::Quote;
use crate::ride::view::RideView;
use crate::ride::view::receipt_of;
use crate::rider::quotes;
use crate::signing::Halt;
use crate::view::{Repositioning, SideState, Snapshot};

/// Maximum number of peers that [`Marketplace::offerers`] names.
const OFFERERS_MAX: usize = 32;

impl Marketplace {
    /// Every ride that is remembered, newest first.
    #[must_use]
    pub fn rides(&self, now: Timestamp) -> Vec<RideView> {
        self.shared.rides.iter().rev().filter_map(|(ride, _)| self.ride(*ride, now)).collect()
    }

    /// The id, the state and the REQUEST of each ride that this node remembers, the newest first.
    pub fn ride_index(&self) -> impl Iterator<Item = (RideId, RideState, Option<StatementId>)> {
        self.shared.rides.iter().rev().map(|(ride, entry)| (*ride, entry.state, entry.request))
    }

    /// A driver's rides in the order in which it serves them, each with its next step. Empty for other nodes.
    #[must_use]
    pub fn plan(&self, now: Timestamp) -> Vec<PlannedRide> {
        match &self.side {
            Side::Driver(driver) => driver.planned_rides(self.shared.view(), now),
            _ => Vec::new(),
        }
    }

    /// An id for [`RideOrder::id`].
    pub fn new_ride_id(&mut self, now: Timestamp) -> RideId {
        RideId::new(now, u128::from_le_bytes(self.shared.context.random()))
    }

    /// One ride.
    #[must_use]
    pub fn ride(&self, ride: RideId, now: Timestamp) -> Option<RideView> {
        let mut view = self.ride_without_actions(ride, now)?;
        self.shared.view().add_actions(&mut view.details, ride, now);
        Some(view)
    }

    /// One ride, for a reader that offers the user nothing to do. The actions take as long as all the rest.
    #[must_use]
    pub fn ride_without_actions(&self, ride: RideId, now: Timestamp) -> Option<RideView> {
        let mut view = self.shared.view().ride_view(ride, now)?;
        if let Side::Driver(driver) = &self.side
            && let Some((rider, wanted)) = driver.wanted(ride)
        {
            view.counterparty = Some(rider);
            view.wanted = Some(wanted);
        }
        view.details = self.details(ride, now).unwrap_or_default();
        Some(view)
    }

    /// The receipt of a ride as a file (P10), without openings.
    #[must_use]
    pub fn receipt(&self, ride: RideId) -> Option<Vec<u8>> {
        let slot = self.shared.rides.get(&ride)?.slot?;
        let agreement = self.shared.rides.agreement(&slot)?;
        let carried = &agreement.offer.body().certs;
        if !carried.is_empty() {
            let certs = carried.iter().map(|cert| Arc::from(cert.as_slice()));
            return receipt_of(agreement, &self.shared.context.config().network, certs.collect());
        }
        let own = match &self.side {
            Side::Driver(driver) if driver.shift.key == slot.key => driver.shift.cert.as_ref(),
            _ => None,
        };
        let shown =
            || self.shared.offers.admission().certificates().bytes_of(&agreement.offer.body().cert_id?);
        let cert = own.map(|cert| Arc::clone(cert.bytes())).or_else(|| shown().map(Into::into));
        receipt_of(agreement, &self.shared.context.config().network, cert.into_iter().collect())
    }

    /// The fare of a ride with stops for each car that this node would ask, and why it would not ask the others.
    /// Without a near car, a rider asks its peers for far ones at its next timeout, and later quotes show them.
    pub fn quote_order(&mut self, now: Timestamp, order: &RideOrder) -> (Vec<Quote>, Explain) {
        let rider = match &mut self.side {
            Side::Rider(rider) => Some(&mut **rider),
            _ => None,
        };
        quotes(&mut self.shared.rides_mut(), rider, now, order)
    }

    /// The nearest fitting free car without the order's pickup limit, and whether its driver comes that far. Those who do
    /// come first.
    pub fn far_car(&mut self, now: Timestamp, mut order: RideOrder) -> Option<(Quote, bool)> {
        order.pickup_within = Some(DRIVE_MAX);
        let (cars, _) = self.quote_order(now, &order);
        let with_consent = |quote: Quote| {
            let car = self.shared.offers.book().driver(&quote.driver).filter(|car| car.is_free())?;
            let limit = TimeExtension::PickupLimit.read(&car.offer.body().ext);
            let comes = quote.drive <= limit.unwrap_or(DEFAULT_PICKUP_MAX);
            Some((quote, comes))
        };
        cars.into_iter().filter_map(with_consent).min_by_key(|(quote, comes)| (!comes, quote.drive))
    }

    /// Whether a search or a quote lacks a near car. In a mesh, the host then connects to drivers of further cells.
    #[must_use]
    pub fn seeks_far_cars(&self) -> bool {
        matches!(&self.side, Side::Rider(rider) if rider.seeks_far_cars(self.shared.context.now()))
    }

    /// How many times as long as by its map this node expects a drive to take (P14.10).
    #[must_use]
    pub fn pace(&self) -> f64 {
        let by_map = Duration::from_mins(5);
        f64::from(self.shared.estimator.at_pace(by_map, &self.shared.context).as_millis())
            / f64::from(by_map.as_millis())
    }

    /// Free drivers around a place, and why others are excluded.
    #[must_use]
    pub fn search_drivers(&self, now: Timestamp, query: Query<'_, DriverWant>) -> SearchReport<DriverOffer> {
        let by_caller = query.exclude;
        let speed_kmh = self.shared.context.config().speed_kmh;
        let busy =
            |key: &PublicKey| self.shared.offers.book().driver(key)?.free_at().map(|_| Exclusion::Busy);
        let exclude = |key: &PublicKey| {
            by_caller(key)
                .or_else(|| {
                    self.shared.offers.exclusion(
                        key,
                        now,
                        &self.shared.context,
                        &self.shared.signing,
                        &self.shared.coop,
                    )
                })
                .or_else(|| busy(key))
        };
        search_drivers(self.shared.offers.book(), now, &Query { exclude: &exclude, speed_kmh, ..query })
    }

    /// The cars around a place that offer a ride after their present one (P34.4). Their cells hold their drop-offs.
    #[must_use]
    pub fn search_finishing_drivers(
        &self,
        now: Timestamp,
        query: Query<'_, DriverWant>,
    ) -> SearchReport<DriverOffer> {
        let by_caller = query.exclude;
        let speed_kmh = self.shared.context.config().speed_kmh;
        let free =
            |key: &PublicKey| self.shared.offers.book().driver(key)?.is_free().then_some(Exclusion::Busy);
        let exclude = |key: &PublicKey| {
            by_caller(key)
                .or_else(|| {
                    self.shared.offers.exclusion(
                        key,
                        now,
                        &self.shared.context,
                        &self.shared.signing,
                        &self.shared.coop,
                    )
                })
                .or_else(|| free(key))
        };
        search_drivers(self.shared.offers.book(), now, &Query { exclude: &exclude, speed_kmh, ..query })
    }

    /// Waiting riders around a place, and why others are excluded.
    #[must_use]
    pub fn search_riders(&self, now: Timestamp, query: Query<'_, RiderWant>) -> SearchReport<RiderOffer> {
        let by_caller = query.exclude;
        let speed_kmh = self.shared.context.config().speed_kmh;
        let exclude = |key: &PublicKey| {
            by_caller(key).or_else(|| {
                self.shared.offers.exclusion(
                    key,
                    now,
                    &self.shared.context,
                    &self.shared.signing,
                    &self.shared.coop,
                )
            })
        };
        search_riders(self.shared.offers.book(), now, &Query { exclude: &exclude, speed_kmh, ..query })
    }

    /// Where many riders wait who are too far away to ask this free driver (P20.5). None for most drivers at most
    /// times, and for riders.
    #[must_use]
    pub fn repositioning(&self, now: Timestamp) -> Option<Repositioning> {
        let Side::Driver(driver) = &self.side else { return None };
        driver.repositioning(self.shared.view(), now)
    }

    /// Where some drivers can be dialled, as they say: for a node that needs more peers.
    /// Which ones changes with the time.
    #[must_use]
    pub fn offerers(&self, now: Timestamp) -> Vec<(PeerKey, Vec<Address>)> {
        let drivers = self.shared.offers.book().drivers();
        let drivers = drivers.map(|booked| (booked.key().to_peer_key(), &booked.offer.body().addrs));
        let all: Vec<_> = drivers.filter(|(_, addrs)| !addrs.is_empty()).collect();
        let first = usize::try_from(now.as_millis() % all.len().max(1) as u64).unwrap_or(0);
        let turned = all.iter().cycle().skip(first).take(all.len().min(OFFERERS_MAX));
        turned.map(|(peer, addrs)| (*peer, (*addrs).clone())).collect()
    }

    /// Counts of the messages that this node has heard, by result.
    #[must_use]
    pub const fn admission_stats(&self) -> &AdmissionStats {
        self.shared.offers.admission().stats()
    }

    /// The marketplace at a glance.
    #[must_use]
    pub fn snapshot(&self, now: Timestamp) -> Snapshot {
        let shared = &self.shared;
        let (state, key, slot, offer, cell, away) = match &self.side {
            Side::Driver(driver) => {
                let state = match driver.chain.current().state {
                    LaneState::Held(_) => SideState::Held,
                    LaneState::Firm { .. } => SideState::Firm,
                    LaneState::Free if driver.online => SideState::Free,
                    LaneState::Free => SideState::Offline,
                };
                let away = driver.away || now < driver.crowded_until;
                (
                    state,
                    Some(driver.shift.key),
                    driver.chain.current().slot,
                    driver.live_offer(),
                    driver.cell(),
                    away,
                )
            }
            Side::Rider(rider) => {
                let key = rider.search_key();
                (rider.state(), key, 0, rider.live_offer(), None, rider.away)
            }
            Side::Relay => (SideState::Relay, None, 0, None, None, false),
        };
        let stats = shared.offers.admission().stats();
        Snapshot {
            role: shared.context.role(),
            key,
            peer: shared.signing.transport(),
            advice: self.repositioning(now),
            cell: cell.map(Private),
            state,
            slot,
            offer,
            drivers: shared.offers.book().live_count(Role::Driver, now),
            riders: shared.offers.book().live_count(Role::Rider, now),
            heard: stats.heard(),
            stopped: stats.stopped(),
            late: stats.late(),
            accepted: stats.accepted(),
            last_offer: shared
                .offers
                .book()
                .last_heard(Role::Driver)
                .max(shared.offers.book().last_heard(Role::Rider)),
            topics: shared.offers.listening().len() + 1,
            away,
            peers: shared.peers.count(),
            outbox: shared.rides.outbox().len(),
            bans: shared.offers.admission().bans(),
            evidence: shared.offers.evidence_count(),
            open_rides: shared.rides.iter().filter(|(_, ride)| !ride.state.is_over()).count(),
            started: shared.context.started(),
            halted: shared.signing.halted().map(|halt| match halt {
                Halt::Cloned => "this home was copied or rolled back: its key signs nothing any more",
                Halt::Shutdown => "the node is shutting down",
            }),
        }
    }
}
