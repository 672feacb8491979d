//! Requests of the page to a router.

use axum::Router;
use axum::body::Body;
use axum::http::Request;
use futures::StreamExt as _;
use js_sys::Uint8Array;
use tower::ServiceExt as _;
use wasm_bindgen::prelude::JsError;

use crate::host::Answer;

/// The headers come as names and values in turn.
pub(crate) fn request(
    method: &str,
    path: &str,
    headers: &[String],
    body: Vec<u8>,
) -> Result<Request<Body>, JsError> {
    let request = Request::builder().method(method).uri(path);
    let (pairs, _) = headers.as_chunks();
    let request = pairs.iter().fold(request, |request, [name, value]| request.header(name, value));
    Ok(request.body(Body::from(body))?)
}

pub(crate) async fn respond(router: Router, request: Request<Body>, answer: Answer) -> Result<(), JsError> {
    let (head, body) = router.oneshot(request).await?.into_parts();
    let pairs =
        head.headers.iter().flat_map(|(name, value)| [name.as_str(), value.to_str().unwrap_or_default()]);
    answer.head(head.status.as_u16(), pairs.map(str::to_owned).collect());
    let cancelled = wasm_bindgen_futures::JsFuture::from(answer.cancelled());
    let mut pieces = body.into_data_stream().take_until(cancelled);
    while let Some(piece) = pieces.next().await {
        answer.piece(Uint8Array::from(&piece?[..]));
    }
    Ok(())
}
