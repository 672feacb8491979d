//! The office over HTTP.

use std::net::SocketAddr;

use axum::Router;
use axum::body::{Body, to_bytes};
use axum::extract::ConnectInfo;
use axum::http::{HeaderMap, Request, header};
use hailmesh_coop::Base64;
use hailmesh_office::{Office, now, routes};
use serde_json::{Value, json};
use tower::ServiceExt as _;

use crate::common::{HERE, HOUR, founded, jpeg, question};

/// The status, the headers and the body of the answer to `METHOD PATH`.
async fn send(router: &Router, line: &str, token: &str, body: impl ToString) -> (u16, HeaderMap, String) {
    let (method, path) = line.split_once(' ').unwrap();
    let mut request =
        Request::builder().method(method).uri(path).extension(ConnectInfo(SocketAddr::new(HERE, 1)));
    if !token.is_empty() {
        request = request.header(header::AUTHORIZATION, format!("Bearer {token}"));
    }
    let answer = router.clone().oneshot(request.body(Body::from(body.to_string())).unwrap()).await.unwrap();
    let (head, body) = answer.into_parts();
    let body = to_bytes(body, 1 << 20).await.unwrap();
    (head.status.as_u16(), head.headers, String::from_utf8_lossy(&body).into_owned())
}

#[tokio::test]
async fn every_staff_route_needs_the_present_token() {
    let (dir, office) = founded().await;
    let (old, router) = (office.staff_token().await.unwrap(), routes(office, Vec::new()));
    let token = Office::open(dir.path()).await.unwrap().replace_staff_token().await.unwrap();
    let lines = [
        "GET /staff/api/office",
        "DELETE /staff/api/applications/AAAAAA",
        "POST /staff/api/applications/AAAAAA/approve",
        "POST /staff/api/members/1/renew",
        "POST /staff/api/members/1/revoke",
        "GET /staff/api/members/1/photo",
        "GET /staff/api/members/1/sticker",
        "POST /staff/api/complaints/1/close",
        "GET /staff/api/complaints/1/receipt",
    ];
    assert_eq!(include_str!("../../src/routes/staff.rs").matches("\"/staff/api/").count(), lines.len());
    for line in lines {
        for wrong in ["", " ", &old, &token[..63]] {
            assert_eq!(send(&router, line, wrong, "{}").await.0, 401, "{line}");
        }
        assert!([200, 404, 422].contains(&send(&router, line, &token, "{}").await.0), "{line}");
    }
}

#[tokio::test]
async fn a_driver_enrols_and_a_clerk_approves() {
    let (_dir, office) = founded().await;
    let (token, router) = (office.staff_token().await.unwrap(), routes(office, Vec::new()));
    let call = async |line: &str, body: Value| {
        let (status, _, body) = send(&router, line, &token, body).await;
        assert_eq!(status, 200, "{body}");
        serde_json::from_str::<Value>(&body).unwrap()
    };
    let code = call("POST /coop/member", json!(question(now(), 1, Some("AA-1")))).await["code"].take();
    assert_eq!(call("GET /staff/api/office", Value::Null).await["waiting"][0]["code"], code);
    let photo = Base64(jpeg(16, 16, &[], |_, _| [9; 3]));
    let papers = json!({ "photo": photo, "licence_ends": "2098-01-01", "insurance_ends": "2097-01-01" });
    let member =
        call(&format!("POST /staff/api/applications/{}/approve", code.as_str().unwrap()), papers).await;
    assert_eq!((&member["state"], &member["insurance_ends"]), (&json!("member"), &json!("2097-01-01")));
    let sticker = call(&format!("GET /staff/api/members/{}/sticker", member["serial"]), Value::Null).await;
    assert!(
        sticker["link"].as_str().unwrap().ends_with(&format!("&hail={}", member["key"].as_str().unwrap()))
    );
    assert_eq!(
        call("POST /coop/member", json!(question(now(), 1, None))).await["pass"]["vehicle"]["plate"],
        "AA-1"
    );
}

#[tokio::test]
async fn strangers_get_the_map_the_poster_and_refusals_that_any_origin_can_read() {
    let (dir, office) = founded().await;
    let map = dir.path().join("town.map");
    std::fs::write(&map, "streets").unwrap();
    let router = routes(office.clone(), vec![dir.path().join("absent.map"), map]);
    for (line, body, expected) in [
        ("GET /coop/news", String::new(), 200),
        ("POST /coop/member", "{".to_owned(), 400),
        ("POST /coop/member", json!(question(now() - HOUR, 1, None)).to_string(), 422),
        ("POST /coop/member", " ".repeat(9 << 10), 413),
        ("POST /coop/complaints", " ".repeat(65 << 10), 413),
    ] {
        let (status, headers, body) = send(&router, line, "", body).await;
        assert_eq!((status, headers[header::ACCESS_CONTROL_ALLOW_ORIGIN].as_bytes()), (expected, &b"*"[..]));
        assert_eq!(body.starts_with("{\"detail\":"), status >= 400, "{body}");
    }
    assert_eq!(send(&router, "GET /coop/map", "", "").await.2, "streets");
    assert_eq!(send(&router, "GET /staff", "", "").await.0, 200);
    assert_eq!(send(&router, "GET /staff/..%2Fweb%2Fstaff.html", "", "").await.0, 404);
    for (poster, style) in
        [(send(&router, "GET /poster", "", "").await.2, "<link"), (office.poster(), "<style>")]
    {
        let parts = ["&lt;Town&gt; &quot;Taxi&quot; {{link}}", &office.link().to_string(), "<svg", style];
        assert!(parts.iter().all(|part| poster.contains(part)), "{poster}");
    }
}
