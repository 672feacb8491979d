//! The signed documents of a co-operative, and the messages between its office and its nodes (P28). The crate is
//! sans-I/O, and uses no clock or randomness.
//!
//! * A root key signs the [`Profile`], and a [`Link`] names that key.
//! * A driver sends a [`Question`] with its [`Application`], and gets its [`MemberStatus`].
//! * The [`Issuer`] signs the [`Pass`] of a member, and revocations.
//! * A rider sends a [`Complaint`].
//! * The desk keeps bookings, and members promise them: `booking`.
//! * A driver writes its statement with [`write_statement`], and the co-op checks it as a [`StatementReading`].
#![forbid(unsafe_code)]

pub mod balance;
pub mod booking;
mod contact;
mod issuer;
mod link;
mod map_certificate;
mod messages;
mod pass;
mod prices;
mod profile;
mod proof;
mod refusal;
mod sealed;
mod statement;
mod statement_reader;
mod text;
mod waiting;

pub use contact::OfficeContact;
pub use issuer::{
    CREDENTIAL_LIFE, Grant, Issuer, RENEW_AFTER, REVOCATION_EARLY, REVOCATION_LIFE, REVOKED_MAX,
};
pub use link::Link;
pub use map_certificate::MapCertificate;
pub use messages::{
    ANSWER_BYTES_MAX, Application, COMPLAINT_CHARACTERS_MAX, COMPLAINT_PROOF_PATH, COMPLAINTS_PATH,
    Complaint, DECLINED, MAP_PATH, MEMBER_PATH, MemberState, MemberStatus, NEWS_PATH, News, QUESTION_LIFE,
    Question, SignedComplaint,
};
pub use pass::{Pass, PassError, Vehicle};
pub use prices::PriceList;
pub use profile::{Fares, MapHashes, Profile, ProfileError};
pub use proof::RideProof;
pub use refusal::{OfficeRefusal, Refusal};
pub use sealed::{Sealable, Sealed};
pub use statement::{STATEMENT_FILE_BYTES_MAX, SignedRide, Total, write_statement};
pub use statement_reader::StatementReading;
pub use text::{Base64, FieldError, is_blank};
pub use waiting::{WAITING_MAX, eviction_candidate};
