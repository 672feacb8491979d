//! The tariff that a driver asks at a time (P9.14), also of a desk whose pickup lies in another period (P31.8).

use hailmesh_types::{Duration, Tariff, Timestamp};
use hailmesh_wire::{DriverOffer, Extensions, Fault, Reject, RejectReason, Request, Verified, tariff_of};

use super::Driver;
use super::terms::Unmet;
use crate::context::Context;
use crate::coop::Coop;
use crate::matching::desk_priced_at;
use crate::peers::Responder;
use crate::ride::OffersMut;
use crate::signing::Signing;

impl Driver {
    /// The driver's tariff for a time, before its rule's surge.
    pub(super) fn tariff_at(&self, coop: &Coop, at: Timestamp) -> Option<Tariff> {
        let profile = self.profile.as_ref()?;
        Some(coop.periods_of(profile.class, &profile.tariff).tariff_at(&profile.tariff, at))
    }

    /// The first time up to `until` at which a period begins or ends.
    pub(super) fn next_period_change(
        &self,
        context: &Context,
        coop: &Coop,
        until: Timestamp,
    ) -> Option<Timestamp> {
        let profile = self.profile.as_ref()?;
        coop.periods_of(profile.class, &profile.tariff).changes(context.now(), until).next()
    }

    /// Whether the driver has periods, and an offer lacks the prices of a time.
    pub(super) fn is_mispriced(&self, coop: &Coop, offer: &DriverOffer, at: Timestamp) -> bool {
        let has_periods =
            self.profile.as_ref().is_some_and(|own| !coop.periods_of(own.class, &own.tariff).list.is_empty());
        let [offered, due] =
            [tariff_of(offer).copied(), self.tariff_at(coop, at)].map(|it| Some(it?.period_prices()));
        has_periods && offered != due
    }

    /// The name of the period whose prices an own offer has, for a ride that is priced at a time.
    pub(crate) fn period_name(&self, coop: &Coop, tariff: &Tariff, at: Timestamp) -> Option<String> {
        let profile = self.profile.as_ref()?;
        Some(
            coop.periods_of(profile.class, &profile.tariff)
                .period_of(tariff, &profile.tariff, at)?
                .name()
                .to_owned(),
        )
    }

    /// The name of the period by whose prices a waiting REQUEST is asked.
    pub(crate) fn period_name_of(
        &self,
        context: &Context,
        signing: &Signing,
        coop: &Coop,
        request: &Request,
    ) -> Option<String> {
        let offer =
            self.offer.history.honoured(&request.offer_id, context.now(), signing.signatures()).ok()?;
        self.period_name(
            coop,
            tariff_of(offer.body())?,
            desk_priced_at(request).unwrap_or(offer.body().issued),
        )
    }

    /// Answers a desk that names an offer with other prices than those of its pickup time. Returns whether it has.
    pub(super) fn reprice(
        &mut self,
        shared: &mut OffersMut<'_>,
        to: &mut Responder,
        request: &Verified<Request>,
    ) -> Result<bool, Unmet> {
        let body = request.body();
        let priced_at =
            desk_priced_at(body).filter(|_| self.online && shared.coop.prices(body.class).is_some());
        let Some((priced_at, cell)) = priced_at.zip(self.cell()) else { return Ok(false) };
        let named =
            self.offer.history.honoured(&body.offer_id, shared.context.now(), shared.signing.signatures());
        if !named.is_ok_and(|offer| self.is_mispriced(shared.coop, offer.body(), priced_at)) {
            return Ok(false);
        }
        self.check_rider(shared.context, shared.signing, shared.offers, request)?;
        let offer = self
            .new_offer(&mut shared.rides_mut(), cell, priced_at)
            .ok_or(Unmet::Refused(RejectReason::Busy, Fault::new("P31.8", "no offer for that time")))?;
        let reject = Reject {
            to: *request.signer(),
            issued: shared.context.now(),
            about: request.id(),
            reason: RejectReason::Expired,
            slot: Some(self.chain.lane.slot),
            retry: Duration::ZERO,
            ext: Extensions::NONE,
        };
        shared.peers.reject_with_offer(
            to,
            &self.shift.signer,
            reject,
            offer.bytes(),
            shared.context,
            shared.signing,
        );
        Ok(true)
    }
}
