//! The JSON that nodes and their co-op exchange over HTTPS (P28.4 to P28.6). Times are milliseconds since 1970.

use hailmesh_market::coop::COMPLAINT_PREFIX;
use hailmesh_types::{Duration, Message, PublicKey, Text, Timestamp, visible};
use hailmesh_wire::{Ed25519, Signatures as _, prefixed};
use serde::{Deserialize, Serialize};

use crate::text::{self, Base64, FieldError, legible};
use crate::{OfficeRefusal, Pass, Profile, Sealable, Sealed, Vehicle};

/// `GET` gives the [`News`].
pub const NEWS_PATH: &str = "/coop/news";
/// `GET` gives `town.map`.
pub const MAP_PATH: &str = "/coop/map";
/// `POST` a sealed [`Question`] for its [`MemberStatus`].
pub const MEMBER_PATH: &str = "/coop/member";
/// `POST` a [`Complaint`] or a [`SignedComplaint`]; the answer is `{}` once it is stored.
pub const COMPLAINTS_PATH: &str = "/coop/complaints";
/// `POST` a [`RideProof`](crate::RideProof), so that the complaints about its ride show the present sum; the answer is `{}`.
pub const COMPLAINT_PROOF_PATH: &str = "/coop/complaints/proof";
/// Maximum size in bytes of an answer but the map.
pub const ANSWER_BYTES_MAX: usize = 64 << 10;
/// How far the time of a question may be from the co-op's clock.
pub const QUESTION_LIFE: Duration = Duration::from_mins(10);
/// Maximum length in characters of a complaint.
pub const COMPLAINT_CHARACTERS_MAX: usize = 2_000;

/// The `reason` that a driver gets for an application that the staff have declined.
pub const DECLINED: &str = "the staff have declined this application";

/// What every node asks for at its start and then regularly.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct News {
    /// The newest profile.
    pub profile: Sealed<Profile>,
    /// The newest REVOCATION of each issuer, and perhaps some with other dates (P27.6).
    pub revocations: Vec<Base64>,
}

/// What a driver says of itself to become a member. `Debug` hides it.
#[derive(Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Application {
    /// The name, 1 to 64 characters.
    pub name: String,
    /// The number of the driving licence, 1 to 32 characters.
    pub licence: String,
    /// The vehicle.
    pub vehicle: Vehicle,
}

impl Application {
    /// The application with only the characters that a clerk sees.
    ///
    /// # Errors
    /// The first field that is empty or too long, or a class that members do not drive.
    pub fn checked(&self, profile: &Profile) -> Result<Self, Message> {
        if profile.fares_of(self.vehicle.class).is_none() {
            let classes: Vec<String> = profile.fares.iter().map(|fares| fares.class.to_string()).collect();
            return Err(Message::plain(format!("class: expected {}", classes.join(" or "))));
        }
        Ok(Self {
            name: legible::<64>("name", &self.name)?,
            licence: legible::<32>("licence", &self.licence)?,
            vehicle: Vehicle {
                plate: legible::<16>("plate", &self.vehicle.plate)?,
                ..self.vehicle.cleaned()?
            },
        })
    }
}

impl std::fmt::Debug for Application {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str("<application>")
    }
}

/// A driver asks for its status, sealed with its identity key.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Question {
    /// The root key of the co-op, so that no other can pass the question on.
    #[serde(with = "text")]
    pub coop: PublicKey,
    /// When it was asked.
    pub at: u64,
    /// With it the driver enrols. The same one again keeps its code, and another gets a new code. A member's
    /// application changes nothing until it is approved.
    pub application: Option<Application>,
}

impl Sealable for Question {
    const PREFIX: &'static str = "hailmesh-question-v1";
}

impl Sealed<Question> {
    /// The question, if its signer has asked it of this co-op a moment ago.
    ///
    /// # Errors
    /// Why it gets no answer.
    pub fn checked(&self, root: &PublicKey, now: Timestamp) -> Result<Question, Message> {
        let invalid = |field, why| Message::plain(why).in_field(field);
        let read = self.open().ok_or_else(|| invalid("signature", "does not fit"))?;
        let question = read.map_err(|_| invalid("text", "is no question"))?;
        if question.coop != *root {
            return Err(invalid("coop", "the question is for another co-op"));
        }
        if question.at.abs_diff(now.as_millis()) > QUESTION_LIFE.as_millis().into() {
            return Err(OfficeRefusal::ClockWrong.message().in_field("clock"));
        }
        Ok(question)
    }
}

