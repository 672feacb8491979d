//! A co-op with its cars and passengers, who act by themselves as time passes.

use std::collections::BTreeMap;
use std::sync::Arc;

use hailmesh_coop::OfficeRefusal;
use hailmesh_coop::booking::{BookingId, BookingQuestion, BookingStatus, Quote, Source};
use hailmesh_market::{Response, RideId, Role};
use hailmesh_sim::cluster::{Cluster, Name};
use hailmesh_sim::draws::Draws;
use hailmesh_types::{GeoPoint, Hash, Message};
use hailmesh_wire::SimulatedSignatures;

use super::MINUTE_MS;
use super::car::{Car, Habits};
use super::office::{Office, join, profile};
use super::passenger::{Channel, Passenger, Trip};
use super::report::DayReport;

/// How often the desk and the drivers act.
const TICK_MS: u64 = 1_000;
/// Passengers act at every so many ticks.
const PASSENGER_TICKS: u64 = 10;
/// The relays, which keep mail.
const RELAYS: usize = 2;
/// How long a host is down after a crash.
const RESTART_MS: u64 = 20_000;

/// A co-op's relays, desk, members and passengers.
pub struct Town {
    /// The town's hosts and their network, for faults. A host that crashes is back after 20 s.
    pub cluster: Cluster,
    seed: u64,
    draws: Draws,
    pub(super) office: Office,
    pub(super) cars: Vec<Car>,
    passengers: Vec<Passenger>,
    idle_riders: Vec<Name>,
    back_at_ms: BTreeMap<Name, u64>,
    /// The co-op's periods, with each price in percent of the usual one.
    pub(super) periods: Vec<hailmesh_types::Period>,
    ticks: u64,
    report: DayReport,
}

impl Town {
    /// A town without cars, whose links are as slow as those through a relay.
    #[must_use]
    pub fn new(seed: u64) -> Self {
        let mut cluster = Cluster::new(Arc::new(SimulatedSignatures::new([7; 32])), seed);
        cluster.has_addresses = true;
        cluster.network.latency_ms = (100, 400);
        for _ in 0..RELAYS {
            let relay = join(&mut cluster, None, &profile());
            cluster.keep_mail(relay);
        }
        Self {
            office: Office::open(&mut cluster),
            cluster,
            seed,
            draws: Draws::of(seed, 3, 0, 0),
            cars: Vec::new(),
            passengers: Vec::new(),
            idle_riders: Vec::new(),
            back_at_ms: BTreeMap::new(),
            periods: Vec::new(),
            ticks: 0,
            report: DayReport::default(),
        }
    }

    /// The host of the desk.
    #[must_use]
    pub const fn desk(&self) -> Name {
        self.office.host
    }

    /// A member goes online. Its plate is `HM` and the number of its host.
    pub fn add_car(&mut self, at: GeoPoint, habits: Habits) -> Name {
        let car = Car::new(&mut self.cluster, &mut self.office, self.seed, at, habits);
        let host = car.host;
        self.cars.push(car);
        host
    }

    /// Crashes a host, and keeps it off for `minutes`.
    pub fn switch_off(&mut self, host: Name, minutes: u32) {
        self.cluster.crash(host);
        self.back_at_ms.insert(host, self.cluster.now_ms + u64::from(minutes) * MINUTE_MS);
    }

    /// A rider's own node looks for a car now. Returns its host and its ride.
    ///
    /// # Errors
    /// Why the node refuses.
    pub fn request(&mut self, mut trip: Trip) -> Result<(Name, RideId), Message> {
        trip.lead = None;
        let idle = self.idle_riders.pop_if(|host| self.cluster.hosts[*host].is_up());
        let host = idle.unwrap_or_else(|| self.office.join(&mut self.cluster, Role::Rider));
        let Response::Ride(ride) = self.cluster.execute(host, trip.ride_order())? else {
            return Err(Message::plain("the node has returned no ride"));
        };
        self.passengers.push(Passenger::new(trip, Channel::Street(host, ride), self.cluster.clock(), None));
        Ok((host, ride))
    }

