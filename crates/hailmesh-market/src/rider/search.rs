//! The state of one search for a ride: which drivers were asked, and how they have answered.

use std::collections::BTreeMap;

use hailmesh_types::{Duration, Money, PublicKey, StatementId, Tariff, Timestamp};
use hailmesh_wire::{RejectReason, RiderOffer, Verified};

use super::certificates::Certificates;
use super::conduct::{Backoff, Cause, Conducts, REFUSAL_BACKOFF};
use super::drives::Drives;
use super::need::Need;
use super::stage::Stage;
use super::{AskFailure, Asked};
use crate::book::BookedDriver;
use crate::codes::{Notice, WaitsFor};
use crate::config::Timers;
use crate::context::Context;
use crate::journal::RideId;
use crate::matching::GoingRate;
use crate::order::RideOrder;
use crate::peers::Peers;
use crate::timers::Timer;

/// After so many nearer cars have failed, the rider keeps its car. Such cars may be many.
pub(super) const FAILED_CHANGES_MAX: usize = 2;
/// How many silent drivers one that agrees and vanishes counts for.
const VANISHED_WEIGHT: u32 = 3;
/// The ACK timeout after another driver of this search has failed or was left: cars
/// that agree and vanish may be many.
const RETRY_ACK_TIMEOUT: Duration = Duration::from_secs(2);
/// The number of silent drivers at which the user is told.
const SILENT_DRIVERS_THRESHOLD: u32 = 5;
/// The highest escalation. Each one halves the pause between REQUESTs (P5.14).
const ESCALATION_MAX: u32 = 4;

/// One search of a rider.
pub(super) struct Search {
    pub(super) ride: RideId,
    pub(super) key: PublicKey,
    pub(super) order: RideOrder,
    pub(super) certificates: Certificates,
    pub(super) stage: Stage,
    /// When the user asked for the ride.
    pub(super) started: Timestamp,
    /// When the rider had first heard of the cars around it, or the start of the search if that is later.
    pub(super) informed: Timestamp,
    pub(super) attempt: u16,
    pub(super) deadline: Timestamp,
    /// The least time between two REQUESTs, and K, the maximum number without an answer (P5.8).
    pub(super) hedge_step: Duration,
    pub(super) hedge_max: usize,
    pub(super) first_request: Option<Timestamp>,
    pub(super) last_request: Option<Timestamp>,
    pub(super) asks: BTreeMap<StatementId, Asked>,
    pub(super) conducts: Conducts,
    pub(super) declined: Declined,
    /// How often a driver has declined, or let the time pass.
    pub(super) decline_count: usize,
    /// Whether a car has answered that another rider has it.
    pub(super) has_met_busy_car: bool,
    /// Whether a REQUEST has failed without counting against its car.
    pub(super) has_resent: bool,
    /// Whether the search has repeated a question for cars that may have been lost.
    pub(super) has_repeated_question: bool,
    /// How many other riders this rider heard at its last evaluation.
    pub(super) other_riders: usize,
    pub(super) drives: Drives,
    /// None while a fitting car is near.
    pub(super) need: Option<Need>,
    /// What the search has waited for since its last evaluation.
    pub(super) waits_for: WaitsFor,
    /// When the rider last evaluated the market.
    pub(super) evaluated_at: Option<Timestamp>,
    /// The lowest going rate so far. Cars that are busy, or have been asked, still show what is
    /// usual.
    pub(super) rate: Option<GoingRate>,
    pub(super) answers: BTreeMap<String, u32>,
    /// Every driver that was asked has said something.
    pub(super) all_answered: bool,
    /// How many drivers have not answered since the last one that did.
    unanswered: u32,
    pub(super) warnings: Warnings,
    /// Since when the node had been online without a gap, at the last evaluation.
    pub(super) online_since: Option<Timestamp>,
    /// Whether the node's own link was slowed at the last evaluation.
    pub(super) is_link_slowed: bool,
    /// The lowest fare that a driver has proposed instead.
    pub(super) countered: Option<Money>,
    /// The rider offer that is out, if one is.
    pub(super) offer: Option<Verified<RiderOffer>>,
    /// Whether the rider publishes its offer, so that drivers can invite it (P5.13).
    pub(super) is_open_to_invites: bool,
    /// Whether an order or a booking wants a failing car replaced, although its passenger takes no nearer one.
    pub(super) is_watched: bool,
    /// Whether the rider has changed its car since the search last began.
    pub(super) has_changed: bool,
    /// The longest wait for a car that was worth a change when the agreed one was last judged. It sifts new offers.
    pub(super) change_within: Option<Duration>,
    /// Whether a driver has cancelled this ride.
    pub(super) was_left: bool,
    /// The first cars that the rider has left while they were coming. If a nearer car fails, they come before any other.
    pub(super) left_cars: Vec<PublicKey>,
    /// How often the search has begun again after a change.
    pub(super) failed_changes: usize,
    pub(super) agreed: Option<KnownTerms>,
    /// The car that would replace a failing one for more money, and the fare to which the user has consented.
    pub(super) dearer_car: Option<WaitsFor>,
    pub(super) allowed_fare: Option<Money>,
    /// The user's limit as it was ordered. A consent raises that of `order`.
    pub(super) ordered_limit: Option<Money>,
    /// Until when the search asks only the car to which its ride was handed.
    pub(super) handed_until: Timestamp,
}

