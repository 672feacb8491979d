//! Bookings, quotes and promises.

use std::fmt::Display;
use std::net::IpAddr;

use hailmesh_coop::booking::{
    Board, BoardQuestion, BookedCar, BookingAnswer, BookingId, BookingQuestion, BookingRefusal, BookingState,
    Member, Order, Quote, REMINDER_LEAD_TIME, Source,
};
use hailmesh_coop::{MemberState, Sealed, Vehicle};
use sha2::{Digest as _, Sha256};

use super::DeskService;
use crate::applications::source;
use crate::error::{CodedError, CodedResult, OfficeError};
use crate::{now, random};

/// Most bytes of the name of a district, so that a page of the board fits an answer.
const DISTRICT_BYTES_MAX: usize = 80;

impl DeskService {
    pub(crate) async fn answer_rider(
        &self,
        from: IpAddr,
        question: BookingQuestion,
    ) -> CodedResult<BookingAnswer> {
        let (id, pseudonym) = (BookingId::of(&question.secret), self.pseudonym(&source(from)));
        // As in P20, loopback is not one sender.
        let sender = if from.to_canonical().is_loopback() { self.pseudonym(&id.0) } else { pseudonym };
        self.book(id, question.order, Source::Rider(sender.to_string())).await?;
        if question.cancel {
            // If it is too late, the answer shows that.
            let _refused = self.with_desk(|desk| desk.cancel(now(), id)).await?;
        }
        let pushes = self.subscribe_rider(id, question.push.as_ref(), pseudonym).await?;
        let booking = self.booking(id).await?;
        // A desk that cannot fetch a car or a receipt does not answer. The rider's node then warns, and asks again.
        let is_near =
            !booking.status.state.is_over() && now() + REMINDER_LEAD_TIME >= booking.status.pickup_at;
        let problem = self.problem.borrow().clone();
        if let Some(why) = problem.filter(|_| is_near || booking.status.state == BookingState::Completed) {
            return Err(OfficeError::Machine(why).into());
        }
        let ride = self.booked_ride(&booking).await.unwrap_or_default();
        Ok(BookingAnswer { status: booking.status, pushes, ride })
    }

    /// None unless a member in good standing asks.
    pub(crate) async fn answer_member(&self, sealed: &Sealed<BoardQuestion>) -> CodedResult<Option<Board>> {
        let question = sealed.checked(&self.office.link().root, now()).map_err(CodedError::invalid)?;
        let mut tx = self.office.begin_read().await?;
        let record = tx.record_of(&sealed.signer).await?;
        tx.commit().await?;
        let Some(record) = record.filter(|it| it.state(now()) == MemberState::Member) else {
            return Ok(None);
        };
        let Vehicle { class, plate, model, colour } = record.form.vehicle;
        let member = Member { identity: sealed.signer, class, car: BookedCar { plate, model, colour } };
        self.subscribe_member(member.identity, question.push.as_ref()).await;
        Ok(Some(self.with_desk(|desk| desk.answer(now(), &member, &question)).await?))
    }

    /// Takes a booking, unless the desk has it already.
    pub(crate) async fn book(&self, id: BookingId, order: Order, source: Source) -> CodedResult<()> {
        if self.with_desk(|desk| desk.get(id).is_some()).await? {
            return Ok(());
        }
        let is_now = order.pickup_at.is_none();
        let (quote, code) = (self.quote(&order).await?, u64::from_le_bytes(random::bytes()?));
        self.with_desk(|desk| desk.book(now(), id, order, quote, source, code)).await?.map_err(|why| {
            let is_full = why.code == BookingRefusal::Full.message().code;
            CodedError::new(if is_full { OfficeError::Full } else { OfficeError::Invalid }, why)
        })?;
        if is_now {
            self.step_due.notify_one();
        }
        Ok(())
    }

    pub(crate) async fn quote(&self, order: &Order) -> CodedResult<Quote> {
        let points = order.ride_order().map_err(CodedError::invalid)?.points().unwrap_or_default();
        order.pickup_time(now())?;
        let account = self.account()?;
        let map = account.map().open().await.map;
        let estimate =
            account.node().estimate_ride(points.clone(), order.class).await.map_err(OfficeError::node)?;
        let mut quote = Quote::new(&self.office.profile(), order, estimate)?;
        for (district, point) in quote.districts.iter_mut().zip([points.first(), points.last()]) {
            if let Some((map, point)) = map.as_ref().zip(point) {
                *district = map.district(*point).await.ok().flatten().unwrap_or_default();
                district.truncate(district.floor_char_boundary(DISTRICT_BYTES_MAX));
            }
        }
        Ok(quote)
    }

    pub(super) fn pseudonym(&self, of: &impl Display) -> u32 {
        let digest = Sha256::new().chain_update(self.salt).chain_update(of.to_string()).finalize();
        u32::from_le_bytes([digest[0], digest[1], digest[2], digest[3]])
    }
}
