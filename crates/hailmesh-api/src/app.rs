//! The state that all resources share.

use std::ops::Deref;
use std::path::PathBuf;
use std::sync::{Arc, Mutex, PoisonError};

use hailmesh_node::config::RiderSettings;
use hailmesh_node::home::{Existing, Home, write_private};
use hailmesh_node::market::DriverProfile;
use hailmesh_node::{NodeError, NodeHandle, SearchRequest};
use hailmesh_types::GeoPoint;
use tokio::sync::Semaphore;
use tokio_util::sync::CancellationToken;

use crate::auth::{Scope, Token, Tokens};
use crate::config::ApiConfig;
use crate::hours::Hours;
use crate::idempotency::Table;
use crate::kept::KeptOffer;
use crate::problem::{Code, Problem};
use crate::sessions::Sessions;
use crate::state_file;
use crate::town::Town;
use crate::types::{MeJson, Point};

/// Most event streams at the same time.
pub(crate) const STREAMS_MAX: usize = 64;

/// Distance within which the offers of others confirm a position, metres.
const AROUND_M: u32 = 100_000;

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
    outside: Option<String>,
    granted: Mutex<Arc<Keys>>,
    pub(crate) keys: Table,
    profile: Mutex<Option<DriverProfile>>,
    kept: Option<KeptOffer>,
    /// Defaults for the fields of a rider's request.
    pub(crate) rider: RiderSettings,
    pub(crate) sessions: Arc<Sessions>,
    pub(crate) town: Town,
    pub(crate) hours: Hours,
    me: Mutex<MeJson>,
    me_file: Option<PathBuf>,
    pub(crate) streams: Arc<Semaphore>,
    /// Ends the streams when the server stops.
    pub(crate) closing: CancellationToken,
}

impl App {
    /// The state of a server with these accepted names.
    pub(crate) fn new(
        node: NodeHandle,
        config: ApiConfig,
        hosts: Vec<String>,
        origins: Vec<String>,
        closing: CancellationToken,
    ) -> Self {
        let me_file = config.home.as_ref().map(Home::me);
        let me = me_file.as_deref().and_then(state_file::read).unwrap_or_default();
        let sessions = Arc::new(Sessions::open(config.home.as_ref().map(Home::sessions), &config.token));
        Self(Arc::new(Shared {
            sessions,
            town: Town::new(config.maps, node.clone()),
            hours: Hours::open(config.home.as_ref().map(Home::hours)),
            me: Mutex::new(me),
            me_file,
            node,
            hosts,
            origins,
            outside: config.outside.and_then(|it| it.host().ok()).map(|(host, _)| format!("https://{host}")),
            granted: Mutex::new(Keys::of(config.token)),
            keys: Table::default(),
            profile: Mutex::new(config.profile),
            kept: config.kept,
            rider: config.rider,
            streams: Arc::new(Semaphore::new(STREAMS_MAX)),
            closing,
        }))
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
        let app = if is_phone { self.outside.as_ref() } else { self.origins.first() };
        let Some(app) = app else {
            let what = "phones need an address with a certificate: set app.url, app.cert and app.key in the \
                        configuration (`hailmesh config init` writes one) and start the node again; or \
                        install Hailmesh on the phone";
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
        if let Some(path) = &self.me_file {
            let text = serde_json::to_vec(&me).unwrap_or_default();
            write_private(path, &text, Existing::Replace)
                .map_err(|error| Problem::new(Code::Internal, format!("{}: {error}", path.display())))?;
        }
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
        let kept = self.kept.as_ref().map_or(Ok(()), |kept| kept.keep(&profile));
        *self.profile.lock().unwrap_or_else(PoisonError::into_inner) = Some(profile);
        kept.map_err(|error| {
            Problem::new(Code::Internal, format!("changed now, but not for the next start: {error}"))
        })
    }
}