    /// A rider books in the app, and switches the phone off until five minutes before the pickup.
    ///
    /// # Errors
    /// Why the desk refuses, or that it is off.
    pub fn book(&mut self, trip: Trip) -> Result<BookingId, Message> {
        let address = self.draws.next().to_string();
        self.ask_desk(trip, Source::Rider(address), Channel::App)
    }

    /// A person telephones for a car, now or ahead.
    ///
    /// # Errors
    /// Why the desk refuses, or that it is off.
    pub fn call(&mut self, trip: Trip) -> Result<BookingId, Message> {
        self.ask_desk(trip, Source::Clerk, Channel::Telephone)
    }

    fn ask_desk(
        &mut self,
        trip: Trip,
        source: Source,
        channel: fn(BookingId) -> Channel,
    ) -> Result<BookingId, Message> {
        let (now, random) = (self.cluster.clock(), self.draws.next());
        let question = BookingQuestion::new(
            Hash::from_bytes(blake3::hash(&random.to_le_bytes()).into()),
            trip.order(now),
        );
        let (id, order) = (BookingId::of(&question.secret), &question.order);
        let Some(market) = &self.cluster.hosts[self.desk()].market else {
            self.report.refused += 1;
            return Err(OfficeRefusal::Failed.into());
        };
        let points = order.ride_order()?.points().unwrap_or_default();
        let pickup_at = order.pickup_time(now, &source)?;
        let quote = Quote::new(
            &self.office.conditions.prices,
            order,
            pickup_at,
            market.estimate_ride(&points, order.class),
        )?;
        self.office
            .with_desk(&mut self.cluster, |desk, _, _| desk.book(now, &question, quote, source))
            .transpose()?;
        let status = self.status(id).map(|status| (question, status));
        self.passengers.push(Passenger::new(trip, channel(id), now, status));
        Ok(id)
    }

    /// How a booking stands. None while the desk is off.
    pub fn status(&mut self, id: BookingId) -> Option<BookingStatus> {
        self.office
            .with_desk(&mut self.cluster, |desk, _, _| desk.get(id).map(|booking| booking.status.clone()))?
    }

    /// Advances simulated time by `minutes`.
    pub fn run_minutes(&mut self, minutes: u32) {
        (0..u64::from(minutes) * MINUTE_MS / TICK_MS).for_each(|_| self.tick());
    }

    /// Lets a second pass.
    pub fn tick(&mut self) {
        self.restart_hosts();
        let Self { cluster, office, .. } = self;
        office.advance(cluster);
        if self.ticks.is_multiple_of(MINUTE_MS / TICK_MS) {
            office.follow_endings(cluster);
        }
        self.cars.iter_mut().for_each(|car| car.act(cluster, office, &mut self.passengers));
        if self.ticks.is_multiple_of(PASSENGER_TICKS) {
            self.passengers.iter_mut().for_each(|passenger| passenger.act(cluster, office, &mut self.draws));
            for done in self.passengers.extract_if(.., |passenger| passenger.is_done) {
                done.check_end(cluster, office);
                self.report.count(&done, cluster);
                if let Channel::Street(host, _) = done.channel {
                    self.idle_riders.push(host);
                }
            }
        }
        self.ticks += 1;
        cluster.run(TICK_MS);
        self.report.frames += cluster.sent.drain(..).len() as u64;
    }

    fn restart_hosts(&mut self) {
        let now_ms = self.cluster.now_ms;
        for host in 0..self.cluster.hosts.len() {
            if !self.cluster.hosts[host].is_up()
                && now_ms >= *self.back_at_ms.entry(host).or_insert(now_ms + RESTART_MS)
            {
                self.back_at_ms.remove(&host);
                self.report.restarts += 1;
                self.cluster.start(host);
            }
        }
    }

    /// Whether every passenger has arrived, has cancelled, or has been told that no car comes.
    #[must_use]
    pub const fn is_settled(&self) -> bool {
        self.passengers.is_empty()
    }

    /// The figures so far.
    #[must_use]
    pub fn report(&self) -> DayReport {
        DayReport {
            unsettled: self.passengers.len(),
            across_periods: self.office.across_periods.len(),
            desk_writes: self.office.writes,
            violations: self.cluster.checker.violations.iter().map(ToString::to_string).collect(),
            ..self.report.clone()
        }
    }
}
