//! The cars that have lately withdrawn their offers. A relay tells of them, since a phone that was without a
//! connection for a moment would go on showing them (P15.4).

use std::collections::VecDeque;
use std::sync::Arc;

use hailmesh_types::{GeoPoint, Timestamp};
use hailmesh_wire::{DriverOffer, Signed};

/// Withdrawals that a relay keeps, the latest.
const KEPT_MAX: usize = 256;
/// Withdrawals in one answer, the nearest.
const PER_ANSWER_MAX: usize = 8;

/// The last withdrawal of each driver that has not offered again, the oldest first, with the centre of its cell.
#[derive(Default)]
pub(crate) struct Withdrawals(VecDeque<(Signed<DriverOffer>, GeoPoint)>);

impl Withdrawals {
    /// Admission has accepted this offer or withdrawal.
    pub(crate) fn note(&mut self, offer: &Signed<DriverOffer>) {
        self.0.retain(|(kept, _)| kept.signer() != offer.signer());
        if offer.body().live.is_none() {
            if self.0.len() == KEPT_MAX {
                self.0.pop_front();
            }
            self.0.push_back((offer.clone(), offer.body().cell.centre()));
        }
    }

    /// The nearest to a place whose offers may still be in a book.
    pub(super) fn near(&self, place: GeoPoint, now: Timestamp) -> impl Iterator<Item = &Arc<[u8]>> {
        let recent = self.0.iter().rev().filter(|(offer, _)| now < offer.body().issued + offer.body().ttl);
        let apart = recent.map(|(offer, centre)| (centre.distance_m(place), offer));
        let mut near: Vec<_> = apart.collect();
        near.sort_by(|(a, _), (b, _)| a.total_cmp(b));
        near.into_iter().take(PER_ANSWER_MAX).map(|(_, offer)| offer.bytes())
    }
}
