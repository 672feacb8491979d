//! What a member gets from its co-op, and how its node checks that (P28.5).

use hailmesh_market::coop::Membership;
use hailmesh_types::{Class, Message, Private, PublicKey, Text};
use hailmesh_wire::{Credential, MemberCard, Signatures, Signed, VehicleCard};
use serde::{Deserialize, Serialize};

use crate::OfficeRefusal;
use crate::text::{self, Base64, FieldError, required};

/// The vehicle of a member. `Debug` hides it.
#[derive(Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Vehicle {
    /// Its class.
    #[serde(with = "text")]
    pub class: Class,
    /// The number plate, 1 to 16 characters.
    pub plate: String,
    /// The model, at most 32.
    pub model: String,
    /// The colour, at most 16.
    pub colour: String,
}

impl Vehicle {
    /// As a rider sees it.
    ///
    /// # Errors
    /// The first text that is too long, or an empty plate.
    pub fn card(&self) -> Result<VehicleCard, FieldError> {
        Ok(VehicleCard {
            plate: required("plate", &self.plate)?,
            model: Text::typed(self.model.trim()).map_err(|error| FieldError::new("model", error))?,
            colour: Text::typed(self.colour.trim()).map_err(|error| FieldError::new("colour", error))?,
            photo: None,
            credential_salt: None,
        })
    }

    /// With only the characters that a rider sees.
    ///
    /// # Errors
    /// As [`Vehicle::card`].
    pub fn cleaned(&self) -> Result<Self, FieldError> {
        let VehicleCard { plate, model, colour, .. } = self.card()?;
        Ok(Self {
            class: self.class,
            plate: plate.to_string(),
            model: model.to_string(),
            colour: colour.to_string(),
        })
    }
}

impl std::fmt::Debug for Vehicle {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str("<vehicle>")
    }
}

/// A credential with all that opens it.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Pass {
    /// The CREDENTIAL.
    pub credential: Base64,
    /// The salt of its `vehicle_commit`, 32 bytes.
    pub salt: Base64,
    /// The vehicle.
    pub vehicle: Vehicle,
    /// The encoded [`MemberCard`].
    pub card: Base64,
}

/// Why a node refuses a pass.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
#[non_exhaustive]
pub enum PassError {
    /// It cannot be read, its signature is wrong, or its parts do not belong together.
    #[error("the credential is damaged")]
    Damaged,
    /// It is of another identity key.
    #[error("the credential was made for another driver's key")]
    OtherDriver,
}

impl From<PassError> for Message {
    fn from(error: PassError) -> Self {
        OfficeRefusal::CredentialUnusable.message().with_text(error)
    }
}

impl Pass {
    /// What the market of the driver with this identity key presents. Whether the issuer counts and the
    /// credential is valid now is for the market to say.
    ///
    /// # Errors
    /// Why it is of no use to that driver.
    pub fn open(&self, identity: &PublicKey, signatures: &dyn Signatures) -> Result<Membership, PassError> {
        let member = self.read(signatures).ok_or(PassError::Damaged)?;
        if member.credential.body().subject == *identity { Ok(member) } else { Err(PassError::OtherDriver) }
    }

    fn read(&self, signatures: &dyn Signatures) -> Option<Membership> {
        let credential = Signed::<Credential>::decode(self.credential.0.clone()).ok()?;
        let credential = credential.verify_with(signatures).ok()?;
        let (card, salt) = (MemberCard::decode(&self.card.0).ok()?, self.salt.0.as_slice().try_into().ok()?);
        let shown = VehicleCard {
            photo: Some(card.hash()),
            credential_salt: Some(salt),
            ..self.vehicle.card().ok()?
        };
        let body = credential.body();
        (body.vehicle_commit == shown.credential_commit() && body.classes.contains(&self.vehicle.class))
            .then_some(Membership { credential, salt: Private(salt), card })
    }
}
