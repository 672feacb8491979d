//! One search for a ride: when to ask, and when to give up (P5.8, P7.1 to P7.6).

use std::collections::{BTreeMap, BTreeSet};

use hailmesh_types::{Duration, Money, PublicKey, Role, StatementId, Tariff, Timestamp};
use hailmesh_wire::{Address, RideState, RiderOffer, Verified};

use super::choice::{Ranked, Survey};
use super::deciding::WaitingAccept;
use super::desk::Certificates;
use super::drives::Drives;
use super::wait::Wait;
use super::{AskFailure, Asked, Chain, Rider};
use crate::book::BookedDriver;
use crate::codes::{Notice, Reason, Refusal};
use crate::command::Answer;
use crate::handshake::{RiderChain, RiderEvent};
use crate::journal::RideId;
use crate::matching::{DECISION_PERIOD, GoingRate};
use crate::order::RideOrder;
use crate::shared::Shared;
use crate::timers::Timer;
use crate::view::NoMatch;

/// How long a rider does not ask a driver again that has declined.
pub(super) const REFUSAL_BACKOFF: Duration = Duration::from_secs(20);
/// Most changes to a nearer car in one ride (P7.24).
pub(super) const CHANGES_MAX: u32 = 2;
/// Without an event, the rider looks at the market again after this many decision periods.
const IDLE_DECISION_PERIODS: u32 = 50;
/// Most drivers remembered as having declined.
const REFUSALS_MAX: usize = 1_000;
/// How many silent drivers one that agrees and vanishes counts for.
const VANISHED_WEIGHT: u32 = 3;
/// The ACK timeout after another driver of this search has failed or was left: cars
/// that agree and vanish may be many.
const RETRY_ACK_TIMEOUT: Duration = Duration::from_secs(2);
/// The number of silent drivers at which the user is told.
const SILENT_DRIVERS_THRESHOLD: u32 = 5;
/// How many drivers a rider chooses among, quadrupled per escalation.
const CANDIDATE_COUNT: usize = 8;
/// From this escalation on the rider asks every second driver at random.
const RANDOM_ESCALATION_MIN: u32 = 4;
/// Of cars farther away than this, fewer are drawn, in proportion.
const NEARBY_DRIVE_MAX: Duration = Duration::from_secs(120);
/// The highest escalation. Each one doubles the number of open REQUESTs and halves the pause between them
/// (P5.14).
const ESCALATION_MAX: u32 = 4;
/// How long a rider looks for other cars before it takes one with a high fare: a node that has just
/// started has not heard of all.
const HIGH_FARE_DELAY: Duration = Duration::from_secs(10);

/// One search of a rider.
pub(crate) struct Search {
    pub(super) ride: RideId,
    pub(crate) key: PublicKey,
    pub(super) order: RideOrder,
    pub(super) certificates: Certificates,
    /// When the user asked for the ride.
    pub(super) started: Timestamp,
    pub(super) wait: Wait,
    pub(super) attempt: u16,
    pub(super) deadline: Timestamp,
    pub(super) first_request: Option<Timestamp>,
    pub(super) last_request: Option<Timestamp>,
    pub(super) asks: BTreeMap<StatementId, Asked>,
    pub(super) waiting: Option<WaitingAccept>,
    refused: BTreeMap<PublicKey, Backoff>,
    declined: Declined,
    /// How many other riders this rider heard at its last look.
    pub(super) other_riders: usize,
    pub(super) drives: Drives,
    /// When the rider last looked at the market.
    pub(super) looked: Option<Timestamp>,
    /// The lowest going rate so far. Cars that are busy, or have been asked, still show what is
    /// usual.
    pub(super) rate: Option<GoingRate>,
    answers: BTreeMap<String, u32>,
    /// Every driver that was asked has said something.
    all_answered: bool,
    /// How many drivers have not answered at all, by the neighbourhood of their network address.
    silent: BTreeMap<Option<[u8; 7]>, u32>,
    /// Where drivers have agreed and then vanished.
    vanished: BTreeSet<[u8; 7]>,
    /// How many drivers have not answered since the last one that did.
    unanswered: u32,
    /// The user has been told that many drivers do not answer.
    told: bool,
    /// The user has been told of a fare far above the others.
    warned: bool,
    /// The lowest fare that a driver has proposed instead.
    countered: Option<Money>,
    /// The rider offer that is out, if one is.
    pub(super) offer: Option<Verified<RiderOffer>>,
    pub(super) opened: bool,
    /// The rider is bound. It asks no other driver, except for one that is nearer (P7.24).
    pub(super) paused: bool,
    /// How often the rider has changed to a nearer car.
    pub(super) changes: u32,
    /// Fare and tariff of the car that the user knows of. Another one must not cost more unasked.
    pub(super) agreed: Option<(Money, Tariff)>,
}

