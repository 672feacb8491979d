//! The people who ride: what they want, what they do, and what they have been told.

use hailmesh_coop::booking::{
    Booking, BookingId, BookingQuestion, BookingState, BookingStatus, Desk, LATE_MAX, Order, Place,
    REMINDER_LEAD_TIME, Source,
};
use hailmesh_market::route::{NewRoute, RouteCommand};
use hailmesh_market::{Action, RideId, RideOrder, RideView, Role, Waypoint};
use hailmesh_sim::cluster::people::{NEAR, THERE, ride_request};
use hailmesh_sim::cluster::{Cluster, Name};
use hailmesh_sim::draws::Draws;
use hailmesh_types::{Class, Duration, GeoPoint, Private, Text, Timestamp};
use hailmesh_wire::RideState;

use super::office::Office;

/// How long a rider in the street waits for a yes.
const PATIENCE: Duration = Duration::from_mins(5);
/// A rider's phone is off until so long before a booked pickup.
const WAKE_LEAD_TIME: Duration = Duration::from_mins(5);
/// A rider changes the destination so long after boarding.
const CHANGE_DELAY: Duration = Duration::from_mins(1);

/// A passenger who gets no car must be warned so long before the pickup, by a desk that has run for the second time.
const WARNING_LEAD_TIME: Duration = Duration::from_mins(5);
const DESK_RUN_TIME: Duration = Duration::from_mins(20);
/// The time that a desk has to cancel the ride of a revoked driver.
const REVOCATION_DELAY_MAX: Duration = Duration::from_secs(30);

/// A ride that a person wants.
#[derive(Debug, Clone)]
#[must_use]
pub struct Trip {
    pub(super) from: GeoPoint,
    via: Vec<GeoPoint>,
    to: GeoPoint,
    pub(super) lead: Option<Duration>,
    new_destination: Option<GeoPoint>,
    cancel_after: Option<Duration>,
}

impl Trip {
    /// A direct ride, now.
    pub const fn new(from: GeoPoint, to: GeoPoint) -> Self {
        Self { from, via: Vec::new(), to, lead: None, new_destination: None, cancel_after: None }
    }

    /// Adds a stop to the trip.
    pub fn via(mut self, stop: GeoPoint) -> Self {
        self.via.push(stop);
        self
    }

    /// Sets the pickup `minutes` ahead. Only the desk takes such a trip.
    pub const fn in_minutes(mut self, minutes: u32) -> Self {
        self.lead = Some(Duration::from_secs(minutes.saturating_mul(60)));
        self
    }

    /// Sets a new destination, which a rider with a node asks for a minute after boarding.
    pub const fn changed_to(mut self, to: GeoPoint) -> Self {
        self.new_destination = Some(to);
        self
    }

    /// Makes the passenger cancel `seconds` after asking, unless on board by then.
    pub const fn cancelled_after_s(mut self, seconds: u32) -> Self {
        self.cancel_after = Some(Duration::from_secs(seconds));
        self
    }

    /// Every second passenger allows a next ride (P34.3).
    fn allows_next_ride(&self) -> bool {
        self.from.lat_e7() % 2 == 0
    }

    pub(super) fn goals(&self) -> Vec<GeoPoint> {
        self.via.iter().copied().chain([self.to]).collect()
    }

    pub(super) fn ride_order(&self) -> RideOrder {
        let (from, to) = (Private(self.from), Some(Private(self.to)));
        let mut order = RideOrder { from, to, patience: PATIENCE, ..ride_request(NEAR, THERE) };
        order.via = self.via.iter().map(|stop| Waypoint::new(*stop, Text::default())).collect();
        order.allows_next_ride = Some(self.allows_next_ride());
        order
    }

    /// The trip as an order for a desk.
    #[must_use]
    pub fn order(&self, now: Timestamp) -> Order {
        let place = |at: &GeoPoint| Place { lat: at.lat(), lon: at.lon(), label: String::new() };
        Order {
            pickup_at: self.lead.map(|lead| (now + lead).as_millis()),
            from: place(&self.from),
            via: self.via.iter().map(place).collect(),
            to: place(&self.to),
            class: Class::STANDARD,
            seats: 1,
            features: 0,
            max_fare: None,
            name: String::new(),
            phone: String::new(),
            note: String::new(),
            allows_next_ride: self.allows_next_ride(),
            allows_taximeter: false,
        }
    }
}

/// How a person has asked.
#[derive(Clone, Copy)]
pub(super) enum Channel {
    Street(Name, RideId),
    App(BookingId),
    Telephone(BookingId),
}

