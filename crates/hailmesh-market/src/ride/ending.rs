//! How bound slots end, on either side (W3, W6, W8), and what cancelling costs (P9.5).

use hailmesh_types::{Amount, Duration, Money, Role, StatementId, Timestamp};
use hailmesh_wire::{
    EndReason, Extensions, Handover, Kind, NoShow, Outcome, Release, RideState, Void, cancel_fee, tariff_of,
};

use super::agreement::{Agreement, Ending, decoded};
use super::boarding::Boarding;
use super::possible::PossibleAction;
use super::{MarketMut, Rides, RidesMut, RidesView};
use crate::codes::{Reason, Refusal};
use crate::context::Context;
use crate::handover::HandedTo;
use crate::journal::{Record, RideId, SlotRef};
use crate::matching::{Spot, desk_pickup_at};
use crate::timers::Timer;
use crate::trust::certificates::Level;

/// How long a rider that has given the secret for a code expects BOARDED, and does not cancel.
const BOARDED_TIMEOUT: Duration = Duration::from_secs(30);
/// How long before the booked time a driver plans to be at the pickup.
const BOOKED_PICKUP_MARGIN: Duration = Duration::from_mins(2);

/// Why a slot ends, as its end statement says it.
#[derive(Debug, Clone, Copy)]
pub(crate) struct EndingTerms {
    pub(crate) reason: EndReason,
    pub(crate) fee: Amount,
    pub(crate) ref_id: Option<StatementId>,
    pub(crate) handover: Option<Handover>,
}

impl Default for EndingTerms {
    fn default() -> Self {
        Self { reason: EndReason::User, fee: Amount::ZERO, ref_id: None, handover: None }
    }
}

impl Agreement {
    /// The car to which the driver's VOID hands this ride (P37.2).
    pub(crate) fn handed_to(&self) -> Option<HandedTo> {
        let void = self.void().filter(|void| void.body().outcome == Outcome::DriverCancelled)?;
        Some(self.handed_by(void.body().ext.handover()?))
    }

    pub(crate) const fn handed_by(&self, handover: Handover) -> HandedTo {
        HandedTo { handover, fare: Money { amount: self.bound.fare, currency: self.bound.currency } }
    }

    /// Whether the slot was closed without an end statement, because its key was lost (P16.3). The ride may have gone on in
    /// a part of the journal that is lost too.
    pub(super) fn is_ending_unknown(&self) -> bool {
        let is_cancelled =
            |ended: Ending| matches!(ended.outcome, Outcome::DriverCancelled | Outcome::RiderCancelled);
        self.ended.is_some_and(is_cancelled) && self.own_end().is_none() && self.void().is_none()
    }

    /// Whether this rider's user has cancelled the ride, and not its node.
    pub(super) fn is_cancelled_by_user(&self) -> bool {
        self.cancellation().filter(|_| self.role() == Role::Rider).is_some_and(|release| {
            release.body().outcome == Outcome::RiderCancelled && release.body().reason == EndReason::User
        })
    }

    /// Whether the driver's VOID leaves a waiting rider behind. After a claim of a no-show that can be true, and that the
    /// user has not disputed, nobody waits.
    pub(crate) fn is_rider_stranded(&self, now: Timestamp) -> bool {
        let is_no_show = self.void().is_some_and(|void| void.body().outcome == Outcome::NoShowClaimed)
            && self.firm_at.is_some_and(|at| at + self.no_show_wait() <= now)
            && !self.has_not_waited(now)
            && !self.has_own_dispute();
        self.boarding() == Boarding::No && !is_no_show
    }

    /// What the driver may claim if the rider does not come, at most the agreed fare (P9.6).
    pub(crate) fn no_show_fee(&self) -> Option<Amount> {
        let fee = Amount::from_minor(tariff_of(self.offer.body())?.no_show_fee.into()).ok()?;
        Some(fee.min(self.accept.body().fare))
    }
}

impl Rides {
    /// Whether the rider has left this driver for a nearer car (P7.24).
    fn has_lost_to_nearer(&self, slot: &SlotRef) -> bool {
        let stored =
            self.agreements.get(slot).and_then(|agreement| agreement.last_statement(Kind::Release, false));
        stored
            .and_then(decoded::<Release>)
            .is_some_and(|release| release.body().reason == EndReason::NearerCar)
    }

    /// Whether this driver has ended a ride because its places contradict the REQUEST (P9.8).
    fn is_ended_as_misstated(&self, slot: &SlotRef) -> bool {
        let stored =
            self.agreements.get(slot).and_then(|agreement| agreement.last_statement(Kind::Void, true));
        stored.and_then(decoded::<Void>).is_some_and(|void| void.body().reason == EndReason::PlaceMismatch)
    }

