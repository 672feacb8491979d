//! A database as a [`Journal`].

use std::ops::RangeInclusive;
use std::pin::Pin;

use hailmesh_market::journal::{Record, RideId, SlotRef};
use hailmesh_types::{PeerKey, StatementId, Timestamp};

use super::sql::{Backend, Database};
use crate::journal::{Journal, Reply};
use crate::orders::{OrderKey, OrderKeys, OrderWrite, StoredOrders};
use crate::{EndedRides, Error};

impl<B: Backend> Journal for Database<B> {
    fn load(&self) -> Reply<'_, Vec<Record>> {
        Box::pin(Self::load(self))
    }

    fn append<'a>(&'a self, batches: &'a [&'a [Record]], orders: &'a [OrderWrite]) -> Reply<'a, ()> {
        Box::pin(Self::append(self, batches, orders))
    }

    fn orders(&self) -> Reply<'_, StoredOrders> {
        Box::pin(Self::orders(self))
    }

    fn order_keys(&self) -> Reply<'_, OrderKeys> {
        Box::pin(Self::order_keys(self))
    }

    fn lacks_statement(&self, slot: SlotRef, id: StatementId) -> Reply<'_, bool> {
        Box::pin(Self::lacks_statement(self, slot, id))
    }

    fn ended_order(&self, key: OrderKey) -> Reply<'_, Option<String>> {
        Box::pin(Self::ended_order(self, key))
    }

    fn ended(&self, before: Option<RideId>, limit: usize) -> Reply<'_, Vec<Vec<Record>>> {
        Box::pin(Self::ended(self, before, limit))
    }

    fn requested(&self, requests: RangeInclusive<StatementId>, limit: usize) -> Reply<'_, Vec<RideId>> {
        Box::pin(Self::requested(self, requests, limit))
    }

    fn ride(&self, ride: RideId) -> Reply<'_, Vec<Record>> {
        Box::pin(Self::ride(self, ride))
    }

    fn erase_contacts<'a>(&'a self, rides: EndedRides, spared: &'a [RideId]) -> Reply<'a, Vec<RideId>> {
        Box::pin(Self::erase_contacts(self, rides, spared))
    }

    fn contacts_spared_until(&self, now: Timestamp) -> Reply<'_, Timestamp> {
        Box::pin(Self::contacts_spared_until(self, now))
    }

    fn peers(&self) -> Reply<'_, Vec<(PeerKey, String)>> {
        Box::pin(Self::peers(self))
    }

    fn remember_peers<'a>(&'a self, peers: &'a [(PeerKey, String)]) -> Reply<'a, ()> {
        Box::pin(Self::remember_peers(self, peers))
    }

    fn start_mark(&self) -> Reply<'_, Option<[u8; 32]>> {
        Box::pin(Self::start_mark(self))
    }

    fn set_start_mark(&self, mark: [u8; 32]) -> Reply<'_, ()> {
        Box::pin(Self::set_start_mark(self, mark))
    }

    fn check(&self) -> Reply<'_, ()> {
        Box::pin(Self::check(self))
    }

    fn room(&self) -> Result<(), Error> {
        Self::room(self)
    }

    fn close(&self) -> Pin<Box<dyn Future<Output = ()> + Send + '_>> {
        Box::pin(Self::close(self))
    }
}
