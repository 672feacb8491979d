//! Ended bookings follow their rides, and clerks settle them with the drivers (P35).

use hailmesh_coop::booking::{
    Booking, BookingId, BookingNews, BookingState, Desk, ProposedEnding, RidersAnswer, Settlement,
    SettlingCar,
};
use hailmesh_node::market::codes::Refusal;
use hailmesh_node::market::{Action, Correction};
use hailmesh_order::RideReport;
use hailmesh_types::Amount;
use hailmesh_wire::{RideAccount, RideEnding, TypedSum};

use super::DeskService;
use super::changes::ClerkAct;
use super::clerk::refused;
use super::rides::report;
use crate::error::{OfficeError, Result};
use crate::messages::{Action as AuditAction, DeskRefusal};
use crate::{Office, now};

impl DeskService {
    /// Brings an ended booking up to date, and returns the reports of its rides. There are none once it is final.
    pub(super) async fn follow_ending(&self, id: BookingId) -> Result<Vec<RideReport>> {
        let _in_order = self.following.lock().await;
        let rides = self.with_desk(|desk| {
            Some(desk.get(id).filter(|booking| booking.follows_ending(now()))?.settling_rides())
        });
        let Some(rides) = rides.await? else { return Ok(Vec::new()) };
        let (account, mut reports) = (self.account()?, Vec::new());
        for ride in rides {
            reports.extend(report(account.node(), ride).await.map_err(OfficeError::node)?);
        }
        let has_changed = self.with_desk(|desk| {
            let settlement = |desk: &Desk| desk.get(id).and_then(|booking| booking.status.settlement);
            let before = settlement(desk);
            desk.follow_ending(now(), id, &reports);
            settlement(desk) != before
        });
        if has_changed.await? {
            for report in reports.iter().filter(|report| report.view.state.is_over()) {
                self.copy_files(account.node(), report.view.ride).await?;
            }
        }
        Ok(reports)
    }

    /// Whether an ended booking has had a car whose ride the node lacks, as after a restore.
    pub(super) async fn is_ride_lost(&self, booking: &Booking) -> bool {
        let status = &booking.status;
        let has_had_car = status.settlement.is_some()
            || status.state == BookingState::Completed
            || status.news.last() == Some(&BookingNews::ContactLost)
            || booking.unreached_driver().is_some();
        let Some(account) = self.account().ok().filter(|_| status.state.is_over() && has_had_car) else {
            return false;
        };
        for ride in booking.settling_rides() {
            if !matches!(report(account.node(), ride).await, Ok(None)) {
                return false;
            }
        }
        true
    }

    /// A booking as it stands now, unless the node can sign nothing more for it.
    pub(super) async fn booking_to_settle(&self, id: BookingId) -> Result<Booking> {
        self.follow_ending(id).await?;
        let booking = self.booking(id).await?;
        if self.is_ride_lost(&booking).await {
            Err(OfficeError::conflict(DeskRefusal::RideLost))
        } else {
            Ok(booking)
        }
    }

    /// Agrees to a bill, a claim or a correction.
    pub(super) async fn accept(&self, clerk: Office, id: BookingId, total: Amount) -> Result<()> {
        let status = self.booking_to_settle(id).await?.status;
        let car = self.car_to_answer(id).await?;
        let action = match car {
            Some(car) => car.acceptance(total),
            None => Action::AcceptFare(self.ride_of(id).await?, total),
        };
        let is_correction = car.is_some_and(|car| car.is_correcting());
        let logged = if is_correction { AuditAction::AcceptedCorrection } else { AuditAction::AcceptedBill };
        let took_place =
            status.settlement.and_then(|settlement| settlement.asked).is_none_or(|asked| asked.took_place);
        let act = ClerkAct::new(clerk, logged, id).with_sum(total.minor(), status.quote.currency, took_place);
        self.sign_for_passenger(act, action).await
    }

    /// Refuses a bill, a claim or a correction, or else withdraws the desk's own correction.
    pub(super) async fn decline(&self, clerk: Office, id: BookingId) -> Result<()> {
        let booking = self.booking_to_settle(id).await?;
        let currency = booking.status.quote.currency;
        let act = |action, sum: Option<(u64, bool)>| {
            let act = ClerkAct::new(clerk, action, id);
            match sum {
                Some((total, took_place)) => act.with_sum(total, currency, took_place),
                None => act,
            }
        };
        let sum_of = |ending: Option<ProposedEnding>| ending.map(|ending| (ending.total, ending.took_place));
        if let Some(ending) = self.ending_for_rider(id).await? {
            let act = act(AuditAction::WithdrewCorrection, sum_of(Some(ending)));
            return self.change_as(act, |desk| Ok(desk.note_clerks_ending(id, None, None)?)).await;
        }
        let Some(car) = self.car_to_answer(id).await? else {
            let bill = self.exchange(&booking).await.and_then(|exchange| exchange.bill);
            let act = act(AuditAction::DeclinedBill, bill.map(|bill| (bill.total, true)));
            return self.execute(act, Action::Decline(self.ride_of(id).await?)).await;
        };
        let Settlement { asked, proposed, .. } = booking.status.settlement.unwrap_or_default();
        if let Some(refusal) = car.refusal() {
            self.account()?.node().execute(refusal).await.map_err(refused)?;
        }
        if car.withdraws() {
            // That is no answer to the claim.
            return self.change_as(act(AuditAction::WithdrewCorrection, sum_of(proposed)), |_| Ok(())).await;
        }
        let logged =
            if car.is_correcting() { AuditAction::DeclinedCorrection } else { AuditAction::DeclinedBill };
        let decline = |desk: &mut Desk| Ok(asked.map_or(Ok(()), |asked| desk.decline_sum(id, asked.total))?);
        self.change_as(act(logged, sum_of(asked)), decline).await
    }

