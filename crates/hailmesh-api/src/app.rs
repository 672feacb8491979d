//! The state that all resources share.

use std::ops::Deref;
use std::sync::Arc;

use hailmesh_account::Account;
use hailmesh_node::config::RiderSettings;
use hailmesh_node::{NodeError, NodeHandle, SearchRequest};
use hailmesh_types::{GeoPoint, Timestamp};
use parking_lot::Mutex;
use tokio::sync::{OwnedSemaphorePermit, Semaphore, watch};
use tokio_util::sync::CancellationToken;

use crate::auth::sessions::Sessions;
use crate::auth::{Scope, Token, Tokens};
use crate::map_import::MapImporter;
use crate::schemas::{CheckJson, Code, Point, Problem};

/// Maximum number of event streams at the same time.
pub(crate) const STREAMS_MAX: usize = 64;

/// Distance within which the offers of others confirm a position, metres.
const POSITION_CHECK_RADIUS_M: u32 = 100_000;

/// What an API needs besides its account, on any platform. The fields are those of [`Shared`].
pub(crate) struct AppConfig {
    /// The administrator's token.
    pub(crate) token: Token,
    pub(crate) hosts: Vec<String>,
    pub(crate) origins: Vec<String>,
    pub(crate) public_origin: Option<String>,
    pub(crate) rider: RiderSettings,
    pub(crate) importer: Option<Box<dyn MapImporter>>,
}

/// The administrator's token and the tokens derived from it.
#[derive(Debug)]
pub(crate) struct GrantedTokens {
    pub(crate) admin: Token,
    pub(crate) accepted: Tokens,
}

impl GrantedTokens {
    fn of(admin: Token) -> Arc<Self> {
        Arc::new(Self { accepted: Tokens::from_admin(&admin), admin })
    }
}

/// The state behind every resource; cloning shares it.
#[derive(Clone)]
pub(crate) struct App(pub(crate) Arc<Shared>);

pub(crate) struct Shared {
    pub(crate) account: Account,
    /// The node of the account.
    pub(crate) node: NodeHandle,
    /// Accepted `Host` values.
    pub(crate) hosts: Vec<String>,
    /// Accepted `Origin` values; the first is that of the app on this machine.
    pub(crate) origins: Vec<String>,
    /// The origin of the app on phones.
    pub(crate) public_origin: Option<String>,
    pub(crate) granted: Arc<Mutex<Arc<GrantedTokens>>>,
    /// Defaults for the fields of a rider's request.
    pub(crate) rider: RiderSettings,
    pub(crate) sessions: Arc<Sessions>,
    /// None where a node has no files.
    pub(crate) importer: Option<Box<dyn MapImporter>>,
    pub(crate) streams: Arc<Semaphore>,
    /// The checks of the program around the node.
    pub(crate) checks: watch::Sender<Vec<CheckJson>>,
    /// Ends the streams when the server stops.
    pub(crate) closing: CancellationToken,
    /// For the token of a shift in a fleet: when that began. It sees nothing earlier.
    pub(crate) shift_from_ms: Option<u64>,
}

impl App {
    pub(crate) fn new(account: Account, config: AppConfig) -> Self {
        let AppConfig { token, hosts, origins, public_origin, rider, importer } = config;
        Self(Arc::new(Shared {
            node: account.node().clone(),
            closing: account.closing().clone(),
            sessions: Arc::new(Sessions::open(account.document("sessions.json"), &token)),
            granted: Arc::new(Mutex::new(GrantedTokens::of(token))),
            streams: Arc::new(Semaphore::new(STREAMS_MAX)),
            checks: watch::Sender::default(),
            shift_from_ms: None,
            account,
            hosts,
            origins,
            public_origin,
            rider,
            importer,
        }))
    }

    /// The class that a co-op's riders get unless they name one.
    pub(crate) fn usual_class(&self) -> Option<String> {
        self.account.usual_class().map(|class| class.to_string())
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
            let around = SearchRequest {
                near: Some(place),
                radius_m: Some(POSITION_CHECK_RADIUS_M),
                limit: 1,
                ..Default::default()
            };
            if !self.node.search(around).await?.items.is_empty() {
                return Ok(Some(place));
            }
        }
        Ok(None)
    }

    /// Whether the caller may see what began at this time.
    pub(crate) fn shows(&self, began: Timestamp) -> bool {
        self.shift_from_ms.is_none_or(|from_ms| began.as_millis() >= from_ms)
    }

    /// The part of a period that the caller may see.
    pub(crate) fn shown_part(&self, (from_ms, to_ms): (u64, u64)) -> (u64, u64) {
        (from_ms.max(self.shift_from_ms.unwrap_or(0)).min(to_ms), to_ms)
    }

    /// Room for a stream, or for a call that waits for news.
    pub(crate) fn stream_permit(&self) -> Result<OwnedSemaphorePermit, Problem> {
        Arc::clone(&self.streams).try_acquire_owned().map_err(|_| {
            Problem::new(Code::TooManyStreams, format!("{STREAMS_MAX} event streams are open: close one"))
        })
    }

    /// The current tokens.
    pub(crate) fn tokens(&self) -> Arc<GrantedTokens> {
        Arc::clone(&self.granted.lock())
    }

    /// Revokes all tokens and accepts those of a new administrator's token.
    pub(crate) fn replace_token(&self, admin: Token) -> bool {
        let mut granted = self.granted.lock();
        let is_new = granted.admin != admin;
        if is_new {
            self.sessions.revoke(&admin);
            *granted = GrantedTokens::of(admin);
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
}
