//! How far cars are from a rider's pickup: by their cells, and by what their nodes have told (P5.20).

use std::collections::BTreeMap;
use std::sync::{Mutex, PoisonError};

use hailmesh_types::{
    Cell, Class, Duration, GeoPoint, Private, PublicKey, Resolution, StatementId, Timestamp,
};
use hailmesh_wire::DriverOffer;

use crate::book::BookedDriver;
use crate::context::Context;
use crate::estimator::{BESIDE_DRIVE_MAX, Estimator};
use crate::matching::{Spot, StraightLine, ToldDrive, busy_time, free_at, tells_drive};
use crate::order::RideOrder;
use crate::peers::Peers;
use crate::ride::RidesView;

/// A rider waits for no further peers if a car may be as near as this.
pub(super) const CLOSE_DRIVE_MAX: Duration = Duration::from_secs(30);
/// Answers that come within this time share one evaluation of the book.
pub(super) const ANSWER_BATCH_TIME: Duration = Duration::from_millis(50);
/// Maximum number of probes without an answer, and of cars that are probed for one pickup.
const OPEN_PROBES_MAX: usize = 16;
const PROBES_MAX: usize = 48;
/// Maximum number of cars whose drive is remembered.
const TOLD_MAX: usize = 256;
/// The least time that a rider waits for the answers to its first probes. Later answers count when they come.
const PROBE_TIMEOUT: Duration = Duration::from_millis(1_250);
/// The margin beyond the three round trips of a connection and an answer.
const PROBE_MARGIN: Duration = Duration::from_millis(750);
/// How long the first probes wait for the routes with which they describe the pickup.
const ROUTE_TIMEOUT: Duration = Duration::from_millis(500);
/// How long an answer is recent. Without a new offer, a car learns the town's pace.
const ANSWER_TTL: Duration = Duration::from_mins(1);
/// The multiple of a cell's shortest drive above which a drive is a detour, which the car may not have to make.
const DOUBTED_FLOOR_FACTOR: u32 = 3;
/// How much nearer than its cell a car may be, in margins of the cell, which are half an edge (P14.3).
const NEARER_MARGINS_MAX: f64 = 5.0;
/// Distance from a cell to the pickup within which a car may stand at the pickup, whatever the roads, metres.
const ADJACENT_M: f64 = 75.0;
/// How much nearer than the mean of its cell a hidden car ranks. Its first ride reveals it, which helps later riders.
const HIDDEN_CAR_HEAD_START: Duration = Duration::from_secs(20);
/// Maximum number of cells for which the shortest drive is kept.
const FLOORS_MAX: usize = 1_024;

/// What a rider knows of the drives to one pickup.
pub(super) struct Drives {
    class: Class,
    pickup: Private<GeoPoint>,
    pickup_cell: Cell,
    since: Timestamp,
    /// The shortest drive that any car in a cell can have. The geometry of cells is too slow for each evaluation.
    /// A mutex, because a marketplace is `Sync`.
    floors: Mutex<BTreeMap<Cell, Duration>>,
    probes: BTreeMap<PublicKey, Probe>,
    /// Until when the rider waits for answers; none before its first probe.
    awaited_until: Option<Timestamp>,
}

/// What one car has been asked, and has told.
#[derive(Clone, Copy)]
struct Probe {
    /// The REQUEST whose answer is missing.
    open: Option<StatementId>,
    /// The answer holds while the car shows this cell, and this time of a drop-off.
    cell: Cell,
    free_at: Option<Timestamp>,
    drive: Option<ToldDrive>,
    /// When the car was probed, or has named its drive in another way.
    at: Timestamp,
}

impl Probe {
    /// Whether the drive rests on a pace that the car may have corrected since (P14.10).
    fn has_old_pace(&self, now: Timestamp) -> bool {
        self.drive.is_some_and(|drive| drive.pace.is_some()) && now >= self.at + ANSWER_TTL
    }
}

impl Drives {
    pub(super) fn new(request: &RideOrder, now: Timestamp) -> Self {
        Self {
            class: request.class,
            pickup: request.from,
            pickup_cell: Cell::at(*request.from.expose(), Resolution::DRIVER),
            since: now,
            floors: Mutex::default(),
            probes: BTreeMap::new(),
            awaited_until: None,
        }
    }

