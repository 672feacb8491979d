//! The city in a browser: where cars are, who waits, and what was agreed.

use std::collections::VecDeque;
use std::sync::{Arc, Mutex, PoisonError};
use std::time::{Duration, Instant};

use axum::extract::{Path, State};
use axum::http::{StatusCode, header};
use axum::response::{IntoResponse as _, Response};
use axum::routing::get;
use axum::{Json, Router};
use hailmesh_region::unpacked;
use hailmesh_types::GeoPoint;
use serde_json::{Value, json};

use super::{DemoConfig, Scene, Streets};
use crate::{output, page};

/// Agreements that the page lists.
const NEWS_MAX: usize = 8;
/// Someone watches if the page has asked within this time.
const VIEWER_TIMEOUT: Duration = Duration::from_secs(2);
/// People take so many times longer while someone watches: otherwise cars would jump.
const SLOWDOWN_FACTOR: u32 = 6;

/// A car on its way.
#[derive(Debug)]
struct Car {
    /// At least one point.
    line: Vec<GeoPoint>,
    since: Instant,
    takes: Duration,
    is_busy: bool,
}

impl Car {
    fn at(&self, now: Instant) -> GeoPoint {
        let part = now.duration_since(self.since).as_secs_f64() / self.takes.as_secs_f64().max(0.001);
        let legs = || self.line.windows(2).map(|leg| (leg[0], leg[1], leg[0].distance_m(leg[1])));
        let mut left = part * legs().map(|(_, _, metres)| metres).sum::<f64>();
        for (from, to, metres) in legs() {
            if left < metres {
                return from.part_way_to(to, left / metres);
            }
            left -= metres;
        }
        self.line[self.line.len() - 1]
    }
}

#[derive(Debug, Default)]
struct CityView {
    cars: Vec<Option<Car>>,
    waiting: Vec<Option<GeoPoint>>,
    news: VecDeque<Value>,
    agreed: u32,
    completed: u32,
    settle: VecDeque<Duration>,
    asked_at: Option<Instant>,
}

/// What can be seen of the city.
#[derive(Debug)]
pub(super) struct Watch {
    seen: Mutex<CityView>,
    streets: Streets,
}

impl Watch {
    pub(super) fn new(config: &DemoConfig, streets: Streets) -> Arc<Self> {
        let mut seen = CityView::default();
        seen.cars.resize_with(config.drivers.into(), || None);
        seen.waiting.resize(config.riders.into(), None);
        Arc::new(Self { seen: Mutex::new(seen), streets })
    }

    fn with<T>(&self, look: impl FnOnce(&mut CityView) -> T) -> T {
        look(&mut self.seen.lock().unwrap_or_else(PoisonError::into_inner))
    }

    /// How long people take for something.
    pub(super) fn pace(&self, span: Duration) -> Duration {
        let is_watched = self.with(|seen| seen.asked_at.is_some_and(|at| at.elapsed() < VIEWER_TIMEOUT));
        if is_watched { span * SLOWDOWN_FACTOR } else { span }
    }

    /// A car sets out, and takes this long.
    pub(super) fn drive(&self, driver: usize, to: GeoPoint, takes: Duration, is_busy: bool) {
        self.with(|seen| {
            let Some(car) = seen.cars.get_mut(driver) else { return };
            let now = Instant::now();
            let from = car.as_ref().map_or(to, |car| car.at(now));
            *car = Some(Car { line: self.streets.route(from, to), since: now, takes, is_busy });
        });
    }

    /// Where a car has driven last.
    pub(super) fn goal(&self, driver: usize) -> Option<GeoPoint> {
        self.with(|seen| seen.cars.get(driver)?.as_ref()?.line.last().copied())
    }

    /// A rider waits at a place, or not any more.
    pub(super) fn wait(&self, rider: usize, at: Option<GeoPoint>) {
        self.with(|seen| seen.waiting.get_mut(rider).map(|waiting| *waiting = at));
    }

