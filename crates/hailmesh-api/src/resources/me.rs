//! Returns the user's profile.

use axum::Json;
use axum::extract::State;
use hailmesh_account::UserDetails;
use hailmesh_types::{GeoPoint, visible};

use crate::account_json::{details_from_json, me_json};
use crate::app::App;
use crate::http::extract::Body;
use crate::json::from_json::{driver, phone, text};
use crate::schemas::{Code, DoneJson, MeJson, Problem, RideRequestJson};

/// Maximum number of entries of each list, and of characters of the name of a place and of any other text.
const LIST_ENTRIES_MAX: usize = 20;
const TEXT_CHARACTERS_MAX: usize = 128;

/// Returns the user's profile.
#[utoipa::path(get, path = "/v1/me", tag = "app", responses((status = 200, body = MeJson)))]
pub(crate) async fn me(State(app): State<App>) -> Json<MeJson> {
    Json(me_json(app.account.details()))
}

/// Updates the user's profile. Missing fields stay unchanged.
#[utoipa::path(put, path = "/v1/me", tag = "app", request_body = MeJson, responses(
    (status = 200, body = DoneJson),
    (status = 422, description = "A text or a list is too long, or a place is off the globe", body = Problem)
))]
pub(crate) async fn set_me(State(app): State<App>, body: Body<MeJson>) -> Result<Json<DoneJson>, Problem> {
    let before = me_json(app.account.details());
    let mut me = body.over(&before)?;
    // What is saved may be longer, and must not keep the rest from changing.
    if me.name != before.name {
        me.name = text::<32>("name", &me.name)?.to_string();
    }
    if me.phone != before.phone {
        me.phone = phone(&me.phone)?.to_string();
    }
    if [me.places.len(), me.recent.len(), me.favourites.len()].into_iter().any(|n| n > LIST_ENTRIES_MAX) {
        return Err(Problem::new(
            Code::BadValue,
            format!("expected at most {LIST_ENTRIES_MAX} entries in a list"),
        ));
    }
    text::<TEXT_CHARACTERS_MAX>("seen", &me.seen)?;
    for place in me.places.iter_mut().chain(&mut me.recent) {
        place.label = text::<TEXT_CHARACTERS_MAX>("label", &place.label)?.to_string();
        place.name = text::<TEXT_CHARACTERS_MAX>("name of a place", &place.name)?.to_string();
        GeoPoint::from_degrees(place.lat, place.lon)
            .map_err(|error| Problem::with_message(Code::BadValue, error))?;
    }
    me.favourites.iter().try_for_each(|key| driver(key).map(|_| ()))?;
    app.account.set_details(details_from_json(me))?;
    Ok(Json(DoneJson {}))
}

/// Cuts the name and the phone of a request to what a driver is shown, if they are the saved ones. Those
/// may be longer, and must not block a ride.
pub(crate) fn fit_saved(request: &mut RideRequestJson, me: &UserDetails) {
    for (given, saved, characters) in [(&mut request.name, &me.name, 32), (&mut request.phone, &me.phone, 24)]
    {
        if given == saved {
            *given = visible(saved).chars().take(characters).collect();
        }
    }
}
