//! A fleet's car, which is offered only while its position is fresh and plausible.

use std::sync::Arc;

use hailmesh_node::NodeError;
use hailmesh_node::market::{Action, BREAK_MAX};
use hailmesh_rt::time::{Duration, Instant, sleep, sleep_until};
use hailmesh_types::{GeoPoint, Message, Place, Private};
use tokio::sync::{Mutex, Notify};

use super::Account;
use super::fleet_rules::{FleetRules, TOWN_RADIUS_M};
use crate::error::Error;

/// How far a tracker's clock may be ahead of the node's, and for how long a fix may be on its way, milliseconds.
const CLOCK_LEAD_MAX_MS: u64 = 5_000;
/// Smaller times are years ago in milliseconds, and those of today in seconds.
const SECONDS_MAX: u64 = 100_000_000_000;
/// For how long a parked tracker may repeat one fix, milliseconds.
const REPEATS_MAX_MS: u64 = 12 * 3_600_000;
/// After so long, the repeat of a refused fix is the tracker's second word, and no retry of a call, milliseconds.
const REPEAT_DELAY_MIN_MS: u64 = 10_000;
/// A fix is a jump if it is further from the last one than a receiver drifts and a car drives.
const DRIFT_MAX_M: f64 = 200.0;
const SPEED_MAX_M_S: f64 = 45.0;
/// How soon a node that has halted is told again that it has no position.
const PAUSE_RETRY_DELAY: Duration = Duration::from_millis(500);

#[derive(Default)]
pub(super) struct Freshness {
    /// Held while the node is told of a fix or of its end.
    tracker: Arc<Mutex<Tracker>>,
    resumed: Notify,
}

#[derive(Default)]
struct Tracker {
    last: Option<Fix>,
    /// A fix that counts only once another confirms it.
    doubted: Option<Report>,
    /// Why the latest report was refused. It names no place.
    refusal: Option<String>,
    is_at_depot: bool,
}

#[derive(Clone, Copy)]
struct Report {
    point: GeoPoint,
    /// The tracker's time of the fix, if it has named one.
    at_ms: Option<u64>,
    heard_ms: u64,
}

impl Report {
    fn repeats(&self, other: &Self) -> bool {
        self.at_ms.is_some() && (self.at_ms, self.point) == (other.at_ms, other.point)
    }

    fn time_ms(&self) -> u64 {
        self.at_ms.map_or(self.heard_ms, |at_ms| at_ms.min(self.heard_ms))
    }

    fn is_reachable_from(&self, point: GeoPoint, since_ms: u64) -> bool {
        let driven = Duration::from_millis(self.time_ms().saturating_sub(since_ms));
        self.point.distance_m(point) <= SPEED_MAX_M_S.mul_add(driven.as_secs_f64(), DRIFT_MAX_M)
    }
}

#[derive(Clone, Copy)]
struct Fix {
    report: Report,
    /// When the car was last known to be there.
    seen_ms: u64,
    expires: Instant,
    /// Whether the node has been told that the fix no longer counts.
    is_paused: bool,
}