/// How far drivers who decide have declined the ride, or not answered.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Declined {
    None,
    Some,
    /// The rider has no other driver to ask for now.
    All,
    /// All drivers had declined or not answered, and the rider asks again.
    AllBefore,
}

/// A driver that has declined is not asked for a while.
#[derive(Debug, Clone, Copy)]
struct Backoff {
    until: Timestamp,
    /// Sequence number of the requested offer, if it is over for good. The next offer counts at
    /// once.
    over: Option<u64>,
    /// The driver has said nothing.
    is_silence: bool,
}

impl Search {
    fn new(ride: RideId, key: PublicKey, order: RideOrder, wait: Wait, now: Timestamp) -> Self {
        Self {
            ride,
            key,
            started: now,
            wait,
            attempt: 1,
            deadline: now + order.request.patience,
            drives: Drives::new(&order.request, now),
            order,
            certificates: Certificates::default(),
            first_request: None,
            last_request: None,
            asks: BTreeMap::new(),
            waiting: None,
            refused: BTreeMap::new(),
            declined: Declined::None,
            other_riders: 0,
            looked: None,
            rate: None,
            answers: BTreeMap::new(),
            all_answered: true,
            silent: BTreeMap::new(),
            vanished: BTreeSet::new(),
            unanswered: 0,
            told: false,
            warned: false,
            countered: None,
            offer: None,
            opened: false,
            paused: false,
            changes: 0,
            agreed: None,
        }
    }

    /// How long the rider waits for the ACK of a driver (P7.11), and then for its first message (P8.15).
    pub(super) fn ack_timeout(&self, shared: &Shared) -> Duration {
        let ack_timeout = shared.config.timers.doubt;
        if self.attempt > 1 { ack_timeout.min(RETRY_ACK_TIMEOUT) } else { ack_timeout }
    }

    /// P8.16: whether the user would have to be asked about this car, since it knows of a better one: it costs
    /// more, or waiting and cancelling cost more than there and than usual.
    pub(super) fn is_worse(&self, fare: Option<Money>, tariff: &Tariff) -> bool {
        // A member keeps a promised fare, whatever its tariff has become.
        let desk = self.order.desk.as_ref().filter(|desk| desk.member.is_none());
        if desk.zip(fare).is_some_and(|(desk, fare)| fare.amount > desk.fare_max) {
            return true;
        }
        let Some((agreed, known)) = &self.agreed else { return false };
        // An explicit maximum fare is consent.
        let is_dearer = self.order.request.max_fare.is_none()
            && fare.is_none_or(|fare| fare.currency != agreed.currency || fare.amount > agreed.amount);
        is_dearer || !tariff.has_known_fees(known)
    }

    /// From when on the rider knows the cars around it: after [`HIGH_FARE_DELAY`], or half its patience.
    pub(super) fn has_looked_around(&self) -> Timestamp {
        self.started + self.order.request.patience.half().min(HIGH_FARE_DELAY)
    }

    /// Whether the rider does not ask a driver, whose newest offer has this number, for now.
    pub(super) fn leaves_alone(&self, driver: &PublicKey, newest: impl Fn() -> u64, now: Timestamp) -> bool {
        let refusal = self.refused.get(driver).filter(|refusal| refusal.until > now);
        self.asks.values().any(|asked| asked.offer.key() == driver)
            || refusal.is_some_and(|refusal| refusal.over.is_none_or(|over| newest() <= over))
    }

