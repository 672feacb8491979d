//! The operations for passengers, stops and changes.

use serde_json::{Value, json};

use crate::story::Party;

const ITINERARY: &str = "/v1/rides/{id}/itinerary";

/// Goes on with a confirmed ride whose driver decides by hand.
pub(crate) async fn story<'d>(driver: &mut Party<'d>, rider: &mut Party<'d>) {
    let (id, theirs) = (&rider.ride_in(&["en_route"]).await, &driver.ride_in(&["en_route"]).await);
    let stop = json!({ "lat": 40.765, "lon": -73.98, "label": "Pharmacy" });
    let here = json!({ "lat": 40.758, "lon": -73.985 });
    for (count, status) in [(0, 422), (1, 200), (3, 200), (4, 422)] {
        let return_trip = json!({ "from": here, "via": vec![&stop; count], "to": here });
        rider.call("POST", "/v1/quotes", "", Some(return_trip), status).await;
    }
    let route = json!({ "via": [stop] });
    rider.call("POST", "/v1/rides/{id}/change-quote", id, Some(route.clone()), 409).await;
    let text = rider.call("POST", "/v1/rides/{id}/passenger-text", id, None, 200).await.json();
    driver
        .call("POST", "/v1/rides/{id}/board", theirs, Some(json!({ "code": text["boarding_secret"] })), 200)
        .await;
    rider.ride_in(&["in_progress"]).await;
    rider.call("POST", "/v1/rides/{id}/change-message", id, Some(route.clone()), 200).await;

    for (number, answer, in_force) in [(1, "decline", "before"), (2, "accept", "total")] {
        rider.call("GET", "/v1/rides/{id}/change-proof", id, None, 404).await;
        let quote =
            rider.call("POST", "/v1/rides/{id}/change-quote", id, Some(route.clone()), 200).await.json();
        for (seen, status) in [("before", 422), ("total", 200)] {
            let change = json!({ "via": [stop], "total": quote[seen]["amount"] });
            rider.call("POST", "/v1/rides/{id}/change", id, Some(change), status).await;
        }
        driver.until(ITINERARY, theirs, "the change arrives", |it| it["change"]["number"] == number).await;
        let path = format!("/v1/rides/{{id}}/changes/{{number}}/{answer}");
        let answered =
            driver.call("POST", &path, &format!("{theirs}/changes/{number}"), None, 200).await.json();
        let is_answered = |it: &Value| it["change"]["state"] != "pending";
        let told = rider.until(ITINERARY, id, "the answer arrives", is_answered).await;
        assert_eq!([&answered["total"], &told["total"]], [&quote[in_force]; 2]);
    }
    let passed =
        driver.call("PUT", "/v1/rides/{id}/passed", theirs, Some(json!({ "count": 1 })), 200).await.json();
    assert_eq!((&passed["via"], &passed["passed"]), (&route["via"], &json!(1)));
    rider.call("GET", "/v1/rides/{id}/change-proof", id, None, 200).await;
}
