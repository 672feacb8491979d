//! A rider whose ride a fleet hands to another car (P37). For a short time it asks only that car, at the old fare.

use hailmesh_types::{AgreementId, PublicKey, Timestamp};
use hailmesh_wire::{Handover, HandoverCause};

use super::Rider;
use super::search::Search;
use crate::handover::{HANDOVER_TIME, HandedTo};
use crate::shared::Shared;

impl Search {
    /// The one car that the search asks now.
    pub(super) fn handed_to(&self, now: Timestamp) -> Option<&HandedTo> {
        self.order
            .handed_to
            .as_deref()
            .filter(|it| now < self.handed_until && self.order.allows(&it.handover.car))
    }

    pub(super) fn follow_handover(&mut self, handed: HandedTo, now: Timestamp) {
        (self.order.handed_to, self.handed_until) = (Some(Box::new(handed)), now + HANDOVER_TIME);
    }

    /// Whether the search may take this driver now.
    pub(super) fn may_take(&self, driver: &PublicKey, now: Timestamp) -> bool {
        self.order.allows(driver) && self.handed_to(now).is_none_or(|it| it.handover.car == *driver)
    }
}

impl Rider {
    /// The agreed driver has named a nearer car. A rider that has chosen its driver, or forbids changes, keeps its car.
    pub(crate) fn on_nearer_car_named(
        &mut self,
        shared: &mut Shared,
        agreement: &AgreementId,
        handover: Handover,
        issued: Timestamp,
    ) -> Option<()> {
        let now = shared.context.now();
        let slot = shared.rides.slot_by_agreement(agreement)?;
        let agreement = shared.rides.agreement(&slot).filter(|agreement| agreement.is_firm())?;
        let search = self.searches.get_mut(&agreement.bound.ride).filter(|search| search.order.change_car)?;
        (handover.cause == HandoverCause::Nearer && now < issued + HANDOVER_TIME).then_some(())?;
        search.follow_handover(agreement.handed_by(handover), now);
        self.replace_if_failing(shared, slot);
        Some(())
    }
}
