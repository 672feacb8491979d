//! The state that all resources share.

mod rounds;

use std::ops::Deref;
use std::sync::{Arc, Mutex, PoisonError};

use hailmesh_node::config::RiderSettings;
use hailmesh_node::market::{Command, DriverProfile, NoteCommand, Role, SideState};
use hailmesh_node::{NodeError, NodeHandle, SearchRequest};
use hailmesh_rt::time::{Duration, sleep};
use hailmesh_types::{Features, GeoPoint};
use tokio::sync::{Semaphore, watch};
use tokio_util::sync::CancellationToken;

use crate::auth::sessions::Sessions;
use crate::auth::{Scope, Token, Tokens};
use crate::clock::now;
use crate::coop::Coop;
use crate::http::idempotency::Table;
use crate::http::problem::{Code, Problem};
use crate::map::{Map, MapSource};
use crate::storage::{Document, Storage};
use crate::types::{CheckJson, DriverCardJson, MeJson, Point};
use crate::user::choices::SavedChoices;
use crate::user::driver_card::SavedCard;
use crate::user::online_time::{self, OnlineTime};
use crate::user::saved_offer::SavedOffer;

/// Most event streams at the same time.
pub(crate) const STREAMS_MAX: usize = 64;

/// Distance within which the offers of others confirm a position, metres.
const AROUND_M: u32 = 100_000;

/// How often an idle node looks for a new map.
const MAP_WATCH: Duration = Duration::from_secs(10);

/// What an API needs besides its node, on any platform.
#[derive(Debug)]
#[non_exhaustive]
pub struct Setup {
    /// The administrator's token.
    pub token: Token,
    /// The values of `Host` to accept.
    pub hosts: Vec<String>,
    /// The values of `Origin` to accept; the first is that of the app on this device.
    pub origins: Vec<String>,
    /// The origin of the app on other devices.
    pub public_origin: Option<String>,
    /// The driver's profile at the start.
    pub profile: Option<DriverProfile>,
    /// Where changes of the offer are saved.
    pub saved_offer: Option<SavedOffer>,
    /// Defaults for the fields of a ride request.
    pub rider: RiderSettings,
    /// Where sessions, time online and the user's details are saved.
    pub storage: Option<Arc<dyn Storage>>,
    /// The co-op that the node has joined.
    pub coop: Option<Arc<Coop>>,
}

impl Setup {
    /// For requests to one host, with nothing saved.
    #[must_use]
    pub fn new(token: Token, host: &str) -> Self {
        Self {
            token,
            hosts: vec![host.to_owned()],
            origins: Vec::new(),
            public_origin: None,
            profile: None,
            saved_offer: None,
            rider: RiderSettings::default(),
            storage: None,
            coop: None,
        }
    }
}

/// The administrator's token and the tokens derived from it.
#[derive(Debug)]
pub(crate) struct Keys {
    pub(crate) admin: Token,
    pub(crate) accepted: Tokens,
}

impl Keys {
    fn of(admin: Token) -> Arc<Self> {
        Arc::new(Self { accepted: Tokens::from_admin(&admin), admin })
    }
}

/// The state behind every resource; cloning shares it.
#[derive(Clone)]
pub(crate) struct App(Arc<Shared>);

pub(crate) struct Shared {
    pub(crate) node: NodeHandle,
    /// Accepted `Host` values.
    pub(crate) hosts: Vec<String>,
    /// Accepted `Origin` values; the first is that of the app on this machine.
    pub(crate) origins: Vec<String>,
    /// That of the app on phones.
    public_origin: Option<String>,
    granted: Mutex<Arc<Keys>>,
    pub(crate) keys: Table,
    profile: Mutex<Option<DriverProfile>>,
    saved_offer: Option<SavedOffer>,
    /// Defaults for the fields of a rider's request.
    pub(crate) rider: RiderSettings,
    pub(crate) sessions: Arc<Sessions>,
    pub(crate) map: Map,
    pub(crate) hours: OnlineTime,
    pub(crate) card: SavedCard,
    pub(crate) coop: Option<Arc<Coop>>,
    rounds: rounds::Rounds,
    pub(crate) choices: SavedChoices,
    /// Ends the wait for the next sign of the driver's device.
    attended: Mutex<CancellationToken>,
    me: Mutex<MeJson>,
    me_document: Document,
    pub(crate) streams: Arc<Semaphore>,
    /// The checks of the program around the node.
    pub(crate) checks: watch::Sender<Vec<CheckJson>>,
    /// Ends the streams when the server stops.
    pub(crate) closing: CancellationToken,
}

