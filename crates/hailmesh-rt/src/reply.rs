//! Waits for the answer of a task that takes its requests from a queue.

use tokio::sync::{mpsc, oneshot};

/// The answer to a request in this queue; none if its task ends without one.
///
/// The channel of the answer alone does not tell: a request that is sent while the task drops the queue stays in it,
/// with its end of that channel, for as long as the queue has a sender.
pub async fn reply<R, T>(queue: &mpsc::Sender<R>, mut answer: oneshot::Receiver<T>) -> Option<T> {
    tokio::select! {
        biased;
        answer = &mut answer => answer.ok(),
        () = queue.closed() => answer.try_recv().ok(),
    }
}

#[cfg(test)]
mod tests {
    use std::pin::pin;
    use std::task::{Context, Poll, Waker};

    use super::*;

    #[test]
    fn a_request_that_crosses_the_end_of_its_task_is_not_waited_for() {
        let ((queue, task), (request, answer)) = (mpsc::channel(1), oneshot::channel::<u8>());
        // The two halves of `send`.
        let permit = queue.try_reserve().unwrap();
        drop(task);
        permit.send(request);
        let polled = pin!(reply(&queue, answer)).poll(&mut Context::from_waker(Waker::noop()));
        assert_eq!(polled, Poll::Ready(None));
    }
}