pub(super) struct Passenger {
    pub(super) trip: Trip,
    pub(super) channel: Channel,
    pub(super) asked_at: Timestamp,
    /// What the desk or the clerk has told last, and when.
    pub(super) told: Option<(BookingStatus, Timestamp)>,
    /// What the person says to the driver.
    pub(super) code: Option<String>,
    /// The name of the ride, by which a driver finds this person among others.
    pub(super) ride_name: Option<String>,
    pub(super) boarded_at: Option<Timestamp>,
    pub(super) has_cancelled: bool,
    /// Whether the person waits for nothing more.
    pub(super) is_done: bool,
    /// Whether a restore has lost this caller's booking, so that no clerk can call back.
    pub(super) is_lost: bool,
    /// What the person's node sends the desk.
    question: Option<BookingQuestion>,
    /// When a clerk first had a warning about the booking, which its rider can read too.
    warned_at: Option<Timestamp>,
    /// Whether the desk has bound a car.
    had_car: bool,
}

impl Passenger {
    pub(super) fn new(
        trip: Trip,
        channel: Channel,
        now: Timestamp,
        booked: Option<(BookingQuestion, BookingStatus)>,
    ) -> Self {
        let (question, status) = booked.unzip();
        let code = status.as_ref().map(|status| status.boarding_code.clone());
        let told = status.map(|status| (status, now));
        Self {
            trip,
            channel,
            asked_at: now,
            told,
            code,
            ride_name: None,
            boarded_at: None,
            has_cancelled: false,
            is_done: false,
            is_lost: false,
            question,
            warned_at: None,
            had_car: false,
        }
    }

    pub(super) fn refuses_next_ride(&self) -> bool {
        !self.trip.allows_next_ride()
    }

    pub(super) fn ready_at(&self) -> Timestamp {
        self.asked_at + self.trip.lead.unwrap_or_default()
    }

    /// Looks at the phone, and does what is next.
    pub(super) fn act(&mut self, cluster: &mut Cluster, office: &mut Office, draws: &mut Draws) {
        let now = cluster.clock();
        let is_due = self.trip.cancel_after.is_some_and(|after| now >= self.asked_at + after);
        self.has_cancelled |= is_due && self.boarded_at.is_none();
        match self.channel {
            Channel::Street(host, ride) => self.follow_ride(cluster, host, ride),
            Channel::App(id) | Channel::Telephone(id) => {
                if self.has_cancelled || now + REMINDER_LEAD_TIME >= self.ready_at() {
                    self.follow_booking(cluster, office, id, draws);
                }
            }
        }
    }

    fn follow_ride(&mut self, cluster: &mut Cluster, host: Name, ride: RideId) {
        let Some(view) = cluster.ride(host, ride).filter(|view| !view.state.is_over()) else {
            self.is_done = cluster.hosts[host].is_up();
            return;
        };
        (self.code, self.ride_name) = (view.boarding_code.clone().map(|code| code.0), view.name.clone());
        let now = cluster.time(host);
        if self.has_cancelled {
            cluster.execute(host, Action::Cancel(ride)).ok();
        }
        let is_time =
            view.state == RideState::InProgress && self.boarded_at.is_some_and(|at| now >= at + CHANGE_DELAY);
        if let Some(to) = self.trip.new_destination.take_if(|_| is_time) {
            let route = NewRoute::new(Vec::new(), Some(Waypoint::new(to, Text::default())));
            let market = cluster.hosts[host].market.as_mut();
            if let Some(Ok(quote)) = market.map(|market| market.quote_change(now, ride, &route)) {
                cluster.execute(host, RouteCommand::Change(ride, route, quote.total.amount)).ok();
            }
        }
        agree_to_bill(cluster, host, &view);
    }

