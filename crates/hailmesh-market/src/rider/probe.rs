//! Which cars a rider asks how far they are, for a search or a quote (P5.20).
//!
//! A cell hides minutes of driving where a shift begins, on a hillside and among one-way streets. So before a phone
//! rings, the rider sends a *probe* to each car that may be the best: a REQUEST with a pickup limit of zero. The
//! driver's node refuses it, and names its drive.

use hailmesh_types::{Duration, PublicKey, Resolution, StatementId, Timestamp};
use hailmesh_wire::{Accept, Reject, RejectReason, Verified};

use super::choice::{Ranked, Survey, rank};
use super::drives::{Drives, OPEN_PROBES_MAX, ToldDrive};
use super::request::{draft_request, send_request};
use super::search::Search;
use super::searching::CLOSE_DRIVE_MAX;
use super::{Asked, Rider};
use crate::book::BookedDriver;
use crate::command::RideRequest;
use crate::journal::RideId;
use crate::matching::{ETA_STEP, TOLD_DRIVE_STEP, TimeExtension, answers_probes, tells_drive};
use crate::order::RideOrder;
use crate::shared::Shared;
use crate::timers::Timer;

/// Answers that come within this time share one look at the book.
const ANSWER_BATCH_TIME: Duration = Duration::from_millis(50);
/// How much farther than the next best a car may be for its phone to ring, when it is asked without a probe.
const RIVAL_MARGIN: Duration = Duration::from_secs(45);

/// Whether a car's cell hides minutes of driving, which a probe can find out.
fn is_coarse(car: &BookedDriver) -> bool {
    car.is_free() && car.cell().resolution() < Resolution::DRIVER
}

impl Ranked {
    /// Whether the car may be nearer than it seems. On a slow link, only a ringing phone is worth the round trip (P12.2).
    fn is_worth_probing(&self, shared: &Shared) -> bool {
        self.least_drive < self.drive && (self.is_human() || !shared.link_snapshot().has_long_round_trip())
    }
}

impl Survey {
    /// The pickup limit for a car that has named no drive yet, so that its phone rings only if it is a good choice.
    pub(super) fn limit_for(&self, shared: &Shared, chosen: &Ranked) -> Option<Duration> {
        let rival = self.ranked.iter().find(|one| one.booked.key() != chosen.booked.key())?;
        // On a congested link, a refusal would cost the rider its turn (P12.4).
        let is_uncertain =
            !chosen.is_first && chosen.is_worth_probing(shared) && !shared.link.is_congested(shared.now);
        is_uncertain.then(|| rival.drive.max(chosen.drive).saturating_add(RIVAL_MARGIN))
    }
}

impl Search {
    /// The open REQUEST to a driver that has to refuse it with this drive.
    fn request_limited_below(&self, driver: &PublicKey, drive: Duration) -> Option<StatementId> {
        let asked = self.asks.values().find(|asked| asked.offer.key() == driver && !asked.waits)?;
        let limit = TimeExtension::PickupLimit.read(&asked.request.body().ext)?;
        (limit.saturating_add(TOLD_DRIVE_STEP) <= drive).then(|| asked.request.id())
    }

    /// The cars whose answers may change which one is the best, the likeliest first. None if the user has chosen a car.
    fn contenders<'s>(&self, shared: &Shared, survey: &'s Survey) -> Vec<&'s Ranked> {
        let Some(best) = survey.ranked.first().filter(|best| !best.is_first) else { return Vec::new() };
        let to_beat =
            self.deciding(shared.now).map(|asked| asked.preference).fold(best.preference(), u64::min);
        let may_win = |one: &&Ranked| {
            let least = one.least_drive.saturating_add(TOLD_DRIVE_STEP);
            one.is_worth_probing(shared) && one.fare_ms.saturating_add(least.as_millis().into()) < to_beat
        };
        let mut contenders: Vec<_> = survey.ranked.iter().filter(may_win).collect();
        if contenders.iter().all(|one| one.booked.key() == best.booked.key()) {
            contenders.clear();
        }
        contenders.sort_by_key(|one| one.preference().saturating_add(one.least_drive.as_millis().into()));
        contenders
    }

    /// Corrects a car's drive by its ACCEPT, which counts from the exact position (P14.6). Otherwise a car that only
    /// seems near would be preferred, and rung again.
    pub(super) fn note_accepted_drive(&mut self, shared: &Shared, asked: &mut Asked, accept: &Accept) {
        let offer = asked.offer.offer.body();
        // The ACCEPT for a desk names no time before that of the booking.
        if !tells_drive(offer) || self.order.desk.is_some() {
            return;
        }
        let [_, expected] = self.drives.of(shared, &asked.offer);
        let drive = expected.clamp(accept.eta.saturating_sub(ETA_STEP), accept.eta);
        self.drives.note_told(*asked.offer.key(), offer, ToldDrive::new(drive, &accept.ext), shared.now);
        // A preference of zero marks the user's own choice.
        if asked.preference > 0 {
            let [_, believed] = self.drives.of(shared, &asked.offer);
            let longer_ms = i64::from(believed.as_millis()) - i64::from(expected.as_millis());
            asked.preference = asked.preference.saturating_add_signed(longer_ms);
        }
    }
}