impl Tracker {
    /// When the car was at the place of a report, or why the report does not count.
    fn judge(&mut self, report: Report, ttl: Duration) -> Result<u64, String> {
        let (now_ms, at_ms) = (report.heard_ms, report.at_ms.unwrap_or(report.heard_ms));
        if at_ms < SECONDS_MAX {
            return Err(format!("at_ms {at_ms} looks like seconds: expected milliseconds, such as {now_ms}"));
        }
        if at_ms > now_ms + CLOCK_LEAD_MAX_MS {
            return Err(format!("at_ms {at_ms} is in the future: the fleet's clock reads {now_ms}"));
        }
        let age_ms = now_ms.saturating_sub(at_ms);
        let is_repeated =
            |doubted: Report| report.repeats(&doubted) && now_ms >= doubted.heard_ms + REPEAT_DELAY_MIN_MS;
        let is_parked = self.last.is_some_and(|last| report.repeats(&last.report))
            || self.doubted.is_some_and(is_repeated);
        if is_parked && age_ms < REPEATS_MAX_MS {
            return Ok(now_ms);
        }
        let too_old = (Duration::from_millis(age_ms) >= ttl).then(|| {
            format!("at_ms {at_ms} is older than {} s: the fleet's clock reads {now_ms}", ttl.as_secs())
        });
        if report.at_ms.is_some()
            && self.last.is_some_and(|last| !last.is_paused && at_ms < last.report.time_ms())
        {
            return Err(too_old.unwrap_or_else(|| format!("at_ms {at_ms}: the car has a later fix")));
        }
        let is_confirmed = |doubted: Report| {
            !report.repeats(&doubted) && report.is_reachable_from(doubted.point, doubted.time_ms())
        };
        let is_jump = |last: Fix| !report.is_reachable_from(last.report.point, last.seen_ms);
        let doubt = if let Some(too_old) = too_old {
            too_old
        } else if self.last.is_some_and(is_jump) && !self.doubted.is_some_and(is_confirmed) {
            "the fix is a jump that no car can drive: it counts once a second fix confirms it".to_owned()
        } else {
            return Ok(report.time_ms());
        };
        if !self.doubted.is_some_and(|doubted| report.repeats(&doubted)) {
            self.doubted = Some(report);
        }
        Err(doubt)
    }
}

/// A car's last fix.
#[derive(Debug, Clone, Copy)]
pub struct LastFix {
    /// Where the car was.
    pub point: Private<GeoPoint>,
    /// How long ago that was.
    pub age: Duration,
    /// Whether the car may be offered by it.
    pub is_fresh: bool,
}

fn refused(text: String) -> Error {
    Error::BadValue(Message::plain(text))
}

impl Account {
    /// Makes this a car of a fleet. Its offer pauses until the first fix, and whenever the last one is too old.
    pub(crate) async fn join_fleet(&self, car: Arc<str>, rules: Arc<FleetRules>) -> Result<(), Error> {
        if self.0.fleet.set((car, rules)).is_ok() {
            hailmesh_rt::spawn(
                self.closing().clone().run_until_cancelled_owned(self.clone().pause_when_due()),
            );
        }
        self.pause(&mut *self.0.freshness.tracker.lock().await).await
    }

    /// Whether this is a car of a fleet.
    #[must_use]
    pub fn is_in_fleet(&self) -> bool {
        self.0.fleet.get().is_some()
    }

    /// Gives the node a position. `at_ms` is the time of the fix if that is not now, and counts only in a fleet.
    ///
    /// # Errors
    /// When the node has halted. In a fleet also for a place or a time that is not plausible.
    pub async fn report_fix(&self, Place { point, sure }: Place, at_ms: Option<u64>) -> Result<(), Error> {
        let Some((car, rules)) = self.0.fleet.get() else {
            return Ok(self.node().execute(Action::Move(Private(point))).await.map(drop)?);
        };
        let mistake = if (point.lat_e7(), point.lon_e7()) == (0, 0) {
            Some("0,0 is what a receiver reports without a fix".to_owned())
        } else {
            let slip = rules.slip_in(car, point).filter(|_| !sure);
            slip.map(|slip| {
                format!("the fix is near the other cars only with {slip}; if it is right, add \"sure\": true")
            })
        };
        let mut tracker = Arc::clone(&self.0.freshness.tracker).lock_owned().await;
        let report = Report { point, at_ms, heard_ms: self.node().now().await?.as_millis() };
        let judged = mistake.map_or_else(|| tracker.judge(report, rules.fix_ttl), Err);
        tracker.refusal = judged.clone().err();
        let seen_ms = judged.map_err(refused)?;
        let left = rules.fix_ttl.saturating_sub(Duration::from_millis(report.heard_ms - seen_ms));
        let fix = Fix { report, seen_ms, expires: Instant::now() + left, is_paused: false };
        let (account, is_at_depot) = (self.clone(), rules.is_depot(point));
        // In a task, so that a caller who leaves cannot give the node a position that never expires.
        let moving = hailmesh_rt::spawn(async move { account.move_to(&mut tracker, fix, is_at_depot).await });
        moving.await.map_err(|_| NodeError::Stopped)?
    }

