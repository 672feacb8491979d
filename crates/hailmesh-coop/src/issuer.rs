//! The key that signs credentials and revocations (P27.1, P27.6).

use std::collections::BTreeSet;
use std::sync::Arc;

use hailmesh_types::{Duration, NetworkName, PublicKey, Timestamp};
use hailmesh_wire::{
    Credential, CredentialMode, Ed25519, Extensions, MemberCard, NetworkId, Revocation, Roles, Signatures,
    SigningKey, VehicleCard, Verified,
};

use crate::{Base64, FieldError, MapCertificate, Pass, Sealed, Vehicle};

/// How long a credential lasts, and so how long members ride on without their co-op.
pub const CREDENTIAL_LIFE: Duration = Duration::from_hours(7 * 24);
/// The age at which a credential or a revocation is signed anew.
pub const RENEW_AFTER: Duration = Duration::from_hours(24);
/// Maximum number of serials of one revocation. A serial is needed there only while a credential of it lasts.
pub const REVOKED_MAX: usize = 256;
/// A credential begins so much earlier, for phones whose clock is behind.
const CREDENTIAL_BACKDATING: Duration = Duration::from_hours(1);
/// A revocation begins so much earlier than it is signed, so that it counts although the issuer's clock is ahead.
pub const REVOCATION_EARLY: Duration = Duration::from_hours(5 * 24);
/// How long a revocation lasts after it is signed: beyond every credential that it names.
pub const REVOCATION_LIFE: Duration = Duration::from_hours(30 * 24);

/// An issuer.
#[derive(Debug, Clone)]
pub struct Issuer {
    key: SigningKey,
    network: NetworkId,
    signatures: Arc<dyn Signatures>,
}

/// What a clerk has approved.
#[derive(Debug, Clone)]
pub struct Grant {
    /// The number that a revocation names. It stays over renewals.
    pub serial: u32,
    /// The driver's identity key.
    pub identity: PublicKey,
    /// Name and photograph.
    pub card: MemberCard,
    /// The vehicle.
    pub vehicle: Vehicle,
    /// Random, and the same over renewals.
    pub salt: [u8; 32],
    /// When the first of licence and insurance ends.
    pub papers_end: Timestamp,
}

impl Issuer {
    /// The issuer with this key.
    #[must_use]
    pub fn new(key: SigningKey, network: &NetworkName) -> Self {
        Self { key, network: NetworkId::of(network), signatures: Arc::new(Ed25519) }
    }

    /// Signs the pieces of a map.
    #[must_use]
    pub fn certify_map(&self, certificate: MapCertificate) -> Sealed<MapCertificate> {
        Sealed::new(&self.key, &certificate)
    }

    /// The same with the signatures of a simulation.
    #[must_use]
    pub fn with_signatures(self, signatures: Arc<dyn Signatures>) -> Self {
        Self { signatures, ..self }
    }

    /// Its public key.
    #[must_use]
    pub fn public(&self) -> PublicKey {
        self.key.verifying_key().into()
    }

    /// A pass for seven days, or until the papers end.
    ///
    /// # Errors
    /// When the papers have ended, or a text of the vehicle is not allowed.
    pub fn pass(&self, now: Timestamp, grant: &Grant) -> Result<Pass, FieldError> {
        if grant.papers_end <= now {
            return Err(FieldError::plain("papers", "the licence or the insurance has ended"));
        }
        let (photo, credential_salt) = (Some(grant.card.hash()), Some(grant.salt));
        let credential = Credential {
            serial: grant.serial.into(),
            issued: now,
            mode: CredentialMode::Accountable,
            subject: grant.identity,
            roles: Roles::DRIVER,
            from: now - CREDENTIAL_BACKDATING,
            until: grant.papers_end.min(now + CREDENTIAL_LIFE),
            classes: vec![grant.vehicle.class],
            vehicle_commit: VehicleCard { photo, credential_salt, ..grant.vehicle.card()? }
                .credential_commit(),
            ext: Extensions::NONE,
        };
        let credential = Verified::sign_with(&*self.signatures, &self.key, self.network, credential);
        Ok(Pass {
            credential: Base64(credential.bytes().to_vec()),
            salt: Base64(grant.salt.into()),
            vehicle: grant.vehicle.cleaned()?,
            card: Base64(grant.card.encode()),
        })
    }

    /// The revocation of these serials, which replaces those with a lower `seq`.
    ///
    /// # Errors
    /// Beyond [`REVOKED_MAX`].
    pub fn revocation(
        &self,
        now: Timestamp,
        seq: u64,
        serials: &BTreeSet<u32>,
    ) -> Result<Arc<[u8]>, FieldError> {
        if serials.len() > REVOKED_MAX {
            let why = format!("at most {REVOKED_MAX} members can be revoked within seven days");
            return Err(FieldError::plain("revocation", why));
        }
        let serials = serials.iter().copied().map(u64::from).collect();
        let body = Revocation {
            seq,
            issued: now - REVOCATION_EARLY,
            until: now + REVOCATION_LIFE,
            serials,
            ext: Extensions::NONE,
        };
        Ok(Arc::clone(Verified::sign_with(&*self.signatures, &self.key, self.network, body).bytes()))
    }
}
