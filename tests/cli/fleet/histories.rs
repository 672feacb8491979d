//! A fleet of two cars in the operator's histories.

use serde_json::{Value, json};

use super::{Api, LONG_FIXES, TARIFF, items, start_hotel, word};
use crate::process::{Node, Place};
use crate::store_histories::Business;

const CARS: [&str; 2] = ["a", "b"];

pub(crate) struct Fleet;

fn with_api<T>(place: &Place, work: impl AsyncFnOnce(Api) -> T) -> T {
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build().unwrap();
    runtime.block_on(work(Api::of_home(&place.home("fleet"))))
}

impl Business for Fleet {
    const START: &[&str] = &["fleet", "--tariff", TARIFF, LONG_FIXES[0], LONG_FIXES[1]];
    const FARE: usize = 500;

    fn earned(place: &Place) -> Result<usize, String> {
        let (status, statement) = with_api(place, async |api| api.answer("GET statement", json!({})).await);
        let total =
            || items(&statement).iter().filter_map(|row| row["total"]["amount"].as_u64()).sum::<u64>();
        if status == 200 { Ok(total().try_into().unwrap()) } else { Err(statement.to_string()) }
    }

    fn rides(place: &Place) -> Vec<Value> {
        with_api(place, async |api| {
            let mut rides = Vec::new();
            for car in items(&api.call("GET cars").await) {
                rides.extend_from_slice(items(
                    &api.call(&format!("GET cars/{}/rides", word(&car["car"]))).await,
                ));
            }
            rides
        })
    }

    fn ride(place: &Place, finishes: bool) -> (Place, Node, Value) {
        with_api(place, async |api| {
            for car in CARS {
                for open in api.add_car(car).await["open_rides"].as_array().unwrap() {
                    api.call(&format!("POST cars/{car}/rides/{}/cancel", word(open))).await;
                }
            }
            api.locate(&CARS).await;
            let rider = Place::of_new_user("stores");
            let (node, hotel) = start_hotel(&rider, &api).await;
            hotel.order("1").await;
            let agreed = api.agreed(&hotel, "1").await;
            let ride = hotel.call("GET orders/1").await["ride"].take();
            if finishes {
                api.drive(&hotel, &agreed).await;
            }
            (rider, node, ride)
        })
    }
}
