//! What happens to a town's car on its way, and what its receiver makes of it. Its node is told none of it.

use hailmesh_market::Action;
use hailmesh_types::{AgreementId, GeoPoint, METRES_PER_DEGREE};

use super::leg::{FixFault, Leg};
use super::{DriverPerson, POSITION_INTERVAL_MS, Task, Trip};
use crate::city::freeze::Freeze;
use crate::city::host::Host;
use crate::city::shared::Shared;
use crate::draws::Draws;
use crate::roads::Junction;

const MINUTE_MS: u32 = 60_000;
const REFUELLING_MS: u64 = 240_000;
/// How far from the pickup a car waits for a rider who walks, metres.
const WALK_M: u32 = 120;
const CRAWL_M_PER_MS: f64 = 4.0 / 3_600.0;
/// How much longer than the fastest route a detour is, milliseconds, and how many places are tried for it.
const DETOUR_MS: std::ops::Range<u32> = 2 * MINUTE_MS..18 * MINUTE_MS;
const DETOUR_TRIES: usize = 16;
/// A fix that strays lies so far off for the first part of each period, metres and milliseconds.
const STRAY_M: f64 = 130.0;
const STRAY_MS: u64 = 20_000;
const STRAY_PERIOD_MS: u64 = 120_000;
/// How far off a single false fix lies, metres.
const JUMP_M: f64 = 1_000.0;

#[derive(Clone, Copy)]
enum Mishap {
    Refuels,
    /// The car waits near the pickup for a rider who walks, and its driver reports no arrival yet.
    WaitsNearby,
    Crawls,
    WaitsForFerry,
    Detour,
    /// The node does not run until the car is at the pickup, as behind another app.
    Silence,
    BadFixes(FixFault),
}

const MISHAPS: [Mishap; 9] = [
    Mishap::Refuels,
    Mishap::WaitsNearby,
    Mishap::Crawls,
    Mishap::WaitsForFerry,
    Mishap::Detour,
    Mishap::Silence,
    Mishap::BadFixes(FixFault::Tunnel),
    Mishap::BadFixes(FixFault::Frozen),
    Mishap::BadFixes(FixFault::Jump),
];

/// What the receiver of a car reports while the car stands.
#[derive(Clone, Copy, PartialEq)]
enum Receiver {
    Steady,
    ReportsOnlyMoves,
    Strays,
}

impl Shared {
    fn mishap_share(&self) -> f64 {
        self.options.everyday.map_or(0.0, |everyday| everyday.mishaps)
    }

    fn receiver(&self, host: u32) -> Receiver {
        let kinds = [Receiver::Steady, Receiver::ReportsOnlyMoves, Receiver::Strays];
        let last = if self.mishap_share() > 0.0 { 2 } else { 0 };
        kinds[Draws::of(self.seed, 0x3ece, host.into(), 0).between(0, last) as usize]
    }

    /// The far end of a detour, if the town has room for one.
    fn detour_end(&self, leg: &Leg, draws: &mut Draws) -> Option<Junction> {
        let roads = self.roads();
        let added_ms = |via| {
            (roads.drive(leg.from, via).ms + roads.drive(via, leg.to).ms)
                .saturating_sub(roads.drive(leg.from, leg.to).ms)
        };
        std::iter::repeat_with(|| Junction(draws.between(0, roads.len() as u32 - 1)))
            .take(DETOUR_TRIES)
            .find(|via| DETOUR_MS.contains(&added_ms(*via)))
    }
}

impl DriverPerson {
    /// Whether the car drives to the passenger of this agreement, or waits there for a code.
    pub(in crate::city) fn is_fetching(&self, agreement: AgreementId) -> bool {
        match self.task {
            Task::ToPickup(trip) | Task::Boarding { trip, code: None, refused: 0, .. } => {
                trip.agreement == agreement
            }
            _ => false,
        }
    }

    /// Makes the driver cancel its ride at once.
    pub(in crate::city) fn cancel_at(&mut self, at_ms: u64) {
        self.cancels = self.ride();
        self.next_ms = Some(at_ms);
    }

    /// Whether the car drives to a pickup, and has not been held up on this drive.
    pub(in crate::city) const fn can_stall(&self, at_ms: u64) -> bool {
        matches!(&self.task, Task::ToPickup(Trip { leg, .. }) if at_ms < leg.due_ms && !leg.has_slowdown())
    }

    /// Stops a car that [can stall](Self::can_stall) for a while.
    pub(in crate::city) fn stall(&mut self, at_ms: u64, time_ms: u64) {
        if let Task::ToPickup(Trip { leg, .. }) = &mut self.task {
            leg.slow_down(at_ms.max(leg.left_ms), time_ms, 0.0);
        }
    }
}

impl Host {
    /// Returns whether the driver has cancelled its ride for a test.
    pub(super) fn cancel_if_told(&mut self, shared: &Shared, at_ms: u64) -> bool {
        let ride = self.driver().cancels.take();
        ride.is_some_and(|ride| matches!(self.execute(shared, at_ms, Action::Cancel(ride)), Some(Ok(_))))
    }

