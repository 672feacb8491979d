//! The office over HTTP.

use std::collections::{BTreeMap, BTreeSet};
use std::net::SocketAddr;

use axum::Router;
use axum::body::{Body, to_bytes};
use axum::extract::ConnectInfo;
use axum::http::{HeaderMap, Request, header};
use hailmesh_coop::Base64;
use hailmesh_office::{Office, codes, now, routes};
use serde_json::{Value, json};
use tower::ServiceExt as _;

use crate::common::{HERE, HOUR, enrol, founded, jpeg, question};

/// The status, the headers and the body of the answer to `METHOD PATH`.
async fn send(router: &Router, line: &str, token: &str, body: impl ToString) -> (u16, HeaderMap, String) {
    let bearer = format!("Bearer {token}");
    let headers = [("authorization", bearer.as_str())];
    send_with(router, line, if token.is_empty() { &[] } else { &headers }, body).await
}

async fn send_with(
    router: &Router,
    line: &str,
    headers: &[(&str, &str)],
    body: impl ToString,
) -> (u16, HeaderMap, String) {
    let (method, path) = line.split_once(' ').unwrap();
    let mut request =
        Request::builder().method(method).uri(path).extension(ConnectInfo(SocketAddr::new(HERE, 1)));
    for (name, value) in headers {
        request = request.header(*name, *value);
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
        "GET /staff/api/summary",
        "GET /staff/api/applications",
        "GET /staff/api/members",
        "GET /staff/api/members/1",
        "GET /staff/api/complaints",
        "GET /staff/api/audit",
        "DELETE /staff/api/session",
        "POST /staff/api/members/1/erase",
        "DELETE /staff/api/applications/AAAAAA",
        "POST /staff/api/applications/AAAAAA/approve",
        "POST /staff/api/members/1/renew",
        "POST /staff/api/members/1/revoke",
        "GET /staff/api/members/1/photo",
        "GET /staff/api/members/1/sticker",
        "POST /staff/api/complaints/1/close",
        "GET /staff/api/complaints/1/receipt",
        "GET /staff/api/complaints/1/proof",
    ];
    assert_eq!(include_str!("../../src/routes/staff.rs").matches("\"/staff/api/").count(), lines.len());
    for line in lines {
        for wrong in ["", " ", &old, &token[..63]] {
            assert_eq!(send(&router, line, wrong, "{}").await.0, 401, "{line}");
        }
        assert!([200, 404, 422].contains(&send(&router, line, &token, "{}").await.0), "{line}");
    }
    let log = Office::open(dir.path()).await.unwrap().audit_log(None, 1).await.unwrap();
    assert_eq!((log.total, log.items[0].action.as_str()), (2, "wrong_sign_in"));
    assert_eq!(log.items[0].count as usize, 3 * lines.len());
}

#[tokio::test]
async fn a_link_gives_one_session_whose_cookie_opens_only_the_page_in_a_tab() {
    let (_dir, office) = founded().await;
    let router = routes(office.clone(), Vec::new());
    let status = async |secret: &str| send(&router, "GET /staff/api/summary", secret, "").await.0;
    let sign_in = async |link: &str| {
        let code = link.split_once("/staff#join=").unwrap().1;
        assert_eq!(status(code).await, 401);
        let (status, headers, body) = send(&router, "POST /staff/sign-in", "", json!({ "code": code })).await;
        let secret = serde_json::from_str::<Value>(&body).unwrap()["token"].as_str().map(str::to_owned);
        assert_eq!(status, if secret.is_some() { 200 } else { 401 });
        secret.map(|secret| (secret, headers[header::SET_COOKIE].to_str().unwrap().to_owned()))
    };
    let link = async |clerk: &str| office.sign_in_link(now(), clerk).await.unwrap();
    let first = link("Ana").await;
    let (ana, cookie) = sign_in(&first).await.unwrap();
    assert!(sign_in(&first).await.is_none());
    assert!(
        sign_in(&office.sign_in_link(now() - HOUR.saturating_mul(25), "Ana").await.unwrap()).await.is_none()
    );

    assert!(cookie.contains("HttpOnly") && cookie.contains("Secure"), "{cookie}");
    let cookie = ("cookie", cookie.split(';').next().unwrap());
    for (dest, mode) in [("document", "navigate"), ("iframe", "navigate"), ("empty", "cors"), ("", "")] {
        let headers = [cookie, ("sec-fetch-dest", dest), ("sec-fetch-mode", mode)];
        assert_eq!(send_with(&router, "GET /staff", &headers, "").await.2.contains(&ana), dest == "document");
        assert_eq!(send_with(&router, "GET /staff/api/summary", &headers, "").await.0, 401);
    }

    let serial = enrol(&office, now(), 1, "AA-1").await.serial;
    send(&router, &format!("POST /staff/api/members/{serial}/revoke"), &ana, "{}").await;
    assert_eq!(office.audit_log(None, 1).await.unwrap().items[0].actor, "clerk Ana");
    let (budi, _) = sign_in(&link("Budi").await).await.unwrap();
    let (citra, _) = sign_in(&link("Citra").await).await.unwrap();
    send(&router, "DELETE /staff/api/session", &ana, "").await;
    assert_eq!((status(&ana).await, status(&budi).await), (401, 200));
    office.sign_out(now(), "budi").await.unwrap();
    assert_eq!((status(&budi).await, status(&citra).await), (401, 200));
    office.replace_staff_token().await.unwrap();
    assert_eq!(status(&citra).await, 401);
}

