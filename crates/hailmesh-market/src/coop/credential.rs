//! The credential in a driver's offer.

use hailmesh_wire::{AnyStatement, Credential, DriverOffer, Signed};

/// The credential that an offer carries. Admission has checked it.
pub(crate) fn credential_of(offer: &Signed<DriverOffer>) -> Option<&Signed<Credential>> {
    (0..offer.body().certs.len()).find_map(|index| match offer.certificate(index)? {
        Ok(AnyStatement::Credential(credential)) => Some(credential),
        _ => None,
    })
}
