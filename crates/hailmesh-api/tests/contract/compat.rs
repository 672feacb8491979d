//! The superseded names still work.
#![expect(deprecated, reason = "released programs use them")]

use hailmesh_api::{Problem, schemas, types};
use serde_json::from_slice;

use crate::check::Answer;

/// Reads an answer into its released type, if that is superseded.
pub(crate) fn read_as_released(
    operation: &str,
    Answer { status, content_type, body }: &Answer,
) -> serde_json::Result<()> {
    match operation {
        _ if !content_type.ends_with("json") => Ok(()),
        _ if *status >= 400 => from_slice::<Problem>(body).map(drop),
        "GET /v1/export" => from_slice::<types::ExportJson>(body).map(drop),
        "GET /v1/feed" => from_slice::<types::FeedJson>(body).map(drop),
        "GET /v1/map" => from_slice::<types::MapJson>(body).map(drop),
        "GET /v1/orders" => from_slice::<types::OrdersJson>(body).map(drop),
        "GET /v1/places" => from_slice::<types::PlacesJson>(body).map(drop),
        "GET /v1/rides/{id}" => from_slice::<schemas::RideJson>(body).map(types::RideJson::from).map(drop),
        "GET /v1/route" => from_slice::<types::RouteJson>(body).map(drop),
        "GET /v1/state" => from_slice::<types::StateJson>(body).map(drop),
        "POST /v1/quotes" => from_slice::<types::QuotesJson>(body).map(drop),
        _ => Ok(()),
    }
}

#[test]
fn a_feed_without_later_fields_is_read_as_the_present_one() {
    let released = types::FeedJson { items: Vec::new(), next: 7, has_gap: false };
    assert_eq!(from_slice::<schemas::FeedJson>(&serde_json::to_vec(&released).unwrap()).unwrap().next, 7);
}

#[test]
fn a_request_without_later_fields_is_the_released_one() {
    let from = types::Point { lat: 1.0, lon: 2.0, sure: true };
    assert_eq!(
        serde_json::json!(types::RideRequestJson::at(from)),
        serde_json::json!(schemas::RideRequestJson::at(from))
    );
}