#[tokio::test]
async fn lists_come_in_pages_and_only_when_they_have_changed() {
    let (_dir, office) = founded().await;
    let bearer = format!("Bearer {}", office.staff_token().await.unwrap());
    let router = routes(office.clone(), Vec::new());
    for driver in 1..=51 {
        enrol(&office, now(), driver, &format!("AA-{driver}")).await;
    }
    let get = async |query: &str, tag: &str| {
        let headers = [("authorization", bearer.as_str()), ("if-none-match", tag)];
        let (status, headers, body) =
            send_with(&router, &format!("GET /staff/api/{query}"), &headers, "").await;
        let tag = headers.get(header::ETAG).map(|tag| tag.to_str().unwrap().to_owned());
        (status, tag.unwrap_or_default(), serde_json::from_str::<Value>(&body).unwrap_or_default())
    };
    let (_, tag, first) = get("members", "").await;
    assert_eq!((first["items"].as_array().unwrap().len(), &first["pages"]), (50, &json!(2)));
    assert_eq!(get("members", &tag).await, (304, tag.clone(), Value::Null));
    let revoked = &first["items"][0];
    office.revoke_member(now(), revoked["serial"].as_u64().unwrap() as u32, "").await.unwrap();
    assert_eq!(get("members", &tag).await.0, 200);
    assert_eq!(get("members?page=2", "").await.2["items"][0]["key"], revoked["key"]);
    assert_eq!(get("members?search=aa%2051", "").await.2["total"], 1);
    assert_eq!(get("audit?page=2", "").await.2["items"].as_array().unwrap().len(), 2);
    assert_eq!(get("summary", "").await.2["driving"], 50);
    assert_eq!(get("members?page=last", "").await.0, 400);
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
    for outside in ["..%2Fweb%2Fstaff.html", "words/..%2Fmain.js", "from-node.js"] {
        assert_eq!(send(&router, &format!("GET /staff/{outside}"), "", "").await.0, 404);
    }
    for (poster, style) in
        [(send(&router, "GET /poster", "", "").await.2, "<link"), (office.poster(), "<style>")]
    {
        let parts = ["&lt;Town&gt; &quot;Taxi&quot; {{link}}", &office.link().to_string(), "<svg", style];
        assert!(parts.iter().all(|part| poster.contains(part)), "{poster}");
        for heading in ["Scan to ride", "Escanea y viaja", "Pindai dan pesan", "Leia o QR e viaje"] {
            assert!(poster.contains(&format!("<h2>{heading}</h2>")), "{poster}");
        }
    }
}