    async fn move_to(&self, tracker: &mut Tracker, fix: Fix, is_at_depot: bool) -> Result<(), Error> {
        // A restart begins no shift (P14.9).
        let has_just_worked = |to_ms: u64| fix.report.heard_ms < to_ms + u64::from(BREAK_MAX.as_millis());
        let is_known = is_at_depot
            || tracker.last.is_none() && self.0.online_time.last_ms().is_some_and(has_just_worked);
        let steps = [
            (is_known != tracker.is_at_depot).then_some(Action::AtKnownPlace(is_known)),
            Some(Action::Move(Private(fix.report.point))),
            (is_known != is_at_depot).then_some(Action::AtKnownPlace(is_at_depot)),
        ];
        for step in steps.into_iter().flatten() {
            self.node().execute(step).await?;
        }
        (tracker.is_at_depot, tracker.doubted) = (is_at_depot, None);
        if tracker.last.replace(fix).is_none_or(|before| before.is_paused) {
            self.0.freshness.resumed.notify_one();
        }
        Ok(())
    }

    /// Whether a recent fix of this car, or of another one of its fleet, is in the town of a point.
    pub async fn has_fix_near(&self, point: GeoPoint) -> bool {
        self.0.fleet.get().is_some_and(|(_, rules)| rules.has_car_near(point))
            || self.last_fix().await.is_some_and(|fix| fix.point.0.distance_m(point) < TOWN_RADIUS_M)
    }

    /// Notes why a report could not even be read. The text must name no place.
    pub async fn note_refused_fix(&self, why: &str) {
        self.0.freshness.tracker.lock().await.refusal = Some(why.to_owned());
    }

    /// Why the latest report of a fleet's car was refused.
    pub async fn refused_fix(&self) -> Option<String> {
        self.0.freshness.tracker.lock().await.refusal.clone()
    }

    /// The last fix of a fleet's car since its start.
    pub async fn last_fix(&self) -> Option<LastFix> {
        let ((_, rules), fix) = (self.0.fleet.get()?, self.0.freshness.tracker.lock().await.last?);
        let age = (Instant::now() + rules.fix_ttl).saturating_duration_since(fix.expires);
        Some(LastFix { point: Private(fix.report.point), age, is_fresh: !fix.is_paused })
    }

    async fn pause_when_due(self) {
        loop {
            let mut tracker = self.0.freshness.tracker.lock().await;
            match tracker.last.filter(|fix| !fix.is_paused).map(|fix| fix.expires) {
                None => {
                    drop(tracker);
                    self.0.freshness.resumed.notified().await;
                }
                Some(expires) if expires > Instant::now() => {
                    drop(tracker);
                    sleep_until(expires).await;
                }
                Some(_) => {
                    let paused = self.pause(&mut tracker).await;
                    drop(tracker);
                    if paused.is_err() {
                        sleep(PAUSE_RETRY_DELAY).await;
                    }
                }
            }
        }
    }

    async fn pause(&self, tracker: &mut Tracker) -> Result<(), Error> {
        self.node().execute(Action::LosePosition).await?;
        let Some(fix) = &mut tracker.last else { return Ok(()) };
        fix.is_paused = true;
        if self.node().car_status().await?.open_rides.is_some_and(|rides| !rides.is_empty()) {
            let hint = "check its tracker: the rider sees it stand, and waiting at the pickup earns nothing";
            self.node().report_problem("this car has a ride, and has lost its position", hint).await?;
        }
        Ok(())
    }
}
