//! The application's cars on the roads, and its people beside the simulated ones.

use hailmesh_market::RideId;
use hailmesh_types::{AgreementId, GeoPoint};

use super::{ExternalId, OpenRun};
use crate::city::driver::POSITION_INTERVAL_MS;
use crate::city::host::{Host, Person};
use crate::city::messages::OutgoingKind;
use crate::city::people::{Arrival, Remark};
use crate::city::shared::Shared;
use crate::roads::{Junction, Roads};
use crate::scenario::SNAP_DISTANCE_MAX_M;

/// Where a car of the application is, and how far it has driven.
pub(super) struct Odometer {
    pub(super) start: Junction,
    pub(super) at: Junction,
    pub(super) has_passenger: bool,
    pub(super) empty_m: u64,
    pub(super) full_m: u64,
}

impl Odometer {
    pub(super) fn at(roads: &Roads, place: GeoPoint) -> Self {
        let at = roads.snap(place);
        Self { start: at, at, has_passenger: false, empty_m: 0, full_m: 0 }
    }
}

/// What the two people of an agreement know of each other, if one of them is the application's.
#[derive(Default)]
pub(super) struct Meeting {
    /// The host of the car, and where it has set out.
    pub(super) car: Option<(u32, Junction)>,
    /// When the application's driver first called its passenger.
    called_ms: Option<u64>,
    /// The code that the passenger gives, and where to go without a destination.
    code: Option<(String, Option<Junction>)>,
}

/// A simulated car for which a passenger of the application waits.
#[derive(Debug, Clone, Copy)]
#[non_exhaustive]
pub struct AwaitedCar {
    /// The agreement with that passenger.
    pub agreement: AgreementId,
    /// Whether the car is still driving, and has not stalled on this drive.
    pub can_stall: bool,
}

impl OpenRun {
    /// The positions of a car that drives to a place by road, each with the milliseconds since the one before.
    #[must_use]
    pub fn route(&self, id: ExternalId, goal: GeoPoint) -> Vec<(u64, GeoPoint)> {
        let roads = self.engine.shared.roads();
        let path = roads.timed_path(self.nodes[id.0].odometer.at, roads.snap(goal));
        let mut positions = Vec::new();
        let mut told_ms = 0;
        for (junction, at_ms) in &path {
            if u64::from(*at_ms) >= told_ms + POSITION_INTERVAL_MS {
                positions.push((u64::from(*at_ms) - told_ms, roads.point(*junction)));
                told_ms = u64::from(*at_ms);
            }
        }
        let end_ms = path.last().map_or(0, |(_, at_ms)| u64::from(*at_ms));
        positions.push((end_ms - told_ms, goal));
        positions
    }

    /// The junction at which a node of the application is.
    #[must_use]
    pub fn place(&self, id: ExternalId) -> GeoPoint {
        self.engine.shared.roads().point(self.nodes[id.0].odometer.at)
    }

    /// Whether a place is near enough to the roads for a car to come there.
    #[must_use]
    pub fn contains(&self, place: GeoPoint) -> bool {
        let roads = self.engine.shared.roads();
        roads.point(roads.snap(place)).distance_m(place) <= SNAP_DISTANCE_MAX_M
    }

    /// The host of an agreement's car, unless that is the application's.
    #[must_use]
    pub fn simulated_car(&self, agreement: AgreementId) -> Option<u32> {
        self.engine.service.as_ref()?.cars.get(&agreement).copied().filter(|car| *car < self.engine.fleet)
    }

    /// The simulated car of an agreement stops for good, and so does its node.
    pub fn vanish_car(&mut self, agreement: AgreementId) {
        self.with_car(agreement, |host, shared, at_ms| {
            host.stop(at_ms);
            host.back_ms = None;
            host.crash_ms = u64::MAX;
            host.driver().quit(shared, at_ms);
        });
    }

    /// The simulated driver of an agreement cancels its ride.
    pub fn cancel_car(&mut self, agreement: AgreementId) {
        self.with_car(agreement, |host, _, at_ms| host.driver().cancel_at(at_ms));
    }

    /// The simulated car of an agreement stands for a while, if it [can stall](AwaitedCar::can_stall).
    pub fn stall_car(&mut self, agreement: AgreementId, time_ms: u64) {
        self.with_car(agreement, |host, _, at_ms| host.driver().stall(at_ms, time_ms));
    }

