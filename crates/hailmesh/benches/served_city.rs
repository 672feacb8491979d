//! An hour of a city with 50 cars over HTTP, against the same test in Rust. A desk orders every five minutes, and reads
//! its feed every five seconds. The processor time over HTTP includes the client's. It needs Linux.

use std::io::{BufRead as _, BufReader};
use std::process::{Command, Stdio};

use hailmesh_sdk::prelude::*;
use reqwest::Method;
use serde_json::{Value, json};

type Outcome<T> = Result<T, Box<dyn std::error::Error>>;

const RATIO_MAX: f64 = 2.0;
const STEP_MS: u64 = 5_000;
const STEPS: u64 = 3_600_000 / STEP_MS;
const STEPS_PER_ORDER: u64 = 60;

/// The processor time of this process and of its ended children, in clock ticks.
fn ticks() -> Outcome<f64> {
    let stat = std::fs::read_to_string("/proc/self/stat")?;
    Ok(stat.split(' ').skip(13).take(4).map(str::parse::<f64>).sum::<Result<_, _>>()?)
}

/// Returns the agreements of the whole city.
fn in_rust() -> u64 {
    let report = OpenCity::run(&City::grid().drivers(50).riders_per_hour(150.0).seed(0), async |city| {
        let door = "40.018,-73.965".parse()?;
        let trip = Trip::new(door, "40.030,-73.950".parse()?);
        let desk = Rider::at(door).home("desk").start(&city.network()).await?;
        let mut after = 0;
        for step in 0..STEPS {
            if step % STEPS_PER_ORDER == 0 {
                desk.place_order(&step.to_string(), &Passenger::default(), trip).await?;
            }
            tokio::time::sleep(Duration::from_millis(STEP_MS - 1)).await;
            let Ok(page) = tokio::time::timeout(Duration::from_millis(1), desk.feed(after)).await else {
                continue;
            };
            for entry in page?.entries {
                after = entry.number;
                if let Some((ride, code)) = desk.ride(entry.ride).await?.zip(entry.boarding_code) {
                    city.give_code(&ride, code).await?;
                }
            }
        }
        Ok(())
    });
    report.run.agreements
}

async fn over_http(city: &Value) -> Outcome<Value> {
    let http = reqwest::Client::builder().no_proxy().tls_certs_only([]).build()?;
    let call = async |api: &Value, method: Method, path: &str, body: Value| -> Outcome<Value> {
        let request = http.request(method, format!("{}/v1/{path}", api["url"].as_str().ok_or("no URL")?));
        let request = request.bearer_auth(api["token"].as_str().ok_or("no token")?).json(&body);
        Ok(request.send().await?.error_for_status()?.json().await?)
    };
    let door = json!({ "lat": 40.018, "lon": -73.965 });
    let order =
        json!({ "trip": { "from": door, "to": { "lat": 40.03, "lon": -73.95 }, "for_passenger": true } });
    let desk =
        call(city, Method::POST, "nodes", json!({ "name": "desk", "role": "rider", "at": door })).await?;
    let mut page = json!({ "next": 0 });
    for step in 0..STEPS {
        if step % STEPS_PER_ORDER == 0 {
            call(&desk, Method::PUT, &format!("orders/{step}"), order.clone()).await?;
        }
        call(city, Method::POST, "clock/advance", json!({ "ms": STEP_MS })).await?;
        page = call(&desk, Method::GET, &format!("feed?after={}", page["next"]), Value::Null).await?;
        for entry in page["items"].as_array().ok_or("no entries")? {
            if let Some((ride, code)) = entry["ride_id"].as_str().zip(entry["boarding_code"].as_str()) {
                call(
                    city,
                    Method::POST,
                    &format!("nodes/desk/rides/{ride}/give-code"),
                    json!({ "code": code }),
                )
                .await?;
            }
        }
    }
    Ok(call(city, Method::GET, "report", Value::Null).await?["agreements"].take())
}

fn served() -> Outcome<Value> {
    let scenario = tempfile::NamedTempFile::with_suffix(".toml")?;
    std::fs::write(&scenario, "[grid]\nriders_per_hour = 150\n")?;
    let mut server = Command::new(env!("CARGO_BIN_EXE_hailmesh"))
        .args(["sim", "serve", "--fleet=50", "--json"])
        .arg(scenario.path())
        .stdout(Stdio::piped())
        .spawn()?;
    let line =
        BufReader::new(server.stdout.take().ok_or("no output")?).lines().next().ok_or("no address")??;
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build()?;
    let agreements = runtime.block_on(over_http(&serde_json::from_str(&line)?));
    server.kill()?;
    server.wait()?;
    agreements
}

fn main() -> Outcome<()> {
    let agreements = in_rust();
    let rust_ticks = ticks()?;
    let served_agreements = served()?;
    let http_ticks = ticks()? - rust_ticks;
    let ratio = http_ticks / rust_ticks;
    println!(
        "Rust: {agreements} agreements, {rust_ticks} ticks; HTTP: {served_agreements}, {http_ticks}; ratio {ratio:.2}"
    );
    assert!(ratio <= RATIO_MAX, "the ratio is above {RATIO_MAX}");
    Ok(())
}