/// The terms of the car that the user knows of.
#[derive(Clone, Copy)]
pub(super) struct KnownTerms {
    pub(super) fare: Money,
    pub(super) tariff: Tariff,
    /// Whether the fare is only a taximeter's estimate.
    pub(super) is_estimate: bool,
}

/// The warnings that the user has had. A search gives each one once.
#[derive(Default)]
pub(super) struct Warnings {
    /// Many drivers do not answer.
    silence: bool,
    congestion: bool,
    /// The fare is far above the others.
    pub(super) fare: bool,
}

/// How far drivers who decide have declined the ride, or not answered.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Declined {
    None,
    Some,
    /// The rider has no other driver to ask for now.
    All,
    /// All drivers had declined or not answered, and the rider asks again.
    AllBefore,
}

impl Search {
    pub(super) fn new(
        ride: RideId,
        key: PublicKey,
        order: RideOrder,
        certificates: Certificates,
        timers: &Timers,
        now: Timestamp,
    ) -> Self {
        Self {
            ride,
            key,
            started: now,
            informed: now,
            attempt: 1,
            deadline: now + order.patience,
            drives: Drives::new(&order, now),
            ordered_limit: order.max_fare,
            handed_until: now + crate::handover::HANDOVER_TIME,
            order: RideOrder { priced_at: order.priced_at.or(Some(now)), ..order },
            certificates,
            hedge_step: timers.hedge_step,
            hedge_max: timers.hedge_max.into(),
            first_request: None,
            last_request: None,
            asks: BTreeMap::new(),
            stage: Stage::Seeking,
            conducts: Conducts::default(),
            declined: Declined::None,
            decline_count: 0,
            has_met_busy_car: false,
            has_resent: false,
            has_repeated_question: false,
            other_riders: 0,
            need: None,
            waits_for: WaitsFor::LookingAround,
            evaluated_at: None,
            rate: None,
            answers: BTreeMap::new(),
            all_answered: true,
            unanswered: 0,
            warnings: Warnings::default(),
            online_since: None,
            is_link_slowed: false,
            countered: None,
            offer: None,
            is_open_to_invites: false,
            is_watched: false,
            has_changed: false,
            change_within: None,
            was_left: false,
            left_cars: Vec::new(),
            failed_changes: 0,
            agreed: None,
            dearer_car: None,
            allowed_fare: None,
        }
    }

    /// Whether the search has neither an agreed car nor a pending ACCEPT.
    pub(super) const fn is_without_car(&self) -> bool {
        matches!(self.stage, Stage::Seeking)
    }

    /// Whether the search goes on beside an agreed car (P7.26).
    pub(super) const fn may_change(&self) -> bool {
        self.order.change_car || self.is_watched
    }

    /// How long the rider waits for the ACK of a driver (P7.11), and then for its first message (P8.15).
    pub(super) fn ack_timeout(&self, context: &Context, peers: &Peers) -> Duration {
        let ack_timeout = context.config().timers.doubt;
        let least = if self.attempt > 1 { ack_timeout.min(RETRY_ACK_TIMEOUT) } else { ack_timeout };
        least.max(peers.round_trips(4, context))
    }

    /// P8.16: whether waiting or cancelling costs more than usual, and more than with the car that the user knows of.
    pub(super) fn has_worse_fees(&self, tariff: &Tariff) -> bool {
        self.agreed.is_some_and(|known| !tariff.has_known_fees(&known.tariff))
    }

    /// Whether the rider does not ask a car for now.
    pub(super) fn leaves_alone(&self, car: &BookedDriver, now: Timestamp) -> bool {
        let driver = car.key();
        self.asks.values().any(|asked| asked.offer.key() == driver)
            || self.order.excluded_drivers.contains(driver)
            || !self.may_take(driver, now)
            || self.conducts.is_backing_off(car, now)
    }

