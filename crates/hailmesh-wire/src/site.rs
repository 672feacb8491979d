//! Push tokens and live links, which a rider gives its driver for use at a relay's site (P29).

use hailmesh_types::Private;
use sha2::{Digest as _, Sha256};

/// Maximum size in bytes of the origin of a site.
const ORIGIN_BYTES_MAX: usize = 270;

/// An id or an encryption key for push notifications and live links: 16 random bytes.
pub type Token = [u8; 16];

/// Derives the public token of a secret by hashing it (P29.1).
#[must_use]
pub fn public_token(secret: &Token) -> Token {
    let hash = Sha256::new().chain_update(b"hailmesh-token-v1\0").chain_update(secret).finalize();
    std::array::from_fn(|at| hash[at])
}

/// A token, and the site at which it is valid.
#[derive(Debug, Clone, PartialEq, Eq)]
#[non_exhaustive]
pub struct SiteToken {
    /// The origin of the site. It may be a stranger's text (P29.2).
    pub site: String,
    /// The token to present to the site.
    pub token: Private<Token>,
}

impl SiteToken {
    /// A token of this site.
    #[must_use]
    pub const fn new(site: String, token: Token) -> Self {
        Self { site, token: Private(token) }
    }

    pub(crate) fn encode(&self) -> Vec<u8> {
        [&self.token.0, self.site.as_bytes()].concat()
    }

    pub(crate) fn decode(bytes: &[u8]) -> Option<Self> {
        let (token, site) = bytes.split_first_chunk()?;
        let is_plain = (1..=ORIGIN_BYTES_MAX).contains(&site.len()) && site.iter().all(u8::is_ascii_graphic);
        is_plain.then(|| Self::new(String::from_utf8_lossy(site).into_owned(), *token))
    }
}

/// All that a node needs to report a ride to the viewers of a link.
#[derive(Debug, Clone, PartialEq, Eq)]
#[non_exhaustive]
pub struct LiveLink {
    /// The key that encrypts the ride's reports. The site does not get it.
    pub key: Private<Token>,
    /// The token that authorises writing the ride's reports. Viewers do not get it.
    pub writer: SiteToken,
}

impl LiveLink {
    /// A link with these secrets.
    #[must_use]
    pub const fn new(key: Token, writer: SiteToken) -> Self {
        Self { key: Private(key), writer }
    }

    pub(crate) fn encode(&self) -> Vec<u8> {
        [self.key.0.to_vec(), self.writer.encode()].concat()
    }

    pub(crate) fn decode(bytes: &[u8]) -> Option<Self> {
        let (key, writer) = bytes.split_first_chunk()?;
        Some(Self::new(*key, SiteToken::decode(writer)?))
    }
}

/// Why a driver has a site notify its rider (P29.4).
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
#[non_exhaustive]
pub enum PushReason {
    /// The car is at the pickup.
    Arrived,
    /// The driver has sent a phrase or a text.
    Message,
    /// The driver has ended the ride without a bill.
    Cancelled,
    /// The driver has sent a bill.
    Bill,
}

impl PushReason {
    /// Every push reason.
    pub const ALL: &[Self] = &[Self::Arrived, Self::Message, Self::Cancelled, Self::Bill];

    /// The stable name of the push reason.
    #[must_use]
    pub const fn name(self) -> &'static str {
        match self {
            Self::Arrived => "arrived",
            Self::Message => "message",
            Self::Cancelled => "cancelled",
            Self::Bill => "bill",
        }
    }
}
