//! The operations for orders and the feed.

use serde_json::json;

use crate::story::Party;

const ORDER: &str = "/v1/orders/{order_key}";

/// Orders beside a ride that is under way, while no car is free.
pub(crate) async fn story(rider: &mut Party<'_>) {
    let order =
        |name: &str| Some(json!({ "trip": { "from": { "lat": 40.758, "lon": -73.985 }, "name": name } }));
    rider.call("GET", ORDER, "a", None, 404).await;
    for (key, name, status) in [("a", "Ada", 200), ("b", "Bo", 200), ("a", "Ada", 200), ("a", "Bo", 409)] {
        rider.call("PUT", ORDER, key, order(name), status).await;
    }
    assert_eq!(
        rider.call("GET", "/v1/orders", "", None, 200).await.json()["items"].as_array().unwrap().len(),
        2
    );
    for key in ["a", "a", "b"] {
        rider.call("POST", "/v1/orders/{order_key}/cancel", key, None, 200).await;
        assert_eq!(rider.call("GET", ORDER, key, None, 200).await.json()["order_state"], "cancelled");
    }
    // The first two bytes of the SHA-256 of these two limits are the same.
    let limited = |amount: u32, within_ms: u32| {
        let from = json!({ "lat": 40.758, "lon": -73.985 });
        let trip =
            json!({ "from": from, "max_fare": amount, "currency": "GBP", "pickup_within_ms": within_ms });
        Some(json!({ "trip": trip }))
    };
    rider.call("PUT", ORDER, "c", limited(4_800, 600_000), 200).await;
    rider.call("PUT", ORDER, "c", limited(1_200, 600_000), 409).await;
    let repeated = rider.call("PUT", ORDER, "c", limited(4_800, 590_000), 200).await.json();
    assert_eq!(repeated["ignored_fields"], json!(["pickup_within_ms"]));
    rider.call("POST", "/v1/orders/{order_key}/cancel", "c", None, 200).await;
    let feed = rider.call("GET", "/v1/feed", "", None, 200).await.json();
    assert!(
        feed["items"]
            .as_array()
            .unwrap()
            .iter()
            .any(|it| it["order_key"] == "b" && it["order_state"] == "cancelled")
    );
}
