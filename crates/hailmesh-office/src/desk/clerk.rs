//! What a clerk does with a booking.

use hailmesh_coop::booking::{BookingId, BookingRefusal, Place};
use hailmesh_node::ActionError;
use hailmesh_node::market::route::{NewRoute, RouteCommand};
use hailmesh_node::market::{Action, NoteCommand, RideId};
use hailmesh_types::{Amount, Private, Text, visible};
use serde::{Deserialize, Serialize};

use super::DeskService;
use crate::error::{CodedError, CodedResult, OfficeError};
use crate::messages::DeskRefusal;
use crate::now;

/// Sums, in minor units, and counts are those that the clerk has seen.
#[doc(hidden)]
#[derive(Serialize, Deserialize)]
#[serde(tag = "action", rename_all = "snake_case")]
pub enum ClerkAction {
    Cancel { fee: u64 },
    Acknowledge { news_count: u32, messages: usize },
    AcceptBill { total: u64 },
    DeclineBill,
    Say { text: String },
    Change { to: Place, total: u64 },
}

impl DeskService {
    pub(crate) async fn act(&self, id: BookingId, action: ClerkAction) -> CodedResult<()> {
        let amount = |minor| Amount::from_minor(minor).map_err(CodedError::invalid);
        match action {
            ClerkAction::Cancel { fee } => {
                if self.show(id).await?.ride.cancel_fee > Some(fee) {
                    return Err(CodedError::new(OfficeError::Conflict, DeskRefusal::FeeRisen));
                }
                self.with_desk(|desk| desk.cancel(now(), id)).await??;
            }
            ClerkAction::Acknowledge { news_count, messages } => {
                self.with_desk(|desk| desk.acknowledge(id, news_count)).await??;
                self.messages_read.lock().await.insert(id, messages);
            }
            ClerkAction::AcceptBill { total } => {
                self.execute(Action::AcceptFare(self.ride_of(id).await?, amount(total)?)).await?
            }
            ClerkAction::DeclineBill => self.execute(Action::Decline(self.ride_of(id).await?)).await?,
            ClerkAction::Say { text } => {
                let text = Text::new(visible(&text)).map_err(CodedError::invalid)?;
                self.execute(NoteCommand::Text(self.ride_of(id).await?, Private(text))).await?;
            }
            ClerkAction::Change { to, total } => {
                let (ride, route) = self.new_route(id, &to).await?;
                self.execute(RouteCommand::Change(ride, route, amount(total)?)).await?;
            }
        }
        self.step_due.notify_one();
        Ok(())
    }

    /// The total with another destination, minor units.
    pub(crate) async fn quote_change(&self, id: BookingId, to: &Place) -> CodedResult<u64> {
        let (ride, route) = self.new_route(id, to).await?;
        Ok(self.account()?.node().quote_change(ride, route).await.map_err(refused)?.total.amount.minor())
    }

    /// The stops that are still ahead stay.
    async fn new_route(&self, id: BookingId, to: &Place) -> CodedResult<(RideId, NewRoute)> {
        let (ride, to) = (self.ride_of(id).await?, to.waypoint().map_err(CodedError::invalid)?);
        let route = self.account()?.node().itinerary(ride).await.map_err(OfficeError::node)?;
        Ok((ride, NewRoute::new(route.via.into_iter().skip(route.passed).collect(), Some(to))))
    }

    async fn ride_of(&self, id: BookingId) -> CodedResult<RideId> {
        let why = || BookingRefusal::Unknown.message().with_text("this booking has no ride");
        self.booking(id).await?.ride().ok_or_else(|| CodedError::new(OfficeError::Conflict, why()))
    }

    async fn execute(&self, action: impl Into<Action>) -> CodedResult<()> {
        self.account()?.node().execute(action).await.map(drop).map_err(refused)
    }
}

fn refused(error: ActionError) -> CodedError {
    match error {
        ActionError::Refused(why) => CodedError::new(OfficeError::Conflict, why),
        error => OfficeError::node(error).into(),
    }
}