    /// The outcome of a rider's slot in the driver's VOID.
    pub(crate) fn drivers_end(&self, slot: &SlotRef) -> Option<Outcome> {
        Some(self.agreements.get(slot)?.void()?.body().outcome)
    }

    /// The state that the user sees (P3.6). If the driver ended the ride, its VOID decides.
    pub(crate) fn shown(&self, slot: &SlotRef, outcome: Outcome) -> RideState {
        if let Some(state) = self.agreements.get(slot).and_then(Agreement::state_by_boarding) {
            return state;
        }
        let theirs = (outcome == Outcome::CounterpartyVoid).then(|| self.drivers_end(slot)).flatten();
        theirs.unwrap_or(outcome).shown_as().unwrap_or(RideState::Void)
    }

    /// P6.14, P7.12: the live slot of a ride that can still be cancelled, if it has one.
    pub(crate) fn slot_to_cancel(&self, ride: RideId, context: &Context) -> Result<Option<SlotRef>, Refusal> {
        let allowed = [
            RideState::Requested,
            RideState::Held,
            RideState::Committed,
            RideState::Firm,
            RideState::EnRoute,
            RideState::Arrived,
        ];
        let entry = self.by_id.get(&ride).ok_or(Refusal::UnknownRide { ride })?;
        let agreement =
            entry.slot.and_then(|slot| self.agreements.get(&slot)).filter(|agreement| agreement.is_firm());
        if agreement
            .and_then(|agreement| agreement.right_code)
            .is_some_and(|code| context.now() < code.heard_at + BOARDED_TIMEOUT)
        {
            return Err(Refusal::of_state(ride, RideState::InProgress, allowed.to_vec()));
        }
        // A driver who has begun on its own word may have the wrong passenger. A withdrawn bill does not count (P9.12).
        if !allowed.contains(&entry.state)
            && !agreement.is_some_and(|agreement| {
                (agreement.runs_on_word() || agreement.drives_without_secret())
                    && agreement.complete.is_none()
            })
        {
            return Err(self.wrong_state(ride, &allowed));
        }
        let is_live =
            |slot: &SlotRef| self.agreements.get(slot).is_some_and(|agreement| agreement.ended.is_none());
        Ok(entry.slot.filter(is_live))
    }
}

impl RidesView<'_> {
    /// When the car of a booked ride has to leave for its pickup, until it is there.
    pub(crate) fn departure_at(&self, agreement: &Agreement) -> Option<Timestamp> {
        let pickup_at =
            desk_pickup_at(agreement.request.body()).filter(|_| agreement.arrived_at.is_none())?;
        let car =
            agreement.seen.map_or(Spot::Cell(agreement.offer.body().cell), |seen| Spot::Point(seen.point.0));
        let drive = self.estimator.drive_by(
            agreement.request.body().class,
            car,
            Spot::Point(agreement.pickup()?.point),
            self.context,
        );
        (agreement.role() == Role::Rider).then(|| pickup_at - BOOKED_PICKUP_MARGIN - drive)
    }

    /// P9.5: what it costs this side to cancel now, at most the agreed fare. Nothing if the car is or
    /// will be late or has stalled, while the other side is out of reach, if the car was elsewhere when its driver said
    /// ARRIVED or has left early, if the driver is revoked, or if the user disputes the ride. Nothing, too, before a
    /// booked car has to leave, for an overdue ride whose driver is gone, for one that rests on the driver's word, and
    /// while the car may have another passenger.
    pub(crate) fn fee_to_cancel(&self, now: Timestamp, agreement: &Agreement) -> Amount {
        let Some(tariff) = tariff_of(agreement.offer.body()) else { return Amount::ZERO };
        let since_ack = agreement.firm_at.map_or(Duration::ZERO, |at| Duration::between(at, now));
        let is_gone =
            agreement.overdue_at().is_some_and(|at| now >= at) && !self.peers.is_connected(&agreement.peer());
        if is_gone
            || agreement.is_fee_waived
            || agreement.is_abandoned(now)
            || agreement.runs_on_word()
            || self.rides.is_finishing_another(agreement, self.context)
            || self.departure_at(agreement).is_some_and(|at| now < at)
        {
            return Amount::ZERO;
        }
        let is_silent = self.is_out_of_reach(now, agreement);
        let accept = agreement.accept.body();
        let is_overdue = self.is_car_late(now, agreement);
        let is_disputed = agreement.has_own_dispute();
        let late = is_overdue
            || is_silent
            || agreement.elsewhere_m.is_some()
            || agreement.has_left_early(now)
            || is_disputed
            || self.is_revoked(agreement);
        cancel_fee(tariff, agreement.role(), agreement.phase, since_ack, late)
            .unwrap_or_default()
            .min(accept.fare)
    }

    /// Refuses a cancellation that costs more than its user allows.
    pub(crate) fn check_cancel_fee(&self, ride: RideId, fee_max: Amount) -> Result<(), Refusal> {
        let Some(agreement) =
            self.rides.slot_to_cancel(ride, self.context)?.and_then(|slot| self.rides.agreements.get(&slot))
        else {
            return Ok(());
        };
        let sum = Money {
            amount: self.fee_to_cancel(self.context.now(), agreement),
            currency: agreement.bound.currency,
        };
        if sum.amount > fee_max { Err(Refusal::FeeDue { sum }) } else { Ok(()) }
    }
}

