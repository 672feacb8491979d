//! The rule for leaving a car (P7.26). A search changes its car by it, and orders and bookings give a car up by it.
//!
//! | the car | the rider leaves it |
//! |---|---|
//! | is on its way | for a near one that is a little sooner, until the last minute, if the user allows changes |
//! | is *failing*: it has stalled, or will be far too late | for any that is a little sooner; the time that it has stood counts |
//! | is *lost*, since it is long overdue | in the same way, or for any other if it stands; without another car only at the deadline of an order or a booking |
//! | is *lost*, since it is silent and late | at once, if an order or a booking looks for the next |
//!
//! Leaving never costs a fee.

use hailmesh_types::{Amount, Duration, Timestamp};
use hailmesh_wire::{AcceptMode, EnRoute, Kind, RideState};

use super::Rider;
use super::search::{FAILED_CHANGES_MAX, Search};
use crate::coop::Coop;
use crate::coop::credential::credential_of;
use crate::journal::{RideId, SlotRef};
use crate::matching::{TimeExtension, ToldDrive, desk_pickup_at};
use crate::ride::agreement::decoded;
use crate::ride::boarding::Boarding;
use crate::ride::motion::STALL_TIMEOUT;
use crate::ride::stall::Stall;
use crate::ride::watch::CarVerdict;
use crate::ride::{Agreement, RidesView};

/// What a change has to save, beyond the error of the estimates.
const GAIN_MIN: Duration = Duration::from_secs(15);
/// The variance of that error for each second of a drive, square seconds.
const ESTIMATE_VARIANCE_S: u32 = 3;
/// A rider keeps a car that comes within this time, since the passenger is already looking for its plate.
const LAST_MINUTE: Duration = Duration::from_mins(1);
/// The part of a standstill that traffic explains.
const TRAFFIC_STOP_MAX: Duration = Duration::from_mins(2);
/// Maximum delay of a car that is not failing, after its latest promised time.
const DELAY_MAX: Duration = Duration::from_mins(5);
/// Maximum time for which a car may be overdue.
const OVERDUE_MAX: Duration = Duration::from_mins(10);
/// Maximum silence of a booked car, from so long before the pickup on. Earlier, its driver may wait with a locked phone.
const BOOKED_SILENCE_MAX: Duration = Duration::from_mins(4);
const REPLACEMENT_LEAD_TIME: Duration = Duration::from_mins(8);
/// Maximum silence of a car that has arrived. It may be leaving a garage with its passenger.
const SILENCE_AT_PICKUP_MAX: Duration = Duration::from_mins(11);
/// Minimum time online before a car has had time to answer.
const JUDGING_DELAY: Duration = Duration::from_mins(1);

/// How a car that is not at the pickup is getting on.
#[derive(Clone, Copy)]
pub(super) struct Progress {
    /// What is left of the drive, at the rider's pace.
    left: Duration,
    /// How long after its latest promised time the car is expected.
    delay: Duration,
    stall: Stall,
}

impl Progress {
    /// None without a firm car that has yet to come.
    pub(super) fn of(shared: RidesView<'_>, now: Timestamp, agreement: &Agreement) -> Option<Self> {
        let stall = shared.stall_of(now, agreement)?;
        let left = drive_left(shared, now, agreement).unwrap_or_default();
        Some(Self { left, delay: Duration::between(stall.due, now + left), stall })
    }

    fn is_stalled(self) -> bool {
        self.stall.time().is_some()
    }

    pub(super) fn is_failing(self) -> bool {
        self.is_stalled() || self.delay > DELAY_MAX
    }

    fn is_long_overdue(self) -> bool {
        self.stall.overdue >= OVERDUE_MAX
    }

    /// The wait that another car has to beat. A car that has stood for a time may well stand as long again.
    pub(super) fn wait(self) -> Duration {
        self.left.saturating_add(self.stall.time().unwrap_or_default().saturating_sub(TRAFFIC_STOP_MAX))
    }
}

/// What is left of the agreed car's drive at the rider's pace. Until the car shows a position, its time has its own pace.
fn drive_left(shared: RidesView<'_>, now: Timestamp, agreed: &Agreement) -> Option<Duration> {
    let left = shared.eta_left(now, agreed)?;
    let is_by_position = agreed.seen.is_some_and(|seen| Some(seen.at) > agreed.en_route_at);
    Some(if is_by_position {
        left
    } else {
        told_drive(left, agreed).at_own_pace(shared.estimator.applied_pace(shared.context))
    })
}

