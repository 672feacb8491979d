//! A database, or the rows of one of its cars, as a [`Journal`].

use std::ops::RangeInclusive;
use std::path::Path;
use std::pin::Pin;
use std::sync::Arc;

use hailmesh_market::journal::{Record, RideId, RideName, SlotRef};
use hailmesh_types::{PeerKey, StatementId, Timestamp};

use super::sql::{Backend, Database};
use crate::fleet::{CarDocument, Entries, EvictedRide};
use crate::journal::{Journal, Reply};
use crate::orders::{OrderKey, OrderKeys, OrderWrite, StoredOrders};
use crate::{EndedRides, Error};

pub(super) struct Part<B: Backend> {
    database: Arc<Database<B>>,
    /// Empty for the whole journal.
    car: String,
}

impl<B: Backend + 'static> Part<B> {
    pub(super) fn whole(database: Database<B>) -> Arc<dyn Journal> {
        Arc::new(Self { database: Arc::new(database), car: String::new() })
    }
}

impl<B: Backend + 'static> Journal for Part<B> {
    fn part(&self, car: &str) -> Option<Arc<dyn Journal>> {
        Some(Arc::new(Self { database: Arc::clone(&self.database), car: car.to_owned() }))
    }

    fn documents(&self, name: Option<&'static str>) -> Reply<'_, Vec<CarDocument>> {
        Box::pin(self.database.documents(&self.car, name))
    }

    fn named_ride(&self, name: RideName) -> Reply<'_, Vec<Record>> {
        Box::pin(self.database.named_ride(&self.car, name))
    }

    fn evicted_rides(&self, ended: RangeInclusive<Timestamp>, limit: usize) -> Reply<'_, Vec<EvictedRide>> {
        Box::pin(self.database.evicted_rides(ended, limit))
    }

    fn fleet_entries<'a>(&'a self, wanted: Entries<'a>) -> Reply<'a, Vec<String>> {
        Box::pin(self.database.fleet_entries(wanted))
    }

    fn copy_to<'a>(&'a self, path: &'a Path) -> Reply<'a, ()> {
        Box::pin(self.database.copy_to(path))
    }

    fn load(&self) -> Reply<'_, Vec<Record>> {
        Box::pin(self.database.load(&self.car))
    }

    fn append<'a>(&'a self, batches: &'a [&'a [Record]], orders: &'a [OrderWrite]) -> Reply<'a, ()> {
        Box::pin(self.database.append(&self.car, batches, orders))
    }

    fn orders(&self) -> Reply<'_, StoredOrders> {
        Box::pin(self.database.orders())
    }

    fn order_keys(&self) -> Reply<'_, OrderKeys> {
        Box::pin(self.database.order_keys())
    }

    fn lacks_statement(&self, slot: SlotRef, id: StatementId) -> Reply<'_, bool> {
        Box::pin(self.database.lacks_statement(slot, id))
    }

    fn ended_order(&self, key: OrderKey) -> Reply<'_, Option<String>> {
        Box::pin(self.database.ended_order(key))
    }

    fn ended(&self, before: Option<RideId>, limit: usize) -> Reply<'_, Vec<Vec<Record>>> {
        Box::pin(self.database.ended(&self.car, before, limit))
    }

    fn requested(&self, requests: RangeInclusive<StatementId>, limit: usize) -> Reply<'_, Vec<RideId>> {
        Box::pin(self.database.requested(&self.car, requests, limit))
    }

    fn ride(&self, ride: RideId) -> Reply<'_, Vec<Record>> {
        Box::pin(self.database.ride(&self.car, ride))
    }

    fn erase_contacts<'a>(&'a self, rides: EndedRides, spared: &'a [RideId]) -> Reply<'a, Vec<RideId>> {
        Box::pin(self.database.erase_contacts(&self.car, rides, spared))
    }

    fn contacts_spared_until(&self, now: Timestamp) -> Reply<'_, Timestamp> {
        Box::pin(self.database.contacts_spared_until(now))
    }

    fn peers(&self) -> Reply<'_, Vec<(PeerKey, String)>> {
        Box::pin(self.database.peers())
    }

    fn remember_peers<'a>(&'a self, peers: &'a [(PeerKey, String)]) -> Reply<'a, ()> {
        Box::pin(self.database.remember_peers(peers))
    }

    fn start_mark(&self) -> Reply<'_, Option<[u8; 32]>> {
        Box::pin(self.database.start_mark())
    }

    fn set_start_mark(&self, mark: [u8; 32]) -> Reply<'_, ()> {
        Box::pin(self.database.set_start_mark(mark))
    }

    fn check(&self) -> Reply<'_, ()> {
        Box::pin(self.database.check(&self.car))
    }

    fn room(&self) -> Result<(), Error> {
        self.database.room()
    }

    fn close(&self) -> Pin<Box<dyn Future<Output = ()> + Send + '_>> {
        Box::pin(async {
            if self.car.is_empty() {
                self.database.close().await;
            }
        })
    }
}
