//! Who may act as staff: clerks, each with a session from a one-time link, and programs with the token.

use hailmesh_types::{Duration, Message, Text, Timestamp};
use serde::Serialize;
use sha2::{Digest as _, Sha256};
use subtle::ConstantTimeEq as _;

use crate::error::{OfficeError, Result};
use crate::messages::{Action, AuditDetail};
use crate::serializers::{as_optional_text, as_text};
use crate::time::{column, shown};
use crate::{Office, now, random};

/// How long a sign-in link can be used.
const LINK_LIFETIME: Duration = Duration::from_hours(24);
/// How long a session lasts.
pub(crate) const SESSION_LIFETIME: Duration = Duration::from_hours(30 * 24);
/// Maximum length in characters of a clerk's name.
const NAME_CHARACTERS_MAX: usize = 64;

/// A clerk's session, or a link that is not used yet.
#[derive(Clone, Serialize)]
#[non_exhaustive]
pub struct Session {
    /// The name of the clerk.
    pub clerk: String,
    /// When the link was used.
    #[serde(serialize_with = "as_optional_text")]
    pub signed_in_at: Option<jiff::Timestamp>,
    /// When it ends by itself.
    #[serde(serialize_with = "as_text")]
    pub until: jiff::Timestamp,
}

/// Who has sent a request.
#[derive(Clone)]
pub(crate) enum StaffIdentity {
    Clerk(String),
    Token,
}

impl StaffIdentity {
    pub(crate) fn actor(&self) -> String {
        match self {
            Self::Clerk(name) => format!("clerk {name}"),
            Self::Token => "token".to_owned(),
        }
    }
}

impl Office {
    /// A link that signs one browser in under this name, once and within a day.
    ///
    /// # Errors
    /// When the name has no letter or digit, or more than 64 characters.
    pub async fn sign_in_link(&self, now: Timestamp, clerk: &str) -> Result<String> {
        let (clerk, code) = (clerk_name(clerk)?, random::token()?);
        let mut tx = self.begin_write().await?;
        sqlx::query("DELETE FROM session WHERE until <= ?").bind(column(now)).execute(&mut *tx.sql).await?;
        let insert = sqlx::query("INSERT INTO session (digest, clerk, until) VALUES (?, ?, ?)");
        insert
            .bind(digest(&code))
            .bind(&clerk)
            .bind(column(now + LINK_LIFETIME))
            .execute(&mut *tx.sql)
            .await?;
        tx.log(now, Action::MadeLink, Some(AuditDetail::Link { clerk })).await?;
        let link = format!("{}/staff#join={code}", tx.profile.url);
        tx.commit().await.map(|()| link)
    }

    /// The sessions and unused links that have not ended.
    ///
    /// # Errors
    /// When the store fails.
    pub async fn sessions(&self, now: Timestamp) -> Result<Vec<Session>> {
        let rows = sqlx::query_as(
            "SELECT clerk, signed_in_at, until FROM session WHERE until > ? ORDER BY clerk, until",
        );
        let rows: Vec<(String, Option<i64>, i64)> = rows.bind(column(now)).fetch_all(&self.pool).await?;
        let session = |(clerk, at, until): (String, Option<i64>, i64)| Session {
            clerk,
            signed_in_at: at.map(shown),
            until: shown(until),
        };
        Ok(rows.into_iter().map(session).collect())
    }

    /// Ends all sessions and unused links of a clerk, and returns how many.
    ///
    /// # Errors
    /// When there is none under this name.
    pub async fn sign_out(&self, now: Timestamp, clerk: &str) -> Result<u64> {
        let (clerk, mut tx) = (clerk_name(clerk)?, self.begin_write().await?);
        let names = sqlx::query_scalar("SELECT DISTINCT clerk FROM session");
        let names: Vec<String> = names.fetch_all(&mut *tx.sql).await?;
        let mut ended = 0;
        for name in names.iter().filter(|name| name.to_lowercase() == clerk.to_lowercase()) {
            let delete = sqlx::query("DELETE FROM session WHERE clerk = ?").bind(name);
            ended += delete.execute(&mut *tx.sql).await?.rows_affected();
        }
        if ended == 0 {
            return Err(OfficeError::Unknown(Message::plain(format!(
                "no clerk called {clerk:?} has a session or a link"
            ))));
        }
        tx.log(now, Action::SignedOut, Some(AuditDetail::AllSessions { clerk })).await?;
        tx.commit().await.map(|()| ended)
    }