/// A drive of the agreed car, with the pace that it has named last. An EN_ROUTE need not name one.
pub(super) fn told_drive(drive: Duration, agreed: &Agreement) -> ToldDrive {
    let en_route = agreed.last_statement(Kind::EnRoute, false).and_then(decoded::<EnRoute>);
    let latest =
        en_route.as_ref().map(|said| &said.body().ext).filter(|ext| TimeExtension::Pace.read(ext).is_some());
    ToldDrive::new(drive, latest.unwrap_or(&agreed.accept.body().ext))
}

/// The car that is on its way and may be left for another.
pub(super) struct ReplaceableCar {
    pub(super) slot: SlotRef,
    /// None if its driver has reported its arrival.
    pub(super) progress: Option<Progress>,
    /// The longest wait for a car that may replace this one.
    pub(super) within: Option<Duration>,
    /// Whether this car has replaced others, and is overdue or disputed. Those may then have any wait.
    pub(super) seems_false: bool,
    pub(super) is_lost: bool,
    /// Whether its driver has named a nearer car of its fleet (P37).
    pub(super) is_handed_over: bool,
}

impl ReplaceableCar {
    pub(super) fn is_failing(&self) -> bool {
        self.seems_false || self.progress.is_some_and(Progress::is_failing)
    }

    pub(super) fn is_beaten_by(&self, wait: Duration) -> bool {
        Some(wait) <= self.within
    }
}

impl Search {
    /// The longest wait for a car that is worth a change from this one, if any is.
    fn wait_worth_a_change(
        &self,
        coop: &Coop,
        now: Timestamp,
        agreement: &Agreement,
        progress: Progress,
    ) -> Option<Duration> {
        let is_favourite = || coop.is_favourite(credential_of(&agreement.offer).map(|it| &it.body().subject));
        let takes_nearer = self.order.change_car
            && self.failed_changes < FAILED_CHANGES_MAX
            && progress.wait() > LAST_MINUTE
            && !is_favourite();
        // Two estimates of one drive differ by about the root of its time. A change for that would gain nothing.
        let error = Duration::from_secs((progress.left.as_millis() / 1_000 * ESTIMATE_VARIANCE_S).isqrt());
        // A driver who has accepted by hand is left only for a gain above twice the time that it has driven.
        let is_by_hand =
            agreement.offer.body().live.as_ref().is_some_and(|terms| terms.accept_mode == AcceptMode::Ask);
        let driven = agreement
            .firm_at
            .filter(|_| is_by_hand && !progress.is_failing())
            .map_or_default(|at| Duration::between(at, now));
        let gain = GAIN_MIN.saturating_add(error).saturating_add(driven.saturating_mul(2));
        let within = progress.wait().saturating_sub(gain);
        Some(within).filter(|wait| (takes_nearer || progress.is_failing()) && *wait > Duration::ZERO)
    }
}

/// Whether the rider may leave a car for another at all. A silent car may have a passenger who is not at this node.
fn may_leave(shared: RidesView<'_>, now: Timestamp, agreement: &Agreement) -> bool {
    agreement.is_firm()
        && agreement.boarding() == Boarding::No
        && !(agreement.is_for_passenger() && shared.is_out_of_reach(now, agreement))
        && shared.fee_to_cancel(now, agreement) == Amount::ZERO
}

/// Whether a silent car counts as lost.
fn is_gone(shared: RidesView<'_>, now: Timestamp, agreement: &Agreement) -> bool {
    let pickup_at = desk_pickup_at(agreement.request.body());
    let silence = Duration::between(agreement.heard, now);
    if agreement.phase == RideState::Arrived {
        return Duration::between(agreement.heard.max(pickup_at.unwrap_or(agreement.heard)), now)
            >= SILENCE_AT_PICKUP_MAX;
    }
    let is_late = now > agreement.accept.body().pickup_by && pickup_at.is_none_or(|at| now > at);
    let is_booking_near = pickup_at.is_some_and(|at| now + REPLACEMENT_LEAD_TIME >= at);
    shared.is_out_of_reach(now, agreement) && (is_late || is_booking_near && silence >= BOOKED_SILENCE_MAX)
}

