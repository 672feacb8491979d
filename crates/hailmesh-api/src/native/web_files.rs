//! The files of the web app.

use std::collections::BTreeMap;
use std::sync::LazyLock;

use axum::extract::Path;
use axum::http::{HeaderMap, HeaderName, HeaderValue, header};
use axum::response::{IntoResponse, Response};
use axum::routing::get;
use axum::{Json, Router};
use hailmesh_types::{CashStep, Currency};
use serde_json::{Value, json};

use crate::app::App;
use crate::schemas::{Code, Problem};

/// The page may load and ask its own node only.
const PAGE_SECURITY_POLICY: &str = "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self' data: blob:; \
                      connect-src 'self'; manifest-src 'self'; form-action 'none'; base-uri 'none'; \
                      frame-ancestors 'none'";

/// Where the smallest coin is worth so many whole units, a keypad has a key for three zeros.
const LARGE_COIN_UNITS: u64 = 50;

/// [`other_digits`], and two lists: `whole_units` has the currencies that are counted without their minor units, and
/// `large_coins` those whose smallest coin is worth at least [`LARGE_COIN_UNITS`].
static CURRENCY_DIGITS: LazyLock<Value> = LazyLock::new(|| {
    let letters = || b'A'..=b'Z';
    let codes = letters().flat_map(|a| letters().flat_map(move |b| letters().map(move |c| [a, b, c])));
    let currencies = codes.flat_map(Currency::from_bytes);
    let whole = currencies.clone().filter(|it| it.digits() > 0 && it.counts_in_whole_units());
    let large = currencies.filter(|it| u64::from(CashStep::of(*it).minor()) >= LARGE_COIN_UNITS * it.unit());
    let mut all = json!(other_digits());
    all["whole_units"] = whole.map(|currency| currency.to_string()).collect();
    all["large_coins"] = large.map(|currency| currency.to_string()).collect();
    all
});

/// The page and what it loads.
pub(super) fn routes() -> Router<App> {
    let asset = async |Path(path): Path<String>| file(&path);
    Router::new().route("/", get(async || file("index.html"))).route("/app/{*path}", get(asset))
}

/// A file of the web app, as it is served.
#[must_use]
pub fn file(path: &str) -> Response {
    if path == "currency-digits.json" {
        return Json(&*CURRENCY_DIGITS).into_response();
    }
    if path == "languages.json" {
        return Json(hailmesh_app::languages()).into_response();
    }
    let Some(found) = hailmesh_app::file(path) else {
        return Problem::new(Code::NotFound, "the app has no such file").into_response();
    };
    let headers: [(HeaderName, HeaderValue); 5] = [
        (header::CONTENT_TYPE, HeaderValue::from_static(media_type(path))),
        (header::CONTENT_SECURITY_POLICY, HeaderValue::from_static(PAGE_SECURITY_POLICY)),
        (header::REFERRER_POLICY, HeaderValue::from_static("no-referrer")),
        (header::X_CONTENT_TYPE_OPTIONS, HeaderValue::from_static("nosniff")),
        (header::CACHE_CONTROL, HeaderValue::from_static("no-cache")),
    ];
    (HeaderMap::from_iter(headers), found.into_owned()).into_response()
}

/// The media type of a file of the app.
#[must_use]
pub fn media_type(path: &str) -> &'static str {
    match path.rsplit_once('.').map_or("", |(_, ending)| ending) {
        "html" => "text/html; charset=utf-8",
        "css" => "text/css; charset=utf-8",
        "js" => "text/javascript; charset=utf-8",
        "json" => "application/json",
        "png" => "image/png",
        "svg" => "image/svg+xml",
        "wasm" => "application/wasm",
        "webmanifest" => "application/manifest+json",
        _ => "text/plain; charset=utf-8",
    }
}

/// The digits of each currency that has not two, for the app.
#[must_use]
pub fn other_digits() -> BTreeMap<&'static str, u32> {
    let codes = |(digits, codes): (u32, &'static str)| codes.split(' ').map(move |code| (code, digits));
    Currency::OTHER_DIGITS.into_iter().flat_map(codes).collect()
}
