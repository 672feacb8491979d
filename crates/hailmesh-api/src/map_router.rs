//! The resources that read nothing but the map. In a browser they have a thread of their own.

use axum::Router;
use axum::routing::get;
use hailmesh_account::OpenMap;
use utoipa::Path as _;

use crate::resources::{places, routes};

/// Answers them without a node, and asks for no token.
pub fn map_router(map: OpenMap) -> Router {
    Router::new()
        .route(&places::__path_map::path(), get(places::map))
        .route(&places::__path_tile::path(), get(places::tile))
        .route(&places::__path_places::path(), get(places::places))
        .route(&places::__path_street::path(), get(places::street))
        .route(&places::__path_district::path(), get(places::district))
        .route(&routes::__path_route::path(), get(routes::route))
        .with_state(map)
}
