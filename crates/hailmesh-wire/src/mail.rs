//! Sealed mail, which a relay keeps for the absent side of a ride (P33).

use std::fmt;

use aes_gcm::{AeadInOut as _, Aes128Gcm, KeyInit as _};
use hailmesh_types::{AgreementId, Duration, PeerKey, Role, StatementId};

use crate::codec::{self, Bytes, U8, record};
use crate::site::{Token, public_token};
use crate::{DecodeError, Opening, prefixed};

/// How long a relay keeps a letter.
pub const LETTER_LIFETIME: Duration = Duration::from_hours(7 * 24);
/// Maximum size in bytes of a sealed letter.
pub const SEALED_BYTES_MAX: usize = 7 * PADDING_STEP_BYTES;
/// Maximum number of mailboxes that one FETCH names.
pub const FETCHED_MAILBOXES_MAX: usize = 256;
/// Maximum number of statements that a letter acknowledges.
pub const ACKNOWLEDGED_MAX: usize = 32;

/// A sealed letter is a multiple of this long, so that its size says little.
const PADDING_STEP_BYTES: usize = 1_024;
const NONCE_BYTES: usize = 12;
const AUTHENTICATOR_BYTES: usize = 16;
const LETTER_VERSION: u8 = 1;

/// The codes of the frames (P5.2).
const POST: u8 = 10;
const FETCH: u8 = 11;
const MAIL: u8 = 12;

/// Tells a sealed letter from the others that its mailbox has held.
pub type MessageTag = [u8; 4];

/// The tag of a sealed letter; zeros for an empty mailbox.
#[must_use]
pub fn tag_of(sealed: &[u8]) -> MessageTag {
    sealed.first_chunk().copied().unwrap_or_default()
}

/// What one side of a ride leaves for the other.
#[derive(Clone, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct QueuedMessage {
    /// How many of the reader's notes the sender has.
    pub notes_heard: u8,
    /// The reader's statements that the sender has.
    pub heard: Vec<StatementId>,
    /// Envelopes of the sender, in the order in which to handle them.
    pub statements: Vec<Vec<u8>>,
}

impl QueuedMessage {
    /// Appends an envelope, unless the letter would be too long. Returns whether it has.
    pub fn add(&mut self, envelope: &[u8]) -> bool {
        let sealed_bytes = NONCE_BYTES + self.encode().len() + 2 + envelope.len() + AUTHENTICATOR_BYTES;
        let fits = sealed_bytes <= SEALED_BYTES_MAX;
        self.statements.extend(fits.then(|| envelope.to_vec()));
        fits
    }

    fn encode(&self) -> Vec<u8> {
        let count = u8::try_from(self.heard.len()).unwrap_or(u8::MAX);
        let mut bytes = vec![LETTER_VERSION, self.notes_heard, count];
        bytes.extend(self.heard.iter().take(count.into()).flat_map(StatementId::as_bytes));
        for envelope in &self.statements {
            bytes.extend(u16::try_from(envelope.len()).unwrap_or(u16::MAX).to_be_bytes());
            bytes.extend(envelope);
        }
        bytes
    }

    fn decode(bytes: &[u8]) -> Option<Self> {
        let (&[LETTER_VERSION, notes_heard, count], rest) = bytes.split_first_chunk()? else { return None };
        let (ids, mut rest) = rest.split_at_checked(32 * usize::from(count))?;
        let heard = ids.as_chunks().0.iter().copied().map(StatementId::from_bytes).collect();
        let mut statements = Vec::new();
        while let Some((length, after)) = rest.split_first_chunk().filter(|(length, _)| **length != [0; 2]) {
            let (envelope, after) = after.split_at_checked(u16::from_be_bytes(*length).into())?;
            statements.push(envelope.to_vec());
            rest = after;
        }
        Some(Self { notes_heard, heard, statements })
    }
}

/// The name by which the peer `asker` seeks the other side of an agreement. Only the two sides can compute it, and
/// it is of no use to a peer that repeats it (P26.3).
#[must_use]
pub fn alias(agreement: &AgreementId, pickup: &Opening, asker: &PeerKey) -> AgreementId {
    AgreementId::from_bytes(prefixed(
        "hailmesh-alias-v1",
        &[agreement.as_bytes(), &pickup.salt, asker.as_bytes()],
    ))
}

/// The secrets of the mailbox into which one side of a ride posts.
pub struct Mailbox {
    secret: Token,
    key: Token,
}

impl Mailbox {
    /// The mailbox of a sender, from what only the two sides of the agreement know (P33.1).
    #[must_use]
    pub fn of(agreement: &AgreementId, pickup: &Opening, sender: Role) -> Self {
        let hash =
            prefixed("hailmesh-mail-v1", &[agreement.as_bytes(), &pickup.salt, sender.name().as_bytes()]);
        Self { secret: std::array::from_fn(|at| hash[at]), key: std::array::from_fn(|at| hash[16 + at]) }
    }

    /// The name of the mailbox at a relay.
    #[must_use]
    pub fn address(&self) -> Token {
        public_token(&self.secret)
    }

