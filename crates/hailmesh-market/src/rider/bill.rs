//! The bill: the driver's final fare, and how the rider's node checks it (P7.15, P7.16, P9.4).
//!
//! A node auto-accepts only what it can vouch for: the agreed fare, the waiting that it has
//! counted itself, and a total within its user's limit. In all other cases it asks the user and
//! says what is odd.

use hailmesh_types::{Amount, Duration, Money, StatementId, Text, Timestamp};
use hailmesh_wire::{
    Complete, Dispute, FareKind, Fault, Figures, ItemCode, Kind, RejectReason, Signed, Verified,
    check_complete, final_fare, tariff_of,
};

use super::Rider;
use super::ride::{check_code, rider_slot};
use crate::action::Response;
use crate::codes::{Objection, Refusal};
use crate::handshake::RiderEvent;
use crate::input::Origin;
use crate::journal::{RideId, SlotRef};
use crate::peers::Responder;
use crate::ride::agreement::decoded;
use crate::ride::boarding::Boarding;
use crate::ride::ending::EndingTerms;
use crate::ride::possible::PossibleAction;
use crate::ride::{Agreement, RidesMut};
use crate::shared::Shared;
use crate::update::Update;

/// Greatest difference between two nodes that count the same wait, since each starts when it hears
/// of it.
const WAIT_TOLERANCE: Duration = Duration::from_secs(5);
/// Divides a ride's estimate to find an early end: at night a ride takes under half of it, but hardly a third.
const EARLY_END_DIVISOR: u32 = 3;
/// How much before its time a ride may end without a question: the rider got out early, or the estimate was
/// too long.
const EARLY_END_TOLERANCE: Duration = Duration::from_mins(1);
/// The tolerance for an early end between two nodes on one machine, where a developer tries out short rides.
const LOOPBACK_EARLY_END_TOLERANCE: Duration = Duration::from_mins(7);

impl Agreement {
    /// The gravest reason why the bill needs the user's consent, if any.
    pub(crate) fn objection(&self, from: Option<Origin>) -> Option<Objection> {
        self.objections(from).first().copied()
    }

    /// The objection to a bill that not even the user can sign (P9.4).
    pub(crate) fn fatal_objection(&self) -> Option<Objection> {
        self.objection(None)
            .filter(|objection| matches!(objection, Objection::Sum | Objection::NotArrived { .. }))
    }

