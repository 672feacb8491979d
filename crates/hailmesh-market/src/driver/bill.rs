//! The driver's bill: what it comes to, and how it is sent, withdrawn and given up (P9.3, P9.11, P9.12).

use hailmesh_types::{Amount, Duration, Money, StatementId, Timestamp};
use hailmesh_wire::{
    Complete, Extensions, FareKind, Figures, FinalFare, ItemCode, Kind, NoteContent, RideState, final_fare,
    tariff_of,
};

use super::Driver;
use crate::action::Response;
use crate::codes::{Notice, Refusal};
use crate::command::{Completion, TaximeterReading};
use crate::context::Context;
use crate::handshake::DriverEvent;
use crate::journal::{RideId, SlotRef};
use crate::peers::Responder;
use crate::ride::departure::PARKING_RADIUS_M;
use crate::ride::possible::PossibleAction;
use crate::ride::{Agreement, MarketMut, Rides, RidesMut, RidesView};
use crate::timers::Timer;
use crate::update::Update;
use crate::whereabouts::Whereabouts;

/// Longest ride that a COMPLETE states without figures of the user.
const RIDE_MAX: Duration = Duration::from_hours(12);
/// How much longer than planned a ride may take after a declined bill.
const TRAFFIC_MARGIN: Duration = Duration::from_mins(30);

/// A bill that is not signed yet.
pub(crate) struct DraftBill {
    pub(crate) measured: Figures,
    pub(crate) fare: FinalFare,
    /// The total without extras and discount.
    pub(crate) plain_total: Amount,
    /// The total before it is rounded to the cash step.
    pub(crate) exact_total: Amount,
    /// Whether a ride by the nodes' meter is billed without a distance.
    lacks_distance: bool,
}

impl Driver {
    /// The bill that these figures would make now.
    pub(crate) fn draft_bill(
        &self,
        shared: RidesView<'_>,
        agreement: &Agreement,
        reading: Option<TaximeterReading>,
        figures: Completion,
    ) -> Result<DraftBill, Refusal> {
        let (request, accept) = &agreement.terms();
        let tariff =
            tariff_of(agreement.offer.body()).ok_or(Refusal::UnknownRide { ride: agreement.bound.ride })?;
        // Another bill for the same drive needs no figures again.
        let last = agreement.complete.as_ref().map(|complete| complete.body());
        let dist = figures.dist_m.or(last.map(|last| last.dist));
        let now = shared.context.now();
        let is_metered = accept.fare_kind == FareKind::Metered;
        let (driven_m, under_way) = if is_metered {
            let here = shared.whereabouts.here();
            (agreement.driven_m(here.as_ref()), Duration::between(agreement.boarded_at.unwrap_or(now), now))
        } else {
            (request.dist, request.ride_time)
        };
        let measured = Figures {
            dist: dist.unwrap_or(driven_m),
            ride_time: figures
                .ride_time
                .or(last.map(|last| last.ride_time))
                .unwrap_or(under_way)
                .min(RIDE_MAX),
            wait: agreement.billed_wait(),
        };
        // A driver who corrects the taximeter's sum still means the toll and the discount of the last bill.
        let is_new_sum = reading.is_some_and(|reading| agreement.taximeter_sum() != Some(reading.sum));
        let figures = match last.filter(|_| is_new_sum) {
            Some(last) => Completion {
                extra: figures.extra.or(Some(extra_of(last))),
                discount: figures.discount.or(discount_given(agreement, last, extra_of(last))),
                ..figures
            },
            None => figures,
        };
        let is_plain = figures.extra.is_none() && figures.discount.is_none();
        let shortfall =
            super::misstated::shortfall(shared.estimator, shared.whereabouts, agreement).filter(|_| is_plain);
        let extra = figures.extra.or(shortfall).unwrap_or(Amount::ZERO);
        let taximeter_sum = match (agreement.is_by_taximeter(), reading) {
            (false, None) => None,
            (false, Some(_)) => return Err(Refusal::TaximeterNotAgreed),
            (true, None) => Some(agreement.taximeter_sum().ok_or(Refusal::TaximeterSumMissing)?),
            (true, Some(reading)) => Some(reading.sum),
        };
        let step = request.ext.cash_step();
        let with_extra = |extra| {
            let fare = match taximeter_sum {
                Some(sum) => FinalFare::of_taximeter(sum, extra, step),
                None => final_fare(tariff, request, accept, agreement.counter.is_some(), measured, extra),
            };
            fare.map_err(|error| Refusal::FareTooLarge { detail: error.to_string() })
        };
        let (fare, plain_total) = (with_extra(extra)?, with_extra(Amount::ZERO)?.total);
        let discount = figures.discount.unwrap_or(Amount::ZERO);
        if discount > fare.total {
            let [discount, fare] = [discount, fare.total].map(|amount| agreement.money(amount));
            return Err(Refusal::DiscountAboveFare { discount, fare });
        }
        Ok(DraftBill {
            measured,
            fare: fare.less(discount).rounded(step),
            plain_total,
            exact_total: taximeter_sum.unwrap_or(plain_total).saturating_add(extra).saturating_sub(discount),
            lacks_distance: is_metered && taximeter_sum.is_none() && dist.is_none() && driven_m == 0,
        })
    }

