//! Browsers and phones that may use the API: each has a token of its own, which a link gives once.
//!
//! A cookie would protect nothing: browsers send one of 127.0.0.1 to every port of the machine.

use std::sync::Arc;

use data_encoding::HEXLOWER;
use hailmesh_account::Document;
use hailmesh_rt::time::{Duration, Instant};
use parking_lot::Mutex;
use serde::{Deserialize, Serialize};
use tokio::sync::watch;

use super::{Scope, Token, digest};
use crate::http::refusal::ApiRefusal;
use crate::schemas::{Code, Problem};

/// Maximum number of sessions; the one that was not used for longest makes room.
const SESSIONS_MAX: usize = 64;
/// Maximum number of links that wait to be opened.
const LINKS_MAX: usize = 16;
/// How long a link may be opened.
pub(crate) const LINK_LIFETIME: Duration = Duration::from_mins(10);
/// Characters of a code: 128 random bits. Nobody guesses one, so that tries need no limit, with which
/// any program of this machine could lock the user out.
const CODE_LEN: usize = 32;
/// The use of a session is written down when it is this much later than before, ms.
const LAST_USE_PRECISION_MS: u64 = 3_600_000;

/// A signed-in browser.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Session {
    pub(crate) id: String,
    /// SHA-256 of the token.
    hash: String,
    pub(crate) scope: Scope,
    pub(crate) device: String,
    pub(crate) since_ms: u64,
    pub(crate) used_ms: u64,
}

/// What is kept on disk.
#[derive(Debug, Default, Serialize, Deserialize)]
struct StoredSessions {
    /// SHA-256 of the administrator's token: with a new one all sessions end.
    granted_by: String,
    sessions: Vec<Session>,
}

struct Link {
    code: String,
    scope: Scope,
    until: Instant,
}

#[derive(Default)]
struct SessionTable {
    stored: StoredSessions,
    links: Vec<Link>,
}

/// The sessions of a node.
pub(crate) struct Sessions {
    document: Document,
    inner: Mutex<SessionTable>,
    changed: watch::Sender<()>,
}

impl Sessions {
    /// Reads the sessions that this administrator's token has granted. Those of a damaged file are lost:
    /// their users open a new link.
    pub(crate) fn open(document: Document, admin: &Token) -> Self {
        let granted_by = hash_of(admin.expose());
        let stored = document.read().filter(|stored: &StoredSessions| stored.granted_by == granted_by);
        let stored = stored.unwrap_or_else(|| StoredSessions { granted_by, sessions: Vec::new() });
        Self {
            document,
            inner: Mutex::new(SessionTable { stored, links: Vec::new() }),
            changed: watch::Sender::new(()),
        }
    }

    fn with<T>(&self, change: impl FnOnce(&mut SessionTable) -> T) -> T {
        change(&mut self.inner.lock())
    }

    /// Returns when a session has ended.
    pub(crate) async fn over(self: Arc<Self>, id: String) {
        let mut changes = self.changed.subscribe();
        while self.with(|inner| inner.stored.sessions.iter().any(|session| session.id == id)) {
            // The sender lives as long as `self`.
            let _ = changes.changed().await;
        }
    }

    fn write(&self, stored: &StoredSessions) {
        self.changed.send_replace(());
        if let Err(error) = self.document.write(stored) {
            tracing::warn!(%error, "signed-in devices are not stored: they need a new link after a restart");
        }
    }

    /// Ends all sessions and links: the administrator has a new token.
    pub(crate) fn revoke(&self, admin: &Token) {
        self.with(|inner| {
            *inner = SessionTable::default();
            inner.stored.granted_by = hash_of(admin.expose());
            self.write(&inner.stored);
        });
    }

    /// A code that opens one session of this scope.
    pub(crate) fn invite(&self, scope: Scope) -> Result<String, Problem> {
        let code = random()?;
        self.with(|inner| {
            let now = Instant::now();
            inner.links.retain(|link| link.until > now);
            if inner.links.len() >= LINKS_MAX {
                inner.links.remove(0);
            }
            inner.links.push(Link { code: code.clone(), scope, until: now + LINK_LIFETIME });
        });
        Ok(code)
    }