    /// Each reason why the driver's bill needs the user's consent, the gravest first. None without a bill. `from`
    /// is where the driver's connection comes from.
    pub(crate) fn objections(&self, from: Option<Origin>) -> Vec<Objection> {
        let (Some(bill), Some(tariff)) = (&self.complete, tariff_of(self.offer.body())) else {
            return Vec::new();
        };
        let (bill, request, accept) = (bill.body(), self.request.body(), self.accept.body());
        let currency = tariff.currency;
        let money = |amount| Money { amount, currency };
        let agreed = match check_complete(tariff, request, accept, self.counter.is_some(), bill) {
            Err(_) => return vec![Objection::Sum],
            Ok(_) if self.change_id().is_some() => self.is_billed_as_changed(bill),
            Ok(agreed) => agreed,
        };
        let waiting = bill.items.iter().find(|item| item.code == ItemCode::Waiting);
        let waiting = waiting.map_or(Amount::ZERO, |item| item.amount);
        let has_not_arrived = waiting > Amount::ZERO && self.arrived_at.is_none();
        // A discount needs no question.
        let extra = bill.items.iter().find(|item| item.code == ItemCode::Extra);
        let extra = extra.map_or(Amount::ZERO, |item| item.amount);
        let taximeter_sum = self.taximeter_sum();
        let fare = taximeter_sum.unwrap_or_else(|| self.fare());
        let more = if agreed { Amount::ZERO } else { extra.max(bill.total.saturating_sub(fare)) };
        let counted = self.waited();
        let fair = tariff.fare(0, Duration::ZERO, counted.saturating_add(WAIT_TOLERANCE));
        let is_overcharged = !has_not_arrived && fair.is_ok_and(|fair| waiting > fair.waiting);
        let elsewhere_m = self.elsewhere_m.filter(|_| waiting > Amount::ZERO);
        // A driver that repeats its bill until enough time has passed would be paid for a ride that
        // the user has left.
        let declined = self.declined().filter_map(|id| self.bills().find(|earlier| earlier.id() == id));
        let fits = |earlier: &Signed<Complete>| {
            check_complete(tariff, request, accept, self.counter.is_some(), earlier.body()).is_ok()
        };
        let least = declined.filter(fits).map(|earlier| earlier.body().total).min();
        let is_disputed = self.declined().any(|id| self.bills().all(|earlier| earlier.id() != id));
        // Extras have an objection of their own.
        let max_fare = match taximeter_sum {
            Some(_) => self.taximeter_limit().unwrap_or(Amount::MAX),
            None => self.terms().0.max_fare,
        };
        let is_above_limit = bill.total.saturating_sub(more) > max_fare;
        let on_board = self.on_board_until(bill.issued);
        let metered =
            Objection::Metered { dist_m: bill.dist, billed_ms: bill.ride_time, on_board_ms: on_board };
        let objections = [
            has_not_arrived.then(|| Objection::NotArrived { sum: money(waiting) }),
            (self.boarding() != Boarding::Proven).then_some(Objection::NotBoarded),
            taximeter_sum.and_then(|sum| self.objection_to_taximeter(sum)),
            (more > Amount::ZERO).then(|| Objection::Amended { sum: money(more) }),
            is_overcharged.then(|| match self.unwitnessed_arrival() {
                Some(_) => Objection::WaitingUnwitnessed { charged_ms: bill.wait, counted_ms: counted },
                None => Objection::Waiting { charged_ms: bill.wait, counted_ms: counted },
            }),
            elsewhere_m.map(|away_m| Objection::Elsewhere { charged: money(waiting), away_m }),
            self.ended_early(bill.issued, from),
            least.filter(|least| bill.total >= *least).map(|least| Objection::Declined { sum: money(least) }),
            is_disputed.then_some(Objection::Disputed),
            is_above_limit.then(|| Objection::AboveLimit { sum: money(max_fare) }),
            (accept.fare_kind == FareKind::Metered).then_some(metered),
        ];
        objections.into_iter().flatten().collect()
    }

    /// Whether a bill is what P9.3 gives for the change in force (P30.8).
    fn is_billed_as_changed(&self, bill: &Complete) -> bool {
        let (request, accept) = &self.terms();
        let figures = Figures { dist: bill.dist, ride_time: bill.ride_time, wait: bill.wait };
        let fare = |tariff| final_fare(tariff, request, accept, false, figures, Amount::ZERO).ok();
        tariff_of(self.offer.body()).and_then(fare).is_some_and(|fare| fare.items == bill.items)
    }

    /// The objection to a fixed fare for a ride that its driver has ended at this time, long before it should.
    pub(crate) fn ended_early(&self, at: Timestamp, from: Option<Origin>) -> Option<Objection> {
        let (on_board, planned) = (self.on_board_until(at), self.ride_time());
        let early =
            if from == Some(Origin::Loopback) { LOOPBACK_EARLY_END_TOLERANCE } else { EARLY_END_TOLERANCE };
        // A rider who confirms the boarding after the end says nothing of its time.
        let is_timed = self.boarded_at.is_some() || self.riders_word.is_none();
        let is_early = is_timed && self.is_early(on_board) && on_board.saturating_add(early) < planned;
        (is_early && self.boarding() == Boarding::Proven && self.accept.body().fare_kind == FareKind::Fixed)
            .then(|| match self.unwitnessed_boarding() {
                Some(_) => Objection::RideUnwitnessed { planned_ms: planned, on_board_ms: on_board },
                None => Objection::Early { planned_ms: planned, on_board_ms: on_board },
            })
    }