    /// P9.3: proposes the final fare.
    pub(super) fn complete(
        &mut self,
        shared: &mut MarketMut<'_>,
        ride: RideId,
        reading: Option<TaximeterReading>,
        figures: Completion,
    ) -> Result<Response, Refusal> {
        let unknown = || Refusal::UnknownRide { ride };
        let slot = shared.view().permit(ride, PossibleAction::Complete)?;
        let agreement = shared.rides.agreement(&slot).ok_or_else(unknown)?;
        // A driver who presses the button twice does not want another bill, without the tolls.
        let is_repeated = figures == Completion::default()
            && reading.is_none_or(|reading| agreement.taximeter_sum() == Some(reading.sum));
        if is_repeated && agreement.complete.is_some() && !agreement.is_declined() {
            return Ok(Response::Ride(ride));
        }
        let DraftBill { measured, fare, lacks_distance, .. } =
            self.draft_bill(shared.view(), agreement, reading, figures)?;
        let last = agreement.complete.as_ref().map(|complete| complete.body());
        let confirm = agreement.confirm.as_ref().ok_or_else(unknown)?;
        let body = Complete {
            to: agreement.counterparty(),
            // The rider orders bills by this time, since they may overtake each other.
            issued: last.map_or(shared.context.now(), |last| {
                shared.context.now().max(last.issued + Duration::from_millis(1))
            }),
            agreement_id: agreement.bound.agreement,
            confirm_id: confirm.id(),
            board_secret: agreement.boarding_secret(),
            dist: measured.dist,
            ride_time: measured.ride_time,
            wait: measured.wait,
            items: fare.items,
            total: fare.total,
            amended: fare.amended || agreement.change_id().is_some(),
            ext: Extensions::of_billed_change(agreement.change_id())
                .with_typed_code(agreement.typed_code().map(|ask| ask.body().code)),
        };
        let complete = shared.rides_mut().sign_and_send(slot, body, []).ok_or_else(unknown)?;
        let id: StatementId = complete.id();
        if let Some(agreement) = shared.rides.agreement_mut(&slot) {
            agreement.complete = Some(complete);
        }
        self.apply(shared, &mut Responder::none(), slot.key, DriverEvent::Complete { complete: id });
        shared
            .context
            .set_timer(Timer::Cosign(slot), shared.context.now() + shared.context.config().timers.cosign);
        if lacks_distance {
            shared.context.tell(Notice::DistanceUnknown { ride: shared.rides.name_of(ride) });
        }
        self.follow_drop_off(&mut shared.offers_mut());
        self.apply_deferred_release(shared);
        Ok(Response::Ride(ride))
    }

    /// P9.12: takes the bills back. The ride needs another one to end.
    pub(super) fn withdraw_bill(&self, shared: &mut RidesMut<'_>, ride: RideId) -> Result<Response, Refusal> {
        let slot = shared.rides.firm_slot(ride, &[RideState::InProgress])?;
        let Some(agreement) = shared.rides.agreement(&slot).filter(|agreement| agreement.complete.is_some())
        else {
            return Ok(Response::Ride(ride));
        };
        let bills = agreement.completes();
        shared.view().permit_in(slot, PossibleAction::WithdrawBill)?;
        shared.send_note(slot, NoteContent::BillsWithdrawn(bills))?;
        shared.rides.note_delivered_where(&slot, |kind| kind == Kind::Complete, shared.context);
        shared.context.clear_timer(Timer::Cosign(slot));
        Ok(Response::Ride(ride))
    }

