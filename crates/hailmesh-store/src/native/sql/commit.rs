//! Group commit: the appends that wait for a commit to end become durable in one transaction.

use hailmesh_market::journal::Record;
use tokio::sync::oneshot;

use super::write::{self, Append};
use super::{Backend, Connection as _, Database};
use crate::Error;
use crate::orders::OrderWrite;

/// An append, and its caller.
pub(super) struct Waiting(Append, oneshot::Sender<Result<(), Error>>);

impl<B: Backend> Database<B> {
    /// The caller whose turn comes commits for all who wait.
    pub(crate) async fn append(
        &self,
        car: &str,
        batches: &[&[Record]],
        orders: &[OrderWrite],
    ) -> Result<(), Error> {
        let append = Append { car: car.to_owned(), records: batches.concat(), orders: orders.to_vec() };
        let (reply, mut outcome) = oneshot::channel();
        self.waiting.lock().push(Waiting(append, reply));
        let turn = tokio::select! {
            biased;
            outcome = &mut outcome => return outcome.unwrap_or_else(|_| Err(self.interrupted())),
            turn = self.committing.lock() => turn,
        };
        let mut waiting = std::mem::take(&mut *self.waiting.lock());
        // A caller that has left may have read the journal since, and must not be surprised by its write.
        waiting.retain(|Waiting(_, caller)| !caller.is_closed());
        let (appends, callers): (Vec<_>, Vec<_>) = waiting.into_iter().map(|it| (it.0, it.1)).unzip();
        let together = self.commit(&appends).await;
        for (at, caller) in callers.into_iter().enumerate() {
            let own = match &together {
                // The conflict of one car must not halt the others.
                Err(Error::Conflict { .. }) if appends.len() > 1 => self.commit(&appends[at..=at]).await,
                outcome => outcome.clone(),
            };
            let _gone = caller.send(own);
        }
        drop(turn);
        outcome.await.unwrap_or_else(|_| Err(self.interrupted()))
    }

    fn interrupted(&self) -> Error {
        self.unavailable("a commit was interrupted")
    }

    async fn commit(&self, appends: &[Append]) -> Result<(), Error> {
        if appends.is_empty() {
            return Ok(());
        }
        let mut session = self.ready().await?;
        let mut result = write::append_quickly(&mut session, appends).await;
        if matches!(result, Ok(false)) {
            drop(session);
            session = self.begin().await?;
            result = write::append(&mut session, appends).await.map(|()| true);
        }
        let mut records = appends.iter().flat_map(|append| &append.records);
        let has_erased_key = records.any(|record| matches!(record, Record::KeyErased { .. }));
        if has_erased_key
            && result.is_ok()
            && let Some(connection) = &mut session.connection
            && let Err(error) = connection.wipe().await
        {
            // The key is removed from the journal; its traces go with the next checkpoint.
            tracing::warn!(store = self.backend.what(), %error, "the log still has traces of an erased key");
        }
        self.settle(session, result.map(drop)).await
    }
}
