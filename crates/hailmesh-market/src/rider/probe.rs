//! What cars tell of their drives (P5.20).
//!
//! A *probe* is a REQUEST with a pickup limit of zero. The driver's node refuses it, and names its drive.

use hailmesh_types::{Duration, PublicKey, StatementId};
use hailmesh_wire::{Accept, Reject, RejectReason, Verified};

use super::drives::ANSWER_BATCH_TIME;
use super::search::Search;
use super::{Asked, Rider};
use crate::context::Context;
use crate::matching::{ETA_STEP, TOLD_DRIVE_STEP, TimeExtension, ToldDrive, tells_drive};
use crate::ride::RidesView;

impl Search {
    /// The open REQUEST to a driver that has to refuse it with this drive.
    fn request_limited_below(&self, driver: &PublicKey, drive: Duration) -> Option<StatementId> {
        let asked = self.asks.values().find(|asked| asked.offer.key() == driver && !asked.waits)?;
        let limit = TimeExtension::PickupLimit.read(&asked.request.body().ext)?;
        (limit.saturating_add(TOLD_DRIVE_STEP) <= drive).then(|| asked.request.id())
    }

    /// Corrects a car's drive by its ACCEPT, which counts from the exact position (P14.6). Otherwise a car that only
    /// seems near would be preferred, and rung again.
    pub(super) fn note_accepted_drive(&mut self, shared: RidesView<'_>, asked: &mut Asked, accept: &Accept) {
        let offer = asked.offer.offer.body();
        // The ACCEPT for a desk names no time before that of the booking.
        if !tells_drive(offer) || self.order.desk.is_some() {
            return;
        }
        let [_, expected] = self.drives.of(shared, &asked.offer);
        let compared = self.drives.comparison(shared)(&asked.offer, expected);
        let drive = expected.clamp(accept.eta.saturating_sub(ETA_STEP), accept.eta);
        self.drives.note_told(
            *asked.offer.key(),
            offer,
            ToldDrive::new(drive, &accept.ext),
            shared.context.now(),
        );
        // A preference of zero marks the user's own choice.
        if asked.preference > 0 {
            let [_, believed] = self.drives.of(shared, &asked.offer);
            let longer_ms = i64::from(believed.as_millis()) - i64::from(compared.as_millis());
            asked.preference = asked.preference.saturating_add_signed(longer_ms);
        }
    }
}

impl Rider {
    /// Notes the drive that a REJECT names. Returns true if the REJECT is no refusal: it answers a probe, or the
    /// drive is news.
    pub(super) fn note_drive(&mut self, context: &mut Context, reject: &Verified<Reject>) -> bool {
        let (body, driver) = (reject.body(), *reject.signer());
        let time = TimeExtension::Drive.read(&body.ext).filter(|_| body.reason == RejectReason::TooFar);
        let drive = time.map(|time| ToldDrive::new(time, &body.ext));
        let Some(search) = self.searches.values_mut().find(|search| search.key == body.to) else {
            return false;
        };
        let asked = search.asks.get(&body.about).filter(|asked| *asked.offer.key() == driver);
        let is_taken = match asked.zip(drive) {
            Some((asked, drive)) => {
                search.drives.note_told(driver, asked.offer.offer.body(), drive, context.now())
            }
            None => search.drives.note_answer(&driver, body.about, drive),
        };
        if is_taken {
            // A probe's answer also answers a REQUEST with a lower limit, whose refusal would bring a backoff.
            let outdated = time.and_then(|time| search.request_limited_below(&driver, time));
            for request in outdated.into_iter().chain([body.about]) {
                search.take_ask(context, &body.to, &request, &driver);
            }
            context.wake_search(search.ride, context.now() + ANSWER_BATCH_TIME);
        }
        is_taken
    }
}