    pub(super) fn on_cosign_overdue(&mut self, shared: &mut MarketMut<'_>, slot: SlotRef) {
        if let Some(ended) = shared.rides.agreement(&slot).filter(|agreement| agreement.ended.is_some()) {
            let ride = ended.bound.ride;
            let notice = lapse_of_extra(shared.rides, ended).filter(|_| !ended.is_cosigned());
            notice.into_iter().for_each(|notice| shared.context.tell(notice));
            return shared.context.tell(Update::Seen { ride });
        }
        // The COSIGN may have waited for this node (P8.17).
        if let Some(until) = shared
            .peers
            .presence()
            .grace_until(shared.context.now())
            .or_else(|| self.drives_on_until(shared.context, shared.whereabouts, shared.rides, slot))
        {
            return shared.context.set_timer(Timer::Cosign(slot), until);
        }
        if !self.bill_without_extra(shared, slot) {
            self.apply(shared, &mut Responder::none(), slot.key, DriverEvent::EndAlone);
        }
    }

    /// P9.11: the latest end of a ride whose bill the rider has declined on the way.
    fn drives_on_until(
        &self,
        context: &Context,
        whereabouts: &Whereabouts,
        rides: &Rides,
        slot: SlotRef,
    ) -> Option<Timestamp> {
        let agreement = rides.agreement(&slot).filter(|agreement| agreement.is_declined())?;
        let is_tracked = whereabouts.here()?.at > agreement.boarded_at?;
        let is_on_the_way =
            is_tracked && self.place()?.distance_m(agreement.destination()?) > PARKING_RADIUS_M;
        let until = agreement.complete.as_ref()?.body().issued + agreement.ride_time() + TRAFFIC_MARGIN;
        (is_on_the_way && context.now() < until).then_some(until)
    }

    /// P9.4: an extra that the rider leaves unanswered must not cost the signature of the fare. Returns whether
    /// another bill is on its way.
    fn bill_without_extra(&mut self, shared: &mut MarketMut<'_>, slot: SlotRef) -> bool {
        let Some(agreement) = shared.rides.agreement(&slot).filter(|agreement| !agreement.is_declined())
        else {
            return false;
        };
        let Some(bill) = agreement.complete.as_ref().map(|complete| complete.body()) else { return false };
        let Some(notice) = lapse_of_extra(shared.rides, agreement) else { return false };
        let figures = Completion {
            extra: Some(Amount::ZERO),
            discount: discount_given(agreement, bill, extra_of(bill)),
            ..Completion::default()
        };
        self.complete(shared, agreement.bound.ride, None, figures)
            .map(|_| shared.context.tell(notice))
            .is_ok()
    }
}

fn extra_of(bill: &Complete) -> Amount {
    bill.items.iter().find(|item| item.code == ItemCode::Extra).map_or(Amount::ZERO, |item| item.amount)
}

/// What the driver is told when the time for a bill with an extra is over.
fn lapse_of_extra(rides: &Rides, agreement: &Agreement) -> Option<Notice> {
    let amount = Some(extra_of(agreement.complete.as_ref()?.body())).filter(|extra| *extra > Amount::ZERO)?;
    let sum = Money { amount, currency: agreement.bound.currency };
    Some(Notice::ExtraUnsigned { ride: rides.name_of(agreement.bound.ride), sum })
}

/// What the user has taken off a bill. Item 8 also holds what rounding and a lower agreed fare take off.
fn discount_given(agreement: &Agreement, bill: &Complete, extra: Amount) -> Option<Amount> {
    let figures = Figures { dist: bill.dist, ride_time: bill.ride_time, wait: bill.wait };
    let (tariff, (request, accept)) = (tariff_of(agreement.offer.body())?, &agreement.terms());
    let full = match agreement.taximeter_sum() {
        Some(sum) => FinalFare::of_taximeter(sum, extra, request.ext.cash_step()),
        None => final_fare(tariff, request, accept, agreement.counter.is_some(), figures, extra),
    };
    Some(full.ok()?.total.saturating_sub(bill.total))
}