/// Whether an identity is a member.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum MemberState {
    /// The driver was never approved.
    #[default]
    Stranger,
    /// The driver gets credentials.
    Member,
    /// The driver's licence or insurance has ended.
    Ended,
    /// The staff have revoked it.
    Revoked,
}

impl MemberState {
    /// Every state.
    pub const ALL: [Self; 4] = [Self::Stranger, Self::Member, Self::Ended, Self::Revoked];

    /// The state's name in JSON.
    #[must_use]
    pub const fn name(self) -> &'static str {
        match self {
            Self::Stranger => "stranger",
            Self::Member => "member",
            Self::Ended => "ended",
            Self::Revoked => "revoked",
        }
    }
}

/// The answer to a [`Question`].
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct MemberStatus {
    /// Whether it is a member.
    pub state: MemberState,
    /// The code of its application, while that waits for a clerk.
    pub code: Option<String>,
    /// Why the staff have revoked it, in their words.
    pub reason: Option<String>,
    /// When the first of its papers ends.
    pub papers_end: Option<u64>,
    /// A member's pass.
    pub pass: Option<Pass>,
}

/// What a rider tells the co-op about a ride. The same one again is stored once.
#[derive(Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Complaint {
    /// The receipt of the ride, which names the member.
    pub receipt: Base64,
    /// The rider's words.
    pub text: String,
    /// How the rider can be reached; may be empty.
    #[serde(default)]
    pub contact: String,
}

impl Complaint {
    /// The complaint with only visible characters and line breaks.
    ///
    /// # Errors
    /// When the text is empty, or a text is too long.
    pub fn checked(&self) -> Result<Self, Message> {
        let text = self.text.trim().lines().map(visible).collect::<Vec<_>>().join("\n");
        if text.trim().is_empty() || text.chars().count() > COMPLAINT_CHARACTERS_MAX {
            let why = OfficeRefusal::ComplaintLength { max: COMPLAINT_CHARACTERS_MAX };
            return Err(why.message().in_field("text"));
        }
        let contact =
            Text::<100>::typed(self.contact.trim()).map_err(|error| FieldError::new("contact", error))?;
        Ok(Self { receipt: self.receipt.clone(), text, contact: contact.to_string() })
    }

    /// What the rider's key signs of it: the text, the contact and the receipt, each after its length.
    #[must_use]
    pub fn signed_bytes(&self) -> Vec<u8> {
        let parts = [self.text.as_bytes(), self.contact.as_bytes(), &self.receipt.0];
        parts.iter().flat_map(|part| [&(part.len() as u64).to_be_bytes()[..], part].concat()).collect()
    }
}

impl std::fmt::Debug for Complaint {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str("<complaint>")
    }
}

/// A complaint as it is sent. The driver has the receipt too, so only the signature shows that the rider speaks.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct SignedComplaint {
    /// The complaint.
    #[serde(flatten)]
    pub complaint: Complaint,
    /// The signature of the ride key; none if the node has erased the key, as it does after a day.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub signature: Option<Base64>,
}

impl SignedComplaint {
    /// A complaint with the signature of its [`Complaint::signed_bytes`].
    #[must_use]
    pub fn new(complaint: Complaint, signature: Option<[u8; 64]>) -> Self {
        Self { complaint, signature: signature.map(|bytes| Base64(bytes.into())) }
    }

    /// Whether this key has signed it.
    #[must_use]
    pub fn is_signed_by(&self, key: &PublicKey) -> bool {
        let message = prefixed(COMPLAINT_PREFIX, &[&self.complaint.signed_bytes()]);
        let signature = self.signature.as_ref().and_then(|it| <&[u8; 64]>::try_from(it.0.as_slice()).ok());
        signature.is_some_and(|signature| Ed25519.verify(key, &message, signature))
    }
}