    /// Draws the mishap of a drive to a pickup, and returns the leg that the car really begins.
    pub(super) fn draw_mishap(&mut self, shared: &Shared, mut leg: Leg) -> Leg {
        let draws = &mut Draws::of(shared.seed, 0x3154, self.id.into(), leg.left_ms);
        if !draws.chance(shared.mishap_share()) || leg.drive_m <= WALK_M {
            return leg;
        }
        let drive_ms = leg.due_ms - leg.left_ms;
        let from_ms = leg.left_ms + draws.next() % drive_ms.max(1);
        let minutes =
            |draws: &mut Draws, least, most| u64::from(draws.between(least * MINUTE_MS, most * MINUTE_MS));
        match MISHAPS[draws.between(0, MISHAPS.len() as u32 - 1) as usize] {
            Mishap::Refuels => leg.slow_down(from_ms, REFUELLING_MS, 0.0),
            Mishap::WaitsNearby => {
                let near_ms = leg.due_ms - drive_ms * u64::from(WALK_M) / u64::from(leg.drive_m);
                leg.slow_down(near_ms, minutes(draws, 1, 5), 0.0);
            }
            Mishap::Crawls => {
                let speed_share = CRAWL_M_PER_MS * drive_ms as f64 / f64::from(leg.drive_m);
                leg.slow_down(from_ms, minutes(draws, 5, 30), speed_share.min(1.0));
            }
            Mishap::WaitsForFerry => leg.slow_down(from_ms, minutes(draws, 10, 20), 0.0),
            Mishap::Detour => {
                if let Some(via) = shared.detour_end(&leg, draws) {
                    let pickup = leg.to;
                    leg = Leg::new(shared, leg.from, via, leg.left_ms);
                    leg.after_detour = Some(pickup);
                }
            }
            Mishap::Silence => self.freeze = Freeze::between(from_ms, leg.due_ms.min(shared.evening_ms())),
            Mishap::BadFixes(fault) => {
                let time_ms = match fault {
                    FixFault::Jump => POSITION_INTERVAL_MS,
                    FixFault::Tunnel | FixFault::Frozen => draws.between(30_000, 150_000).into(),
                };
                leg.bad_fixes = Some((fault, from_ms, from_ms + time_ms));
            }
        }
        leg
    }

    /// Stops the car for good if its time for that has come. Its node stays online, and it drives again once its ride has ended.
    pub(super) fn stop_if_due(&mut self, shared: &Shared, at_ms: u64) -> Option<()> {
        let share = shared.options.everyday?.stopping;
        let host = self.id;
        let driver = self.driver();
        let (leg, share) = match &mut driver.task {
            Task::ToPickup(trip) => (&mut trip.leg, share),
            Task::ToDrop(trip) => (&mut trip.leg, share / 3.0),
            _ => return None,
        };
        let mut draws = Draws::of(shared.seed, 0x570b, host.into(), leg.left_ms);
        let stop_ms = leg.left_ms + draws.next() % (leg.due_ms - leg.left_ms).max(1);
        let is_due = draws.chance(share) && (stop_ms..leg.due_ms).contains(&at_ms);
        (is_due && driver.stopped_ms.is_none()).then(|| {
            leg.stop(at_ms);
            driver.stopped_ms = Some(at_ms);
        })
    }

    /// At the far end of a detour, the car turns towards the pickup.
    pub(super) fn end_detour_if_due(&mut self, shared: &Shared, at_ms: u64) {
        let driver = self.driver();
        if let Task::ToPickup(Trip { leg, .. }) = &mut driver.task
            && let Some(pickup) = leg.after_detour.filter(|_| leg.due_ms <= at_ms)
        {
            driver.empty_m += u64::from(leg.drive_m);
            *leg = Leg::new(shared, leg.to, pickup, leg.due_ms);
        }
    }

    /// Tells the node what the receiver reports on a leg, and sets the time of the next fix.
    pub(super) fn report_fix(&mut self, shared: &Shared, at_ms: u64, leg: Leg) {
        let host = self.id;
        let fix = leg.fix(shared, host, at_ms);
        let standing_since = leg.standing_since(at_ms);
        let receiver = standing_since.map_or(Receiver::Steady, |_| shared.receiver(host));
        let stood_ms = at_ms - standing_since.unwrap_or(at_ms);
        let bad_fixes = leg.bad_fixes.filter(|(_, from_ms, until_ms)| (*from_ms..*until_ms).contains(&at_ms));
        let fix = match (bad_fixes, receiver) {
            (Some((FixFault::Tunnel, ..)), _) => None,
            (Some((FixFault::Frozen, from_ms, _)), _) => Some(leg.fix(shared, host, from_ms)),
            (Some((FixFault::Jump, ..)), _) => north_of(fix, JUMP_M),
            (None, Receiver::ReportsOnlyMoves) if stood_ms >= POSITION_INTERVAL_MS => None,
            (None, Receiver::Strays) if stood_ms % STRAY_PERIOD_MS < STRAY_MS => north_of(fix, STRAY_M),
            (None, _) => Some(fix),
        };
        // A stray of some seconds shows only in frequent fixes.
        let sooner_ms = if receiver == Receiver::Strays { at_ms + STRAY_MS / 4 } else { u64::MAX };
        self.driver().next_ms = Some(leg.next_fix(at_ms).min(sooner_ms));
        if let Some(fix) = fix {
            self.move_to(shared, at_ms, fix);
        }
    }
}

fn north_of(place: GeoPoint, metres: f64) -> Option<GeoPoint> {
    GeoPoint::from_degrees(place.lat() + metres / METRES_PER_DEGREE, place.lon()).ok()
}
