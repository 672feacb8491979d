//! Ended bookings follow their rides, and clerks settle them with the drivers (P35).

use hailmesh_coop::booking::{BookingId, SettlingCar};
use hailmesh_coop::watcher::RideReport;
use hailmesh_node::market::{Action, Correction};
use hailmesh_types::Amount;

use super::DeskService;
use super::changes::ClerkAct;
use super::clerk::refused;
use super::rides::report;
use crate::error::{CodedResult, OfficeError, Result};
use crate::now;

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
        self.with_desk(|desk| desk.follow_ending(now(), id, &reports)).await?;
        Ok(reports)
    }

    /// Agrees to a bill, a claim or a correction.
    pub(super) async fn accept(&self, act: ClerkAct, total: Amount) -> CodedResult<()> {
        let action = match self.car_to_answer(act.booking).await? {
            Some(car) => car.acceptance(total),
            None => Action::AcceptFare(self.ride_of(act.booking).await?, total),
        };
        self.execute(act, action).await
    }

    /// Refuses a bill, a claim or a correction, or else withdraws the desk's own correction.
    pub(super) async fn decline(&self, act: ClerkAct) -> CodedResult<()> {
        let id = act.booking;
        let Some(car) = self.car_to_answer(id).await? else {
            return self.execute(act, Action::Decline(self.ride_of(id).await?)).await;
        };
        let asked = self.booking(id).await?.status.settlement.and_then(|settlement| settlement.asked);
        if let Some(refusal) = car.refusal() {
            self.account()?.node().execute(refusal).await.map_err(refused)?;
        }
        // A withdrawal of the desk's own correction is no answer to the claim.
        let declined = asked.filter(|_| !car.withdraws());
        self.change_as(act, |desk| Ok(declined.map_or(Ok(()), |it| desk.decline_sum(id, it.total))?)).await
    }

    /// Proposes how the ride has really ended. The node says why if it is too early or too late for that.
    pub(super) async fn correct(&self, act: ClerkAct, correction: Correction) -> CodedResult<()> {
        let reports = self.follow_ending(act.booking).await?;
        let action = match self.booking(act.booking).await?.car_to_correct(&reports) {
            Some(car) => car.proposal(correction),
            None => Action::Correct(self.ride_of(act.booking).await?, correction),
        };
        self.execute(act, action).await
    }

    async fn car_to_answer(&self, id: BookingId) -> CodedResult<Option<SettlingCar>> {
        let reports = self.follow_ending(id).await?;
        Ok(self.booking(id).await?.car_to_answer(&reports))
    }
}
