//! A car that takes its position from gpsd, by the protocol of `gpsd_json(5)`.

use std::convert::Infallible;
use std::time::Duration;

use hailmesh_market::Action;
use hailmesh_node::NodeHandle;
use hailmesh_types::{GeoPoint, Private};
use jiff::Timestamp;
use serde::Deserialize;
use tokio::io::{AsyncBufReadExt as _, AsyncReadExt as _, AsyncWriteExt as _, BufReader};
use tokio::net::TcpStream;
use tokio::time::{Instant, sleep, timeout, timeout_at};

use crate::output::Output;

const WATCH_COMMAND: &[u8] = b"?WATCH={\"enable\":true,\"json\":true};\n";
/// The longest line. Those of gpsd itself are shorter.
const LINE_BYTES_MAX: u64 = 16 * 1_024;
/// The `mode` of a fix in two dimensions.
const MODE_MIN: u8 = 2;
/// The greatest estimated error of a usable fix, metres.
const ERROR_MAX_M: f64 = 200.0;
/// How far the time of a usable fix may be from that of this machine, and how long a car offers rides without one.
const FIX_AGE_MAX: Duration = Duration::from_secs(30);
/// Receivers may report ten times a second.
const MOVE_INTERVAL_MIN: Duration = Duration::from_secs(1);
const CONNECT_TIMEOUT: Duration = Duration::from_secs(5);
const BACKOFF_MIN: Duration = Duration::from_millis(500);
const BACKOFF_MAX: Duration = Duration::from_secs(10);

/// The fields of a report that the node uses.
#[derive(Deserialize)]
struct Report {
    class: String,
    #[serde(default)]
    mode: u8,
    time: Option<String>,
    lat: Option<f64>,
    lon: Option<f64>,
    /// The estimated errors in metres: horizontal, in longitude and in latitude.
    eph: Option<f64>,
    epx: Option<f64>,
    epy: Option<f64>,
}

impl Report {
    /// The position of a usable fix, or what is wrong with it.
    fn position(&self, now: Timestamp) -> Result<GeoPoint, &'static str> {
        let degrees =
            self.lat.zip(self.lon).filter(|degrees| self.mode >= MODE_MIN && *degrees != (0.0, 0.0));
        let point = degrees.and_then(|(lat, lon)| GeoPoint::from_degrees(lat, lon).ok());
        let point = point.ok_or("the receiver finds too few satellites")?;
        let is_recent = |time: &String| {
            time.parse().is_ok_and(|time: Timestamp| now.duration_since(time).unsigned_abs() <= FIX_AGE_MAX)
        };
        if !self.time.as_ref().is_none_or(is_recent) {
            return Err("the time of its reports is not that of this machine");
        }
        let error_m = self.eph.or_else(|| Some(self.epx?.hypot(self.epy?)));
        if error_m.is_some_and(|error_m| error_m > ERROR_MAX_M) {
            return Err("its positions are too inaccurate");
        }
        Ok(point)
    }
}

struct Follower {
    node: NodeHandle,
    address: String,
    out: Output,
    /// When the node last got a position on this connection.
    moved_at: Option<Instant>,
}

/// Gives the node each usable fix, and tells the node and its user when there is none. Never returns.
pub(super) async fn follow(node: NodeHandle, address: String, out: Output) {
    let mut follower = Follower { node, address, out, moved_at: None };
    let mut backoff = BACKOFF_MIN;
    let mut told = String::new();
    loop {
        let Err(why) = follower.watch().await;
        let had_fix = follower.moved_at.take().is_some();
        if had_fix {
            backoff = BACKOFF_MIN;
            follower.execute(Action::LosePosition).await;
        }
        if had_fix || why != told {
            out.remark(format!("gps        no fix from gpsd at {}: {why}; trying again", follower.address));
            told = why;
        }
        sleep(backoff).await;
        backoff = BACKOFF_MAX.min(backoff * 2);
    }
}

impl Follower {
    /// Follows one connection until it fails or brings no usable fix in time, and returns why.
    async fn watch(&mut self) -> Result<Infallible, String> {
        let connected = timeout(CONNECT_TIMEOUT, TcpStream::connect(&self.address)).await;
        let stream = connected.map_err(|_| "it does not answer")?.map_err(|error| error.to_string())?;
        let mut stream = BufReader::new(stream);
        stream.write_all(WATCH_COMMAND).await.map_err(|error| error.to_string())?;
        let mut deadline = Instant::now() + FIX_AGE_MAX;
        let mut flaw = "it reports no receiver";
        while Instant::now() < deadline {
            let Ok(line) = timeout_at(deadline, read_line(&mut stream)).await else { break };
            let report = serde_json::from_slice::<Report>(&line?).ok().filter(|report| report.class == "TPV");
            match report.map(|report| report.position(Timestamp::now())) {
                Some(Ok(point)) => {
                    deadline = Instant::now() + FIX_AGE_MAX;
                    flaw = "its receiver is silent";
                    self.move_to(point).await;
                }
                Some(Err(why)) => flaw = why,
                None => {}
            }
        }
        Err(flaw.to_owned())
    }

    async fn move_to(&mut self, point: GeoPoint) {
        if self.moved_at.is_some_and(|at| at.elapsed() < MOVE_INTERVAL_MIN) {
            return;
        }
        self.execute(Action::Move(Private(point))).await;
        if self.moved_at.replace(Instant::now()).is_none() {
            self.out.remark("gps        the receiver has a fix");
        }
    }

    async fn execute(&self, action: Action) {
        if let Err(error) = self.node.execute(action).await {
            tracing::debug!(%error, "the node refused the report of gpsd");
        }
    }
}

async fn read_line(stream: &mut BufReader<TcpStream>) -> Result<Vec<u8>, String> {
    let mut line = Vec::new();
    stream.take(LINE_BYTES_MAX).read_until(b'\n', &mut line).await.map_err(|error| error.to_string())?;
    match line.last() {
        Some(b'\n') => Ok(line),
        _ if line.len() as u64 == LINE_BYTES_MAX => Err("it has sent a line that is too long".to_owned()),
        _ => Err("it has closed the connection".to_owned()),
    }
}
