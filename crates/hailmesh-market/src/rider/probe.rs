//! How far cars are from a rider's pickup: by their cells, and by what their nodes answer to a probe (P5.20).
//!
//! A cell hides minutes of driving where a shift begins, on a hillside and among one-way streets. So before a phone
//! rings, the rider sends a *probe* to each car that may be the best: a REQUEST with a pickup limit of zero. The
//! driver's node refuses it, and names its drive.

use std::collections::BTreeMap;
use std::sync::{Mutex, PoisonError};

use hailmesh_types::{
    Cell, Class, Duration, GeoPoint, Private, PublicKey, Resolution, StatementId, Timestamp,
};
use hailmesh_wire::{Frame, Reject, RejectReason, Verified};

use super::Rider;
use super::choice::{Ranked, Survey};
use super::search::Search;
use crate::book::BookedDriver;
use crate::command::RideRequest;
use crate::exchange::{About, Responder};
use crate::matching::estimate::BESIDE_DRIVE_MAX;
use crate::matching::{Spot, StraightLine, TOLD_DRIVE_STEP, TimeExtension, tells_drive};
use crate::shared::Shared;
use crate::timers::Timer;

/// Most probes without an answer, and most cars whose drive one search remembers.
const OPEN_PROBES_MAX: usize = 16;
const PROBES_MAX: usize = 48;
/// How long a search waits for the answers to its first probes. Later answers count when they come.
const PROBE_TIMEOUT: Duration = Duration::from_millis(1_250);
/// Answers that come within this time share one look at the book.
const ANSWER_BATCH_TIME: Duration = Duration::from_millis(50);
/// A car that is asked without a probe is to ring only if it is at most so much farther away than the next best.
const RIVAL_MARGIN: Duration = Duration::from_secs(45);
/// A car may be nearer than its cell by the drive over so many of the cell's margins, which are half an edge (P14.3).
const NEARER_MARGINS_MAX: f64 = 5.0;
/// A car in a cell so near to the pickup may stand at it, whatever the roads of that cell are like, metres.
const ADJACENT_M: f64 = 75.0;
/// Most cells for which the shortest drive is kept.
const FLOORS_MAX: usize = 1_024;

/// What a rider knows of the drives to one pickup.
pub(super) struct Drives {
    class: Class,
    pickup: Private<GeoPoint>,
    pickup_cell: Cell,
    /// The shortest drive that any car in a cell can have. The geometry of cells is too slow for each look.
    /// A mutex, because a marketplace is `Sync`.
    floors: Mutex<BTreeMap<Cell, Duration>>,
    probes: BTreeMap<PublicKey, Probe>,
    /// Until when the search waits for answers; none before its first probe.
    awaited_until: Option<Timestamp>,
}

/// A REQUEST whose answer names a drive.
struct Probe {
    request: StatementId,
    /// The answer holds while the car shows this cell.
    cell: Cell,
    is_answered: bool,
    drive: Option<Duration>,
}

impl Drives {
    pub(super) fn new(request: &RideRequest) -> Self {
        Self {
            class: request.class,
            pickup: request.from,
            pickup_cell: Cell::at(*request.from.expose(), Resolution::DRIVER),
            floors: Mutex::default(),
            probes: BTreeMap::new(),
            awaited_until: None,
        }
    }

    /// The shortest drive that a car may yet name, and the expected one. They are equal if it will name none.
    pub(super) fn of(&self, shared: &Shared, car: &BookedDriver) -> [Duration; 2] {
        let (cell, line) = (car.cell(), StraightLine { speed_kmh: shared.config.speed_kmh });
        if let Some(told) = self.probe_of(car).and_then(|probe| probe.drive) {
            return [told.max(self.floor(line, cell)); 2];
        }
        let drive = shared.drive_by(self.class, Spot::Cell(cell), Spot::Point(*self.pickup.expose()));
        let drive = if cell == self.pickup_cell { drive.min(BESIDE_DRIVE_MAX) } else { drive };
        if !tells_drive(car.offer.body()) {
            return [drive; 2];
        }
        // A pickup in the middle of a coarse cell is not beside the car for that.
        let drive = if cell.resolution() < Resolution::DRIVER { drive.max(BESIDE_DRIVE_MAX) } else { drive };
        let nearer = line.over(NEARER_MARGINS_MAX * cell.resolution().margin_m());
        match self.floor(line, cell) {
            Duration::ZERO => [Duration::ZERO, drive],
            floor => [drive.saturating_sub(nearer).max(floor).min(drive), drive],
        }
    }

    /// The drive from the edge of a cell at twice the usual speed.
    fn floor(&self, line: StraightLine, cell: Cell) -> Duration {
        let mut floors = self.floors.lock().unwrap_or_else(PoisonError::into_inner);
        if floors.len() >= FLOORS_MAX {
            floors.clear();
        }
        *floors.entry(cell).or_insert_with(|| {
            let outside_m = cell.centre().distance_m(*self.pickup.expose()) - cell.radius_m();
            if outside_m < ADJACENT_M { Duration::ZERO } else { line.over(outside_m).half() }
        })
    }

