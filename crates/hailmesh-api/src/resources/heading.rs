//! Where a driver is going.

use axum::Json;
use axum::extract::State;

use crate::app::App;
use crate::http::extract::Body;
use crate::json::from_json::point;
use crate::schemas::{HeadingJson, NewHeadingJson, OwnHeadingJson, Problem};

/// Where this driver is going.
#[utoipa::path(get, path = "/v1/offer/heading", tag = "offers", responses(
    (status = 200, body = OwnHeadingJson),
    (status = 409, description = "Not a driver", body = Problem)
))]
pub(crate) async fn heading(State(app): State<App>) -> Result<Json<OwnHeadingJson>, Problem> {
    let heading = app.account.heading().await?.map(|(heading, name)| HeadingJson {
        name,
        until_ms: heading.until.as_millis(),
        go_offline: heading.goes_offline,
    });
    Ok(Json(OwnHeadingJson { heading }))
}

/// Takes only rides that bring the car nearer to a place, and promised bookings. That survives a restart, and ends with
/// a notice on arrival or after two hours. For a car that is there already, it ends at once.
#[utoipa::path(put, path = "/v1/offer/heading", tag = "offers", request_body = NewHeadingJson, responses(
    (status = 200, body = OwnHeadingJson),
    (status = 409, description = "Not a driver", body = Problem),
    (status = 422, description = "Not a position", body = Problem)
))]
pub(crate) async fn set_heading(
    State(app): State<App>,
    Body(NewHeadingJson { to, name, go_offline }, _): Body<NewHeadingJson>,
) -> Result<Json<OwnHeadingJson>, Problem> {
    let place = point(to, app.known_near(to).await?)?;
    app.account.head_for(place, &name.unwrap_or_default(), go_offline == Some(true)).await?;
    heading(State(app)).await
}

/// Takes rides in all directions again.
#[utoipa::path(delete, path = "/v1/offer/heading", tag = "offers", responses(
    (status = 200, body = OwnHeadingJson),
    (status = 409, description = "Not a driver", body = Problem)
))]
pub(crate) async fn end_heading(State(app): State<App>) -> Result<Json<OwnHeadingJson>, Problem> {
    app.account.end_heading().await?;
    Ok(Json(OwnHeadingJson::default()))
}
