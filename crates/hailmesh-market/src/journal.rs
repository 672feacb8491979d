//! What a node must remember, as records (P11).
//!
//! The marketplace emits records in [`Output::Persist`](crate::Output::Persist); a
//! store applies each batch in one transaction and gives back, after a restart, an
//! equivalent sequence of records from which
//! [`Marketplace::recover`](crate::Marketplace::recover) rebuilds the state. The
//! sequence a store gives back need not be the one it was given, but it must be in
//! the order described at [`Record`].

use std::fmt;
use std::str::FromStr;
use std::sync::Arc;

use hailmesh_types::{
    AgreementId, Amount, Currency, PeerKey, Private, PublicKey, Role, StatementId, Timestamp,
};
use hailmesh_wire::{Kind, Outcome, RideState};
use ulid::Ulid;
use zeroize::{Zeroize, ZeroizeOnDrop};

use crate::config::ConfigError;

/// Names a ride on this node only: a ULID, shown as 26 Crockford base-32 characters.
/// The two sides of a ride have different ones; what they share is the agreement id.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct RideId(Ulid);

/// Not the 26 characters of a ride id.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error("ride id {0:?}: expected 26 characters as printed by `ride list`")]
pub struct RideIdError(String);

impl RideId {
    /// A ride id made at `now` with 10 random bytes.
    #[must_use]
    pub fn new(now: Timestamp, random: u128) -> Self {
        Self(Ulid::from_parts(now.as_millis(), random))
    }

    /// When the ride began, from its id. None for an id that [`RideId::new`] did not make, or with
    /// an impossible time.
    #[must_use]
    pub fn made(self) -> Option<Timestamp> {
        Timestamp::from_millis(self.0.timestamp_ms()).ok()
    }

    /// A ride id from the 16 bytes a store keeps.
    #[must_use]
    pub fn from_bytes(bytes: [u8; 16]) -> Self {
        Self(Ulid::from_bytes(bytes))
    }

    /// The 16 bytes of the ride id.
    #[must_use]
    pub fn to_bytes(self) -> [u8; 16] {
        self.0.to_bytes()
    }
}

impl fmt::Display for RideId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        fmt::Display::fmt(&self.0, f)
    }
}

impl fmt::Debug for RideId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        fmt::Display::fmt(&self.0, f)
    }
}

impl FromStr for RideId {
    type Err = RideIdError;

    fn from_str(text: &str) -> Result<Self, RideIdError> {
        Ulid::from_string(text).map(Self).map_err(|_| RideIdError(text.to_owned()))
    }
}

/// The seed of a signing key, wiped when dropped and never printed (P17.3).
#[derive(Clone, PartialEq, Eq, Hash, Zeroize, ZeroizeOnDrop)]
pub struct SecretSeed(pub [u8; 32]);

impl fmt::Debug for SecretSeed {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("<secret>")
    }
}

/// One numbered slot of one key (P3.2). A slot is bound at most once, ever.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct SlotRef {
    /// The signer whose slot it is.
    pub key: PublicKey,
    /// The lane of the slot; 0 in version 1.
    pub lane: u8,
    /// The slot's number, counted from 0.
    pub slot: u64,
}

/// A shift key or ride key and what certifies it (W9).
#[derive(Debug, Clone, PartialEq, Eq, Hash)]
pub struct KeyRecord {
    /// The key.
    pub key: PublicKey,
    /// Whose statements the key signs.
    pub role: Role,
    /// The key's secret seed.
    pub secret: SecretSeed,
    /// SHIFT_CERT envelope, when there is one.
    pub cert: Option<Arc<[u8]>>,
    /// When the key was made.
    pub created: Timestamp,
    /// When the key must no longer sign anything new.
    pub until: Timestamp,
    /// Whether the key before it was lost rather than closed (P16.3): its slot 0
    /// starts with the outcome KEY_REPLACED.
    pub replaces_lost: bool,
}

