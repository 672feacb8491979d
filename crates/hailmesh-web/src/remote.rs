//! What the node asks of the two other workers: driving times, and proofs of work.

use futures::future::BoxFuture;
use hailmesh_account::TripAnswer;
use hailmesh_node::market::matching::Spot;
use hailmesh_node::roads::{NoRoute, Trip, Vehicle};
use hailmesh_region::MissingRoads;
use hailmesh_types::{Cell, Duration, GeoPoint};
use js_sys::Uint8Array;
use send_wrapper::SendWrapper;
use wasm_bindgen::prelude::{JsValue, wasm_bindgen};

#[wasm_bindgen]
extern "C" {
    #[wasm_bindgen(catch, js_name = hailmeshEstimate)]
    async fn ask_map(trip: String) -> Result<JsValue, JsValue>;
    #[wasm_bindgen(catch, js_name = hailmeshSolve)]
    async fn ask_solver(challenge: Vec<u8>, bits: u8, first: u64) -> Result<JsValue, JsValue>;
}

/// Each end as the index of a cell or as a position; whether it is for a car; whether it is a ride.
type TripJson = ([Result<u64, [i32; 2]>; 2], bool, bool);
/// Metres and milliseconds, or whether a place is off the road.
type AnswerJson = Result<Result<[u32; 2], bool>, MissingRoads>;

fn write_trip(Trip { from, to, vehicle, is_ride }: Trip) -> Option<String> {
    let ends = [from, to].map(|spot| match spot {
        Spot::Cell(cell) => Ok(cell.index()),
        Spot::Point(point) => Err([point.lat_e7(), point.lon_e7()]),
    });
    serde_json::to_string::<TripJson>(&(ends, vehicle == Vehicle::Car, is_ride)).ok()
}

pub(crate) fn read_trip(json: &str) -> Option<Trip> {
    let (ends, is_car, is_ride): TripJson = serde_json::from_str(json).ok()?;
    let [from, to] = ends.map(|end| match end {
        Ok(index) => Cell::from_index(index, 0, 15).ok().map(Spot::Cell),
        Err([lat, lon]) => GeoPoint::from_e7(lat, lon).ok().map(Spot::Point),
    });
    Some(Trip {
        from: from?,
        to: to?,
        vehicle: if is_car { Vehicle::Car } else { Vehicle::Motorbike },
        is_ride,
    })
}

pub(crate) fn write_answer(answer: TripAnswer) -> Option<String> {
    let numbers = |(dist_m, time): (u32, Duration)| [dist_m, time.as_millis()];
    serde_json::to_string::<AnswerJson>(
        &answer.map(|it| it.map(numbers).map_err(|why| why == NoRoute::OffRoad)),
    )
    .ok()
}

fn read_answer(json: &str) -> Option<TripAnswer> {
    Some(serde_json::from_str::<AnswerJson>(json).ok()?.map(|estimate| match estimate {
        Ok([dist_m, ms]) => Ok((dist_m, Duration::from_millis(ms))),
        Err(true) => Err(NoRoute::OffRoad),
        Err(false) => Err(NoRoute::NoConnection),
    }))
}

pub(crate) fn estimate(trip: Trip) -> BoxFuture<'static, TripAnswer> {
    let ask = async move { read_answer(&ask_map(write_trip(trip)?).await.ok()?.as_string()?) };
    Box::pin(SendWrapper::new(async { ask.await.unwrap_or(Err(MissingRoads::NoMap)) }))
}

pub(crate) fn order_work(challenge: Vec<u8>, bits: u8, first: u64) -> BoxFuture<'static, Option<[u8; 8]>> {
    Box::pin(SendWrapper::new(async move {
        Uint8Array::new(&ask_solver(challenge, bits, first).await.ok()?).to_vec().try_into().ok()
    }))
}

/// Finds a proof of work, for `web/pow-worker.js`.
#[wasm_bindgen]
#[must_use]
pub fn solve(challenge: &[u8], bits: u8, first: u64, tries: u64) -> Option<Vec<u8>> {
    hailmesh_node::wire::pow_solve(challenge, bits, first, tries).map(Vec::from)
}
