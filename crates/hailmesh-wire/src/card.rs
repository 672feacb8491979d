//! The card of a member, and the frames by which its rider gets it (P27.4).

use std::fmt;

use hailmesh_types::{AgreementId, Hash, Text};

use crate::codec::{self, Bytes, Secret, U8, record};
use crate::limits::{CARD_BYTES_MAX, PHOTO_BYTES_MAX};
use crate::{DecodeError, Purpose, VehicleCard, commit, prefixed};

/// The codes of the two frames (P5.2).
const WHO: u8 = 8;
const CARD: u8 = 9;

/// The name and the photograph of a driver, as its issuer has checked them. `Debug` hides both.
#[derive(Clone, PartialEq, Eq)]
pub struct MemberCard {
    /// The driver's name.
    pub name: Text<64>,
    /// The driver's photograph: a JPEG of at most [`PHOTO_BYTES_MAX`] bytes.
    pub photo: Option<Vec<u8>>,
}

record! {
    /// A card as encoded.
    struct RawCard ("P27.4") {
        /// UTF-8.
        name: Vec<u8> as Bytes<256>,
        /// JPEG.
        photo: Option<Vec<u8>> as Option<Bytes<PHOTO_BYTES_MAX>>,
    }
}

impl MemberCard {
    /// The canonical encoding.
    #[must_use]
    pub fn encode(&self) -> Vec<u8> {
        codec::encode::<RawCard>(&RawCard { name: self.name.as_str().into(), photo: self.photo.clone() })
    }

    /// Reads a card.
    ///
    /// # Errors
    /// P27.4 when it is out of bounds, P2.2 to P2.4 for its form.
    pub fn decode(bytes: &[u8]) -> Result<Self, DecodeError> {
        let RawCard { name, photo } = codec::decode::<RawCard>(bytes)?;
        let name = String::from_utf8(name).ok().and_then(|name| Text::of_characters(name).ok());
        let name =
            name.ok_or_else(|| DecodeError::new("P27.4", "a name that is no text of 64 characters"))?;
        Ok(Self { name, photo })
    }

    /// The hash by which the vehicle's `photo` names this card.
    #[must_use]
    pub fn hash(&self) -> Hash {
        Hash::from_bytes(prefixed("hailmesh-card-v1", &[&self.encode()]))
    }
}

impl fmt::Debug for MemberCard {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("<member>")
    }
}

impl VehicleCard {
    /// The `vehicle_commit` of a CREDENTIAL for this vehicle (P27.3); none without the salt.
    #[must_use]
    pub fn credential_commit(&self) -> Option<Hash> {
        let unsalted = Self { credential_salt: None, ..self.clone() };
        Some(commit(Purpose::Vehicle, &unsalted.to_opening(self.credential_salt?)))
    }
}

/// A frame that passes only between a driver whose vehicle names a card and its rider.
#[derive(Debug, Clone, PartialEq, Eq)]
#[non_exhaustive]
pub enum CardFrame {
    /// WHO: the rider of this agreement asks for the card.
    Who(AgreementId),
    /// CARD: the driver answers WHO with its member card.
    Card(MemberCard),
}

record! {
    /// WHO as encoded.
    struct RawWho ("P5.2") {
        /// The version.
        version: u8 as U8<1, 1>,
        /// The code.
        code: u8 as U8<WHO, WHO>,
        /// The agreement.
        payload: [u8; 32] as Secret<32>,
    }
}

record! {
    /// CARD as encoded.
    struct RawAnswer ("P5.2") {
        /// The version.
        version: u8 as U8<1, 1>,
        /// The code.
        code: u8 as U8<CARD, CARD>,
        /// The card.
        payload: Vec<u8> as Bytes<CARD_BYTES_MAX>,
    }
}

impl CardFrame {
    /// The canonical encoding, without length and filler.
    #[must_use]
    pub fn encode(&self) -> Vec<u8> {
        match self {
            Self::Who(id) => {
                codec::encode::<RawWho>(&RawWho { version: 1, code: WHO, payload: *id.as_bytes() })
            }
            Self::Card(card) => {
                codec::encode::<RawAnswer>(&RawAnswer { version: 1, code: CARD, payload: card.encode() })
            }
        }
    }

    /// Reads a WHO or CARD frame.
    ///
    /// # Errors
    /// When the bytes are another frame, or none.
    pub fn decode(bytes: &[u8]) -> Result<Self, DecodeError> {
        match codec::decode::<RawWho>(bytes) {
            Ok(who) => Ok(Self::Who(AgreementId::from_bytes(who.payload))),
            Err(_) => MemberCard::decode(&codec::decode::<RawAnswer>(bytes)?.payload).map(Self::Card),
        }
    }
}
