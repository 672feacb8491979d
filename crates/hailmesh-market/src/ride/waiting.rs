//! The time that a car spends at the pickup, on which the waiting charge and a no-show rest (P9.3, P9.6). Each side
//! counts it from the positions that it has.

use hailmesh_types::{Duration, Role, Timestamp};
use hailmesh_wire::tariff_of;

use super::RidesMut;
use super::agreement::Agreement;
use super::position::{IN_SIGHT_M, RELAYED_POSITION_INTERVAL};
use crate::journal::{SecretPurpose, SlotRef};
use crate::matching::desk_pickup_at;
use crate::seeded_bug::ServiceBug;
use crate::update::Update;
use crate::whereabouts::FASTEST_M_MS;

/// Minimum time at the pickup before a driver may claim a no-show (P9.6).
const NO_SHOW_WAIT: Duration = Duration::from_mins(3);
/// The longest wait that a bill charges (P9.3).
const WAIT_MAX: Duration = Duration::from_hours(1);
/// A car that is back within this time has not left: its fixes have strayed. Some trackers report once a minute.
const STRAY_MAX: Duration = Duration::from_secs(75);
/// The speed by which a driver's node dates a departure between two fixes, metres a millisecond: 18 km/h.
const TOWN_M_MS: f64 = 0.005;
/// The number of absences that a ride keeps apart. A further one lengthens the last.
const ABSENCES_MAX: usize = 8;
/// The version of the record [`SecretPurpose::Absences`].
const RECORD_VERSION: u8 = 1;

/// When a car has been away from the pickup since it arrived there.
#[derive(Debug, Clone, Default)]
pub(super) struct Absences {
    /// From when to when the car was away, in order.
    ended: Vec<(Timestamp, Timestamp)>,
    /// The absence that lasts.
    open: Option<Departure>,
    /// The time of the car's last fix; none after a restart.
    fix_at: Option<Timestamp>,
}

#[derive(Debug, Clone, Copy)]
struct Departure {
    left_at: Timestamp,
    /// The time of the first fix away from the pickup.
    noticed_at: Timestamp,
}

impl Absences {
    /// How much of the time between two moments the car was away.
    fn within(&self, since: Timestamp, until: Timestamp) -> Duration {
        let open = self.open.map(|departure| (departure.left_at, until));
        let overlap = |(from, to): (Timestamp, Timestamp)| Duration::between(from.max(since), to.min(until));
        self.ended.iter().copied().chain(open).map(overlap).fold(Duration::ZERO, Duration::saturating_add)
    }

    fn end(&mut self, departure: Departure, back_at: Timestamp) {
        self.open = None;
        if back_at > departure.noticed_at + STRAY_MAX {
            let merged = (self.ended.len() == ABSENCES_MAX).then(|| self.ended.pop()).flatten();
            self.ended.push((merged.map_or(departure.left_at, |(from, _)| from), back_at));
        }
    }

    fn encode(&self) -> Vec<u8> {
        let open = self.open.map(|departure| (departure.left_at, departure.noticed_at));
        let times = self.ended.iter().copied().chain(open).flat_map(<[Timestamp; 2]>::from);
        let header = [RECORD_VERSION, open.is_some().into()];
        header.into_iter().chain(times.flat_map(|at| at.as_millis().to_be_bytes())).collect()
    }

    pub(super) fn decode(record: &[u8]) -> Option<Self> {
        let [RECORD_VERSION, is_open, times @ ..] = record else { return None };
        let time = |bytes: [u8; 8]| Timestamp::from_millis(u64::from_be_bytes(bytes)).ok();
        let pairs = times.as_chunks::<8>().0.as_chunks::<2>().0;
        let mut ended: Vec<_> = pairs.iter().filter_map(|[from, to]| time(*from).zip(time(*to))).collect();
        let open =
            ended.pop_if(|_| *is_open == 1).map(|(left_at, noticed_at)| Departure { left_at, noticed_at });
        Some(Self { ended, open, fix_at: None })
    }
}

impl Agreement {
    /// Since when waiting counts (P9.3): from ARRIVED on, as this side signed or received it, but not
    /// before the time that the driver has promised. The rider need not be at the kerb earlier. A driver
    /// counts none while its car is elsewhere.
    pub(crate) fn waits_since(&self) -> Option<Timestamp> {
        self.arrived_at
            .filter(|_| self.role() == Role::Rider || self.elsewhere_m.is_none())
            .map(|arrived| self.wait_start(arrived))
    }

    /// Since when waiting counts for a car that has arrived at this time.
    pub(crate) fn wait_start(&self, arrived: Timestamp) -> Timestamp {
        let promised = self.firm_at.map(|at| at + self.accept.body().eta);
        // A car that comes before the booked time waits for free until then.
        let promised = promised.max(desk_pickup_at(self.request.body()));
        arrived.max(promised.unwrap_or(arrived))
    }

    /// The start of a clock that shows a wait since this time, without the absences that have ended.
    pub(super) fn clock_start(&self, since: Timestamp) -> Timestamp {
        since + self.absences.within(since, self.absences.ended.last().map_or(since, |(_, to)| *to))
    }