    /// The time on board until `issued`. A driver can date a statement ahead, so it counts no later than it was heard.
    fn on_board_until(&self, issued: Timestamp) -> Duration {
        self.boarded_at.map_or(Duration::ZERO, |at| Duration::between(at, issued.min(self.heard)))
    }

    /// Whether the time on board is far below the time that both sides expected.
    pub(super) fn is_early(&self, on_board: Duration) -> bool {
        on_board.saturating_mul(EARLY_END_DIVISOR) < self.ride_time()
    }

    /// The bills that the driver has sent.
    fn bills(&self) -> impl Iterator<Item = Signed<Complete>> {
        self.statements.iter().filter(|stored| stored.kind == Kind::Complete).filter_map(decoded)
    }

    /// What the user has disputed.
    fn declined(&self) -> impl Iterator<Item = StatementId> {
        self.disputes(true).map(|dispute| dispute.body().about)
    }
}

impl Rider {
    pub(crate) fn on_complete(
        &mut self,
        shared: &mut Shared,
        to: &mut Responder,
        complete: &Verified<Complete>,
    ) {
        let body = complete.body();
        let Some(slot) = rider_slot(&shared.rides, to, &body.agreement_id, complete.signer()) else { return };
        let most = usize::from(shared.context.config().limits.complete);
        let Some(agreement) = shared.rides.agreement(&slot) else { return };
        let (accept, driver) = (agreement.bound.accept, *complete.signer());
        let is_of_confirm = agreement.confirm.as_ref().is_some_and(|confirm| confirm.id() == body.confirm_id);
        if agreement.ended.is_some() {
            // P8.22: the first bill after a cancellation says what the driver's end will claim.
            let is_kept = is_of_confirm && agreement.awaits_void_until().is_some() && !agreement.was_billed();
            let kept = shared.rides.agreement_mut(&slot).filter(|_| is_kept);
            kept.into_iter().for_each(|agreement| agreement.complete = Some(complete.clone()));
            let record = is_kept.then(|| shared.rides.note_theirs(slot, complete, &shared.context)).flatten();
            let event = RiderEvent::Complete { accept, driver, agreed: false };
            return self.apply(shared, to, slot, event, record, EndingTerms::default());
        }
        if agreement.firm_at.is_none() {
            return to.refuse(RejectReason::Busy, Fault::new("P8.5", "the ride is not firm"));
        }
        let is_overtaken = agreement.complete.as_ref().is_some_and(|later| later.body().issued > body.issued);
        if is_overtaken || agreement.notebook().is_withdrawn(&complete.id()) {
            return to.nothing();
        }
        let known = agreement.knows(&complete.id());
        if !known && agreement.count_heard(Kind::Complete) >= most {
            return to.refuse(RejectReason::Rate, Fault::new("P20", "number for this agreement"));
        }
        if !is_of_confirm {
            return to.refuse(RejectReason::Bad, Fault::new("P7.15", "confirm_id"));
        }
        let shows = body.board_secret.is_some() && body.board_secret == agreement.boarding_secret();
        let code = body.ext.typed_code().filter(|_| !known && !agreement.is_in_progress());
        if shows
            || code.is_some_and(|code| {
                check_code(&mut shared.context, &mut shared.rides, slot, code, complete.id()).is_ok()
            })
        {
            self.enter_car(shared, &mut Responder::none(), slot, None);
        }
        let from = shared.peers.origin(to.peer);
        let Some(agreement) = shared.rides.agreement_mut(&slot) else { return };
        agreement.heard = shared.context.now();
        agreement.complete = Some(complete.clone());
        let ride = agreement.bound.ride;
        let objection = agreement.objection(from);
        let record = shared.rides.note_theirs(slot, complete, &shared.context);
        let Some(objection) = objection else {
            let event = RiderEvent::Complete { accept, driver, agreed: true };
            return self.apply(shared, to, slot, event, record, EndingTerms::default());
        };
        shared.context.persist(record);
        to.nothing();
        let is_news = match objection {
            Objection::Sum => shared.rides_mut().dispute(slot, why(Dispute::WRONG_SUM)),
            _ => !known,
        };
        if is_news {
            shared.context.tell(Update::FareDisputed { ride, total: body.total, objection });
        }
    }