    /// What the terminal tells, too.
    pub(super) fn note(&self, scene: &Scene) {
        self.with(|seen| match scene {
            Scene::Firm { rider, driver, fare, settle, .. } => {
                seen.agreed += 1;
                seen.settle.push_back(*settle);
                if seen.settle.len() > 100 {
                    seen.settle.pop_front();
                }
                let ms = u64::try_from(settle.as_millis()).unwrap_or(u64::MAX);
                seen.news.push_front(
                    json!({ "rider": rider, "driver": driver, "fare": output::money(fare), "ms": ms }),
                );
                seen.news.truncate(NEWS_MAX);
            }
            Scene::Completed { .. } => seen.completed += 1,
            Scene::Open { .. } | Scene::Failed { .. } => {}
        });
    }

    fn now(&self) -> Value {
        self.with(|seen| {
            let now = Instant::now();
            seen.asked_at = Some(now);
            let cars = seen.cars.iter().flatten().map(|car| {
                let mut at = point(car.at(now));
                at["busy"] = car.is_busy.into();
                at
            });
            let mut settle: Vec<_> = seen.settle.iter().map(Duration::as_millis).collect();
            settle.sort_unstable();
            json!({
                "cars": cars.collect::<Vec<_>>(),
                "waiting": seen.waiting.iter().flatten().copied().map(point).collect::<Vec<_>>(),
                "riders": seen.waiting.len(),
                "agreed": seen.agreed,
                "completed": seen.completed,
                "settle_ms": settle.get(settle.len() / 2).and_then(|ms| u64::try_from(*ms).ok()),
                "news": seen.news,
            })
        })
    }

    /// Serves the page on this machine, and returns its address.
    pub(super) async fn serve(self: Arc<Self>) -> std::io::Result<String> {
        let now = get(async |State(watch): State<Arc<Self>>| Json(watch.now()));
        let data = Router::new()
            .route("/city.json", now)
            .route("/town.json", get(town))
            .route("/v1/map/squares/{level}/{x}/{y}", get(tile));
        page::serve("city.html", data.with_state(self)).await
    }
}

fn point(at: GeoPoint) -> Value {
    json!({ "lat": at.lat(), "lon": at.lon() })
}

/// What the page shows of a map; null without one.
async fn town(State(watch): State<Arc<Watch>>) -> Json<Option<Value>> {
    let corners: Vec<Value> = watch.streets.corners().iter().copied().map(point).collect();
    let region = watch.streets.region();
    Json(region.map(|region| json!({ "corners": corners, "attribution": region.about().attribution })))
}

async fn tile(State(watch): State<Arc<Watch>>, Path((level, x, y)): Path<(u8, u32, u32)>) -> Response {
    let Some(region) = watch.streets.region() else { return StatusCode::NOT_FOUND.into_response() };
    match region.tile(level, x, y).await {
        Ok(Some(tile)) => ([(header::CONTENT_TYPE, "application/json")], unpacked(&tile)).into_response(),
        Ok(None) => StatusCode::NO_CONTENT.into_response(),
        Err(_) => StatusCode::INTERNAL_SERVER_ERROR.into_response(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn cars_drive_around_the_corner() {
        let point = |lat, lon| GeoPoint::from_degrees(lat, lon).unwrap();
        let since = Instant::now();
        let takes = Duration::from_secs(3);
        let line = Streets::default().route(point(0.01, 0.01), point(0.0, 0.03));
        let car = Car { line, since, takes, is_busy: false };
        let places =
            [point(0.01, 0.01), point(0.0, 0.01), point(0.0, 0.02), point(0.0, 0.03), point(0.0, 0.03)];
        for (seconds, place) in (0..).zip(places) {
            assert!(
                car.at(since + Duration::from_secs(seconds)).distance_m(place) < 1.0,
                "after {seconds} s"
            );
        }
    }
}