    /// How long the driver waits before it may claim a no-show (P9.6).
    pub(crate) fn no_show_wait(&self) -> Duration {
        NO_SHOW_WAIT.max(self.free_wait())
    }

    /// How long waiting costs nothing.
    pub(crate) fn free_wait(&self) -> Duration {
        tariff_of(self.offer.body()).map_or(Duration::ZERO, |tariff| tariff.wait_free)
    }

    /// The waiting time at the pickup, until the boarding.
    pub(crate) fn waited(&self) -> Duration {
        let boarded =
            self.unwitnessed_boarding().or(self.boarded_at).into_iter().chain(self.confirmed_at()).min();
        boarded.map_or(Duration::ZERO, |at| self.waited_until(at).min(WAIT_MAX))
    }

    /// The waiting time at the pickup, until this moment.
    pub(super) fn waited_until(&self, until: Timestamp) -> Duration {
        self.waits_since().map_or(Duration::ZERO, |since| self.time_at_pickup(since, until))
    }

    /// The waiting time that a bill charges. A taximeter has counted it already.
    pub(crate) fn billed_wait(&self) -> Duration {
        if self.is_by_taximeter() { Duration::ZERO } else { self.waited() }
    }

    /// Whether the last fix of a car that has arrived lies away from the pickup.
    pub(super) const fn is_car_away(&self) -> bool {
        self.absences.open.is_some()
    }

    /// Whether the car has arrived, and is still at the pickup.
    pub(super) fn is_car_waiting(&self) -> bool {
        self.is_car_there() && !self.is_car_away()
    }

    /// Whether the car has driven off without its passenger, before its driver could claim a no-show.
    pub(super) fn has_left_early(&self, now: Timestamp) -> bool {
        self.absences.open.is_some_and(|departure| now > departure.noticed_at + STRAY_MAX)
            && self.boarded_at.is_none()
            && self.shortened_wait(now).is_some()
    }

    /// Whether the car's positions contradict a claim of a no-show.
    pub(super) fn has_not_waited(&self, now: Timestamp) -> bool {
        self.elsewhere_m.is_some() || self.shortened_wait(now).is_some()
    }

    /// The car's time at the pickup, if absences have made it too short for a no-show. The driver's word counts for
    /// the time before this node has heard of the arrival.
    pub(super) fn shortened_wait(&self, now: Timestamp) -> Option<Duration> {
        let since = self.wait_start(self.unwitnessed_arrival().or(self.arrived_at)?);
        let until = self.ended.map_or(now, |ended| ended.at);
        let has_left = self.is_car_away() || !self.absences.ended.is_empty();
        Some(self.time_at_pickup(since, until))
            .filter(|time| has_left && time.saturating_add(RELAYED_POSITION_INTERVAL) < self.no_show_wait())
    }

    fn time_at_pickup(&self, since: Timestamp, until: Timestamp) -> Duration {
        Duration::between(since, until).saturating_sub(self.absences.within(since, until))
    }
}

impl RidesMut<'_> {
    /// Notes how far a fix puts a car that has arrived from the pickup, metres.
    ///
    /// A rider hears only some of the fixes, and late. So its node takes the shortest absence that they allow, and never
    /// counts less than the node of an honest driver.
    pub(super) fn follow_wait(&mut self, slot: SlotRef, away_m: f64) -> Option<()> {
        let now = self.context.now();
        let agreement = self.rides.agreements.get_mut(&slot).filter(|agreement| agreement.is_car_there())?;
        let is_rider = agreement.role() == Role::Rider;
        let (delay, speed_m_ms) =
            if is_rider { (RELAYED_POSITION_INTERVAL, FASTEST_M_MS) } else { (Duration::ZERO, TOWN_M_MS) };
        // A boarding without the secret can be taken back, and the wait then goes on.
        let is_waiting = !agreement.is_in_progress() || agreement.drives_without_secret();
        let is_away = away_m >= IN_SIGHT_M && !ServiceBug::WaitsAnywhere.is_active();
        let absences = &mut agreement.absences;
        let known_at = absences.open.map(|departure| departure.noticed_at);
        let known_at = known_at.or(absences.ended.last().map(|(_, to)| *to));
        let last_fix_at = absences.fix_at.replace(now).or(known_at).or(agreement.arrived_at)?;
        match absences.open {
            None if is_away && is_waiting => {
                #[expect(clippy::cast_possible_truncation, clippy::cast_sign_loss, reason = "saturates")]
                let drive = Duration::from_millis(((away_m - IN_SIGHT_M) / speed_m_ms) as u32);
                let left_at = (now - drive).max(last_fix_at + delay).min(now);
                absences.open = Some(Departure { left_at, noticed_at: now });
            }
            Some(departure) if !is_away => {
                let has_slept = is_rider && self.peers.presence().online_since() > Some(last_fix_at);
                absences.end(departure, if has_slept { last_fix_at } else { now - delay });
            }
            _ => return None,
        }
        let record = absences.encode();
        self.context.persist([agreement.keep(SecretPurpose::Absences, record)]);
        self.context.tell(Update::Seen { ride: agreement.bound.ride });
        Some(())
    }
}
