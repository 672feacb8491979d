//! The running desk (P31): the pure [`Desk`], its rows in the store, and the node that has its rides.
//!
//! * `changes`: makes each change durable; `questions`: books and takes promises; `clerk`: all else that clerks do.
//! * `edit`: merges a clerk's edit into an order, and names what it has changed.
//! * `rides`: drives the node; `pushes`: notifies riders and members; `views`: what people see.
//! * `endings`: follows the rides of ended bookings, and settles them with their drivers.
//! * `ride_access`: lets the rider of a booking take part in its ride; `times`: expected and recorded drives.
//! * `pickup_time`, `phone`: read what clerks type; `remarks`: what they should know before they hang up.

mod changes;
mod clerk;
mod clerks_ending;
mod edit;
mod endings;
mod phone;
mod pickup_time;
mod pushes;
mod questions;
mod receipts;
mod remarks;
mod ride_access;
mod rides;
mod times;
mod views;

use std::collections::BTreeMap;
use std::sync::{Arc, OnceLock};

use hailmesh_account::Account;
use hailmesh_coop::booking::{BookingId, Desk};
use hailmesh_node::NodeHandle;
use hailmesh_site::LocalSite;
use tokio::sync::{Mutex, Notify, watch};

use crate::error::{OfficeError, Result};
use crate::messages::DeskRefusal;
use crate::{Office, random, zone_misfit};
pub use clerk::{ACTOR_HEADER, ClerkAction};
pub use pickup_time::{PickupTime, TimeReading};
pub use views::ClerkBooking;

/// In the office's home: the home of the desk's node.
pub const DESK_FOLDER: &str = "desk";

/// The desk of a served office. Only one process may have it.
pub struct DeskService {
    pub(crate) office: Office,
    site: LocalSite,
    /// None while the store may differ from it.
    desk: Arc<Mutex<Option<Desk>>>,
    /// That of its node, while that runs.
    account: watch::Sender<Option<Account>>,
    relay: OnceLock<NodeHandle>,
    api: watch::Sender<Option<ride_access::NodeApi>>,
    problem: watch::Sender<Option<String>>,
    /// How many messages of each ride a clerk has read.
    messages_read: Mutex<BTreeMap<BookingId, usize>>,
    /// Held while an ended booking is compared with its rides, so that no older report replaces a newer one.
    following: Mutex<()>,
    /// Makes the pseudonyms of addresses. It is not stored, so the store gives no address away.
    salt: [u8; 32],
    step_due: Notify,
    push_due: Arc<Notify>,
}

impl DeskService {
    /// A desk without a node yet.
    ///
    /// # Errors
    /// When the system gives no random numbers.
    pub fn new(office: Office, site: LocalSite) -> Result<Arc<Self>> {
        Ok(Arc::new(Self {
            office,
            site,
            desk: Arc::default(),
            account: watch::Sender::default(),
            relay: OnceLock::new(),
            api: watch::Sender::default(),
            problem: watch::Sender::default(),
            messages_read: Mutex::default(),
            following: Mutex::default(),
            salt: random::bytes()?,
            step_due: Notify::new(),
            push_due: Arc::default(),
        }))
    }

    /// The site that it uses.
    #[must_use]
    pub const fn site(&self) -> &LocalSite {
        &self.site
    }

    /// Gives the desk its node, or the reason why it has none.
    pub fn set_node(&self, started: std::result::Result<Account, String>) {
        self.problem.send_replace(started.as_ref().err().cloned());
        self.api.send_replace(started.as_ref().ok().and_then(ride_access::NodeApi::new));
        self.account.send_replace(started.ok());
        self.step_due.notify_one();
    }

    /// Gives the desk the co-op's relay, which knows all free cars. Only the first call counts.
    pub fn set_relay(&self, relay: NodeHandle) {
        self.relay.get_or_init(|| relay);
    }

    /// Why it does not work, if so.
    #[must_use]
    pub fn problem(&self) -> Option<String> {
        self.problem.borrow().clone().or_else(|| Some(self.office.time_zone().err()?.to_string()))
    }

    /// Hands bookings over to the node, and sends pushes. It never returns.
    pub async fn run(&self) {
        tokio::join!(self.run_rides(), self.run_pushes());
    }

    /// Why times of day cannot be booked: the town's time zone does not fit the map.
    pub(crate) async fn zone_misfit(&self) -> Option<DeskRefusal> {
        let map = self.account().ok()?.map().open().await.map?;
        zone_misfit(&self.office.dir, map.about().middle())?;
        Some(DeskRefusal::ZoneMisfit { zone: self.office.time_zone_name().ok()? })
    }

    fn phones(&self) -> phone::PhoneReader {
        phone::PhoneReader(self.office.country())
    }

    pub(crate) fn account(&self) -> Result<Account> {
        self.account.borrow().clone().ok_or_else(|| OfficeError::node("it does not run"))
    }
}

impl std::fmt::Debug for DeskService {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("DeskService").finish_non_exhaustive()
    }
}