impl Rider {
    /// The agreement that this ride's search may leave for another car, if it has one.
    pub(super) fn leavable(&self, shared: RidesView<'_>, ride: RideId) -> Option<ReplaceableCar> {
        let now = shared.context.now();
        let search = self.searches.get(&ride).filter(|search| search.may_change())?;
        let agreement = shared
            .rides
            .agreement(&self.bound_slot(&search.key)?)
            .filter(|agreement| may_leave(shared, now, agreement))
            .filter(|agreement| {
                !(search.order.asks_about_silent_car && shared.is_silent_near_pickup(now, agreement))
            })?;
        let progress = Progress::of(shared, now, agreement);
        let is_handed_over = search.handed_to(now).is_some();
        let within = progress.and_then(|progress| {
            if is_handed_over {
                return Some(progress.wait()).filter(|wait| *wait > LAST_MINUTE);
            }
            // A car that still stands so long after it was due may never come, so any other is better.
            let is_broken_down = progress.is_long_overdue() && progress.stall.standstill >= OVERDUE_MAX;
            let any_wait = is_broken_down.then(|| shared.context.config().pickup_max);
            search.wait_worth_a_change(shared.coop, now, agreement, progress).max(any_wait)
        });
        // Only the user can tell that a car which has reported its arrival is not there.
        let is_overdue = progress.is_some_and(|progress| progress.stall.overdue >= STALL_TIMEOUT);
        let seems_false = search.stage.left_car().is_some() && (is_overdue || agreement.has_own_dispute());
        (within.is_some() || seems_false).then(|| ReplaceableCar {
            slot: agreement.slot(),
            progress,
            within,
            seems_false,
            is_handed_over,
            is_lost: is_gone(shared, now, agreement) || progress.is_some_and(Progress::is_long_overdue),
        })
    }

    /// Judges a car for its order or booking, before the deadline of that and after it.
    pub(crate) fn verdicts(
        &self,
        shared: RidesView<'_>,
        now: Timestamp,
        agreement: &Agreement,
    ) -> [CarVerdict; 2] {
        let is_informed =
            shared.peers.presence().online_since().is_some_and(|since| now >= since + JUDGING_DELAY);
        if !agreement.is_firm() || !is_informed || shared.has_unread_mail() {
            return [CarVerdict::Keep; 2];
        }
        if agreement.is_abandoned(now) {
            return [CarVerdict::Finish; 2];
        }
        if agreement.boarding() != Boarding::No {
            return [CarVerdict::Keep; 2];
        }
        if is_gone(shared, now, agreement) {
            return [CarVerdict::Replace; 2];
        }
        let progress = Progress::of(shared, now, agreement).filter(|_| may_leave(shared, now, agreement));
        let verdict = if !self.is_searching_beside(agreement) && progress.is_some_and(Progress::is_failing) {
            CarVerdict::SeekNearer
        } else {
            CarVerdict::Keep
        };
        [verdict, if progress.is_some_and(Progress::is_long_overdue) { CarVerdict::Replace } else { verdict }]
    }

    /// The earliest time at which [`Rider::verdicts`] can be other than `Keep`, or the car can be out of reach.
    pub(crate) fn verdicts_hold_until(
        &self,
        shared: RidesView<'_>,
        agreement: &Agreement,
    ) -> Option<Timestamp> {
        if !agreement.is_firm() {
            return None;
        }
        if agreement.boarding() != Boarding::No {
            return agreement.abandoned_after();
        }
        // Any position can show that the car is failing. A search that goes on beside it acts on that by itself.
        if !self.is_searching_beside(agreement) {
            return Some(Timestamp::MIN);
        }
        let silent_at = agreement.heard + shared.context.config().timers.unreach.min(SILENCE_AT_PICKUP_MAX);
        Some(silent_at.min(agreement.accept.body().pickup_by + OVERDUE_MAX))
    }

    fn is_searching_beside(&self, agreement: &Agreement) -> bool {
        self.searches.get(&agreement.bound.ride).is_some_and(|search| search.may_change())
    }

    /// How much later than promised a rider's car is expected, if it has stalled or will come after it is due.
    pub(crate) fn delay(shared: RidesView<'_>, now: Timestamp, agreement: &Agreement) -> Option<Duration> {
        let progress =
            Progress::of(shared, now, agreement).filter(|it| it.is_stalled() || it.delay > Duration::ZERO)?;
        let promised = agreement.bound.at + agreement.accept.body().eta;
        let booked = desk_pickup_at(agreement.request.body());
        Some(Duration::between(promised.max(booked.unwrap_or(promised)), now + progress.left))
    }
}
