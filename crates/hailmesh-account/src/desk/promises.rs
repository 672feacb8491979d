//! A member's promises. Each is durable, and its time is kept free, before the desk hears of it (P31.4, P31.5).

use std::sync::Arc;

use hailmesh_coop::Sealed;
use hailmesh_coop::booking::{
    Board, BoardQuestion, BookingId, BookingRefusal, OwnPromise, PROMISES_PATH, PromiseState,
    REMINDER_LEAD_TIME, Schedule, Verdict,
};
use hailmesh_node::market::coop::CoopCommand;
use hailmesh_node::market::{DriverProfile, SideState};
use hailmesh_types::{CashStep, Duration, Timestamp};

use super::DeskClient;
use super::notice::BookingNotice;
use crate::clock::now;
use crate::error::Error;

/// Maximum number of open bookings that are remembered, so that the member can promise one.
const LISTED_MAX: usize = 400;
/// So long before the hail, a member who is offline is told to go online.
const ONLINE_LEAD_TIME: Duration = Duration::from_mins(5);

pub(super) fn is_urgent(own: &OwnPromise, now: Timestamp) -> bool {
    own.state == PromiseState::Pending
        || own.state.is_open() && now + REMINDER_LEAD_TIME >= own.booking.pickup_at
}

impl DeskClient {
    /// The promises of this member.
    ///
    /// # Errors
    /// When their document is damaged.
    pub fn schedule(&self) -> Result<Schedule, Error> {
        self.records.read(|records| records.schedule.clone())
    }

    /// Asks the desk for open bookings, without the first `skip`.
    ///
    /// # Errors
    /// When the desk refuses, or does not answer.
    pub async fn open_bookings(&self, skip: usize) -> Result<Board, Error> {
        self.require_desk().await?;
        let board = self.ask_board(skip).await?;
        let listed = &mut self.state().listed;
        listed.retain(|known| board.open.iter().all(|new| new.id != known.id));
        listed.splice(..0, board.open.iter().cloned());
        listed.truncate(LISTED_MAX);
        Ok(board)
    }

    /// Promises one of them, and waits a while for the desk.
    ///
    /// # Errors
    /// Why this member cannot promise it, or that it is not stored.
    pub async fn promise(
        self: &Arc<Self>,
        id: BookingId,
        car: &DriverProfile,
        periods: &hailmesh_types::Periods,
        step: CashStep,
        has_taximeter: bool,
    ) -> Result<OwnPromise, Error> {
        let listed = self.state().listed.iter().find(|booking| booking.id == id).cloned();
        let booking = listed.map_or_else(|| self.own_promise(id).map(|own| own.booking), Ok)?;
        booking.check_consent(has_taximeter)?;
        self.decide(id, |schedule| schedule.promise(now(), &booking, &booking.priced(car, periods), step))
            .await
    }

    /// Takes a promise back, and waits a while for the desk.
    ///
    /// # Errors
    /// When there is none, it is settled, or that is not stored.
    pub async fn withdraw(self: &Arc<Self>, id: BookingId) -> Result<OwnPromise, Error> {
        self.decide(id, |schedule| schedule.withdraw(now(), id)).await
    }

    async fn decide(
        self: &Arc<Self>,
        id: BookingId,
        change: impl FnOnce(&mut Schedule) -> Result<(), BookingRefusal>,
    ) -> Result<OwnPromise, Error> {
        self.records.commit(|records| Ok(change(&mut records.schedule)?)).await?;
        // If the node fails now, it gets the times before the next question.
        let (_reserved, ()) = futures::join!(self.reserve(), self.refresh());
        self.own_promise(id)
    }

    fn own_promise(&self, id: BookingId) -> Result<OwnPromise, Error> {
        Ok(self
            .schedule()?
            .promises()
            .iter()
            .find(|promise| promise.booking.id == id)
            .cloned()
            .ok_or(BookingRefusal::Unknown)?)
    }

    /// Has the node keep the promised times free. Returns the schedule that it now follows.
    pub(crate) async fn reserve(&self) -> Result<Schedule, Error> {
        let mut reserved = self.reserved.lock().await;
        let schedule = self.schedule()?;
        let wanted = schedule.promised_times();
        if reserved.take().is_none_or(|reserved| reserved != wanted) {
            self.node.execute(CoopCommand::PromisedTimes(wanted.clone())).await?;
        }
        *reserved = Some(wanted);
        Ok(schedule)
    }

    pub(super) async fn ask_board(&self, skip: usize) -> Result<Board, Error> {
        let _one_at_a_time = self.asking.lock().await;
        let (schedule, snapshot) = (self.reserve().await?, self.node.status().await?.snapshot);
        let is_online = snapshot.state != SideState::Offline;
        let (key, here) = (self.coop.signing_key(), snapshot.cell.filter(|_| is_online).map(|cell| cell.0));
        let push = self.records.read(|records| records.push.clone())?;
        let question = BoardQuestion { skip, push, ..schedule.question(now(), self.coop.root(), key, here) };
        let board = self.coop.post::<Board>(PROMISES_PATH, &Sealed::new(key, &question)).await;
        self.note_outcome(board.as_ref().err());
        let refused = |own: &OwnPromise| Verdict { number: own.promise.number, state: PromiseState::Refused };
        let verdicts = match &board {
            Ok(board) => Some(board.verdicts.clone()),
            // The desk has given up the promises of a driver who is no member.
            Err(error) if error.message().code == "not_a_member" => {
                Some(schedule.promises().iter().map(refused).collect())
            }
            Err(_) => None,
        };
        let hails_late = board.as_ref().ok().map(|board| board.hails_late);
        let changed = self.records.update(|records| {
            let schedule = &mut records.schedule;
            schedule.is_hailed_late = hails_late.unwrap_or(schedule.is_hailed_late);
            schedule.update(now(), verdicts.as_deref())
        });
        let changed = changed.await?;
        self.tell(changed.iter().filter_map(|own| BookingNotice::of_verdict(own.booking.id, own.state)));
        self.remind(&self.reserve().await?, is_online);
        board.map_err(|error| Error::WrongState(error.message()))
    }

    /// Gives each reminder when it becomes due. That needs no desk.
    fn remind(&self, schedule: &Schedule, is_online: bool) {
        let (now, mut due) = (now(), Vec::new());
        for own in schedule.promises().iter().filter(|own| own.is_binding() && now < own.booking.pickup_at) {
            let booking = own.booking.id.0.to_string();
            if now + REMINDER_LEAD_TIME >= own.booking.pickup_at {
                due.push(BookingNotice::PromiseReminder { booking: booking.clone() });
            }
            if !is_online && now + ONLINE_LEAD_TIME >= own.promise.from {
                due.push(BookingNotice::PromiseDue { booking });
            }
        }
        let told = std::mem::replace(&mut self.state().reminders, due.clone());
        self.tell(due.into_iter().filter(|notice| !told.contains(notice)));
    }
}
