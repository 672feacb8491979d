//! Gives a resource the map, with or without a node.

use std::convert::Infallible;

use axum::extract::FromRequestParts;
use axum::http::request::Parts;
use hailmesh_account::OpenMap;

use crate::app::App;

/// The map for one request.
pub(crate) struct CurrentMap(pub(crate) OpenMap);

impl FromRequestParts<App> for CurrentMap {
    type Rejection = Infallible;

    async fn from_request_parts(_: &mut Parts, app: &App) -> Result<Self, Infallible> {
        Ok(Self(app.account.map().open().await))
    }
}

impl FromRequestParts<OpenMap> for CurrentMap {
    type Rejection = Infallible;

    async fn from_request_parts(_: &mut Parts, map: &OpenMap) -> Result<Self, Infallible> {
        Ok(Self(map.clone()))
    }
}
