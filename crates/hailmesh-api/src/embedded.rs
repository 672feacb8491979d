//! The API without a socket, for a program that calls it in its own process.

use std::sync::Arc;

use axum::Router;
use hailmesh_node::NodeHandle;
use hailmesh_region::Region;
use tokio_util::sync::CancellationToken;

use crate::app::{App, Setup};
use crate::router::router;

/// The resources of a node, without the files of the web app. Event streams and background tasks end with
/// `closing`.
pub fn embedded(node: NodeHandle, setup: Setup, map: Option<Region>, closing: CancellationToken) -> Router {
    router(App::start(node, setup, Arc::new(map), closing), Router::new())
}