    /// The shortest drive that a car may yet name, and the expected one. They are equal if it will name none.
    /// Both include the rest of a ride that the car is finishing.
    pub(super) fn of(&self, shared: RidesView<'_>, car: &BookedDriver) -> [Duration; 2] {
        self.of_free(shared.context, shared.estimator, car)
            .map(|drive| drive.saturating_add(busy_time(car.offer.body(), shared.context.now())))
    }

    /// Gives the drive by which a car with an expected one is compared with others. The middle of a hidden car's cell may
    /// be beside the pickup while most of the cell is minutes away. A driver who decides names the true drive in
    /// the ACCEPT, so a wrong guess about that car costs no change.
    pub(super) fn comparison(
        &self,
        shared: RidesView<'_>,
    ) -> impl FnMut(&BookedDriver, Duration) -> Duration {
        let mut means = BTreeMap::new();
        move |car, expected| {
            if !car.is_hidden() || car.decides() || self.told(car).is_some() {
                return expected;
            }
            let mean = means.entry(car.cell()).or_insert_with(|| {
                shared.estimator.mean_drive(self.class, car.cell(), *self.pickup.expose(), shared.context)
            });
            mean.map_or(expected, |mean| mean.saturating_sub(HIDDEN_CAR_HEAD_START))
        }
    }

    /// Whether a car's expected drive surely exceeds a time.
    pub(super) fn is_beyond(&self, shared: RidesView<'_>, car: &BookedDriver, time: Duration) -> bool {
        let ends = [Spot::Cell(car.cell()), Spot::Point(*self.pickup.expose())];
        car.cell() != self.pickup_cell
            && self.told(car).is_none()
            && shared.estimator.is_beyond(self.class, ends, time, shared.context)
    }

    /// Whether a car that will name no shorter drive than the expected one surely cannot come within a time.
    pub(super) fn is_out_of_range(&self, shared: RidesView<'_>, car: &BookedDriver, time: Duration) -> bool {
        !car.decides() && self.is_beyond(shared, car, time)
    }

    fn of_free(&self, context: &Context, estimator: &Estimator, car: &BookedDriver) -> [Duration; 2] {
        let (cell, line) = (car.cell(), StraightLine { speed_kmh: context.config().speed_kmh });
        let drive =
            estimator.drive_by(self.class, Spot::Cell(cell), Spot::Point(*self.pickup.expose()), context);
        // On fast roads, twice the usual speed is no bound.
        let floor = move || self.floor(line, cell).min(drive.half());
        if let Some(told) = self.told(car) {
            return [told.at_own_pace(estimator.applied_pace(context)).max(floor()); 2];
        }
        let drive = if cell == self.pickup_cell { drive.min(BESIDE_DRIVE_MAX) } else { drive };
        if !tells_drive(car.offer.body()) || !car.is_free() {
            return [drive; 2];
        }
        if cell.resolution() < Resolution::DRIVER {
            // A pickup in the middle of a hidden cell is not beside the car for that.
            return [drive.max(BESIDE_DRIVE_MAX); 2];
        }
        // Such a car tells the drive from its cell, which the rider has just estimated.
        if !car.decides() {
            return [drive; 2];
        }
        let nearer = line.over(NEARER_MARGINS_MAX * cell.resolution().margin_m());
        match floor() {
            Duration::ZERO => [Duration::ZERO, drive],
            floor => [
                drive
                    .saturating_sub(nearer)
                    .min(floor.saturating_mul(DOUBTED_FLOOR_FACTOR))
                    .max(floor)
                    .min(drive),
                drive,
            ],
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
        self.probes.get(car.key()).filter(|probe| probe.cell == car.cell() && probe.free_at == car.free_at())
    }

    /// The drive that a car has named from its present cell.
    pub(super) fn told(&self, car: &BookedDriver) -> Option<ToldDrive> {
        self.probe_of(car)?.drive
    }

    /// The wait that a car would promise, if it has named one at a pace of its own.
    pub(super) fn promised(&self, car: &BookedDriver, now: Timestamp) -> Option<Duration> {
        let told = self.told(car).filter(|told| told.pace.is_some())?;
        Some(told.time.saturating_add(busy_time(car.offer.body(), now)))
    }

    /// The wait that is compared with the rider's limit, if a car has named one at a pace of its own. An old pace
    /// keeps no car out that is in time by the `expected` wait.
    pub(super) fn wait_for_limit(
        &self,
        car: &BookedDriver,
        expected: Duration,
        now: Timestamp,
    ) -> Option<Duration> {
        let promised = self.promised(car, now)?;
        Some(if self.probe_of(car)?.has_old_pace(now) { promised.min(expected) } else { promised })
    }

    pub(super) fn is_probed(&self, car: &BookedDriver) -> bool {
        self.probe_of(car).is_some()
    }

    /// How many further cars can be probed now.
    pub(super) fn probe_room(&self) -> usize {
        let open = self.probes.values().filter(|probe| probe.open.is_some()).count();
        OPEN_PROBES_MAX.saturating_sub(open).min(PROBES_MAX.saturating_sub(self.probes.len()))
    }

    /// Whether REQUESTs to these cars should wait, because a map on another thread still searches the routes that
    /// describe the pickup.
    pub(super) fn awaits_routes<'c>(
        &self,
        context: &Context,
        estimator: &Estimator,
        cars: impl Iterator<Item = &'c BookedDriver>,
    ) -> bool {
        let describe = |car: &BookedDriver| {
            _ = estimator.fine_pickup(self.class, car.cell(), *self.pickup.expose(), context)
        };
        context.now() < self.since + ROUTE_TIMEOUT
            && estimator.unless_guessed(|| cars.for_each(describe)).is_none()
    }

