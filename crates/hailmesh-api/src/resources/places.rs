//! The map of the town, places by name, and a driver's hours online.

use axum::Json;
use axum::body::HttpBody as _;
use axum::extract::{Request, State};
use axum::http::{HeaderMap, StatusCode, header};
use axum::response::{IntoResponse, Response};
use hailmesh_account::OpenMap;
use hailmesh_region::places::{Entry, Fit, Found, position};
use hailmesh_region::{About, Drawing, IndexedMap, RegionError, unpacked};
use hailmesh_types::GeoPoint;

use crate::app::App;
use crate::current_map::CurrentMap;
use crate::http::extract::{Params, PathParams};
use crate::map_import::{EXTRACT_BYTES_MAX, too_large};
use crate::schemas::{
    Code, DistrictJson, HoursJson, MapJson, OnlineJson, PlaceJson, PlacesJson, Point, PointQuery, Problem,
    SearchQuery, StreetJson, TileQuery,
};

/// Default and greatest number of places in an answer.
const PLACES_DEFAULT: u8 = 8;
const PLACES_MAX: u8 = 50;
/// Maximum length in characters of a search. Links of other maps have several hundred.
const QUERY_CHARACTERS_MAX: usize = 2_000;

/// What the map of the town covers.
#[utoipa::path(get, path = "/v1/map", tag = "places", responses(
    (status = 200, body = MapJson),
    (status = 204, description = "There is no map")
))]
pub(crate) async fn map(CurrentMap(open): CurrentMap) -> Response {
    match open.map {
        Some(region) => Json(map_json(&region)).into_response(),
        None => StatusCode::NO_CONTENT.into_response(),
    }
}

fn map_json(region: &IndexedMap) -> MapJson {
    let About { attribution, bounds, places } = region.about().clone();
    let centre = region.centre().map(|at| Point { lat: at.lat(), lon: at.lon(), sure: false });
    MapJson { attribution, bounds: bounds.into(), places, centre, is_fit_dropped: false }
}

fn is_fitted(map: &OpenMap) -> bool {
    map.roads.as_ref().is_ok_and(|roads| roads.by_road().times().is_some())
}

/// Makes the map of a town from an extract of OpenStreetMap (.osm.pbf), in place of an earlier one. The
/// answer comes when it is made.
#[utoipa::path(put, path = "/v1/map", tag = "places",
    request_body(content = Vec<u8>, content_type = "application/octet-stream", description = "At most 256 MiB"),
    responses(
        (status = 200, body = MapJson),
        (status = 409, description = "Another map is being made", body = Problem),
        (status = 413, description = "The extract is too large", body = Problem),
        (status = 422, description = "The extract is damaged, or is something else", body = Problem)
    ))]
pub(crate) async fn set_map(State(app): State<App>, request: Request) -> Result<Json<MapJson>, Problem> {
    // A browser that is refused first need not send it all.
    if request.body().size_hint().lower() > EXTRACT_BYTES_MAX {
        return Err(too_large());
    }
    let importer = app
        .importer
        .as_ref()
        .ok_or_else(|| Problem::new(Code::NoMap, "this node has no folder for a map"))?;
    let was_fitted = is_fitted(&app.account.map().open().await);
    importer.replace(request.into_body().into_data_stream()).await?;
    let new = app.account.map().open().await;
    Ok(Json(MapJson { is_fit_dropped: was_fitted && !is_fitted(&new), ..map_json(indexed(&new)?) }))
}

/// What is drawn in a tile of the map. `level` is 11 or 14; x and y count as in other web maps.
#[utoipa::path(get, path = "/v1/map/squares/{level}/{x}/{y}", tag = "places",
    params(("level" = u8, Path, description = "11 or 14"), ("x" = u32, Path, description = "Column"), ("y" = u32, Path, description = "Row"), TileQuery),
    responses(
        (status = 200, description = "`roads`: class, name and line of each; `areas`: kind and outlines; if there are any, `one_way`: indexes of roads, `numbers`: index and number of main roads, and `labels`: least zoom, style, name, x and y of places; `deferred` is true if all are empty because of `from` and `to`", body = serde_json::Value),
        (status = 204, description = "Nothing is there"),
        (status = 404, description = "There is no map", body = Problem)
    ))]
pub(crate) async fn tile(
    CurrentMap(open): CurrentMap,
    Params(TileQuery { from, to }): Params<TileQuery>,
    headers: HeaderMap,
    PathParams((level, x, y)): PathParams<(u8, u32, u32)>,
) -> Result<Response, Problem> {
    let [from, to] = [from, to].map(|text| text.as_deref().map(point).transpose());
    let shown = from?.zip(to?).map(<[GeoPoint; 2]>::from);
    let packed = match indexed(&open)?.tile((level, x, y), shown).await.map_err(failed)? {
        Drawing::Packed(packed) => packed,
        Drawing::Empty => return Ok(StatusCode::NO_CONTENT.into_response()),
        Drawing::Deferred => {
            return Ok(
                Json(serde_json::json!({ "roads": [], "areas": [], "deferred": true })).into_response()
            );
        }
    };
    let accepts = headers.get(header::ACCEPT_ENCODING).and_then(|value| value.to_str().ok());
    let kind = (header::CONTENT_TYPE, "application/json");
    let kept = (header::CACHE_CONTROL, "private, max-age=3600");
    Ok(if accepts.is_some_and(|accepts| accepts.contains("deflate")) {
        ([kind, kept, (header::CONTENT_ENCODING, "deflate")], packed).into_response()
    } else {
        ([kind, kept], unpacked(&packed)).into_response()
    })
}

