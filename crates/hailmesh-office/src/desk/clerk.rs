//! What a clerk does with a booking.

use hailmesh_coop::booking::{BookingId, BookingRefusal, Desk, Order, Place};
use hailmesh_node::NodeError;
use hailmesh_node::contacts::EndedRides;
use hailmesh_node::market::route::{NewRoute, RouteCommand};
use hailmesh_node::market::{Action, Correction, NoteCommand, RideId};
use hailmesh_types::{Amount, Private, Text, visible};
use serde::{Deserialize, Serialize};

use super::DeskService;
use super::changes::ClerkAct;
use crate::error::{OfficeError, Result};
use crate::messages::{Action as AuditAction, DeskRefusal};
use crate::{Office, now};

/// The header in which a terminal names its account for the audit log. A session's own name comes first.
pub const ACTOR_HEADER: &str = "hailmesh-actor";

/// What a clerk does about a booking. Sums, in minor units, and counts are those that the clerk has seen.
#[derive(Serialize, Deserialize)]
#[serde(tag = "action", rename_all = "snake_case")]
pub enum ClerkAction {
    /// Cancel the booking.
    Cancel {
        /// The most that cancelling may cost.
        fee: u64,
    },
    /// Mark what is new about the booking as read.
    Acknowledge {
        /// The number of its news.
        news_count: u32,
        /// The number of its messages.
        messages: usize,
        /// The number of its alerts.
        alerts: Option<usize>,
    },
    /// Change those fields of the booking's order in which two orders differ.
    Edit {
        /// The order that the clerk has begun with; without it, the present one.
        seen: Option<Box<Order>>,
        /// The order with the clerk's changes.
        order: Box<Order>,
    },
    /// Price the booking again.
    Requote {
        /// The highest fare that the passenger accepts.
        max_fare: u64,
    },
    /// Erase the passenger's details.
    Erase,
    /// Sign the driver's bill, claim or correction.
    AcceptBill {
        /// Its total.
        total: u64,
    },
    /// Decline the driver's bill, claim or correction.
    DeclineBill,
    /// Propose how the ride has really ended.
    Correct {
        /// The true total.
        total: u64,
        /// The tolls and other extras within that total.
        extras: Option<u64>,
        /// Whether the passenger has ridden.
        took_place: Option<bool>,
        /// Whether the clerk has checked the sum again, after `sum_unusual`.
        #[serde(default)]
        sure: bool,
    },
    /// Send the driver a message.
    Say {
        /// The message.
        text: String,
    },
    /// Ask the driver for another destination.
    Change {
        /// The new destination.
        to: Place,
        /// The quoted total of the changed ride.
        total: u64,
    },
}

impl DeskService {
    /// `clerk` is the office that acts under the clerk's name.
    pub(crate) async fn act(&self, clerk: Office, id: BookingId, action: ClerkAction) -> Result<()> {
        let amount = |minor| Amount::from_minor(minor).map_err(OfficeError::invalid);
        let act = |action| ClerkAct::new(clerk.clone(), action, id);
        match action {
            ClerkAction::Cancel { fee } => {
                if self.show(id).await?.ride.cancel_fee > Some(fee) {
                    return Err(OfficeError::conflict(DeskRefusal::FeeRisen));
                }
                self.change_as(act(AuditAction::CancelledBooking), |desk| Ok(desk.cancel(now(), id)?))
                    .await?;
            }
            ClerkAction::Acknowledge { news_count, messages, alerts } => {
                let change =
                    |desk: &mut Desk| Ok(desk.acknowledge(id, news_count, alerts.unwrap_or(usize::MAX))?);
                self.change_as(act(AuditAction::AcknowledgedBooking), change).await?;
                self.messages_read.lock().await.insert(id, messages);
            }
            ClerkAction::Edit { seen, order } => {
                self.edit(clerk.clone(), id, seen.as_deref(), &order).await?
            }
            ClerkAction::Requote { max_fare } => {
                let change = |desk: &mut Desk| Ok(desk.requote(id, &self.office.price_list(), max_fare)?);
                self.change_as(act(AuditAction::RequotedBooking), change).await?;
            }
            ClerkAction::Erase => self.erase(act(AuditAction::ErasedBooking)).await?,
            ClerkAction::AcceptBill { total } => self.accept(clerk.clone(), id, amount(total)?).await?,
            ClerkAction::DeclineBill => self.decline(clerk.clone(), id).await?,
            ClerkAction::Correct { total, extras, took_place, sure } => {
                let mut correction = Correction::new(amount(total)?);
                (correction.extras, correction.took_place) = (extras.map(amount).transpose()?, took_place);
                let currency = self.booking_to_settle(id).await?.status.quote.currency;
                let act =
                    act(AuditAction::ProposedCorrection).with_sum(total, currency, took_place != Some(false));
                self.correct(act, correction, sure).await?;
            }
            ClerkAction::Say { text } => {
                let text = Text::new(visible(&text)).map_err(OfficeError::invalid)?;
                let note = NoteCommand::Text(self.ride_of(id).await?, Private(text));
                self.execute(act(AuditAction::WroteToDriver), note).await?;
            }
            ClerkAction::Change { to, total } => {
                let (ride, route) = self.new_route(id, &to).await?;
                let change = RouteCommand::Change(ride, route, amount(total)?);
                let currency = self.booking(id).await?.status.quote.currency;
                self.execute(act(AuditAction::ChangedDestination).with_sum(total, currency, true), change)
                    .await?;
            }
        }
        self.step_due.notify_one();
        Ok(())
    }

    /// The node's journal comes first: only the booking knows its rides.
    async fn erase(&self, act: ClerkAct) -> Result<()> {
        let (booking, account) = (self.booking(act.booking).await?, self.account()?);
        if !booking.status.state.is_over() {
            return Err(BookingRefusal::Open.into());
        }
        for ride in booking.rides() {
            account.node().erase_contacts(EndedRides::AllSecretsOf(ride)).await.map_err(OfficeError::node)?;
        }
        let erase = |desk: &mut Desk| {
            desk.erase(booking.status.id);
            Ok(())
        };
        self.change_as(act, erase).await
    }

    /// The total with another destination, minor units.
    pub(crate) async fn quote_change(&self, id: BookingId, to: &Place) -> Result<u64> {
        let (ride, route) = self.new_route(id, to).await?;
        Ok(self.account()?.node().quote_change(ride, route).await.map_err(refused)?.total.amount.minor())
    }

    /// The stops that are still ahead stay.
    async fn new_route(&self, id: BookingId, to: &Place) -> Result<(RideId, NewRoute)> {
        let (ride, to) = (self.ride_of(id).await?, to.waypoint().map_err(OfficeError::invalid)?);
        let route = self.account()?.node().itinerary(ride).await.map_err(OfficeError::node)?;
        Ok((ride, NewRoute::new(route.via.into_iter().skip(route.passed).collect(), Some(to))))
    }

    pub(super) async fn ride_of(&self, id: BookingId) -> Result<RideId> {
        let why = || BookingRefusal::Unknown.message().with_text("this booking has no ride");
        self.booking(id).await?.ride().ok_or_else(|| OfficeError::conflict(why()))
    }

    pub(super) async fn execute(&self, act: ClerkAct, action: impl Into<Action>) -> Result<()> {
        self.account()?.node().execute(action).await.map_err(refused)?;
        self.change_as(act, |_| Ok(())).await
    }
}

pub(super) fn refused(error: NodeError) -> OfficeError {
    match error {
        NodeError::Refused(why) => OfficeError::conflict(why),
        error => OfficeError::node(error),
    }
}