    /// Whether a car owes the answer to a probe.
    pub(super) fn awaits(&self, car: &BookedDriver) -> bool {
        self.probe_of(car).is_some_and(|probe| probe.open.is_some())
    }

    /// Until when the rider waits for answers. The time counts from its first probe, or else from now.
    pub(super) fn answers_due(&self, now: Timestamp, round_trip: Duration) -> Timestamp {
        let timeout = PROBE_TIMEOUT.max(round_trip.saturating_mul(3).saturating_add(PROBE_MARGIN));
        self.awaited_until.unwrap_or(now + timeout)
    }

    /// Notes a probe that has been sent.
    pub(super) fn note_probe(
        &mut self,
        car: &BookedDriver,
        request: StatementId,
        context: &Context,
        peers: &Peers,
    ) {
        let probe =
            Probe { open: Some(request), cell: car.cell(), free_at: None, drive: None, at: context.now() };
        self.probes.insert(*car.key(), probe);
        self.awaited_until = Some(self.answers_due(context.now(), peers.round_trips(1, context)));
    }

    /// Lets the cars that have not answered be probed again.
    pub(super) fn forget_open_probes(&mut self) {
        self.probes.retain(|_, probe| probe.open.is_none());
        self.awaited_until = None;
    }

    /// Takes a driver's answer to a REQUEST. Returns false unless that is an open probe.
    pub(super) fn note_answer(
        &mut self,
        driver: &PublicKey,
        request: StatementId,
        drive: Option<ToldDrive>,
    ) -> bool {
        let Some(probe) = self.probes.get_mut(driver).filter(|probe| probe.open == Some(request)) else {
            return false;
        };
        (probe.open, probe.drive) = (None, drive);
        true
    }

    /// Remembers a drive that a car has named in another way. Returns whether it is news: the first from the car's
    /// present cell, or one that replaces an old pace.
    pub(super) fn note_told(
        &mut self,
        driver: PublicKey,
        offer: &DriverOffer,
        drive: ToldDrive,
        now: Timestamp,
    ) -> bool {
        let has_room = self.probes.len() < TOLD_MAX || self.probes.contains_key(&driver);
        let drive = ToldDrive { time: drive.time.saturating_sub(busy_time(offer, now)), ..drive };
        let probe =
            Probe { open: None, cell: offer.cell, free_at: free_at(offer), drive: Some(drive), at: now };
        has_room
            && tells_drive(offer)
            && self.probes.insert(driver, probe).is_none_or(|before| {
                before.drive.is_none()
                    || before.has_old_pace(now)
                    || before.cell != offer.cell
                    || before.free_at != probe.free_at
            })
    }
}
