//! One car of a fleet: its record, and its account while it runs.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

use hailmesh_node::NodeError;
use parking_lot::Mutex;

use super::record::CarRecord;
use crate::account::Account;
use crate::error::Error;

/// A car of a fleet.
pub struct Car {
    pub(super) name: Arc<str>,
    pub(super) in_service: AtomicBool,
    /// Whether it has been in service, and so may have rides.
    pub(super) has_run: AtomicBool,
    /// The car's account, or why the car does not run.
    pub(super) running: Mutex<Result<Account, String>>,
    /// Held while the car is started, changed or retired.
    pub(super) stored: tokio::sync::Mutex<Stored>,
}

/// What the journal has of a car.
pub(super) enum Stored {
    Nothing,
    Record(CarRecord),
    /// The car's record is damaged, or the car still has a home of its own.
    Unusable,
}

impl Car {
    pub(super) fn new(name: &str, stored: Stored, why_not_running: String) -> Arc<Self> {
        let (in_service, has_run) = match &stored {
            Stored::Nothing => (false, false),
            Stored::Record(record) => (record.in_service, record.has_run),
            Stored::Unusable => (true, true),
        };
        Arc::new(Self {
            name: name.into(),
            in_service: in_service.into(),
            has_run: has_run.into(),
            running: Mutex::new(Err(why_not_running)),
            stored: stored.into(),
        })
    }

    /// The taxi company's name for the car.
    #[must_use]
    pub fn name(&self) -> &str {
        &self.name
    }

    /// Whether the car is not retired.
    #[must_use]
    pub fn is_in_service(&self) -> bool {
        self.in_service.load(Ordering::SeqCst)
    }

    /// The car's account.
    ///
    /// # Errors
    /// Why the car does not run.
    pub fn account(&self) -> Result<Account, String> {
        let account = self.running.lock().clone()?;
        if account.node().has_ended() { Err("its node has ended".to_owned()) } else { Ok(account) }
    }

    pub(super) fn running_account(&self) -> Result<Account, Error> {
        self.account()
            .map_err(|why| NodeError::Store(format!("car {} does not run: {why}", self.name)).into())
    }

    pub(super) fn free_plate(&self) {
        if let Ok(account) = &*self.running.lock() {
            account.free_plate(account.chosen_offer().as_ref(), None);
        }
    }

    pub(super) fn fail(&self, why: String) {
        if std::mem::replace(&mut *self.running.lock(), Err(why.clone())).err().as_ref() != Some(&why) {
            tracing::warn!("car {} does not run: {why}", self.name);
        }
    }

    pub(super) async fn stop(&self) {
        let running = std::mem::replace(&mut *self.running.lock(), Err(NOT_STARTED.to_owned()));
        if let Ok(account) = running {
            stop_car(&account).await;
        }
    }
}

pub(super) const NOT_STARTED: &str = "it has not started yet";

pub(super) async fn stop_car(account: &Account) {
    account.node().shutdown().await;
    account.closing().cancel();
}

impl std::fmt::Debug for Car {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_tuple("Car").field(&self.name).finish()
    }
}