    /// The frame that puts a sealed letter into the mailbox.
    #[must_use]
    pub const fn post(&self, sealed: Vec<u8>) -> MailFrame {
        MailFrame::Post { secret: self.secret, sealed }
    }

    /// Seals a letter. The same letter gives the same bytes, and an empty one none.
    #[must_use]
    pub fn seal(&self, letter: &QueuedMessage) -> Vec<u8> {
        if *letter == QueuedMessage::default() {
            return Vec::new();
        }
        let mut text = letter.encode();
        let overhead = NONCE_BYTES + AUTHENTICATOR_BYTES;
        text.resize((text.len() + overhead).next_multiple_of(PADDING_STEP_BYTES) - overhead, 0);
        // Two letters share a nonce only if they are the same.
        let hash = prefixed("hailmesh-mail-nonce-v1", &[&self.key, &text]);
        let nonce: [u8; NONCE_BYTES] = std::array::from_fn(|at| hash[at]);
        let encrypted = self.cipher().encrypt_inout_detached(&nonce.into(), &[], text.as_mut_slice().into());
        encrypted.map_or_else(|_| Vec::new(), |authenticator| [&nonce[..], &text, &authenticator].concat())
    }

    /// The letter, if one of the two sides has sealed it for this mailbox.
    #[must_use]
    pub fn open(&self, sealed: &[u8]) -> Option<QueuedMessage> {
        let (nonce, rest) = sealed.split_first_chunk::<NONCE_BYTES>()?;
        let (text, authenticator) = rest.split_last_chunk::<AUTHENTICATOR_BYTES>()?;
        let mut text = text.to_vec();
        self.cipher()
            .decrypt_inout_detached(nonce.into(), &[], text.as_mut_slice().into(), authenticator.into())
            .ok()?;
        QueuedMessage::decode(&text)
    }

    fn cipher(&self) -> Aes128Gcm {
        Aes128Gcm::new(&self.key.into())
    }
}

/// A frame between a node and a relay that keeps mail. `Debug` shows its code only.
#[derive(Clone, PartialEq, Eq)]
#[non_exhaustive]
pub enum MailFrame {
    /// POST: replace the letter in a mailbox.
    Post {
        /// The secret whose token is the mailbox's address.
        secret: Token,
        /// The letter; empty to delete the last one.
        sealed: Vec<u8>,
    },
    /// FETCH: which of these mailboxes holds another letter than the one that the node has read?
    Fetch(Vec<(Token, MessageTag)>),
    /// MAIL: the answer, with the first such mailbox.
    Mail {
        /// The mailbox's address.
        address: Token,
        /// Its letter; empty if it holds none.
        sealed: Vec<u8>,
    },
}

record! {
    /// A frame of mail as encoded.
    struct RawMail ("P33.3") {
        /// The version.
        version: u8 as U8<1, 1>,
        /// The code.
        code: u8 as U8<POST, MAIL>,
        /// The payload.
        payload: Vec<u8> as Bytes<{ 16 + SEALED_BYTES_MAX }>,
    }
}

impl MailFrame {
    /// The canonical encoding, without length and filler.
    #[must_use]
    pub fn encode(&self) -> Vec<u8> {
        let (code, payload) = match self {
            Self::Post { secret, sealed } => (POST, [&secret[..], sealed].concat()),
            Self::Fetch(known) => {
                (FETCH, known.iter().flat_map(|(address, tag)| address.iter().chain(tag)).copied().collect())
            }
            Self::Mail { address, sealed } => (MAIL, [&address[..], sealed].concat()),
        };
        codec::encode::<RawMail>(&RawMail { version: 1, code, payload })
    }

    /// Reads a POST, FETCH or MAIL frame.
    ///
    /// # Errors
    /// When the bytes are another frame, or none.
    pub fn decode(bytes: &[u8]) -> Result<Self, DecodeError> {
        let RawMail { code, payload, .. } = codec::decode::<RawMail>(bytes)?;
        let frame = match (code, payload.split_first_chunk()) {
            (POST, Some((secret, sealed))) => Some(Self::Post { secret: *secret, sealed: sealed.to_vec() }),
            (MAIL, Some((address, sealed))) => {
                Some(Self::Mail { address: *address, sealed: sealed.to_vec() })
            }
            _ => known_letters(&payload).map(Self::Fetch),
        };
        frame.ok_or_else(|| DecodeError::new("P33.3", format!("a payload of {} bytes", payload.len())))
    }
}

/// The payload of FETCH.
fn known_letters(payload: &[u8]) -> Option<Vec<(Token, MessageTag)>> {
    let (entries, []) = payload.as_chunks::<20>() else { return None };
    let split = |entry: &[u8; 20]| Some((*entry.first_chunk()?, *entry.last_chunk()?));
    (1..=FETCHED_MAILBOXES_MAX).contains(&entries.len()).then(|| entries.iter().map(split).collect())?
}

impl fmt::Debug for MailFrame {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::Post { .. } => "POST",
            Self::Fetch(_) => "FETCH",
            Self::Mail { .. } => "MAIL",
        })
    }
}

impl fmt::Debug for QueuedMessage {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "<a letter with {} statements>", self.statements.len())
    }
}

impl fmt::Debug for Mailbox {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("<mailbox>")
    }
}