impl App {
    /// The state of an API. Its background tasks run until `closing`.
    pub(crate) fn start(
        node: NodeHandle,
        setup: Setup,
        map: Arc<dyn MapSource>,
        closing: CancellationToken,
    ) -> Self {
        if let (Some(saved), Some(profile)) = (&setup.saved_offer, &setup.profile)
            && let Err(error) = saved.renew(profile)
        {
            tracing::warn!(error, "storing the offer failed");
        }
        let document = |name: &str| Document::new(setup.storage.clone(), name);
        let app = Self(Arc::new(Shared {
            sessions: Arc::new(Sessions::open(document("sessions.json"), &setup.token)),
            map: Map::new(map, node.clone()),
            hours: OnlineTime::open(document("hours.json")),
            me: Mutex::new(document("me.json").read().unwrap_or_default()),
            card: SavedCard::open(document("payee.json")),
            choices: SavedChoices::open(document("drivers.json")),
            coop: setup.coop,
            rounds: rounds::Rounds::new(document("revocations.json")),
            attended: Mutex::default(),
            me_document: document("me.json"),
            node,
            hosts: setup.hosts,
            origins: setup.origins,
            public_origin: setup.public_origin,
            granted: Mutex::new(Keys::of(setup.token)),
            keys: Table::default(),
            profile: Mutex::new(setup.profile),
            saved_offer: setup.saved_offer,
            rider: setup.rider,
            streams: Arc::new(Semaphore::new(STREAMS_MAX)),
            checks: watch::Sender::default(),
            closing,
        }));
        if app.profile().is_some() {
            hailmesh_rt::spawn(app.clone().count_online_time());
            hailmesh_rt::spawn(app.clone().restore_card());
        }
        if app.node.role() == Some(Role::Rider) {
            hailmesh_rt::spawn(app.clone().restore_choices());
        }
        hailmesh_rt::spawn(app.clone().follow_coop());
        hailmesh_rt::spawn(app.clone().watch_revocations());
        hailmesh_rt::spawn(app.clone().watch_map());
        app
    }

    /// Takes the driver offline after this time, unless this is called again; with none, never.
    pub(crate) fn go_offline_after(&self, silence: Option<Duration>) {
        let wait = self.closing.child_token();
        let mut attended = self.attended.lock().unwrap_or_else(PoisonError::into_inner);
        std::mem::replace(&mut *attended, wait.clone()).cancel();
        let (Some(silence), node) = (silence, self.node.clone()) else { return };
        hailmesh_rt::spawn(async move {
            if wait.run_until_cancelled(sleep(silence)).await.is_some()
                && node.command(Command::GoOffline).await.is_ok()
            {
                tracing::info!("the driver's app is silent: no rides are offered");
            }
        });
    }

    /// Gives the node the saved card at its start.
    async fn restore_card(self) {
        let saved = self.card.get();
        let (is_given, is_refused) = (saved != DriverCardJson::default(), self.card.refused().is_some());
        let has_failed = (is_given || is_refused) && self.set_card(&saved).await.is_err();
        if has_failed || is_refused {
            tracing::warn!("payee.json has a code or a number that is not used: set it again");
        }
    }

    async fn restore_choices(self) {
        if let Err(problem) = self.choices.give(&self.node).await {
            tracing::warn!(error = problem.detail, "favourite and blocked drivers are not used");
        }
    }

    /// The class that a co-op's riders get unless they name one.
    pub(crate) fn usual_class(&self) -> Option<String> {
        Some(self.coop.as_ref()?.profile().fares.first()?.class.to_string())
    }

    /// Saves a driver's card and gives it to the node. With a code its offer says that it takes transfers.
    pub(crate) async fn set_card(&self, wanted: &DriverCardJson) -> Result<(), Problem> {
        self.need_driver()?;
        let card = self.card.set(wanted)?;
        let takes_transfers = card.payee.is_some();
        self.node.note(NoteCommand::Card(card)).await?;
        let is_stale = |it: &DriverProfile| it.features.contains(Features::TRANSFERS) != takes_transfers;
        let Some(mut profile) = self.profile().filter(is_stale) else { return Ok(()) };
        profile.features = Features::from_bits(profile.features.bits() ^ Features::TRANSFERS.bits());
        if self.node.status().await?.snapshot.side_state() != SideState::Offline {
            self.node.command(Command::GoOnline(profile.clone())).await?;
        }
        self.set_profile(profile)
    }

