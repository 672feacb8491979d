//! The wire format of Hailmesh: statements, frames, receipts and evidence, in canonical CBOR with Ed25519 signatures.
//!
//! Parsing here *is* validation: a decoded value is canonical, complete and within every
//! bound of the protocol. The types also say whether its signature has been checked:
//!
//! ```text
//! bytes ── Header::peek ──▶ Header          the envelope, cheaply (P13.7, 1 to 4)
//!       ── Signed::decode ─▶ Signed<T>       well formed, signature not checked
//!       ── Signed::verify ─▶ Verified<T>     really signed, for this network, as this kind
//! ```
//!
//! Only a signature check or signing with the secret key makes a [`Verified`]. A node
//! changes its state only on a [`Verified`] statement (P2.9). [`AnyStatement`] and
//! [`AnyVerified`] are the same two stages for a kind that is not known beforehand, and
//! [`Heard`] goes through them once for many hosts in one process. [`Signatures`] defines
//! the check: [`Ed25519`], or a fast substitute in simulations.
//!
//! A statement is declared once, as a struct whose fields are its table in the protocol, in
//! the order of the wire and with their bounds; reading and writing follow from it.
//! Decoding encodes the value again and compares the bytes, so that each value has exactly
//! one encoding (P2.4). The value keeps the received bytes, and nodes store, forward and
//! show those (P2.10).
//!
//! [`RideAccount`] works out the money of a ride from its statements and notes.
//!
//! [`Kind`] is closed: what the two sides of a ride newly tell each other is a [`NoteContent`].
//!
//! `Debug` prints no place, address, contact, free text or secret, here as everywhere.
//!
//! There is no clock here, no randomness and no I/O. Clause numbers such as `P2.4` refer
//! to `docs/protocol.md`.
#![forbid(unsafe_code)]

mod account;
mod any;
mod bill_parts;
mod card;
mod chain;
mod change_proof;
mod claim;
mod codec;
mod correction;
mod correction_proof;
mod envelope;
mod error;
pub mod evidence;
mod fare;
mod fault;
mod frame;
mod hash;
mod heard;
mod kind;
pub mod limits;
pub mod mail;
mod movement;
mod payment;
mod place;
mod receipt;
pub mod relays;
pub mod route;
mod signatures;
mod signed;
pub mod site;
mod statements;
mod taximeter;
mod topic;
mod unconfirmed;

pub use account::{
    Balance, CorrectionLedger, FareBasis, MoneyNotes, Movement, PROPOSALS_MAX, Proposal, RideAccount,
    Signers, StatedSums, Sum, TypedSum,
};
pub use any::{AnyStatement, AnyVerified};
pub use bill_parts::BillParts;
pub use card::{CardFrame, MemberCard};
pub use change_proof::{ChangeFacts, ChangeProof};
pub use claim::SlotClaim;
pub use correction::RideEnding;
pub use correction::{CorrectionNote, CorrectionStep, PassengerState};
pub use correction_proof::{CorrectionFacts, CorrectionProof};
pub use ed25519_dalek::SigningKey;
pub use envelope::{Header, NetworkId, VERSION};
pub use error::DecodeError;
pub use fare::{
    Figures, FinalFare, cancel_fee, check_complete, fare_limit, final_fare, items_total, no_show_fee,
    tariff_of,
};
pub use fault::Fault;
pub use frame::{
    Attachment, Frame, FrameContent, FrameTooLong, Near, Opening, Position, pad, padded_size, unpad,
};
pub use hash::{
    Purpose, agreement_id, board_hash, commit, pow_challenge, pow_ok, pow_search, pow_solve, prefixed,
    short_form, tariff_hash,
};
pub use heard::Heard;
pub use kind::Kind;
pub use movement::{MovementKind, PaymentMethod, PaymentTotals};
pub use payment::{Payment, PaymentFacts};
pub use place::{ContactCard, DropPlace, PickupPlace, VehicleCard};
pub use receipt::{ClaimGrade, Receipt, ReceiptFacts};
pub use route::Waypoint;
pub use signatures::{Ed25519, SignatureTag, Signatures, SimulatedSignatures, StoredSignatures};
pub use signed::{Body, Signed, Verified};
pub use statements::handover::{Handover, HandoverCause};
pub use statements::{
    Accept, AcceptMode, Ack, Address, Arrived, BoardAsk, Boarded, Complete, Confirm, Cosign, Counter,
    Credential, CredentialMode, Dispute, DriverOffer, DriverTerms, EnRoute, EndReason, Evidence,
    EvidenceKind, Extensions, FareItem, FareKind, Invite, ItemCode, NoShow, Note, NoteContent, OfferStatus,
    Outcome, PhoneNumber, Phrase, Prev, Rating, Reject, RejectReason, Release, Replacement, Replaces,
    Request, Revocation, RideState, RiderOffer, RiderTerms, Roles, ShiftCert, Status, StatusEntry, Void,
};
pub use taximeter::TaximeterConsent;
pub use topic::{Subject, Topic, TopicError, message_id};
