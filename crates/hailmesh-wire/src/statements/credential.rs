//! Credentials and evidence: CREDENTIAL, SHIFT_CERT, REVOCATION, EVIDENCE (P4.8, P16, P18).

use hailmesh_types::{Class, Hash, PublicKey, Role, StatementId, Timestamp};

use super::{Certs, Extensions, body};
use crate::DecodeError;
use crate::codec::{Bytes, Codec, List, Listed, Reader, U8, Writer, codes, record};
use crate::limits::STATEMENT_BYTES_MAX;

const HOUR_MS: u64 = 3_600_000;
const DAY_MS: u64 = 24 * HOUR_MS;
/// Longest life of a REVOCATION.
const REVOCATION_MS_MAX: u64 = 35 * DAY_MS;

codes! {
    /// Which rule a key broke (P18.1).
    pub enum EvidenceKind {
        /// Two ACCEPTs for one slot.
        E1 = 1 "E1",
        /// Two CONFIRMs for one slot.
        E2 = 2 "E2",
        /// The driver said firm and then denied it.
        E3 = 3 "E3",
        /// A forked chain: `prev` names another ACCEPT than the one that bound the previous slot.
        E4a = 4 "E4a",
        /// A borrowed release: the proof in an ACCEPT is not signed by the rider of the previous ACCEPT.
        E4b = 5 "E4b",
        /// A false boarding: the secret in the next ACCEPT does not match the CONFIRM's hash.
        E4c = 6 "E4c",
        /// An ACCEPT or CONFIRM whose `prev` is not valid on its face (P3.8).
        E4d = 7 "E4d",
        /// Another tariff than that of the offer.
        E5a = 8 "E5a",
        /// Another fare than the agreed one. Never gossiped.
        E5b = 9 "E5b",
        /// Two offers with one sequence number.
        E6 = 10 "E6",
        /// Two shifts at once.
        E7 = 11 "E7",
        /// Contradictory ends.
        E8 = 12 "E8",
        /// A slot promised twice, as the `head` of a public offer shows.
        E9 = 13 "E9",
    }
}

record! {
    /// Proof that a key broke the rules (P18).
    pub struct Evidence ("P4.8") {
        /// The rule that the accused key broke.
        pub kind: EvidenceKind,
        /// The accused key.
        pub accused: PublicKey,
        /// The envelopes of the 1 to 3 statements that prove the violation.
        pub statements: Vec<Vec<u8>> as List<Bytes<STATEMENT_BYTES_MAX>, 1, 3>,
        /// At most 2 certificates of the accused.
        pub certs: Vec<Vec<u8>> as Certs,
        /// The extensions of the EVIDENCE (P2.11).
        pub ext: Extensions,
    }
}
body!(undated Evidence);

record! {
    /// Credentials that an issuer revokes (P16.1).
    pub struct Revocation ("P4.8", check_revocation) {
        /// The sequence number, which rises with every revocation of an issuer: the newest one counts.
        pub seq: u64,
        /// When the REVOCATION was issued, by its signer's clock.
        pub issued: Timestamp,
        /// When the REVOCATION expires, at most 35 d after `issued`.
        pub until: Timestamp,
        /// The serial numbers of the credentials, at most 256, ascending.
        pub serials: Vec<u64> as List<u64, 0, 256>,
        /// The extensions of the REVOCATION (P2.11).
        pub ext: Extensions,
    }
}
body!(dated Revocation);

fn check_revocation(revocation: &Revocation) -> Result<(), DecodeError> {
    check_window("P4.8", revocation.issued, revocation.until, REVOCATION_MS_MAX)?;
    match revocation.serials.array_windows().find(|[before, after]| before >= after) {
        None => Ok(()),
        Some([before, after]) => {
            Err(DecodeError::new("P4.8", format!("serial {after} after {before}: they must ascend")))
        }
    }
}

/// Checks that a window does not end before it begins nor lasts too long.
fn check_window(
    clause: &'static str,
    from: Timestamp,
    until: Timestamp,
    ms_max: u64,
) -> Result<(), DecodeError> {
    if until < from {
        let (from, until) = (from.as_millis(), until.as_millis());
        return Err(DecodeError::new(clause, format!("until {until} before {from}")));
    }
    match until.millis_since(from) {
        lasts if lasts <= ms_max => Ok(()),
        lasts => Err(DecodeError::new(clause, format!("lasts {lasts} ms: at most {ms_max} are allowed"))),
    }
}

codes! {
    /// How a credential names its subject (P16.1).
    pub enum CredentialMode {
        /// The subject is an identity key: at most 30 d.
        Accountable = 1 "accountable",
        /// The subject is a shift or ride key: at most 48 h.
        Pseudonymous = 2 "pseudonymous",
    }
}