impl MarketMut<'_> {
    /// Marks an agreement as ended, in memory and for the user.
    pub(crate) fn close(&mut self, slot: SlotRef, outcome: Outcome, proof: Option<StatementId>) -> Record {
        let at = self.context.now();
        let shown = self.rides.shown(&slot, outcome);
        for timer in [
            Timer::Hold(slot),
            Timer::Doubt(slot),
            Timer::Status(slot),
            Timer::Cosign(slot),
            Timer::EnRoute(slot),
        ] {
            self.context.clear_timer(timer);
        }
        self.rides.end_sharing(&slot, self.context, self.whereabouts);
        if let Some(agreement) = self.rides.agreements.get_mut(&slot) {
            agreement.ended = Some(Ending { outcome, shown, proof, at });
            let (key, ride, role) = (agreement.counterparty(), agreement.bound.ride, agreement.role());
            self.offers.unpin(&key);
            // P16.4: this node itself holds a co-signed receipt with the identity.
            if outcome == Outcome::Completed {
                let booked = self.offers.book().driver(&key);
                let identity = booked.and_then(|booked| booked.identity().copied()).unwrap_or(key);
                self.offers.admission_mut().remember(&identity, Level::L1);
            }
            if role == Role::Driver {
                let why = self.rides.has_lost_to_nearer(&slot).then_some(Reason::LostToNearerCar);
                let why = why.or(self.rides.is_ended_as_misstated(&slot).then_some(Reason::Misstated));
                self.rides.set_ride(ride, shown, why, self.context);
            }
        }
        self.rides.learn_from(slot, self.estimator);
        Record::Ended { slot, outcome, shown, proof, at }
    }

    /// Ends the live slots of keys that must sign nothing any more (P16.3). No statement says so,
    /// because the key may have signed another one elsewhere.
    pub(crate) fn give_up_live(&mut self) -> Vec<Record> {
        let live = self.rides.agreements.values().filter(|agreement| agreement.ended.is_none());
        let live: Vec<(SlotRef, Role)> = live.map(|agreement| (agreement.slot(), agreement.role())).collect();
        let mut records = Vec::new();
        for (slot, role) in live {
            let outcome = match role {
                Role::Driver => Outcome::DriverCancelled,
                Role::Rider => Outcome::RiderCancelled,
            };
            self.rides.drop_rows(&slot, |_| true, self.context);
            records.push(self.close(slot, outcome, None));
        }
        records
    }
}

impl RidesMut<'_> {
    /// P6.15, P7.18: claims that the other side did not come. Returns the terms on which the slot
    /// ends now.
    pub(crate) fn claim_no_show(&mut self, ride: RideId) -> Result<(SlotRef, EndingTerms), Refusal> {
        let slot = self.view().permit(ride, PossibleAction::NoShow)?;
        let agreement = self.rides.agreements.get(&slot).ok_or(Refusal::UnknownRide { ride })?;
        let now = self.context.now();
        let (waited, fee) = match agreement.role() {
            Role::Driver => (agreement.waited_until(now), agreement.no_show_fee().unwrap_or_default()),
            Role::Rider => (Duration::between(agreement.accept.body().pickup_by, now), Amount::ZERO),
        };
        // P9.7: a STATUS of the other side that names ARRIVED raises the grade.
        let heard = agreement.last_statement(Kind::Status, false).map(|stored| stored.bytes.to_vec());
        let body = NoShow {
            to: agreement.counterparty(),
            issued: now,
            agreement_id: agreement.bound.agreement,
            arrived_id: agreement.last_statement(Kind::Arrived, true).map(|stored| stored.id),
            waited,
            fee,
            heard: heard.filter(|bytes| bytes.len() <= 400),
            ext: Extensions::NONE,
        };
        let signer = self.signing.signer(&slot.key).ok_or(Refusal::UnknownRide { ride })?;
        let no_show = self.signing.sign(&signer, body);
        let id = no_show.id();
        let mut records: Vec<Record> = Vec::new();
        records.extend(
            self.rides.agreements.get_mut(&slot).and_then(|agreement| agreement.note(&no_show, true)),
        );
        records.extend(self.queue(slot, Kind::NoShow, id, no_show.bytes(), now));
        self.context.persist(records);
        Ok((slot, EndingTerms { reason: EndReason::Late, fee, ref_id: Some(id), ..EndingTerms::default() }))
    }
}
