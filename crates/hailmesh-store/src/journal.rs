//! What every kind of journal does. [`Store`](crate::Store) describes each call.

use std::ops::RangeInclusive;
use std::path::Path;
use std::pin::Pin;
use std::sync::Arc;

use hailmesh_market::journal::{Record, RideId, RideName, SlotRef};
use hailmesh_types::{PeerKey, StatementId, Timestamp};
use tokio::sync::Mutex;

use crate::fleet::{CarDocument, Entries, EvictedRide};
use crate::memory::Memory;
use crate::orders::{OrderKey, OrderKeys, OrderWrite, StoredOrders};
use crate::{EndedRides, Error};

/// The answer of a store.
pub type Reply<'a, T> = Pin<Box<dyn Future<Output = Result<T, Error>> + Send + 'a>>;

pub(crate) trait Journal: Send + Sync {
    fn load(&self) -> Reply<'_, Vec<Record>>;
    fn append<'a>(&'a self, batches: &'a [&'a [Record]], orders: &'a [OrderWrite]) -> Reply<'a, ()>;
    fn orders(&self) -> Reply<'_, StoredOrders>;
    fn ended_order(&self, key: OrderKey) -> Reply<'_, Option<String>>;
    fn ended(&self, before: Option<RideId>, limit: usize) -> Reply<'_, Vec<Vec<Record>>>;
    fn ride(&self, ride: RideId) -> Reply<'_, Vec<Record>>;
    fn requested(&self, requests: RangeInclusive<StatementId>, limit: usize) -> Reply<'_, Vec<RideId>>;
    fn erase_contacts<'a>(&'a self, rides: EndedRides, spared: &'a [RideId]) -> Reply<'a, Vec<RideId>>;
    fn peers(&self) -> Reply<'_, Vec<(PeerKey, String)>>;
    fn remember_peers<'a>(&'a self, peers: &'a [(PeerKey, String)]) -> Reply<'a, ()>;
    fn start_mark(&self) -> Reply<'_, Option<[u8; 32]>>;
    fn set_start_mark(&self, mark: [u8; 32]) -> Reply<'_, ()>;
    fn check(&self) -> Reply<'_, ()>;
    fn room(&self) -> Result<(), Error>;
    fn close(&self) -> Pin<Box<dyn Future<Output = ()> + Send + '_>>;

    /// Only a database is kept beside a home, and can be another one than the home knows.
    fn order_keys(&self) -> Reply<'_, OrderKeys> {
        Box::pin(async { Ok(OrderKeys::default()) })
    }

    /// Only a database can have a format without a retention period.
    fn contacts_spared_until(&self, _now: Timestamp) -> Reply<'_, Timestamp> {
        Box::pin(async { Ok(Timestamp::MIN) })
    }

    fn lacks_statement(&self, _: SlotRef, _: StatementId) -> Reply<'_, bool> {
        Box::pin(async { Ok(false) })
    }

    fn copy_to<'a>(&'a self, _: &'a Path) -> Reply<'a, ()> {
        Box::pin(async { Err(Error::no_copy("the journal")) })
    }

    /// Only a database holds the cars of a fleet.
    fn part(&self, _car: &str) -> Option<Arc<dyn Journal>> {
        None
    }

    fn documents(&self, _name: Option<&'static str>) -> Reply<'_, Vec<CarDocument>> {
        Box::pin(async { Ok(Vec::new()) })
    }

    fn named_ride(&self, _: RideName) -> Reply<'_, Vec<Record>> {
        Box::pin(async { Ok(Vec::new()) })
    }

    fn evicted_rides(&self, _ended: RangeInclusive<Timestamp>, _limit: usize) -> Reply<'_, Vec<EvictedRide>> {
        Box::pin(async { Ok(Vec::new()) })
    }

    fn fleet_entries<'a>(&'a self, _: Entries<'a>) -> Reply<'a, Vec<String>> {
        Box::pin(async { Ok(Vec::new()) })
    }
}

impl Journal for Mutex<Memory> {
    fn load(&self) -> Reply<'_, Vec<Record>> {
        Box::pin(async move { Ok(self.lock().await.load()) })
    }

    fn append<'a>(&'a self, batches: &'a [&'a [Record]], orders: &'a [OrderWrite]) -> Reply<'a, ()> {
        Box::pin(async move {
            let mut memory = self.lock().await;
            memory.append(batches)?;
            memory.orders.apply(orders);
            Ok(())
        })
    }

    fn orders(&self) -> Reply<'_, StoredOrders> {
        Box::pin(async move { Ok(self.lock().await.orders.load()) })
    }

    fn documents(&self, name: Option<&'static str>) -> Reply<'_, Vec<CarDocument>> {
        Box::pin(async move { Ok(self.lock().await.orders.documents(name)) })
    }

    fn fleet_entries<'a>(&'a self, wanted: Entries<'a>) -> Reply<'a, Vec<String>> {
        Box::pin(async move { Ok(self.lock().await.orders.fleet_entries(wanted)) })
    }

    fn ended_order(&self, key: OrderKey) -> Reply<'_, Option<String>> {
        Box::pin(async move { Ok(self.lock().await.orders.ended(key)) })
    }

    fn ended(&self, before: Option<RideId>, limit: usize) -> Reply<'_, Vec<Vec<Record>>> {
        Box::pin(async move { Ok(self.lock().await.ended(before, limit)) })
    }

    fn ride(&self, ride: RideId) -> Reply<'_, Vec<Record>> {
        Box::pin(async move { Ok(self.lock().await.ride(ride)) })
    }

    fn requested(&self, requests: RangeInclusive<StatementId>, limit: usize) -> Reply<'_, Vec<RideId>> {
        Box::pin(async move { Ok(self.lock().await.requested(&requests, limit)) })
    }

    fn erase_contacts<'a>(&'a self, rides: EndedRides, spared: &'a [RideId]) -> Reply<'a, Vec<RideId>> {
        Box::pin(async move { Ok(self.lock().await.erase_contacts(rides, spared)) })
    }

    fn peers(&self) -> Reply<'_, Vec<(PeerKey, String)>> {
        Box::pin(async move { Ok(self.lock().await.peers()) })
    }

    fn remember_peers<'a>(&'a self, peers: &'a [(PeerKey, String)]) -> Reply<'a, ()> {
        Box::pin(async move {
            self.lock().await.remember_peers(peers);
            Ok(())
        })
    }

    fn start_mark(&self) -> Reply<'_, Option<[u8; 32]>> {
        Box::pin(async move { Ok(self.lock().await.start_mark) })
    }

    fn set_start_mark(&self, mark: [u8; 32]) -> Reply<'_, ()> {
        Box::pin(async move {
            self.lock().await.start_mark = Some(mark);
            Ok(())
        })
    }

    fn check(&self) -> Reply<'_, ()> {
        Box::pin(async move { Ok(()) })
    }

    fn room(&self) -> Result<(), Error> {
        Ok(())
    }

    fn close(&self) -> Pin<Box<dyn Future<Output = ()> + Send + '_>> {
        Box::pin(async {})
    }
}