    /// The token with which programs use the staff API.
    ///
    /// # Errors
    /// When the store fails.
    pub async fn staff_token(&self) -> Result<String> {
        Ok(sqlx::query_scalar("SELECT staff_token FROM office").fetch_one(&self.pool).await?)
    }

    /// Replaces that token, and signs all clerks out.
    ///
    /// # Errors
    /// When the store fails.
    pub async fn replace_staff_token(&self) -> Result<String> {
        let (token, mut tx) = (random::token()?, self.begin_write().await?);
        sqlx::query("UPDATE office SET staff_token = ?").bind(&token).execute(&mut *tx.sql).await?;
        sqlx::query("DELETE FROM session").execute(&mut *tx.sql).await?;
        tx.log(now(), Action::ReplacedToken, Some(AuditDetail::AllClerks)).await?;
        tx.commit().await.map(|()| token)
    }

    /// Spends the code of a link, and returns the secret of its session.
    pub(crate) async fn sign_in(&self, now: Timestamp, code: &str) -> Result<Option<String>> {
        let (secret, mut tx) = (random::token()?, self.begin_write().await?);
        let spend = sqlx::query_scalar(
            "UPDATE session SET digest = ?1, signed_in_at = ?2, until = ?3 \
             WHERE digest = ?4 AND signed_in_at IS NULL AND until > ?2 RETURNING clerk",
        );
        let spend = spend.bind(digest(&secret)).bind(column(now)).bind(column(now + SESSION_LIFETIME));
        let mut clerks: Vec<String> = spend.bind(digest(code)).fetch_all(&mut *tx.sql).await?;
        let Some(clerk) = clerks.pop() else { return Ok(None) };
        tx.actor = StaffIdentity::Clerk(clerk).actor().into();
        tx.log(now, Action::SignedIn, None).await?;
        tx.commit().await.map(|()| Some(secret))
    }

    pub(crate) async fn end_session(&self, now: Timestamp, secret: &str) -> Result<()> {
        let mut tx = self.begin_write().await?;
        let delete = sqlx::query("DELETE FROM session WHERE digest = ?").bind(digest(secret));
        if delete.execute(&mut *tx.sql).await?.rows_affected() > 0 {
            tx.log(now, Action::SignedOut, None).await?;
        }
        tx.commit().await
    }

    pub(crate) async fn staff_with(&self, now: Timestamp, secret: &str) -> Result<Option<StaffIdentity>> {
        let known = sqlx::query_as(
            "SELECT staff_token, \
                 (SELECT clerk FROM session WHERE digest = ? AND signed_in_at IS NOT NULL AND until > ?) \
             FROM office",
        );
        let (token, clerk): (String, Option<String>) =
            known.bind(digest(secret)).bind(column(now)).fetch_one(&self.pool).await?;
        let is_token = bool::from(token.as_bytes().ct_eq(secret.as_bytes()));
        Ok(clerk.map(StaffIdentity::Clerk).or(is_token.then_some(StaffIdentity::Token)))
    }
}

fn clerk_name(typed: &str) -> Result<String> {
    let name = Text::<NAME_CHARACTERS_MAX>::typed(typed)
        .map_err(|error| OfficeError::Invalid(Message::plain(format!("name: {error}"))))?;
    if crate::plain::plain(name.as_str()).is_empty() {
        return Err(OfficeError::Invalid(Message::plain("name: expected at least one letter or digit")));
    }
    Ok(name.to_string())
}

fn digest(secret: &str) -> Vec<u8> {
    Sha256::digest(secret).to_vec()
}
