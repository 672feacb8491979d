//! A running account: its documents, and the tasks that give them to the node.
//!
//! * `driver`: the offer, the card and the time online; `heading`: its goal; `rider`: favourite and blocked drivers.
//! * `position`: which fixes count in a fleet; `fleet_rules`: what its cars share.
//! * `sync`: the exchange with the co-op, and revocations.

mod driver;
mod fleet_rules;
mod heading;
mod position;
mod preferences;
mod rider;
mod sync;

use std::fmt;
use std::sync::atomic::AtomicBool;
use std::sync::{Arc, OnceLock};

use hailmesh_coop::Profile;
use hailmesh_node::NodeHandle;
use hailmesh_node::market::coop::OwnPeriods;
use hailmesh_node::market::{DriverProfile, Role};
use hailmesh_types::{CashStep, Class, Currency};
use parking_lot::Mutex;
use tokio_util::sync::CancellationToken;

use crate::coop::Coop;
use crate::desk::DeskClient;
use crate::error::{AccountRefusal, Error};
use crate::map::Map;
use crate::orders::Orders;
use crate::period_zone::PeriodZone;
use crate::setup::AccountSetup;
use crate::site::Sites;
use crate::storage::{Document, MemoryStorage, Saved, Storage};
use crate::user::choices::SavedChoices;
use crate::user::details::{SavedDetails, UserDetails};
use crate::user::driver_card::SavedCard;
use crate::user::online_time::OnlineTime;
use crate::user::saved_offer::SavedOffer;
use crate::user::shift::Shift;

pub(crate) use self::driver::ShiftStart;
pub use self::fleet_rules::{FleetRules, plate_key};
pub(crate) use self::heading::HeadingFile;
pub use self::position::LastFix;
pub(crate) use self::preferences::SavedPreferences;

/// The account of a node's user; cloning shares it.
#[derive(Clone)]
pub struct Account(Arc<Shared>);

struct Shared {
    node: NodeHandle,
    storage: Arc<dyn Storage>,
    details: SavedDetails,
    offer: Mutex<Option<DriverProfile>>,
    usual_offer: Option<(DriverProfile, bool)>,
    /// The name of a fleet's car, and what it shares with the others.
    fleet: OnceLock<(Arc<str>, Arc<FleetRules>)>,
    changing_books: tokio::sync::Mutex<()>,
    lacks_prices: AtomicBool,
    time_zone: Option<String>,
    saved_offer: Option<SavedOffer>,
    periods: Option<Arc<OwnPeriods>>,
    period_zone: Option<PeriodZone>,
    shift: Shift,
    heading: heading::HeadingStore,
    freshness: position::Freshness,
    card: SavedCard,
    online_time: OnlineTime,
    preferences: Saved<preferences::SavedPreferences>,
    start: Saved<driver::ShiftStart>,
    /// Cancels the timer that takes a driver with a silent device offline.
    offline_timer: Mutex<CancellationToken>,
    choices: SavedChoices,
    coop: Option<Arc<Coop>>,
    desk: Option<Arc<DeskClient>>,
    /// The profile of the co-op whose desk this node is.
    desk_profile: Mutex<Option<Profile>>,
    sync: sync::CoopSync,
    map: Arc<Map>,
    sites: Arc<Sites>,
    orders: Arc<Orders>,
    closing: CancellationToken,
}

impl Account {
    /// Opens the documents and starts the background tasks, which run until `closing`.
    #[must_use]
    pub fn start(node: NodeHandle, setup: AccountSetup, closing: CancellationToken) -> Self {
        let AccountSetup {
            storage,
            offer,
            usual_offer,
            lacks_prices,
            time_zone,
            saved_offer,
            periods,
            period_zone,
            shift,
            coop,
            map,
            transport,
        } = setup;
        if let (Some(saved), Some(offer)) = (&saved_offer, &offer)
            && let Err(error) = saved.renew(offer, lacks_prices)
        {
            tracing::warn!(error, "storing the offer failed");
        }
        let document = |name: &str| Document::new(storage.clone(), name);
        let desk = coop.clone().map(|coop| DeskClient::start(node.clone(), coop, document, closing.clone()));
        let map = Arc::new(Map::new(map, node.clone()));
        let sites =
            Arc::new(Sites { node: node.clone(), map: Arc::clone(&map), coop: coop.clone(), transport });
        hailmesh_rt::spawn(Arc::clone(&sites).serve(closing.clone()));
        let account = Self(Arc::new(Shared {
            details: SavedDetails::open(document("me.json")),
            card: SavedCard::open(document("payee.json")),
            online_time: OnlineTime::open(document("hours.json")),
            preferences: Saved::open(document("preferences.json")),
            start: Saved::open(document("start.json")),
            choices: SavedChoices::open(document("drivers.json")),
            sync: sync::CoopSync::new(document("revocations.json")),
            map,
            sites,
            orders: Orders::open(node.clone(), storage.clone(), closing.clone()),
            offer: Mutex::new(offer),
            usual_offer,
            fleet: OnceLock::new(),
            changing_books: tokio::sync::Mutex::default(),
            lacks_prices: AtomicBool::new(lacks_prices),
            time_zone,
            heading: heading::HeadingStore::default(),
            freshness: position::Freshness::default(),
            offline_timer: Mutex::default(),
            desk_profile: Mutex::default(),
            node,
            // Without a home, what the user enters still lasts as long as the node.
            storage: storage.unwrap_or_else(|| Arc::new(MemoryStorage::default())),
            saved_offer,
            periods,
            period_zone,
            shift,
            coop,
            desk,
            closing,
        }));
        if account.offer().is_some() {
            // The limit may have passed only after the node went online.
            account.end_shift_after(account.0.shift.attended_for());
            hailmesh_rt::spawn(account.clone().follow_heading());
            hailmesh_rt::spawn(account.clone().count_online_time());
            hailmesh_rt::spawn(account.clone().restore_card());
            hailmesh_rt::spawn(account.clone().restore_start());
        }
        if account.node().role() == Some(Role::Rider) {
            hailmesh_rt::spawn(account.clone().restore_choices());
        }
        if account.node().role().is_some() {
            let account = account.clone();
            hailmesh_rt::spawn(async move {
                // No order may go on without its rider's choice.
                account.restore_preferences().await;
                // A fleet writes the feed of its cars.
                if !account.node().is_car() {
                    Box::pin(account.follow_orders()).await;
                }
            });
        }
        if account.coop().is_some() {
            hailmesh_rt::spawn(account.clone().follow_coop());
        }
        hailmesh_rt::spawn(account.clone().watch_revocations());
        hailmesh_rt::spawn(account.clone().watch_map());
        account
    }