    /// The escalation: how often silence on a quick link has made the rider ask faster. One lost message is no reason yet.
    pub(super) fn escalation(&self, now: Timestamp) -> u32 {
        if self.is_link_slowed {
            return 0;
        }
        let late = self.asks.values().filter(|asked| asked.is_silent(now)).count();
        let late = u32::try_from(late).unwrap_or(u32::MAX);
        self.unanswered.saturating_add(late).saturating_sub(1).min(ESCALATION_MAX)
    }

    /// A driver has answered, so there are some.
    pub(super) const fn note_answer(&mut self) {
        self.unanswered = 0;
    }

    /// A driver's user has declined, or let the time pass.
    pub(super) fn note_declined(&mut self) {
        self.note_answer();
        self.decline_count += 1;
        if self.declined == Declined::None {
            self.declined = Declined::Some;
        }
    }

    /// Tells the user, once, that all drivers have declined.
    pub(super) fn warn_if_declined(&mut self, context: &mut Context, is_nobody_left: bool) {
        self.declined = match (self.declined, is_nobody_left) {
            (Declined::Some, true) => {
                context.tell(Notice::AllDeclined);
                Declined::All
            }
            (Declined::AllBefore, true) => Declined::All,
            (Declined::All, false) => Declined::AllBefore,
            (same, _) => same,
        };
    }

    /// A driver has not answered: not at all, or not after it had agreed. That costs a whole ACK timeout, and
    /// so it counts for several.
    pub(super) fn note_silent(&mut self, driver: &BookedDriver, had_agreed: bool) {
        self.unanswered = self.unanswered.saturating_add(if had_agreed { VANISHED_WEIGHT } else { 1 });
        self.conducts.note_silence(driver, had_agreed);
    }

    /// Remembers that a driver did not agree, and why.
    pub(super) fn refuse(
        &mut self,
        now: Timestamp,
        driver: PublicKey,
        why: AskFailure,
        pause: Duration,
        over: Option<u64>,
    ) {
        self.conducts.back_off(now, driver, Backoff { until: now + pause, over, cause: why.cause() });
        self.has_met_busy_car |= matches!(why, AskFailure::Refused(RejectReason::Busy));
        self.all_answered &= !why.is_silence();
        *self.answers.entry(why.name()).or_default() += 1;
    }

    /// Forgets all silence, and the REQUESTs and probes without an answer.
    pub(super) fn forgive_silence(&mut self, context: &mut Context) {
        for (request, _) in self.asks.extract_if(.., |_, asked| !asked.waits) {
            context.clear_timer(Timer::Ask(request));
        }
        self.drives.forget_open_probes();
        self.conducts.forgive_silence();
        self.note_answer();
        self.need = None;
    }

    /// An agreement has ended before the ride, perhaps because a message did not arrive.
    pub(super) fn note_fell_through(&mut self, now: Timestamp, driver: PublicKey, is_silence: bool) {
        self.note_misfit(now, driver, "fell through");
        let cause = if is_silence { Cause::Silence } else { Cause::Refusal };
        self.conducts.back_off(now, driver, Backoff { until: now + REFUSAL_BACKOFF, over: None, cause });
    }

    /// Tells the user, once, that its link is poor, or that many drivers do not answer.
    pub(super) fn warn_of_silence(&mut self, context: &mut Context, peers: &Peers) {
        let silent_count: u32 = self.conducts.silences().values().map(|silence| silence.count).sum();
        let has_met_delay = self.is_link_slowed || silent_count > 0;
        if peers.link().is_poor(context.now(), has_met_delay)
            && !std::mem::replace(&mut self.warnings.congestion, true)
        {
            context.tell(Notice::LinkCongested);
        }
        let are_silent = silent_count >= SILENT_DRIVERS_THRESHOLD;
        if are_silent && !self.is_link_slowed && !self.warnings.congestion && !self.warnings.silence {
            self.warnings.silence = true;
            context.tell(Notice::CarsSilent { count: SILENT_DRIVERS_THRESHOLD });
        }
    }

    /// An answer that does not fit counts as a refusal.
    pub(super) fn note_misfit(&mut self, now: Timestamp, driver: PublicKey, why: &'static str) {
        self.refuse(now, driver, AskFailure::Misfit(why), REFUSAL_BACKOFF, None);
    }

    /// Remembers the fare that a driver proposes. Only the user can agree to it.
    pub(super) fn note_countered(&mut self, fare: Money) {
        let is_less = |least: Money| least.currency == fare.currency && fare.amount < least.amount;
        if self.countered.is_none_or(is_less) {
            self.countered = Some(fare);
        }
    }
}