    pub(crate) fn need_driver(&self) -> Result<(), Problem> {
        match self.node.role() {
            Some(Role::Driver) => Ok(()),
            _ => Err(Problem::new(Code::WrongRole, "only the driver can say that")),
        }
    }

    async fn count_online_time(self) {
        while let Ok(status) = self.node.status().await {
            if status.snapshot.side_state() != SideState::Offline {
                self.hours.note(now().as_millis());
            }
            if self.closing.run_until_cancelled(sleep(online_time::STEP)).await.is_none() {
                return;
            }
        }
    }

    /// Gives the node each new map, also while the API gets no requests.
    async fn watch_map(self) {
        loop {
            self.map.region().await;
            if self.closing.run_until_cancelled(sleep(MAP_WATCH)).await.is_none() {
                return;
            }
        }
    }
}

impl Deref for App {
    type Target = Shared;

    fn deref(&self) -> &Shared {
        &self.0
    }
}

impl Shared {
    /// A position that is certainly right, to check `place` for exchanged coordinates: that
    /// of the car, or that of offers near `place` or near its exchanged form.
    pub(crate) async fn known_near(&self, place: Point) -> Result<Option<GeoPoint>, NodeError> {
        if let Some(cell) = self.node.status().await?.snapshot.cell {
            return Ok(Some(cell.expose().centre()));
        }
        let Ok(point) = GeoPoint::from_degrees(place.lat, place.lon) else { return Ok(None) };
        for place in [Some(point), point.swapped()].into_iter().flatten() {
            let around =
                SearchRequest { near: Some(place), radius_m: Some(AROUND_M), limit: 1, ..Default::default() };
            if !self.node.search(around).await?.items.is_empty() {
                return Ok(Some(place));
            }
        }
        Ok(None)
    }

    /// The current tokens.
    pub(crate) fn tokens(&self) -> Arc<Keys> {
        Arc::clone(&self.granted.lock().unwrap_or_else(PoisonError::into_inner))
    }

    /// Revokes all tokens and accepts those of a new administrator's token.
    pub(crate) fn replace_token(&self, admin: Token) -> bool {
        let mut granted = self.granted.lock().unwrap_or_else(PoisonError::into_inner);
        let is_new = granted.admin != admin;
        if is_new {
            self.sessions.revoke(&admin);
            *granted = Keys::of(admin);
        }
        is_new
    }

    /// A link that signs one browser in, on this machine or on a phone.
    pub(crate) fn link(&self, scope: Scope, is_phone: bool) -> Result<String, Problem> {
        let app = if is_phone { self.public_origin.as_ref() } else { self.origins.first() };
        let Some(app) = app else {
            let what = "phones need an address with a certificate: set app.url, app.cert and app.key in the \
                        configuration (`hailmesh config init` writes one) and start the node again";
            return Err(Problem::new(Code::NoAddress, what));
        };
        Ok(format!("{app}/#join={}", self.sessions.invite(scope)?))
    }

    /// What the node knows of its user.
    pub(crate) fn me(&self) -> MeJson {
        self.me.lock().unwrap_or_else(PoisonError::into_inner).clone()
    }

    /// Stores what the node knows of its user.
    ///
    /// # Errors
    /// When the file cannot be written.
    pub(crate) fn set_me(&self, me: MeJson) -> Result<(), Problem> {
        let mut known = self.me.lock().unwrap_or_else(PoisonError::into_inner);
        self.me_document.write(&me).map_err(|error| Problem::new(Code::Internal, error))?;
        *known = me;
        Ok(())
    }

    /// The profile of this driver, if the server knows it.
    pub(crate) fn profile(&self) -> Option<DriverProfile> {
        self.profile.lock().unwrap_or_else(PoisonError::into_inner).clone()
    }

    /// Stores the profile of this driver, also for the next start.
    ///
    /// # Errors
    /// When it is not stored for the next start.
    pub(crate) fn set_profile(&self, profile: DriverProfile) -> Result<(), Problem> {
        let saved = self.saved_offer.as_ref().map_or(Ok(()), |offer| offer.save(&profile));
        *self.profile.lock().unwrap_or_else(PoisonError::into_inner) = Some(profile);
        saved.map_err(|error| {
            Problem::new(Code::Internal, format!("changed now, but not for the next start: {error}"))
        })
    }
}