    /// Proposes how the ride has really ended. The node says why if it is too early or too late for that. A higher sum goes
    /// to a rider with the app first.
    pub(super) async fn correct(&self, act: ClerkAct, correction: Correction, is_sure: bool) -> Result<()> {
        let (id, reports) = (act.booking, self.follow_ending(act.booking).await?);
        let booking = self.booking(id).await?;
        let car = booking.car_to_correct(&reports);
        let own = reports.iter().find(|report| Some(report.view.ride) == booking.ride());
        let asks_rider = booking.rider_follows && booking.status.settlement.is_some_and(|it| it.can_correct);
        if let Some((car, account)) =
            car.zip(own.and_then(|report| report.view.account.as_ref())).filter(|_| asks_rider)
            && let Some(ending) = raised(account, correction)
        {
            if let Some([sum, expected]) = account.question(TypedSum::Correction(ending)).filter(|_| !is_sure)
            {
                return Err(refused(Refusal::SumUnusual { sum, expected }.into()));
            }
            let ending = Some(ProposedEnding::new(ending, car.is_earlier()));
            return self
                .change_as(act, |desk| {
                    Ok(desk.note_clerks_ending(id, ending, Some(RidersAnswer::Awaited))?)
                })
                .await;
        }
        let action = match car {
            Some(car) => car.proposal(correction),
            None => Action::Correct(self.ride_of(id).await?, correction),
        };
        self.sign_for_passenger(act, if is_sure { action.confirmed() } else { action }).await
    }

    /// The clerk's higher sum that waits for the answer of a booking's rider.
    pub(super) async fn ending_for_rider(&self, id: BookingId) -> Result<Option<ProposedEnding>> {
        let settlement = self.booking(id).await?.status.settlement;
        Ok(settlement.filter(|it| it.riders_answer == Some(RidersAnswer::Awaited)).and_then(|it| it.by_clerk))
    }

    /// The rider answers the clerk's higher sum. A yes proposes it to the driver.
    pub(super) async fn answer_clerk(
        &self,
        id: BookingId,
        ending: ProposedEnding,
        agrees: bool,
    ) -> Result<()> {
        let reports = self.follow_ending(id).await?;
        if let Some(car) = self.booking(id).await?.car_to_correct(&reports).filter(|_| agrees) {
            let amount = |minor| Amount::from_minor(minor).map_err(OfficeError::invalid);
            let correction = Correction::new(amount(ending.total)?).with_extras(amount(ending.extras)?);
            let proposal = car.proposal(correction.took_place(ending.took_place)).confirmed();
            self.account()?.node().execute(proposal).await.map_err(refused)?;
        }
        let answer = (!agrees).then_some(RidersAnswer::Declined);
        Ok(self.with_desk(|desk| desk.note_clerks_ending(id, Some(ending), answer)).await??)
    }

    /// Takes a clerk's action, and notes the correction that it signs as the co-op's.
    async fn sign_for_passenger(&self, act: ClerkAct, action: Action) -> Result<()> {
        let id = act.booking;
        self.execute(act, action).await?;
        let ride = self.ride_of(id).await?;
        let view = self.account()?.node().ride(ride).await.map_err(OfficeError::node)?;
        let corrections = view.map_or_default(|view| view.details.corrections);
        let ending =
            corrections.proposed.or(corrections.signed).map(|ending| ProposedEnding::new(ending, false));
        Ok(self.with_desk(|desk| desk.note_clerks_ending(id, ending, None)).await??)
    }

    async fn car_to_answer(&self, id: BookingId) -> Result<Option<SettlingCar>> {
        let reports = self.follow_ending(id).await?;
        Ok(self.booking(id).await?.car_to_answer(&reports))
    }
}

/// The ending that a correction means, if its total is above the ride's present sum.
fn raised(account: &RideAccount, correction: Correction) -> Option<RideEnding> {
    let present = account.owed.or(account.claim());
    let extras = correction.extras.or(present.map(|sum| sum.extras)).unwrap_or_default();
    let ending = RideEnding::new(correction.took_place.unwrap_or(true), correction.total, extras)?;
    (ending.total > present.map_or(Amount::ZERO, |sum| sum.total.amount) && !account.lacks_sum())
        .then_some(ending)
}