    /// The user agrees to the bill that it has seen: the one with this total,or the only one.
    pub(super) fn agree_to_fare(
        &mut self,
        shared: &mut Shared,
        ride: RideId,
        total: Option<Amount>,
    ) -> Result<Response, Refusal> {
        let slot = shared.view().permit(ride, PossibleAction::Accept)?;
        let agreement = shared.rides.agreement(&slot).ok_or(Refusal::UnknownRide { ride })?;
        let Some(billed) = agreement.total() else { return Err(Refusal::NoBill) };
        if total.is_none() && agreement.count_heard(Kind::Complete) > 1 {
            return Err(Refusal::SeveralBills);
        }
        if total.is_some_and(|total| total != billed) {
            return Err(Refusal::OtherTotal);
        }
        let event = RiderEvent::Complete {
            accept: agreement.bound.accept,
            driver: agreement.counterparty(),
            agreed: true,
        };
        self.apply(shared, &mut Responder::none(), slot, event, None, EndingTerms::default());
        Ok(Response::Ride(ride))
    }

    /// The user does not agree to the bill.
    pub(super) fn dispute_fare(&mut self, shared: &mut Shared, ride: RideId) -> Result<Response, Refusal> {
        if shared
            .rides
            .agreement_of(ride)
            .is_some_and(|agreement| agreement.is_firm() && agreement.is_declined())
        {
            return Ok(Response::Ride(ride));
        }
        let slot = shared.view().permit(ride, PossibleAction::Decline)?;
        shared.rides_mut().dispute(slot, why(Dispute::DECLINED));
        self.apply_deferred_void(shared, slot);
        Ok(Response::Ride(ride))
    }

    /// P34.2: ends a ride whose bill has outlasted the driver's VOID. An unanswered extra must not cost the signature of
    /// the fare (P9.4), so the node agrees to the claim if it objects to nothing else.
    pub(super) fn apply_deferred_void(&mut self, shared: &mut Shared, slot: SlotRef) -> Option<()> {
        let agreement = shared.rides.agreement(&slot).filter(|agreement| agreement.is_firm())?;
        let void = agreement.void()?;
        let bill = agreement.details().bill?;
        let objections = agreement.objections(shared.peers.origin(Some(agreement.peer())));
        let claim = void.body().fee;
        let is_agreed = matches!(objections[..], [Objection::Amended { .. }])
            && Some(claim) <= bill.ride.amount.checked_add(bill.waiting.amount).min(agreement.total());

        let event = RiderEvent::Void { accept: agreement.bound.accept, driver: agreement.counterparty() };
        let terms = EndingTerms { ref_id: Some(void.id()), ..EndingTerms::default() };
        self.apply(shared, &mut Responder::none(), slot, event, None, terms);
        is_agreed.then(|| shared.rides_mut().agree_to_claim(slot, Some(claim)).ok())?
    }
}

/// P8.22: a rider that has cancelled cannot co-sign. So it agrees to the claim of a bill that it would have co-signed.
pub(super) fn agree_to_crossed_bill(shared: &mut RidesMut<'_>, slot: SlotRef) {
    let Some(agreement) =
        shared.rides.agreement(&slot).filter(|agreement| agreement.cancellation().is_some())
    else {
        return;
    };
    let is_billed =
        |claim: &Amount| Some(*claim) == agreement.total() && agreement.money.corrections.is_empty();
    let claim = agreement.open_claim().filter(is_billed);
    if claim.is_some() && agreement.objection(shared.peers.origin(Some(agreement.peer()))).is_none() {
        let _unless_too_late = shared.agree_to_claim(slot, claim);
    }
}

fn why(text: &str) -> Text<256> {
    Text::new(text).unwrap_or_default()
}