/// A slot becomes bound: by this node's ACCEPT (W1) or CONFIRM (W4).
#[derive(Debug, Clone, PartialEq, Eq, Hash)]
pub struct Bound {
    /// The slot used up.
    pub slot: SlotRef,
    /// Our side.
    pub role: Role,
    /// The local ride.
    pub ride: RideId,
    /// The other side's signing key.
    pub counterparty: PublicKey,
    /// The transport identity that the other side was last reached at.
    pub peer: PeerKey,
    /// The REQUEST.
    pub request: StatementId,
    /// The ACCEPT.
    pub accept: StatementId,
    /// The agreement the two make (P2.6).
    pub agreement: AgreementId,
    /// Fare or cap of the ACCEPT, minor units.
    pub fare: Amount,
    /// The currency of the fare.
    pub currency: Currency,
    /// When the slot was bound.
    pub at: Timestamp,
    /// Until when an unanswered binding is kept: hold (driver), ACK timeout (rider).
    pub deadline: Timestamp,
}

/// What only the two parties of a ride may see, kept with its slot.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
#[repr(u8)]
pub enum SecretPurpose {
    /// `[salt 32 ‖ content]` of the pickup opening.
    Pickup = 1,
    /// `[salt 32 ‖ content]` of the drop opening.
    Drop = 2,
    /// `[salt 32 ‖ content]` of the vehicle opening.
    Vehicle = 3,
    /// The 16-byte boarding secret.
    Boarding = 4,
    /// The boarding code: six digits that stand for the boarding secret. A driver keeps the envelope of its last
    /// BOARD_ASK, or a zero byte once that is refused.
    Code = 5,
    /// `[salt 32 ‖ content]` of the contact opening.
    Contact = 6,
    /// What a side saw of the car at its ARRIVED: `u64be` milliseconds of its own clock, then `u32be` metres
    /// if the car was elsewhere (P8.10). A further byte 1, which may also stand alone, says that the car was late (P9.5).
    Arrival = 7,
    /// The counts of the slot's notes, and those about money (P26.6).
    Notes = 8,
    /// The slot's other notes: messages, numbers, labels and the payee. They are erased with contact details.
    PersonalNotes = 9,
    /// When the car was away from the pickup after its arrival (P9.6): the version 1, a byte 1 if the last absence
    /// lasts, and two `u64be` milliseconds for each absence. They are its start, and its end or else its first fix.
    Absences = 10,
}

impl SecretPurpose {
    /// The secret with the other party's contact details, in a slot of this side: a driver
    /// holds the rider's name, phone and note, a rider the plate, model and colour of the car.
    /// No receipt needs it.
    #[must_use]
    pub const fn of_counterparty(own: Role) -> Self {
        match own {
            Role::Driver => Self::Contact,
            Role::Rider => Self::Vehicle,
        }
    }

    /// The purpose with this number.
    #[must_use]
    pub const fn from_code(code: u8) -> Option<Self> {
        match code {
            1 => Some(Self::Pickup),
            2 => Some(Self::Drop),
            3 => Some(Self::Vehicle),
            4 => Some(Self::Boarding),
            5 => Some(Self::Code),
            6 => Some(Self::Contact),
            7 => Some(Self::Arrival),
            8 => Some(Self::Notes),
            9 => Some(Self::PersonalNotes),
            10 => Some(Self::Absences),
            _ => None,
        }
    }
}

