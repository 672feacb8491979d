//! Points at which a test can kill the process of a node, to check the state it leaves.
//!
//! Every build contains them, so that tests run a node with its real store. Only a
//! program that embeds a node can use them ([`Node::start_with_fail_points`]): no setting,
//! environment variable or build feature enables them, and other nodes only check one
//! `Option` for each commit.
//!
//! [`Node::start_with_fail_points`]: crate::Node::start_with_fail_points

use std::fmt;
use std::sync::Arc;

use hailmesh_market::Record;

/// The progress of a write in the sense of P11.1: one transaction, which holds one batch of
/// records or several that have gathered.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum FailPoint<'a> {
    /// The transaction is about to begin.
    BeforeCommit(&'a [Vec<Record>]),
    /// The transaction is durable, and the effects that wait for it have not begun.
    AfterCommit(&'a [Vec<Record>]),
    /// The node has handed all effects that waited for the last transaction to the network
    /// and to waiting callers; the next transaction has not begun.
    AfterSend,
}

/// A callback for every [`FailPoint`]. It runs on the task of the node, which continues
/// when the callback returns.
#[derive(Clone)]
pub struct FailPoints(Arc<dyn Fn(FailPoint<'_>) + Send + Sync>);

impl FailPoints {
    /// Calls `reached` at every point.
    #[must_use]
    pub fn new(reached: impl Fn(FailPoint<'_>) + Send + Sync + 'static) -> Self {
        Self(Arc::new(reached))
    }

    pub(crate) fn reach(&self, point: FailPoint<'_>) {
        (self.0)(point);
    }
}

impl fmt::Debug for FailPoints {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("FailPoints")
    }
}
