//! The certificates under which a desk asks for the ride of a caller (P31.8).

use ed25519_dalek::SigningKey;
use hailmesh_types::{Duration, PublicKey, Role, StatementId};
use hailmesh_wire::{Credential, CredentialMode, Extensions, Roles, ShiftCert};

use crate::context::Context;
use crate::journal::SecretSeed;
use crate::signing::Signing;

/// How long the credential of a ride lasts.
const CREDENTIAL_LIFE: Duration = Duration::from_hours(12);
/// How far the credential of a ride is backdated, in case the clock is set back.
const CREDENTIAL_LEAD_TIME: Duration = Duration::from_mins(10);
/// The serial of a ride's credential. No member has it, so no revocation names it.
const CREDENTIAL_SERIAL: u64 = u64::MAX;

/// What the REQUESTs of a desk's ride present.
#[derive(Default)]
pub(super) struct Certificates {
    pub(super) leaf: Option<StatementId>,
    pub(super) bytes: Vec<Vec<u8>>,
}

impl Certificates {
    /// Vouches for a ride key under an identity of its own, so that drivers count each caller apart (P31.8).
    pub(super) fn issue(
        context: &mut Context,
        signing: &Signing,
        issuer: &SecretSeed,
        key: PublicKey,
    ) -> Self {
        let identity = SigningKey::from_bytes(&context.random());
        let (issued, ext) = (context.now(), Extensions::NONE);
        let (from, until) = (issued - CREDENTIAL_LEAD_TIME, issued + CREDENTIAL_LIFE);
        let credential = Credential {
            serial: CREDENTIAL_SERIAL,
            issued,
            mode: CredentialMode::Accountable,
            subject: identity.verifying_key().into(),
            roles: Roles::RIDER,
            from,
            until,
            classes: Vec::new(),
            vehicle_commit: None,
            ext: Extensions::NONE,
        };
        let credential = signing.sign(&SigningKey::from_bytes(&issuer.0), credential);
        let (role, cred_id) = (Role::Rider, Some(credential.id()));
        let cert =
            ShiftCert { serial: 0, issued, subject: key, role, from, until, cred_id, replaces: None, ext };
        let cert = signing.sign(&identity, cert);
        Self { leaf: Some(cert.id()), bytes: vec![cert.bytes().to_vec(), credential.bytes().to_vec()] }
    }
}