    /// The simulated car of a rider's ride, if it has set out and has got no code yet.
    #[must_use]
    pub fn awaited_car(&self, id: ExternalId, ride: RideId) -> Option<AwaitedCar> {
        let agreement = self.rides.get(&(id, ride))?.bound?;
        let car = self.simulated_car(agreement)?;
        let host = self.shards[0].hosts().find(|host| host.id == car && host.market.is_some())?;
        let Person::Driver(driver) = &host.person else { return None };
        driver
            .is_fetching(agreement)
            .then(|| AwaitedCar { agreement, can_stall: driver.can_stall(self.now_ms) })
    }

    /// The number of simulated cars.
    #[must_use]
    pub const fn fleet(&self) -> u32 {
        self.engine.fleet
    }

    fn with_car(&mut self, agreement: AgreementId, act: impl FnOnce(&mut Host, &Shared, u64)) {
        let Some(car) = self.simulated_car(agreement) else { return };
        let (shared, at_ms) = (&self.engine.shared, self.now_ms);
        self.shards[0].with_car(shared, at_ms, car, |host| act(host, shared, at_ms));
        self.engine.exchange(&mut self.shards);
    }

    /// A car of the application is at this place now.
    pub fn move_car(&mut self, id: ExternalId, place: GeoPoint) {
        let roads = self.engine.shared.roads();
        let odometer = &mut self.nodes[id.0].odometer;
        let to = roads.snap(place);
        let driven_m = u64::from(roads.drive(odometer.at, to).m);
        *(if odometer.has_passenger { &mut odometer.full_m } else { &mut odometer.empty_m }) += driven_m;
        odometer.at = to;
    }

    /// The application's driver calls its simulated passenger. Returns the answer to an earlier call: the code, and
    /// where to go if the ride has no destination.
    pub fn call_passenger(
        &mut self,
        id: ExternalId,
        agreement: AgreementId,
    ) -> Option<(String, Option<GeoPoint>)> {
        let roads = self.engine.shared.roads();
        let meeting = self.meetings.entry(agreement).or_default();
        if let Some((code, direction)) = meeting.code.take() {
            return Some((code, direction.map(|junction| roads.point(junction))));
        }
        let here = self.nodes[id.0].odometer.at;
        let set_out = meeting.car.map_or(here, |(_, set_out)| set_out);
        let drive = roads.drive(set_out, here);
        let at_ms = *meeting.called_ms.get_or_insert(self.now_ms);
        let arrival =
            Arrival { agreement, at_ms, set_out, drive_m: drive.m, drive_ms: drive.ms, show_secret: false };
        self.say(id, OutgoingKind::Call { agreement, remark: Remark::Here(arrival) });
        None
    }

    /// How long the application's driver has been calling the passenger of an agreement, milliseconds.
    #[must_use]
    pub fn calling_ms(&self, agreement: AgreementId) -> u64 {
        self.meetings
            .get(&agreement)
            .and_then(|meeting| meeting.called_ms)
            .map_or(0, |called_ms| self.now_ms - called_ms)
    }

    /// The application's passenger gives this code whenever its simulated driver asks.
    pub fn give_code(&mut self, agreement: AgreementId, code: String) {
        self.meetings.entry(agreement).or_default().code = Some((code, None));
    }

    /// A simulated person says something to one of the application.
    pub(super) fn hear(&mut self, id: ExternalId, from: u32, remark: Remark) {
        match remark {
            Remark::Code { agreement, code, direction } => {
                self.meetings.entry(agreement).or_default().code = Some((code, direction));
            }
            Remark::Here(Arrival { agreement, set_out, .. }) => {
                // A passenger without a destination goes to where the car has come from.
                let direction = self.has_no_destination(agreement).then_some(set_out);
                let meeting = self.meetings.entry(agreement).or_default();
                meeting.car = Some((from, set_out));
                if let Some((code, _)) = meeting.code.clone() {
                    self.say(
                        id,
                        OutgoingKind::Remark {
                            to: from,
                            remark: Remark::Code { agreement, code, direction },
                        },
                    );
                }
            }
            Remark::Gone { .. } | Remark::Later { .. } | Remark::There { .. } | Remark::Sum(_) => {}
        }
    }
}
