//! Superseded names that released programs use. The note of each says what replaces it.
#![expect(deprecated, missing_docs, reason = "superseded names")]

use std::pin::Pin;
use std::task::{Context, Poll};

use futures::{Stream, StreamExt};
use hailmesh_market::coop::CoopCommand;
use hailmesh_market::{Answer, Command, NoteCommand, Repositioning, RideRequest};

use crate::{EventItem, NodeError, NodeHandle, QuoteAnswer, UpdateStream};

impl NodeHandle {
    #[deprecated(note = "use `execute`")]
    pub async fn command(&self, command: Command) -> Result<Answer, NodeError> {
        Ok(self.execute(command).await?.into())
    }

    #[deprecated(note = "use `execute`")]
    pub async fn note(&self, command: NoteCommand) -> Result<(), NodeError> {
        Ok(self.execute(command).await.map(drop)?)
    }

    #[deprecated(note = "use `execute`")]
    pub async fn coop(&self, command: CoopCommand) -> Result<(), NodeError> {
        Ok(self.execute(command).await.map(drop)?)
    }

    #[deprecated(note = "use `quote_order`")]
    pub async fn quote(&self, request: RideRequest) -> Result<QuoteAnswer, NodeError> {
        self.quote_order(request.into()).await
    }

    #[deprecated(note = "use `updates`")]
    #[must_use]
    pub fn events(&self, after: Option<u64>) -> EventStream {
        EventStream(self.updates(after))
    }

    #[doc(hidden)]
    #[deprecated(note = "always none")]
    pub async fn busy_area(&self) -> Result<Option<Repositioning>, NodeError> {
        Ok(None)
    }
}

#[deprecated(note = "use `UpdateStream`")]
#[derive(Debug)]
pub struct EventStream(UpdateStream);

impl EventStream {
    pub async fn next(&mut self) -> Option<EventItem> {
        StreamExt::next(self).await
    }
}

impl Stream for EventStream {
    type Item = EventItem;

    fn poll_next(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<Option<EventItem>> {
        self.0.poll_next_unpin(context).map(|next| next.map(|next| next.item))
    }
}

pub(crate) mod in_config {
    use hailmesh_types::{Tariff, TariffError};

    use crate::config::fit_tariff_messages;

    #[deprecated(note = "use `fit_tariff_messages`")]
    pub fn fit_tariff(tariff: &mut Tariff, kept: &[&str]) -> Result<Vec<String>, TariffError> {
        Ok(fit_tariff_messages(tariff, kept)?.into_iter().map(|message| message.text).collect())
    }
}