    /// Opens the session of a code, which then is used up.
    pub(crate) fn join(&self, code: &str, device: &str, now_ms: u64) -> Result<(Token, Session), Problem> {
        let token = Token::random().map_err(|error| Problem::new(Code::Internal, error.to_string()))?;
        let id = random()?[..12].to_owned();
        self.with(|inner| {
            let wanted = digest(code);
            let found = inner.links.iter().position(|link| digest(&link.code) == wanted);
            let link = found.map(|at| inner.links.remove(at)).filter(|link| link.until > Instant::now());
            let Some(Link { scope, .. }) = link else {
                return Err(Problem::with_message(Code::Unauthorised, ApiRefusal::LinkExpired));
            };
            let session = Session {
                id,
                hash: hash_of(token.expose()),
                scope,
                device: device.chars().take(64).collect(),
                since_ms: now_ms,
                used_ms: now_ms,
            };
            let sessions = &mut inner.stored.sessions;
            if sessions.len() >= SESSIONS_MAX
                && let Some(oldest) = (0..sessions.len()).min_by_key(|at| sessions[*at].used_ms)
            {
                sessions.remove(oldest);
            }
            sessions.push(session.clone());
            self.write(&inner.stored);
            Ok((token, session))
        })
    }

    /// The session of a token, which is used now.
    pub(crate) fn find(&self, token: &str, now_ms: u64) -> Option<Session> {
        let wanted = hash_of(token);
        self.with(|inner| {
            // What is compared are hashes, so that the time of it tells nothing of use.
            let session = inner.stored.sessions.iter_mut().find(|session| session.hash == wanted)?;
            let is_later = now_ms > session.used_ms + LAST_USE_PRECISION_MS;
            if is_later {
                session.used_ms = now_ms;
            }
            let found = session.clone();
            if is_later {
                self.write(&inner.stored);
            }
            Some(found)
        })
    }

    pub(crate) fn all(&self) -> Vec<Session> {
        self.with(|inner| inner.stored.sessions.clone())
    }

    /// Ends a session. Returns whether there was one.
    pub(crate) fn end(&self, id: &str) -> bool {
        self.with(|inner| {
            let before = inner.stored.sessions.len();
            inner.stored.sessions.retain(|session| session.id != id);
            self.write(&inner.stored);
            inner.stored.sessions.len() < before
        })
    }
}

fn hash_of(token: &str) -> String {
    HEXLOWER.encode(&digest(token))
}

fn random() -> Result<String, Problem> {
    let token = Token::random().map_err(|error| Problem::new(Code::Internal, error.to_string()))?;
    Ok(token.expose()[..CODE_LEN].to_owned())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_session_outlasts_a_restart_but_not_the_token_that_granted_it() {
        let dir = tempfile::tempdir().unwrap();
        let path = dir.path().join("sessions.json");
        let document = || Document::new(Some(hailmesh_account::folder(dir.path())), "sessions.json");
        let admin = Token::random().unwrap();
        let sessions = Sessions::open(document(), &admin);
        let code = sessions.invite(Scope::Ride).unwrap();
        let (token, session) = sessions.join(&code, "phone", 1).unwrap();
        assert!(sessions.join(&code, "thief", 1).is_err(), "a link works once");
        assert!(!std::fs::read_to_string(&path).unwrap().contains(token.expose()));
        let again = Sessions::open(document(), &admin);
        assert_eq!(again.find(token.expose(), 2).unwrap().scope, Scope::Ride);
        assert!(again.find(admin.expose(), 2).is_none());
        let other = Sessions::open(document(), &Token::random().unwrap());
        assert!(other.find(token.expose(), 2).is_none());
        assert!(again.end(&session.id) && again.find(token.expose(), 3).is_none());
    }
}