impl Rider {
    /// Probes the cars that may be the best. Returns until when the search waits for routes or answers, if it does.
    pub(super) fn probe(
        &mut self,
        shared: &mut Shared,
        ride: RideId,
        survey: &Survey,
        may_ask: bool,
    ) -> Option<Timestamp> {
        let (now, search) = (shared.now, self.searches.get(&ride)?);
        let contenders = search.contenders(shared, survey);
        let cars = contenders.iter().map(|one| &one.booked);
        // Other riders ask a car that has just become free, so there is no time for a probe.
        let new =
            search.drives.to_probe(cars.clone().filter(|car| is_coarse(car) || search.was_standing(car)));
        let best = survey.ranked.first().map(|one| &one.booked).filter(|car| tells_drive(car.offer.body()));
        if search.drives.awaits_routes(shared, new.iter().copied().chain(best)) {
            return Some(now + ANSWER_BATCH_TIME);
        }
        // An automatic car that may stand beside the rider can say yes in the round trip of the probes.
        let is_first_question = search.first_request.is_none();
        let beside = survey.ranked.first().filter(|best| {
            is_first_question
                && !best.is_human()
                && best.due <= now
                && best.least_drive <= CLOSE_DRIVE_MAX
                && may_ask
        });
        for car in new.into_iter().take(shared.link_snapshot().spare_room) {
            if let Some(best) = beside.filter(|best| best.booked.key() == car.key()) {
                self.searches.get(&ride)?.note_choice(shared, best, survey);
                self.ask(shared, ride, (car.clone(), best.preference()), Some(CLOSE_DRIVE_MAX), None);
                continue;
            }
            let Some(request) = self.sign_request(shared, ride, car, Some(Duration::ZERO), None) else {
                break;
            };
            self.searches.get_mut(&ride)?.drives.note_probe(car, request.id(), shared);
            send_request(shared, car, &request);
        }
        self.searches.get(&ride)?.drives.awaits_answers(cars, now)
    }

    /// Probes the hidden cars among the first of a quote, under the key of the next ride. Returns whether routes or
    /// answers are still worth waiting for.
    pub(crate) fn probe_for_quote(&mut self, shared: &mut Shared, order: &RideOrder) -> bool {
        let now = shared.now;
        let survey = rank(shared, &self.experience, now, order, None);
        self.connect_to_best(shared, order, &survey);
        let first = survey.ranked.iter().take(OPEN_PROBES_MAX).map(|one| &one.booked);
        let cars = first.filter(|car| is_coarse(car) && answers_probes(car.offer.body()));
        let Some((signer, _)) = self.spare.as_ref().filter(|_| cars.clone().next().is_some()) else {
            return false;
        };
        self.experience.quoted.take_if(|drives| !drives.is_current(&order.request, now));
        let drives = self.experience.quoted.get_or_insert_with(|| Drives::new(&order.request, now));
        let new = drives.to_probe(cars.clone());
        if drives.awaits_routes(shared, new.iter().copied()) {
            return true;
        }
        let key = signer.verifying_key().into();
        shared.keys.add(key, signer);
        // The user has asked for no ride yet, so drivers learn nothing of its destination.
        let pickup_only = RideRequest { to: None, max_fare: None, ..order.request.clone() }.into();
        let room = shared.link.quote_room(shared.now);
        let awaits_room = room < new.len()
            && shared.link.slow_start_window(now).is_some()
            && !shared.link.is_congested(shared.now);
        for car in new.into_iter().take(room) {
            let Some(body) = draft_request(shared, &key, &pickup_only, car, Some(Duration::ZERO)) else {
                break;
            };
            let request = shared.sign(signer, body);
            drives.note_probe(car, request.id(), shared);
            send_request(shared, car, &request);
        }
        if awaits_room {
            shared.send_link_checks();
        }
        awaits_room || drives.awaits_answers(cars, now).is_some()
    }

    /// Notes the drive that a REJECT names. Returns true if the REJECT is no refusal: it answers a probe, or is the
    /// first to name its car's drive.
    pub(super) fn note_drive(&mut self, shared: &mut Shared, reject: &Verified<Reject>) -> bool {
        let (body, driver) = (reject.body(), *reject.signer());
        let time = TimeExtension::Drive.read(&body.ext).filter(|_| body.reason == RejectReason::TooFar);
        let drive = time.map(|time| ToldDrive::new(time, &body.ext));
        if self
            .experience
            .quoted
            .as_mut()
            .is_some_and(|drives| drives.note_answer(&driver, body.about, drive))
        {
            return true;
        }
        let Some(search) = self.searches.values_mut().find(|search| search.key == body.to) else {
            return false;
        };
        let asked = search.asks.get(&body.about).filter(|asked| *asked.offer.key() == driver);
        let is_taken = match asked.zip(drive) {
            Some((asked, drive)) => {
                search.drives.note_told(driver, asked.offer.offer.body(), drive, shared.now)
            }
            None => search.drives.note_answer(&driver, body.about, drive),
        };
        if is_taken {
            // A probe's answer also answers a REQUEST with a lower limit, whose refusal would bring a backoff.
            let outdated = time.and_then(|time| search.request_limited_below(&driver, time));
            for request in outdated.into_iter().chain([body.about]) {
                search.take_ask(shared, &body.to, &request, &driver);
            }
            shared.timers.set_by(Timer::Decide.of(search.ride), shared.now + ANSWER_BATCH_TIME);
        }
        is_taken
    }
}
