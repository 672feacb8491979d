//! What the page shows of the simulated riders, and whether a person is looking.

use std::collections::VecDeque;
use std::time::{Duration, Instant};

use hailmesh_terminal::output;
use hailmesh_types::GeoPoint;
use parking_lot::{Mutex, MutexGuard};
use serde_json::{Value, json};

use super::Scene;
use crate::scene::GUEST_DRIVER;

/// Agreements that the page lists.
const NEWS_MAX: usize = 8;
/// The number of latest agreements whose median time the page shows.
const SETTLE_TIMES_MAX: usize = 100;
/// Someone watches if the page has asked within this time.
const VIEWER_TIMEOUT: Duration = Duration::from_secs(2);

#[derive(Debug, Default)]
struct CityView {
    waiting: Vec<Option<GeoPoint>>,
    news: VecDeque<Value>,
    agreed: u32,
    completed: u32,
    settle: VecDeque<Duration>,
    asked_at: Option<Instant>,
    has_visitor: bool,
}

/// What can be seen of the city's riders.
#[derive(Debug)]
pub(super) struct Watch(Mutex<CityView>);

impl Watch {
    pub(super) fn new(riders: usize) -> Self {
        Self(Mutex::new(CityView { waiting: vec![None; riders], ..CityView::default() }))
    }

    /// Whether the page is open, or has had a visitor.
    pub(super) fn has_viewer(&self) -> bool {
        let view = self.view();
        view.has_visitor || view.asked_at.is_some_and(|at| at.elapsed() < VIEWER_TIMEOUT)
    }

    pub(super) fn note_visitor(&self) {
        self.view().has_visitor = true;
    }

    /// A rider waits at a place, or not any more.
    pub(super) fn wait(&self, rider: usize, at: Option<GeoPoint>) {
        self.view().waiting[rider] = at;
    }

    /// What the terminal tells, too.
    pub(super) fn note(&self, scene: &Scene) {
        let mut view = self.view();
        match scene {
            Scene::Firm { rider, driver, fare, settle, .. } => {
                view.agreed += 1;
                view.settle.push_front(*settle);
                view.settle.truncate(SETTLE_TIMES_MAX);
                let driver = Some(driver).filter(|driver| **driver != GUEST_DRIVER);
                let fare = output::money(fare);
                view.news.push_front(
                    json!({ "rider": rider, "driver": driver, "fare": fare, "ms": millis(settle) }),
                );
                view.news.truncate(NEWS_MAX);
            }
            Scene::Completed { .. } => view.completed += 1,
            _ => {}
        }
    }

    /// Answers the page.
    pub(super) fn json(&self) -> Value {
        let mut view = self.view();
        view.asked_at = Some(Instant::now());
        let mut settle_ms: Vec<u64> = view.settle.iter().map(millis).collect();
        settle_ms.sort_unstable();
        json!({
            "waiting": view.waiting.iter().flatten().copied().map(point).collect::<Value>(),
            "riders": view.waiting.len(),
            "agreed": view.agreed,
            "completed": view.completed,
            "settle_ms": settle_ms.get(settle_ms.len() / 2),
            "news": view.news,
        })
    }

    fn view(&self) -> MutexGuard<'_, CityView> {
        self.0.lock()
    }
}

/// A place as the page reads it.
pub(super) fn point(at: GeoPoint) -> Value {
    json!({ "lat": at.lat(), "lon": at.lon() })
}

fn millis(span: &Duration) -> u64 {
    u64::try_from(span.as_millis()).unwrap_or(u64::MAX)
}
