//! The rides that have changed since the node's account last asked. Unlike events, this covers each sum.

use std::collections::BTreeSet;

use hailmesh_market::RideId;
use hailmesh_market::mail::MAIL_RIDES_MAX;
use parking_lot::Mutex;
use tokio::sync::Notify;

#[derive(Debug, Default)]
pub(crate) struct ChangedRides {
    rides: Mutex<BTreeSet<RideId>>,
    added: Notify,
}

impl ChangedRides {
    pub(crate) fn add(&self, ride: RideId) {
        let mut rides = self.rides.lock();
        rides.insert(ride);
        // A node may have no account.
        if rides.len() > MAIL_RIDES_MAX {
            rides.pop_first();
        }
        self.added.notify_one();
    }

    pub(crate) async fn take(&self) -> BTreeSet<RideId> {
        self.added.notified().await;
        std::mem::take(&mut self.rides.lock())
    }
}
