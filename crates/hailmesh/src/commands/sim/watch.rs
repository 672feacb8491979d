//! `hailmesh sim watch`.

use std::io;
use std::path::Path;

use axum::Router;
use axum::http::header;
use axum::routing::get;
use encoding_rs_io::DecodeReaderBytes;
use hailmesh_listener::page;
use hailmesh_node::home::open_within;
use hailmesh_types::FileLimit;
use serde::Deserialize;
use serde::de::IgnoredAny;

use super::files::REPLAY_FILE;
use crate::cli::sim::SimWatchArgs;
use crate::exit::{Exit, Failure};
use crate::output::Output;
use crate::signals::Signals;

/// The largest replay: browsers hold no longer text.
const REPLAY_LIMIT: FileLimit = FileLimit::mib(512);

/// The fields without which the page has nothing to play.
#[derive(Deserialize)]
struct RequiredFields {
    #[serde(rename = "points")]
    _points: IgnoredAny,
    #[serde(rename = "runs")]
    _runs: IgnoredAny,
}

pub(super) async fn run(args: &SimWatchArgs, out: Output) -> Result<Exit, Failure> {
    let path = if args.results.is_dir() { args.results.join(REPLAY_FILE) } else { args.results.clone() };
    let replay = read(&path).map_err(|error| {
        Failure::new(Exit::BadConfig, format!("{}: {error}", path.display()))
            .hint(format!("`hailmesh sim run SCENARIO --out DIR` writes a {REPLAY_FILE}"))
    })?;
    let mut signals = Signals::new()?;
    let replay = axum::body::Bytes::from(replay);
    let data = get(async move || ([(header::CONTENT_TYPE, "application/json")], replay));
    let url = page::serve("replay.html", Router::new().route("/replay.json", data)).await;
    let url = url.map_err(|error| Failure::failed(format!("the page: {error}")))?;
    if args.print || open::that_detached(&url).is_err() {
        out.line(url)?;
    } else {
        out.remark(format!("the city plays in your browser: {url}"));
    }
    out.remark("Ctrl-C ends it");
    signals.next().await;
    Ok(Exit::Ok)
}

/// A replay in UTF-8.
fn read(path: &Path) -> io::Result<Vec<u8>> {
    let bytes = REPLAY_LIMIT.read(DecodeReaderBytes::new(open_within(path, REPLAY_LIMIT)?))?;
    match serde_json::from_slice::<RequiredFields>(&bytes) {
        Ok(_) => Ok(bytes),
        Err(error) => Err(io::Error::new(io::ErrorKind::InvalidData, format!("this is no replay: {error}"))),
    }
}