/// One entry of the journal.
///
/// A store gives records back in this order: keys; sequence reservations; then per
/// slot, oldest first, its `Bound`, its statements in the order in which they were
/// recorded, its secrets, `Firm`, `Progress`, `Ended`; then the outbox, evidence and
/// bans. Of ended slots the newest [`ENDED_SLOTS_KEPT`] and the last of each key
/// suffice. A ride that is left out has no mail (P33).
#[derive(Debug, Clone, PartialEq, Eq, Hash)]
pub enum Record {
    /// W9: a key, before its first use.
    Key(KeyRecord),
    /// A key that signs nothing any more: its secret is wiped, the rest stays.
    KeyErased {
        /// The key.
        key: PublicKey,
    },
    /// W10: sequence numbers below this one are used up.
    SeqReserved {
        /// The author.
        key: PublicKey,
        /// First number that is still free.
        below: u64,
    },
    /// W1, W4: a slot is bound.
    Bound(Bound),
    /// W2, W5: the slot is firm.
    Firm {
        /// The slot.
        slot: SlotRef,
        /// When the slot became firm.
        at: Timestamp,
    },
    /// W7: the ride moved on, or a wrong boarding code was counted.
    Progress {
        /// The slot.
        slot: SlotRef,
        /// The ride's state: `firm`, `en_route`, `arrived`, `in_progress`.
        phase: RideState,
        /// Wrong boarding codes so far (P8.6).
        wrong_codes: u8,
        /// When the progress was recorded.
        at: Timestamp,
    },
    /// W12: the other side of the slot has spoken through another transport identity, and
    /// is reached there from now on. A store gives it back as the `peer` of [`Bound`].
    Peer {
        /// Which slot, ended or not.
        slot: SlotRef,
        /// The transport identity.
        peer: PeerKey,
    },
    /// W3, W6, W8: the slot has ended, and the next one of the chain is open.
    Ended {
        /// The slot.
        slot: SlotRef,
        /// The outcome.
        outcome: Outcome,
        /// The state that the user sees.
        shown: RideState,
        /// The statement of the other side that proves the outcome, for the next `prev`.
        proof: Option<StatementId>,
        /// When the slot ended.
        at: Timestamp,
    },
    /// A signed statement about a slot, ours or theirs, byte for byte.
    Statement {
        /// The slot.
        slot: SlotRef,
        /// The statement's kind.
        kind: Kind,
        /// The statement's id.
        id: StatementId,
        /// Whether this node signed the statement.
        own: bool,
        /// The whole envelope.
        bytes: Arc<[u8]>,
    },
    /// A secret of a slot; a later one of the same purpose replaces it.
    Secret {
        /// The slot.
        slot: SlotRef,
        /// Which of the slot's secrets this is.
        purpose: SecretPurpose,
        /// The bytes.
        bytes: Private<Vec<u8>>,
    },
    /// A statement that the node repeats until an answer shows that it arrived (P5.5).
    OutboxPut {
        /// The slot.
        slot: SlotRef,
        /// The statement; its bytes are in a `Statement` record of this node, or here.
        statement: StatementId,
        /// The key of the addressee.
        to: PublicKey,
        /// The transport identity of the addressee.
        peer: PeerKey,
        /// The statement's bytes, for statements that belong to no stored slot (RELEASE of an
        /// ACCEPT that was not chosen).
        bytes: Arc<[u8]>,
        /// When the statement was first due.
        at: Timestamp,
    },
    /// A statement of the outbox has arrived.
    OutboxDone {
        /// The statement.
        statement: StatementId,
    },
    /// W11: evidence that this node found or received.
    Evidence {
        /// The accused key.
        accused: PublicKey,
        /// The kind of evidence, as its code in P18.
        kind: u8,
        /// The EVIDENCE envelope.
        bytes: Arc<[u8]>,
        /// When the evidence was recorded.
        at: Timestamp,
    },
    /// W11: a ban of a key.
    Ban {
        /// The identity or signing key.
        key: PublicKey,
        /// The end of the ban; none for a permanent one.
        until: Option<Timestamp>,
    },
}

/// How many ended slots a store gives back beside the rides that have mail; older ones stay in the store
/// and can be listed from there.
pub const ENDED_SLOTS_KEPT: usize = 256;

/// How a caller or a statement names a ride that may be evicted.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum RideName {
    /// This node's id of the ride.
    Id(RideId),
    /// The id of the driver's ACCEPT.
    Accept(StatementId),
    /// The id that both sides share.
    Agreement(AgreementId),
}

/// Why a journal cannot be used.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum RecoverError {
    /// A configuration value outside its bounds.
    #[error(transparent)]
    Config(#[from] ConfigError),
    /// The journal lacks something that a slot needs, or holds something broken.
    #[error("the journal is damaged at slot {slot} of key {key}: {what}")]
    Damaged {
        /// The slot.
        slot: u64,
        /// The slot's key, shortened.
        key: String,
        /// What is wrong.
        what: &'static str,
    },
    /// The journal speaks of a slot whose key it does not hold.
    #[error("the journal holds a slot of a key that it does not hold")]
    Orphan,
}