    fn follow_booking(
        &mut self,
        cluster: &mut Cluster,
        office: &mut Office,
        id: BookingId,
        draws: &mut Draws,
    ) -> Option<()> {
        let now = cluster.clock();
        let is_heard = !draws.chance(cluster.network.loss);
        let is_awake = self.has_cancelled || now + WAKE_LEAD_TIME >= self.ready_at();
        let (is_app, desk_time) = (matches!(self.channel, Channel::App(_)), cluster.time(office.host));
        let has_live_car = || {
            let mut rides = cluster.names(Role::Driver).into_iter().flat_map(|car| cluster.rides(car));
            rides.any(|ride| !ride.state.is_over() && ride.pickup.is_some() && ride.name == self.ride_name)
        };
        // After a restore, the clerk asks the passenger and the drivers before the desk may send a car.
        let needs_car = self.boarded_at.is_none() && !self.has_cancelled;
        let is_held = office.is_unconfirmed(id) && (!needs_car || has_live_car());
        let booking = office.with_desk(cluster, |desk, conditions, _| {
            if is_heard && (self.has_cancelled || is_app && is_awake) {
                self.ask(desk_time, desk, is_app);
            }
            let booking = desk.get(id)?.clone();
            if booking.needs_clerk && !is_held {
                desk.requote(id, &conditions.prices, u64::MAX).ok();
                desk.acknowledge(id, booking.status.news_count, usize::MAX).ok();
            }
            Some(booking)
        })?;
        let Some(booking) = booking else {
            self.is_lost = !is_app;
            self.is_done = self.is_lost || self.has_cancelled || now > self.ready_at() + LATE_MAX;
            return None;
        };
        self.note(now, &booking);
        let view = booking.ride().and_then(|ride| cluster.ride(office.host, ride));
        view.iter().for_each(|view| agree_to_bill(cluster, office.host, view));
        let (name, secret) = view.map_or_default(|view| (view.name, view.boarding_secret));
        self.ride_name = name.or(self.ride_name.take());
        let state = booking.status.state;
        let is_told = if is_app {
            let reads = is_heard && is_awake;
            self.code = Some(
                secret.filter(|_| reads).map_or_else(|| booking.status.boarding_code.clone(), |it| it.0),
            );
            reads
        } else {
            // A caller hears only what makes the clerk call back.
            booking.needs_clerk || self.has_cancelled
        };
        let has_ridden = self.boarded_at.is_some();
        let is_true = (state != BookingState::Completed || has_ridden) && booking.updated_at <= now;
        if is_told {
            self.told = Some((booking.status, now));
        }
        let knows = self.told.as_ref().is_some_and(|(told, _)| told.state == state);
        self.is_done = state.is_over() && is_true && (knows || has_ridden);
        Some(())
    }

    /// The question of the person's node, or a caller's cancellation.
    fn ask(&self, desk_time: Timestamp, desk: &mut Desk, is_app: bool) -> Option<()> {
        let (told, _) = self.told.as_ref()?;
        let question =
            BookingQuestion { cancel: self.has_cancelled, known: Some(told.state), ..self.question.clone()? };
        if is_app {
            desk.book(desk_time, &question, told.quote.clone(), Source::Rider(told.boarding_code.clone()))
                .ok()?;
        }
        desk.hear_rider(desk_time, &question);
        Some(())
    }

    fn note(&mut self, now: Timestamp, booking: &Booking) {
        self.warned_at = self.warned_at.or(booking.needs_clerk.then_some(now));
        self.had_car |= booking.has_car();
    }

    /// P31.11: a booked passenger boards no revoked driver, and no other plate than the one last told.
    pub(super) fn check_boarding(&self, cluster: &mut Cluster, office: &Office, car: Name, plate: &str) {
        let Some((told, _)) = &self.told else { return };
        let has_had_time =
            |since: Timestamp| cluster.clock() > since.max(office.up_since) + REVOCATION_DELAY_MAX;
        if !cluster.hosts[office.host].is_up() || !has_had_time(office.up_since) {
            return;
        }
        if office.revoked_at.get(&car).is_some_and(|at| has_had_time(*at)) {
            cluster.checker.violation("P31.11", "a booked passenger has boarded the car of a revoked driver");
        }
        if told.car.as_ref().is_some_and(|told| told.plate != plate) && self.warned_at.is_none() {
            cluster.checker.violation("P31.11", "a car with another plate has come without a warning");
        }
    }

    /// P31.11: a booking ahead is served, or clerk and rider are warned in time. A car can fall through later.
    pub(super) fn check_end(&self, cluster: &mut Cluster, office: &Office) {
        if self.trip.lead.is_none() || self.boarded_at.is_some() || self.has_cancelled || self.is_lost {
            return;
        }
        let is_excused = self.had_car || office.up_since + DESK_RUN_TIME > self.ready_at();
        let is_in_time = self.warned_at.is_some_and(|at| at + WARNING_LEAD_TIME <= self.ready_at());
        let news = self.told.as_ref().map(|(status, _)| &status.news);
        if cluster.clock() < self.ready_at() && !self.had_car {
            cluster.checker.violation("P31.13", format!("a booking has failed before its time: {news:?}"));
        } else if !is_in_time && !is_excused {
            cluster
                .checker
                .violation("P31.11", format!("a booking got no car, and no warning in time: {news:?}"));
        }
    }
}

/// Rider or clerk agrees to a bill that the node has not signed by itself.
fn agree_to_bill(cluster: &mut Cluster, host: Name, view: &RideView) {
    if let Some(total) = view.total.filter(|_| view.doubt.is_some() && !view.state.is_over()) {
        cluster.execute(host, Action::AcceptFare(view.ride, total)).ok();
    }
}