impl CredentialMode {
    /// Longest life of a credential of this mode, milliseconds.
    #[must_use]
    pub const fn life_ms_max(self) -> u64 {
        match self {
            Self::Accountable => 30 * DAY_MS,
            Self::Pseudonymous => 48 * HOUR_MS,
        }
    }
}

/// The roles that a credential is for: one or both.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Roles(u8);

impl Roles {
    /// Only driving.
    pub const DRIVER: Self = Self(1);
    /// Only riding.
    pub const RIDER: Self = Self(2);
    /// Both driving and riding.
    pub const BOTH: Self = Self(3);

    /// Whether the set includes `role`.
    #[must_use]
    pub const fn allows(self, role: Role) -> bool {
        let bit = match role {
            Role::Driver => 1,
            Role::Rider => 2,
        };
        self.0 & bit != 0
    }

    /// The bits on the wire: 0 driver, 1 rider.
    #[must_use]
    pub const fn bits(self) -> u8 {
        self.0
    }
}

impl Codec for Roles {
    type Value = Self;

    fn write(value: &Self, out: &mut Writer) {
        out.uint(u64::from(value.0));
    }

    fn read(input: &mut Reader<'_>) -> Result<Self, DecodeError> {
        U8::<1, 3>::read(input).map(Self)
    }
}

record! {
    /// An issuer vouches for a key (P16.1).
    pub struct Credential ("P4.8", check_credential) {
        /// The number that a REVOCATION names.
        pub serial: u64,
        /// When the CREDENTIAL was issued, by its signer's clock.
        pub issued: Timestamp,
        /// What kind of key the subject is.
        pub mode: CredentialMode,
        /// The key that the issuer vouches for.
        pub subject: PublicKey,
        /// The roles that this CREDENTIAL is valid for.
        pub roles: Roles,
        /// Start of validity.
        pub from: Timestamp,
        /// End of validity: at most 30 d after the start if accountable, 48 h if
        /// pseudonymous.
        pub until: Timestamp,
        /// Classes of vehicle, at most 8; an empty list allows all.
        pub classes: Vec<Class> as Listed<Class, 8>,
        /// Salted commitment to the vehicle.
        pub vehicle_commit: Option<Hash>,
        /// The extensions of the CREDENTIAL (P2.11).
        pub ext: Extensions,
    }
}
body!(dated Credential);

fn check_credential(credential: &Credential) -> Result<(), DecodeError> {
    check_window("P16.1", credential.from, credential.until, credential.mode.life_ms_max())
}

codes! {
    /// What became of the key of a replaced certificate (P16.3).
    pub enum Replacement {
        /// All slots of the replaced key have ended.
        Closed = 1 "closed",
        /// The key is lost, together with its open agreements: this lowers the reputation.
        Lost = 2 "lost",
    }
}

record! {
    /// The certificate that a new one replaces (P16.3).
    pub struct Replaces ("P4.8", check_replaces) {
        /// The replaced certificate; absent for a lost key: all earlier ones.
        pub cert: Option<StatementId>,
        /// What became of the replaced certificate's key.
        pub how: Replacement,
    }
}

fn check_replaces(replaces: &Replaces) -> Result<(), DecodeError> {
    if replaces.how == Replacement::Closed && replaces.cert.is_none() {
        return Err(DecodeError::new("P16.3", "a closed key without the certificate it had"));
    }
    Ok(())
}

record! {
    /// An identity key vouches for a shift or ride key (P16.2).
    pub struct ShiftCert ("P4.8", check_shift_cert) {
        /// A serial number that the identity chooses.
        pub serial: u64,
        /// When the SHIFT_CERT was issued, by its signer's clock.
        pub issued: Timestamp,
        /// The shift or ride key.
        pub subject: PublicKey,
        /// The role that this SHIFT_CERT is valid for.
        pub role: Role,
        /// Start of validity.
        pub from: Timestamp,
        /// End of validity: at most 12 h after the start for drivers, 24 h for riders.
        pub until: Timestamp,
        /// The CREDENTIAL of the identity.
        pub cred_id: Option<StatementId>,
        /// The certificate that this SHIFT_CERT replaces.
        pub replaces: Option<Replaces>,
        /// The extensions of the SHIFT_CERT (P2.11).
        pub ext: Extensions,
    }
}
body!(dated ShiftCert);

fn check_shift_cert(cert: &ShiftCert) -> Result<(), DecodeError> {
    let hours = match cert.role {
        Role::Driver => 12,
        Role::Rider => 24,
    };
    check_window("P4.8", cert.from, cert.until, hours * HOUR_MS)
}
