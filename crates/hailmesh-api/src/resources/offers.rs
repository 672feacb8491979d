//! The offer book.

use axum::Json;
use axum::extract::State;

use hailmesh_types::Place;

use crate::app::App;
use crate::http::extract::Params;
use crate::http::problem::Problem;
use crate::json::from_json::search_from_query;
use crate::json::to_json::offers_json;
use crate::types::{OffersJson, OffersQuery};

/// Offers near a place, nearest first, with the reasons why others are missing. The answer
/// comes from this node's own book; the node sends no messages.
#[utoipa::path(get, path = "/v1/offers", tag = "offers", params(OffersQuery), responses(
    (status = 200, body = OffersJson),
    (status = 400, description = "A parameter cannot be read", body = Problem)
))]
pub(crate) async fn offers(
    State(app): State<App>,
    Params(query): Params<OffersQuery>,
) -> Result<Json<OffersJson>, Problem> {
    let near = query.near.as_deref().and_then(|near| near.parse::<Place>().ok());
    let known = match near {
        Some(near) => app.known_near(near.into()).await?,
        None => None,
    };
    let answer = app.node.search(search_from_query(&query, known)?).await?;
    Ok(Json(offers_json(&answer)))
}