/// `tests/web/languages.py` demands the arguments of the English in each translation.
#[tokio::test]
async fn every_code_has_a_text_in_every_language() {
    let (_dir, office) = founded().await;
    let router = routes(office, Vec::new());
    let get = async |path: &str| send(&router, &format!("GET /staff/{path}"), "", "").await.2;
    let languages: Vec<String> = serde_json::from_str(&get("languages.json").await).unwrap();
    assert!(
        ["en", "es", "id", "pt"].iter().all(|code| languages.iter().any(|it| it == code)),
        "{languages:?}"
    );
    let all = codes();
    assert_eq!(
        all.iter().map(|(code, _)| code).collect::<BTreeSet<_>>().len(),
        all.len(),
        "a code is used twice"
    );
    for language in languages {
        let catalogue: BTreeMap<String, String> =
            serde_json::from_str(&get(&format!("words/{language}.json")).await).unwrap();
        for (code, arguments) in &all {
            let text = catalogue.get(*code).filter(|text| !text.is_empty());
            let text = text.unwrap_or_else(|| panic!("{language}.json lacks {code}"));
            // In a choice, later braces also begin its cases.
            let is_choice = text.contains(", select,");
            let mut names = text.split('{').skip(1).filter_map(|rest| rest.split([',', '}']).next());
            let is_given = |name| arguments.contains(&name);
            let fits = if is_choice { names.next().is_some_and(is_given) } else { names.all(is_given) };
            assert!(fits, "{language}.json: {code} has the arguments {arguments:?}");
        }
        assert!(language != "en" || catalogue.len() == all.len(), "en.json has a key that is no code");
    }
}

#[tokio::test]
async fn refusals_warnings_and_the_audit_log_have_codes_beside_their_english() {
    let (_dir, office) = founded().await;
    let (token, router) = (office.staff_token().await.unwrap(), routes(office.clone(), Vec::new()));
    let call = async |line: &str, body: Value| {
        serde_json::from_str::<Value>(&send(&router, line, &token, body).await.2).unwrap()
    };
    let serial = enrol(&office, now(), 1, "AA-1").await.serial;
    let (renew, revoke, erase) =
        ["renew", "revoke", "erase"].map(|act| format!("POST /staff/api/members/{serial}/{act}")).into();
    let late = json!(question(now() - HOUR, 1, None));
    for (line, body, code, args) in [
        (renew.as_str(), json!({}), "nothing_to_renew", json!({})),
        (
            &renew,
            json!({ "licence_ends": "2001-02-03" }),
            "paper_ended",
            json!({ "field": "licence_ends", "day": "2001-02-03" }),
        ),
        (&renew, json!({ "photo": "AAAA" }), "bad_photo", json!({})),
        (&revoke, json!({ "reason": "x".repeat(201) }), "bad_reason", json!({ "max": 200 })),
        (&erase, json!({}), "member_not_revoked", json!({ "serial": serial })),
        ("DELETE /staff/api/applications/AAAAAA", json!({}), "no_application", json!({})),
        ("POST /staff/api/complaints/7/close", json!({}), "no_complaint", json!({ "id": "7" })),
        ("POST /coop/member", late, "clock_wrong", json!({})),
    ] {
        let refusal = call(line, body).await;
        assert_eq!(refusal["message"], json!({ "code": code, "args": args, "text": refusal["detail"] }));
    }

    let code = call("POST /coop/member", json!(question(now(), 2, Some("BB-1")))).await["code"].take();
    let photo = Base64(jpeg(16, 16, &[], |_, _| [9; 3]));
    let papers = json!({ "photo": photo, "licence_ends": "2098-01-01", "insurance_ends": "2097-01-01" });
    let member =
        call(&format!("POST /staff/api/applications/{}/approve", code.as_str().unwrap()), papers).await;
    let Value::Object(warning) = &member["warnings"][0] else { panic!("{member}") };
    assert_eq!(
        (&warning["message"]["code"], &warning["message"]["text"]),
        (&json!("same_licence"), &warning["text"])
    );
    let named = json!({ "serial": serial, "name": "Driver One", "plate": "AA-1" });
    assert_eq!(warning["message"]["args"]["member"]["args"], named);
    let entry = call("GET /staff/api/audit", Value::Null).await["items"][0].take();
    let detail = "plate BB-1, licence until 2098-01-01, insurance until 2097-01-01; warned of: same licence";
    assert_eq!((&entry["detail"], &entry["by"]["code"]), (&json!(detail), &json!("by_token")));
    assert_eq!(entry["message"]["args"]["approval"]["args"]["plate"], "BB-1");
    // Erasing the other member would not reach this entry.
    assert!(!entry["message"].to_string().contains("AA-1"), "{entry}");
}