    fn probe_of(&self, car: &BookedDriver) -> Option<&Probe> {
        self.probes.get(car.key()).filter(|probe| probe.cell == car.cell())
    }

    /// How many more probes can be sent now.
    fn room(&self) -> usize {
        let open = self.probes.values().filter(|probe| !probe.is_answered).count();
        OPEN_PROBES_MAX.saturating_sub(open).min(PROBES_MAX.saturating_sub(self.probes.len()))
    }
}

impl Survey {
    /// The pickup limit for a car that has named no drive yet, so that its phone rings only if it is a good choice.
    pub(super) fn limit_for(&self, chosen: &Ranked) -> Option<Duration> {
        let rival = self.ranked.iter().find(|one| one.booked.key() != chosen.booked.key())?;
        let is_uncertain = !chosen.is_first && chosen.least_drive < chosen.drive;
        is_uncertain.then(|| rival.drive.max(chosen.drive).saturating_add(RIVAL_MARGIN))
    }
}

impl Search {
    /// The cars whose answers may change which one is the best. There are none if the user has chosen a car.
    fn contenders<'s>(&self, survey: &'s Survey, now: Timestamp) -> Vec<&'s Ranked> {
        let Some(best) = survey.ranked.first().filter(|best| !best.is_first) else { return Vec::new() };
        let to_beat = self.deciding(now).map(|asked| asked.preference).fold(best.preference(), u64::min);
        let may_win = |one: &&Ranked| {
            let least = one.least_drive.saturating_add(TOLD_DRIVE_STEP);
            one.least_drive < one.drive && one.fare_ms.saturating_add(least.as_millis().into()) < to_beat
        };
        let mut contenders: Vec<_> = survey.ranked.iter().filter(may_win).collect();
        if contenders.iter().all(|one| one.booked.key() == best.booked.key()) {
            contenders.clear();
        }
        contenders
    }
}

impl Rider {
    /// Probes the cars that may be the best. Returns until when the search waits for their answers, if it does.
    pub(super) fn probe(&mut self, shared: &mut Shared, survey: &Survey) -> Option<Timestamp> {
        let (now, search) = (shared.now, self.search.as_ref()?);
        let contenders = search.contenders(survey, now);
        // Other riders ask a car that has just become free, so there is no time for a probe.
        let stands =
            |car: &BookedDriver| car.cell().resolution() < Resolution::DRIVER || search.was_standing(car);
        let is_new = |car: &&BookedDriver| search.drives.probe_of(car).is_none() && stands(car);
        let new: Vec<_> =
            contenders.iter().map(|one| &one.booked).filter(is_new).take(search.drives.room()).collect();
        for car in new {
            let Some(request) = self.sign_request(shared, car, Some(Duration::ZERO), None, None) else {
                break;
            };
            let drives = &mut self.search.as_mut()?.drives;
            drives.probes.insert(
                *car.key(),
                Probe { request: request.id(), cell: car.cell(), is_answered: false, drive: None },
            );
            drives.awaited_until.get_or_insert(now + PROBE_TIMEOUT);
            let (addrs, frame) = (car.offer.body().addrs.clone(), Frame::statement(request.bytes()));
            shared.send(
                &mut Responder::none(),
                car.key().to_peer_key(),
                addrs,
                frame,
                About::Request(request.id()),
            );
        }
        let drives = &self.search.as_ref()?.drives;
        let is_open = |one: &&Ranked| drives.probe_of(&one.booked).is_some_and(|probe| !probe.is_answered);
        drives.awaited_until.filter(|until| now < *until && contenders.iter().any(is_open))
    }

    /// Takes a REJECT that answers a probe, or that is the first to name its car's drive. Returns false for any other.
    pub(super) fn note_drive(&mut self, shared: &mut Shared, reject: &Verified<Reject>) -> bool {
        let (body, driver) = (reject.body(), *reject.signer());
        let Some(search) = self.search.as_mut().filter(|search| search.key == body.to) else { return false };
        let drive = TimeExtension::Drive.read(&body.ext).filter(|_| body.reason == RejectReason::TooFar);
        let known = search.drives.probes.get(&driver);
        let cell = if let Some(probe) = known.filter(|probe| probe.request == body.about) {
            probe.cell
        } else if drive.is_some()
            && known.map_or(search.drives.probes.len() < PROBES_MAX, |probe| probe.drive.is_none())
            && let Some(asked) = search.take_ask(shared, &body.to, &body.about, &driver)
        {
            asked.offer.cell()
        } else {
            return false;
        };
        search.drives.probes.insert(driver, Probe { request: body.about, cell, is_answered: true, drive });
        shared.timers.set_by(Timer::Decide, shared.now + ANSWER_BATCH_TIME);
        true
    }
}
