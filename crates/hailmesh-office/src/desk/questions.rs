//! Bookings, quotes and promises.

use std::fmt::Display;
use std::net::IpAddr;

use hailmesh_coop::booking::{
    Board, BoardQuestion, BookingAlert, BookingAnswer, BookingId, BookingQuestion, BookingRefusal,
    BookingState, Desk, Member, Order, Quote, REMINDER_LEAD_TIME, Source,
};
use hailmesh_coop::{MemberState, OfficeRefusal, Sealed};
use hailmesh_types::{Hash, Message};
use sha2::{Digest as _, Sha256};

use super::DeskService;
use super::changes::ClerkAct;
use crate::applications::source;
use crate::error::{OfficeError, Result};
use crate::messages::Action;
use crate::{Office, now};

/// Maximum size in bytes of the name of a district, so that a page of the board fits an answer.
const DISTRICT_BYTES_MAX: usize = 80;

impl DeskService {
    pub(crate) async fn answer_rider(
        &self,
        from: IpAddr,
        question: BookingQuestion,
    ) -> Result<BookingAnswer> {
        let (id, pseudonym) = (BookingId::of(&question.secret), self.pseudonym(&source(from)));
        // As in P20, loopback is not one sender.
        let sender = if from.to_canonical().is_loopback() { self.pseudonym(&id.0) } else { pseudonym };
        self.book(&question, Source::Rider(sender.to_string()), None).await?;
        self.with_desk(|desk| desk.hear_rider(now(), &question)).await?;
        let pushes = self.subscribe_rider(id, question.push.as_ref(), pseudonym).await?;
        let _as_stored_without_a_node = self.follow_ending(id).await;
        let booking = self.booking(id).await?;
        // A desk that cannot fetch a car or a receipt does not answer. The rider's node then warns, and asks again.
        let is_near =
            !booking.status.state.is_over() && now() + REMINDER_LEAD_TIME >= booking.status.pickup_at;
        let problem = self.problem.borrow().clone();
        if let Some(why) = problem.filter(|_| is_near || booking.status.state == BookingState::Completed) {
            return Err(OfficeError::Machine(why));
        }
        let ride = self.booked_ride(&booking).await.unwrap_or_default();
        let order =
            booking.alerts.iter().any(|alert| alert.alert == BookingAlert::Edited).then_some(booking.order);
        Ok(BookingAnswer { status: booking.status, pushes, ride, alerts: booking.alerts, order })
    }

    /// None unless a member in good standing asks.
    pub(crate) async fn answer_member(&self, sealed: &Sealed<BoardQuestion>) -> Result<Option<Board>> {
        let checked = sealed.checked(&self.office.link().root, now());
        if checked.as_ref().is_err_and(|refusal| refusal.code == OfficeRefusal::ClockWrong.message().code)
            && let Some(Ok(question)) = sealed.open()
        {
            self.office.report_clock(now(), &sealed.signer, question.at.as_millis()).await?;
        }
        let question = checked.map_err(OfficeError::invalid)?;
        let mut tx = self.office.begin_read().await?;
        let record = tx.record_of(&sealed.signer).await?;
        let zone = tx.zone();
        tx.commit().await?;
        let Some(record) = record.filter(|it| it.state(now(), &zone) == MemberState::Member) else {
            return Ok(None);
        };
        let papers_end = record.papers_end(&zone);
        let member = Member::new(sealed.signer, record.form.vehicle, papers_end);
        self.subscribe_member(member.identity, question.push.as_ref()).await;
        let board = self.with_desk(|desk| desk.answer(now(), &member, &question)).await?;
        Ok(Some(Board { followed: self.followed_rides(member.identity).await.unwrap_or_default(), ..board }))
    }

    /// Takes a clerk's booking, unless the desk has it already.
    pub(crate) async fn book_call(&self, clerk: Office, secret: Hash, mut order: Order) -> Result<()> {
        self.phones().clean(&mut order).map_err(OfficeError::invalid)?;
        self.book(&BookingQuestion::new(secret, order), Source::Clerk, Some(clerk)).await?;
        self.step_due.notify_one();
        Ok(())
    }

    async fn book(&self, question: &BookingQuestion, source: Source, clerk: Option<Office>) -> Result<()> {
        let booking = BookingId::of(&question.secret);
        if self.with_desk(|desk| desk.get(booking).is_some()).await? {
            return Ok(());
        }
        // A rider's node has turned a time of day into an instant by the desk's offsets.
        if source != Source::Clerk && question.known.is_none() && self.zone_misfit().await.is_some() {
            return Err(BookingRefusal::ZoneMisfit.into());
        }
        let quote = self.quote(&question.order).await?;
        let cars = self.office.count_members(now()).await?;
        let take = |desk: &mut Desk| {
            desk.set_cars(cars);
            let booked = desk.book(now(), question, quote, source);
            self.office.review_time_zone(desk);
            booked.map_err(|why| {
                let is_full = why.code == BookingRefusal::Full.message().code;
                if is_full { OfficeError::Full(why) } else { OfficeError::invalid(why) }
            })
        };
        match clerk {
            Some(office) => self.change_as(ClerkAct::new(office, Action::Booked, booking), take).await,
            None => self.with_desk(take).await?,
        }
    }

    /// What a clerk's order would cost, and the remarks on it.
    pub(crate) async fn preview(&self, mut order: Order) -> Result<(Quote, Vec<Message>)> {
        let at = order.pickup_time(now(), &Source::Clerk)?;
        let _remarked = self.phones().clean(&mut order);
        Ok((self.quote(&order).await?, self.remarks(&order, at, None).await?))
    }

    pub(super) async fn quote(&self, order: &Order) -> Result<Quote> {
        let points = order.ride_order().map_err(OfficeError::invalid)?.points().unwrap_or_default();
        let account = self.account()?;
        let map = account.map().open().await.map;
        let start = order
            .pickup_at
            .and_then(|ms| hailmesh_types::Timestamp::from_millis(ms).ok())
            .unwrap_or_else(now);
        let estimate = account
            .node()
            .estimate_ride_at(points.clone(), order.class, start)
            .await
            .map_err(OfficeError::node)?;
        let mut quote = Quote::new(&self.office.price_list(), order, start, estimate)?;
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