    /// Its node.
    #[must_use]
    pub fn node(&self) -> &NodeHandle {
        &self.0.node
    }

    /// The token that ends its background tasks.
    #[must_use]
    pub fn closing(&self) -> &CancellationToken {
        &self.0.closing
    }

    /// A further document in its storage.
    #[must_use]
    pub fn document(&self, name: &str) -> Document {
        Document::new(Some(Arc::clone(&self.0.storage)), name)
    }

    /// Held from the reading of the shifts or the late entries until their change is stored.
    pub(crate) fn changing_books(&self) -> &tokio::sync::Mutex<()> {
        &self.0.changing_books
    }

    /// The orders and the feed, once the node has gone on with the searches of its last run.
    pub async fn orders(&self) -> &Arc<Orders> {
        // A search must know the roads, and whom the co-op vouches for.
        let prepare = async {
            self.map().open().await;
            self.restore_coop().await;
        };
        self.0.orders.resume(prepare).await;
        &self.0.orders
    }

    async fn follow_orders(self) {
        self.orders().await.follow().await;
    }

    /// The map of the town.
    #[must_use]
    pub fn map(&self) -> &Map {
        &self.0.map
    }

    /// Its live links and push tokens.
    #[must_use]
    pub fn sites(&self) -> &Sites {
        &self.0.sites
    }

    /// The co-op that the node has joined.
    #[must_use]
    pub fn coop(&self) -> Option<&Coop> {
        self.0.coop.as_deref()
    }

    /// Its bookings or promises.
    ///
    /// # Errors
    /// Without a co-op.
    pub fn desk(&self) -> Result<&Arc<DeskClient>, Error> {
        self.0.desk.as_ref().ok_or_else(|| Error::WrongState(AccountRefusal::BookingNeedsCoop.into()))
    }

    /// The class that a co-op's riders get unless they name one.
    #[must_use]
    pub fn usual_class(&self) -> Option<Class> {
        Some(self.coop()?.profile().fares.first()?.class)
    }

    /// Has the node of a desk, which joins no co-op, round cash by this profile.
    pub fn set_desk_profile(&self, profile: Profile) {
        *self.0.desk_profile.lock() = Some(profile);
    }

    /// The smallest coin or note; a co-op may know that better than the table.
    #[must_use]
    pub fn cash_step(&self, currency: Currency) -> CashStep {
        let of_desk = || self.0.desk_profile.lock().clone();
        let profile = self.coop().map(Coop::profile).or_else(of_desk).filter(|it| it.currency == currency);
        profile
            .and_then(|it| it.cash_step)
            .and_then(CashStep::from_minor)
            .unwrap_or_else(|| CashStep::of(currency))
    }

    /// What the node knows of its user.
    #[must_use]
    pub fn details(&self) -> UserDetails {
        self.0.details.get()
    }

    /// Stores what the node knows of its user.
    ///
    /// # Errors
    /// When the document cannot be written.
    pub fn set_details(&self, details: UserDetails) -> Result<(), Error> {
        self.0.details.set(details)
    }

    /// Gives the node each new map.
    async fn watch_map(self) {
        // A fleet tells its cars of a new one.
        let watch = (!self.node().is_car()).then(|| self.map().watch());
        self.map().open().await;
        let Some(mut watch) = watch else { return };
        while self.closing().run_until_cancelled(watch.changed()).await.is_some() {
            self.map().open().await;
        }
    }
}

impl fmt::Debug for Account {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Account").finish_non_exhaustive()
    }
}