    /// When the rider may next ask a driver again that has refused or not answered.
    pub(super) fn next_retry(&self, now: Timestamp) -> Option<Timestamp> {
        self.refused.values().map(|refusal| refusal.until).filter(|until| *until > now).min()
    }

    /// Since when a car can be asked: it has become free, or has room for REQUESTs again.
    pub(super) fn askable_since(&self, car: &BookedDriver) -> Timestamp {
        let is_of_offer = |refusal: &&Backoff| refusal.over.is_some_and(|over| car.offer.body().seq <= over);
        self.refused
            .get(car.key())
            .filter(is_of_offer)
            .map_or(car.since, |refusal| refusal.until.max(car.since))
    }

    /// The escalation: how often silence has made the rider ask faster. One lost message is no reason yet.
    pub(super) fn escalation(&self, now: Timestamp) -> u32 {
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
        if self.declined == Declined::None {
            self.declined = Declined::Some;
        }
    }

    /// Tells the user, once, that all drivers have declined.
    fn warn_if_declined(&mut self, shared: &mut Shared, is_nobody_left: bool) {
        self.declined = match (self.declined, is_nobody_left) {
            (Declined::Some, true) => {
                shared.tell(Notice::AllDeclined);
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
        let area = neighbourhood(driver);
        if self.silent.len() < REFUSALS_MAX {
            *self.silent.entry(area).or_default() += 1;
            self.vanished.extend(area.filter(|_| had_agreed));
        }
    }

    /// Whether a driver at a neighbouring address has agreed and then vanished. Thousands of others may do
    /// the same, so the rider looks past them.
    pub(super) fn is_shunned(&self, driver: &BookedDriver) -> bool {
        neighbourhood(driver).is_some_and(|area| self.vanished.contains(&area))
    }

    /// Whether the rider avoids any addresses, because drivers there have agreed and then vanished.
    pub(super) fn shuns(&self) -> bool {
        !self.vanished.is_empty()
    }

    /// How many drivers at neighbouring addresses are silent, those with an open REQUEST included.
    fn silent_beside(&self, driver: &BookedDriver, now: Timestamp) -> u32 {
        let area = neighbourhood(driver);
        let late = |asked: &&Asked| asked.is_silent(now) && neighbourhood(&asked.offer) == area;
        let late = u32::try_from(self.asks.values().filter(late).count()).unwrap_or(u32::MAX);
        self.silent.get(&area).copied().unwrap_or(0).saturating_add(late)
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
        // The next turn counts from the end of a refusal.
        self.refused.retain(|_, refusal| refusal.until + REFUSAL_BACKOFF > now);
        if self.refused.len() < REFUSALS_MAX {
            self.refused.insert(driver, Backoff { until: now + pause, over, is_silence: why.is_silence() });
        }
        self.all_answered &= !why.is_silence();
        *self.answers.entry(why.name()).or_default() += 1;
    }

    /// A driver that sends an INVITE can be reached and wants a REQUEST, so earlier refusals no
    /// longer count.
    pub(super) fn forgive(&mut self, driver: &PublicKey) {
        self.refused.remove(driver);
    }

    /// Tells the user, once, that many drivers do not answer.
    fn warn_of_silence(&mut self, shared: &mut Shared) {
        if self.silent.values().sum::<u32>() >= SILENT_DRIVERS_THRESHOLD && !self.told {
            self.told = true;
            shared.tell(Notice::CarsSilent { count: SILENT_DRIVERS_THRESHOLD });
        }
    }

    /// Tells the user, once, that the chosen car costs far more than the others.
    fn warn_of_fare(&mut self, shared: &mut Shared, chosen: &Ranked, survey: &Survey) {
        let is_dear = survey.rate.is_some_and(|rate| rate.is_exceeded_tenfold(chosen.fare_ms));
        if let Some(fare) = chosen.fare.filter(|_| is_dear && !self.warned) {
            self.warned = true;
            shared.tell(Notice::FareHigh { sum: fare });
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

impl Rider {
    /// P7.1: the user wants a ride. It gets one at a time (P3.4), unless it is a desk.
    pub(crate) fn request_ride(&mut self, shared: &mut Shared, order: RideOrder) -> Result<Answer, Refusal> {
        let ride_request = &order.request;
        if let Some(desk) = &order.desk {
            if shared.rides.contains_key(&desk.ride) {
                return Ok(Answer::Ride(desk.ride));
            }
            self.desk.get_or_insert_default();
            self.select_ride(shared, desk.ride);
        }
        if let Some(search) = &self.search {
            return Err(Refusal::Busy { ride: search.ride });
        }
        if let Some(slot) = self.bound() {
            let ride = shared.agreements.get(&slot).map(|one| one.bound.ride);
            return Err(ride.map_or(Refusal::StoreUnavailable, |ride| Refusal::Busy { ride }));
        }
        if ride_request.patience.as_millis() < 1_000 {
            return Err(Refusal::PatienceTooShort { time_ms: ride_request.patience });
        }
        order.check()?;
        let (signer, until) = self.take_ride_key(shared);
        let key = PublicKey::from(signer.verifying_key());
        let (ride, certificates) = match &order.desk {
            Some(desk) => {
                (shared.begin_ride(desk.ride, Role::Rider), Certificates::issue(shared, &desk.issuer, key))
            }
            None => (shared.new_ride(Role::Rider), Certificates::default()),
        };
        let mut chain = Chain { signer, until, chain: RiderChain::default(), seq: 0, seq_limit: 0 };
        chain.chain.transition(RiderEvent::Want);
        shared.keys.add(key, &chain.signer);
        self.chains.insert(key, chain);
        self.here = Some(ride_request.from);
        let wait = Wait::after(self.experience.last_wait.take(), ride_request.from, shared.now);
        let search = Search { certificates, ..Search::new(ride, key, order, wait, shared.now) };
        let deadline = search.deadline;
        self.search = Some(search);
        shared.timers.set(Timer::Patience, deadline);
        shared.timers.set(Timer::OpenAfter, shared.now + shared.config.timers.open_after);
        self.listen(shared);
        self.continue_search(shared);
        Ok(Answer::Ride(ride))
    }

    /// Looks at the market again and asks the driver whose turn it is.
    pub(super) fn continue_search(&mut self, shared: &mut Shared) {
        if let Some(search) = self.search.as_mut() {
            search.other_riders = shared.book.live_count(Role::Rider, shared.now);
        }
        if !self.is_shopping() {
            return self.look_for_nearer(shared);
        }
        if self.settle_waiting(shared) {
            return;
        }
        let now = shared.now;
        let timers = shared.config.timers;
        let Some(search) = self.search.as_mut() else { return };
        let survey = search.rank_drivers(shared, &self.experience);
        let answers_due = self.probe(shared, &survey);
        let Some(search) = self.search.as_mut() else { return };
        search.looked = Some(now);
        search.rate = survey.rate;
        self.experience.note_rate(now, survey.rate, survey.length);
        let escalation = search.escalation(now);
        search.warn_of_silence(shared);
        let most = usize::from(timers.hedge_max) << escalation;
        let pause = Duration::from_millis(timers.hedge_step.as_millis() >> escalation);
        let is_nobody_left = survey.ranked.is_empty() && search.asks.is_empty();
        search.warn_if_declined(shared, is_nobody_left);
        let widens_at = search.widens_at(now);
        let retry = search.next_retry(now);
        let could = survey.ranked.iter().filter(|one| search.has_room_for(one, now));
        let pick = if let Some(due) = answers_due.filter(|_| escalation == 0) {
            shared.timers.set_by(Timer::Decide, due);
            None
        } else if escalation == 0 {
            search.first_due(could, now)
        } else {
            // The cheapest may all be fakes. At a high escalation, look farther and leave it to chance.
            let is_random = escalation >= RANDOM_ESCALATION_MIN && search.asks.len() % 2 == 1;
            let salt = u64::from_le_bytes(shared.random());
            could.take(CANDIDATE_COUNT << (2 * escalation)).min_by_key(|one| {
                let key = one.booked.key();
                let is_unknown = is_random && !shared.peers.contains_key(&key.to_peer_key());
                let far = u64::from(one.drive.max(NEARBY_DRIVE_MAX).as_millis());
                // A cell is drawn first, so hundreds of cars at one corner count as one.
                let cell = shuffled(one.booked.offer.body().cell.index(), salt).saturating_mul(far);
                let [a, b, c, d, e, f, g, h, ..] = *key.as_bytes();
                let draw =
                    is_random.then(|| (cell, shuffled(u64::from_le_bytes([a, b, c, d, e, f, g, h]), salt)));
                (is_unknown, search.silent_beside(&one.booked, now), draw)
            })
        };
        // Drivers who decide have their own pauses (`has_room_for`).
        let is_manual = escalation == 0 && pick.is_some_and(Ranked::is_human);
        let pause = if is_manual { pause.min(DECISION_PERIOD) } else { pause };
        let step_over = search.last_request.filter(|_| !is_manual).map(|last| last + pause);
        let room = search.unanswered_count(now) < most;
        match (pick, step_over) {
            (Some(_), Some(due)) if room && !search.asks.is_empty() && due > now => {
                shared.timers.set(Timer::Hedge, due);
            }
            (Some(chosen), _) if room => {
                let open = search.asks.len();
                search.warn_of_fare(shared, chosen, &survey);
                search.note_choice(shared, chosen, &survey);
                let limit = survey.limit_for(chosen);
                self.ask(shared, (chosen.booked.clone(), chosen.preference()), limit, None, None);
                let is_sent = self.search.as_ref().is_some_and(|search| search.asks.len() > open);
                let is_awaited = !(is_sent && chosen.booked.is_background());
                shared.timers.set(Timer::Hedge, if is_awaited { now + pause } else { now });
            }
            _ => {
                let silent = search.asks.values().filter_map(Asked::silent_at);
                let next = silent.chain(widens_at.into_iter().flatten()).filter(|at| *at > now).min();
                next.into_iter().for_each(|at| shared.timers.set(Timer::Hedge, at));
            }
        }
        if is_nobody_left {
            // P5.13: there is no driver to ask, so the rider publishes its offer.
            self.open_search(shared);
        }
        let next = survey.ranked.iter().map(|one| one.due).filter(|due| *due > now).chain(retry).min();
        let soon = now + DECISION_PERIOD;
        let later = now + DECISION_PERIOD.saturating_mul(IDLE_DECISION_PERIODS);
        shared.timers.set_by(Timer::Decide, next.unwrap_or(later).clamp(soon, later));
    }

    /// Ends a search if there is no other driver to ask, and only the user can agree to a proposed
    /// fare.
    pub(super) fn stop_if_alone(&mut self, shared: &mut Shared) {
        let Some(search) = self.search.as_ref() else { return };
        if search.asks.is_empty()
            && search.waiting.is_none()
            && search.rank_drivers(shared, &self.experience).ranked.is_empty()
        {
            self.stop_search(shared, RideState::Declined, Some(Reason::DriverCountered));
        }
    }

    /// P8.17: this node was cut off, so the drivers that have not answered it may never have been asked.
    pub(crate) fn on_reconnected(&mut self, shared: &mut Shared) {
        if self.is_shopping()
            && let Some(search) = self.search.as_mut()
        {
            search.refused.retain(|_, refusal| !refusal.is_silence);
            shared.timers.set_by(Timer::Decide, shared.now);
        }
    }

    /// Whether a REQUEST for this ride waits for its answer.
    pub(crate) fn is_asking(&self, ride: RideId) -> bool {
        self.searches()
            .any(|search| search.ride == ride && (!search.asks.is_empty() || search.waiting.is_some()))
    }

    /// What the user has asked for, while the search lasts.
    pub(crate) fn order_of(&self, ride: RideId) -> Option<&RideOrder> {
        self.searches().find(|search| search.ride == ride).map(|search| &search.order)
    }

    /// Whether every driver that could be asked for this ride has declined or not answered.
    pub(crate) fn is_declined(&self, ride: RideId) -> bool {
        let search = self.searches().find(|search| search.ride == ride && !search.paused);
        search.is_some_and(|search| search.declined == Declined::All) && !self.is_asking(ride)
    }

    /// P7.6: patience is over.
    pub(super) fn on_patience_over(&mut self, shared: &mut Shared) {
        let was_left = self.search.as_ref().is_some_and(|search| search.agreed.is_some());
        self.stop_search(shared, RideState::Expired, was_left.then_some(Reason::NoOtherCar));
    }

    /// Ends the search that is on, with the reasons why no driver was found.
    pub(crate) fn stop_search(&mut self, shared: &mut Shared, shown: RideState, reason: Option<Reason>) {
        if !self.is_shopping() {
            return;
        }
        let Some(search) = self.search.as_ref() else { return };
        let explain = search.rank_drivers(shared, &self.experience).explain;
        let peers = u32::try_from(shared.peers.len()).unwrap_or(u32::MAX);
        let (ride, key) = (search.ride, search.key);
        let (answers, countered) = (search.answers.clone(), search.countered);
        let declined = shown == RideState::Expired && !answers.is_empty() && search.all_answered;
        if let Some(chain) = self.chains.get_mut(&key) {
            chain.chain.transition(RiderEvent::Stop);
        }
        if let Some(entry) = shared.rides.get_mut(&ride) {
            let asked = entry.asked;
            entry.no_match = Some(NoMatch { explain, asked, answers, countered, peers });
        }
        self.withdraw(shared);
        self.drop_search(shared, ride);
        let shown = if declined { RideState::Declined } else { shown };
        shared.set_ride(ride, shown, reason);
    }

    /// Forgets a search whose ride is over.
    pub(super) fn drop_search(&mut self, shared: &mut Shared, ride: RideId) {
        if self.search.as_ref().is_some_and(|search| search.ride == ride) {
            self.end_asking(shared);
            self.experience.last_wait = self.search.take().map(|search| (search.wait, shared.now));
        }
    }

    /// The rider needs no other car. Its ride request stays known until the ride is over.
    pub(super) fn end_asking(&mut self, shared: &mut Shared) {
        self.withdraw(shared);
        self.dismiss_deciding(shared);
        let asks = self.search.as_mut().map(|search| std::mem::take(&mut search.asks)).unwrap_or_default();
        for request in asks.keys() {
            shared.timers.clear(Timer::Ask(*request));
        }
        for timer in [Timer::Hedge, Timer::Decide, Timer::OpenAfter, Timer::Patience, Timer::Listen] {
            shared.timers.clear(timer);
        }
        // The key is for the next ride. It comes now, because before that the disk was needed for
        // promises.
        self.prepare_ride_key(shared);
    }

    /// P7.21: continues with the next slot and new REQUESTs, if there is patience left. The rider
    /// does not ask the driver that failed for a while.
    pub(super) fn search_again(
        &mut self,
        shared: &mut Shared,
        ride: RideId,
        failed: Option<PublicKey>,
    ) -> bool {
        let now = shared.now;
        self.dismiss_deciding(shared);
        let Some(search) = self.search.as_mut().filter(|search| search.ride == ride) else { return false };
        if now >= search.deadline || shared.halted.is_some() {
            return false;
        }
        let Some(chain) = self.chains.get_mut(&search.key) else { return false };
        chain.chain.transition(RiderEvent::Want);
        (search.paused, search.opened) = (false, false);
        search.attempt = search.attempt.saturating_add(1);
        search.asks.clear();
        if let Some(driver) = failed {
            search.note_misfit(now, driver, "fell through");
        }
        if search.changes > 0 {
            // The nearer car has failed, and cars that do so may be many.
            search.changes = CHANGES_MAX;
        }
        shared.timers.set(Timer::Patience, search.deadline);
        shared.timers.set(Timer::OpenAfter, now + shared.config.timers.open_after);
        shared.timers.set(Timer::Decide, now);
        self.listen(shared);
        true
    }
}

/// Where a driver says that it can be reached; drivers with neighbouring addresses may be one person.
fn neighbourhood(driver: &BookedDriver) -> Option<[u8; 7]> {
    driver.offer.body().addrs.first().and_then(Address::neighbourhood)
}

/// The rank of a number in a random order that no stranger can foresee.
fn shuffled(number: u64, salt: u64) -> u64 {
    (number ^ salt).wrapping_mul(0x9e37_79b9_7f4a_7c15) >> 32
}
