//! Write coalescing for TCP.
//!
//! libp2p flushes the opening of a stream, its protocol, its message and its end one by one. As packets of their own,
//! their headers and acknowledgements take a third of a narrow line. Nagle's algorithm would cost a round trip.

use std::io;
use std::pin::Pin;
use std::task::{Context, Poll, ready};
use std::time::Duration;

use futures::io::BufWriter;
use futures::{AsyncRead, AsyncWrite, FutureExt as _};
use tokio::time::{Sleep, sleep};

/// How long a flush waits for further writes.
const FLUSH_DELAY: Duration = Duration::from_millis(1);
/// A longer burst is written at once.
const BUFFER_BYTES: usize = 4_096;

/// A stream that sends the writes of one moment together.
pub(super) struct Coalescing<S> {
    inner: BufWriter<S>,
    flush_timer: Option<Pin<Box<Sleep>>>,
}

impl<S: AsyncWrite> Coalescing<S> {
    pub(super) fn new(inner: S) -> Self {
        Self { inner: BufWriter::with_capacity(BUFFER_BYTES, inner), flush_timer: None }
    }
}

impl<S: AsyncRead + Unpin> AsyncRead for Coalescing<S> {
    fn poll_read(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
        buffer: &mut [u8],
    ) -> Poll<io::Result<usize>> {
        Pin::new(&mut self.inner).poll_read(context, buffer)
    }
}

impl<S: AsyncWrite + Unpin> AsyncWrite for Coalescing<S> {
    fn poll_write(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
        bytes: &[u8],
    ) -> Poll<io::Result<usize>> {
        Pin::new(&mut self.inner).poll_write(context, bytes)
    }

    fn poll_flush(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<io::Result<()>> {
        if !self.inner.buffer().is_empty() {
            ready!(self.flush_timer.get_or_insert_with(|| Box::pin(sleep(FLUSH_DELAY))).poll_unpin(context));
        }
        let flushed = ready!(Pin::new(&mut self.inner).poll_flush(context));
        self.flush_timer = None;
        Poll::Ready(flushed)
    }

    fn poll_close(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<io::Result<()>> {
        Pin::new(&mut self.inner).poll_close(context)
    }
}

#[cfg(test)]
mod tests {
    use futures::AsyncWriteExt as _;

    use super::*;

    #[tokio::test(start_paused = true)]
    async fn the_flushes_of_one_moment_leave_together() {
        let mut stream = Coalescing::new(Vec::new());
        for round in 0..2 {
            for part in [b"open", b"data"] {
                stream.write_all(part).await.unwrap();
                assert!(stream.flush().now_or_never().is_none());
            }
            assert_eq!(*stream.inner.get_ref(), b"opendata".repeat(round));
            stream.flush().await.unwrap();
            assert_eq!(*stream.inner.get_ref(), b"opendata".repeat(round + 1));
        }
        assert!(stream.flush().now_or_never().is_some(), "an idle stream sets no timer");
    }
}