/// Geocodes a text: returns the places that it may mean. A position or a link needs no map. Only this node learns what
/// is looked for: it opens no link, and refuses one that holds no position of a place.
#[utoipa::path(get, path = "/v1/places", tag = "places", params(SearchQuery), responses(
    (status = 200, body = PlacesJson),
    (status = 404, description = "There is no map", body = Problem)
))]
pub(crate) async fn places(
    CurrentMap(open): CurrentMap,
    Params(query): Params<SearchQuery>,
) -> Result<Json<PlacesJson>, Problem> {
    let limit = query.limit.unwrap_or(PLACES_DEFAULT);
    if !(1..=PLACES_MAX).contains(&limit) || query.q.chars().count() > QUERY_CHARACTERS_MAX {
        let what = format!("expected 1 to {PLACES_MAX} places and at most {QUERY_CHARACTERS_MAX} characters");
        return Err(Problem::new(Code::BadParameter, what));
    }
    let typed = position(&query.q).map_err(|error| Problem::new(Code::BadParameter, error.to_string()))?;
    // Two whole numbers may be a street and a house.
    if let Some(typed) = typed.filter(|typed| typed.sure || query.q.contains(['.', ',', '°'])) {
        let name = format!("{:.4}, {:.4}", typed.point.lat(), typed.point.lon());
        let fit = if typed.check(None).is_ok() { Fit::Sure } else { Fit::Possible };
        let found = Found { entry: Entry::new(&name, "position", typed.point, 0), fit };
        return Ok(Json(PlacesJson { items: vec![place_json(found)], next_round: None }));
    }
    let region = indexed(&open)?;
    let near = match &query.near {
        Some(near) => point(near)?,
        None => {
            region.about().middle().ok_or_else(|| Problem::new(Code::Internal, "the map has no bounds"))?
        }
    };
    let (found, is_partial) = region.search(&query.q, near, limit, query.round).await.map_err(failed)?;
    let next_round = query.round.filter(|_| is_partial).map(|round| round + 1);
    Ok(Json(PlacesJson { items: found.into_iter().map(place_json).collect(), next_round }))
}

fn place_json(Found { entry, fit }: Found) -> PlaceJson {
    let Entry { name, kind, detail, at, .. } = entry;
    PlaceJson {
        name,
        kind,
        detail,
        lat: at.lat(),
        lon: at.lon(),
        fits: fit != Fit::Similar,
        sure: fit == Fit::Sure,
    }
}

/// The street of a point.
#[utoipa::path(get, path = "/v1/places/street", tag = "places", params(PointQuery), responses(
    (status = 200, body = StreetJson),
    (status = 404, description = "There is no map", body = Problem)
))]
pub(crate) async fn street(
    CurrentMap(open): CurrentMap,
    Params(query): Params<PointQuery>,
) -> Result<Json<StreetJson>, Problem> {
    let street = indexed(&open)?.street(point(&query.point)?).await.map_err(failed)?;
    Ok(Json(StreetJson { street }))
}

/// The district of a point.
#[utoipa::path(get, path = "/v1/places/district", tag = "places", params(PointQuery), responses(
    (status = 200, body = DistrictJson),
    (status = 404, description = "There is no map", body = Problem)
))]
pub(crate) async fn district(
    CurrentMap(open): CurrentMap,
    Params(query): Params<PointQuery>,
) -> Result<Json<DistrictJson>, Problem> {
    let district = indexed(&open)?.district(point(&query.point)?).await.map_err(failed)?;
    Ok(Json(DistrictJson { district }))
}

/// When the driver was online. In a fleet, each shift has periods of its own.
#[utoipa::path(get, path = "/v1/hours", tag = "app", responses((status = 200, body = HoursJson)))]
pub(crate) async fn hours(State(app): State<App>) -> Result<Json<HoursJson>, Problem> {
    let periods = app.account.online_periods();
    let shifts =
        app.account.driver_shifts_since(periods.first().map_or(u64::MAX, |first| first.from_ms)).await?;
    let mut items = Vec::new();
    for period in periods {
        let changes = shifts.changes_ms().filter(|at_ms| period.from_ms < *at_ms && *at_ms < period.to_ms);
        let mut starts: Vec<u64> = [period.from_ms].into_iter().chain(changes).collect();
        starts.dedup();
        for (&from_ms, &to_ms) in starts.iter().zip(starts.iter().skip(1).chain([&period.to_ms])) {
            items.push(OnlineJson { from_ms, to_ms, driver: shifts.driver_at(from_ms).map(str::to_owned) });
        }
    }
    items.retain(|item| item.from_ms >= app.shift_from_ms.unwrap_or(0));
    Ok(Json(HoursJson { items, time_zone: app.account.time_zone() }))
}

fn indexed(open: &OpenMap) -> Result<&IndexedMap, Problem> {
    open.map.as_deref().ok_or_else(|| {
        Problem::new(Code::NoMap, "this node has no map: `hailmesh map import TOWN.osm.pbf` makes one")
    })
}

pub(super) fn point(text: &str) -> Result<GeoPoint, Problem> {
    let place = text.parse::<hailmesh_types::Place>();
    place.map(|place| place.point).map_err(|error| Problem::with_message(Code::BadParameter, error))
}

fn failed(error: RegionError) -> Problem {
    Problem::new(Code::Internal, error.to_string())
}
