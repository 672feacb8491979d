//! The course of a search for a ride: when to ask, and when to give up (P5.8, P7.1 to P7.6).

use hailmesh_types::{Duration, PublicKey, Role, Timestamp};
use hailmesh_wire::RideState;

use super::certificates::Certificates;
use super::choice::{Ranked, Survey};
use super::deciding::FAR_BETTER_BY_MIN;
use super::search::{CHANGES_MAX, Declined, Search};
use super::wait::Wait;
use super::{Asked, Chain, Rider};
use crate::action::Response;
use crate::codes::{Notice, Reason, Refusal};
use crate::handshake::{RiderChain, RiderEvent};
use crate::journal::RideId;
use crate::link::LinkState;
use crate::matching::DECISION_PERIOD;
use crate::order::RideOrder;
use crate::shared::Shared;
use crate::timers::Timer;
use crate::view::NoMatch;

/// Without an event, the rider looks at the market again after this many decision periods.
const IDLE_DECISION_PERIODS: u32 = 50;
/// How many drivers a rider chooses among, quadrupled per escalation.
const CANDIDATE_COUNT: usize = 8;
/// From this escalation on the rider asks every second driver at random.
const RANDOM_ESCALATION_MIN: u32 = 4;
/// Of cars farther away than this, fewer are drawn, in proportion.
const NEARBY_DRIVE_MAX: Duration = Duration::from_secs(120);
/// The margin beyond the round trips in which a newcomer hears of the cars around it.
const CATCH_UP_MARGIN: Duration = Duration::from_secs(1);
/// Round trips in which a newcomer without a relay gets a list of peers, dials them and asks them. A rider that knows
/// only far cars waits as long for a relay's late answer.
const CATCH_UP_TRIPS_MAX: u32 = 8;
/// A rider waits for no further peers or probes if a car may be as near as this.
pub(super) const CLOSE_DRIVE_MAX: Duration = Duration::from_secs(30);
/// On a congested link, a car that is worse than the best by up to so much counts as equal.
const SPREAD_MARGIN: Duration = Duration::from_secs(120);

/// P5.13: when a search that begins now publishes its offer. Its probes and its handshake come first, unless the
/// user wants no delay.
fn opens_at(shared: &Shared) -> Timestamp {
    match shared.config.timers.open_after {
        Duration::ZERO => shared.now,
        delay => shared.now + delay.max(shared.round_trips(8)),
    }
}

/// Whether a node that has only just come (P15.4), or begun a wide search, is about to hear of a better car than the
/// best one, whose drive `drive_of` gives.
fn is_catching_up(
    shared: &Shared,
    survey: &Survey,
    search: &Search,
    drive_of: fn(&Ranked) -> Duration,
) -> bool {
    let best = survey.ranked.first();
    let Some(path) = shared.link.path.filter(|_| best.is_none_or(|best| !best.is_first)) else {
        return false;
    };
    let asked = shared.listening.catch_up.since;
    if asked.is_none() && best.is_none() {
        return true;
    }
    // Gossip can bring a first car before the node has a peer to ask.
    let since = asked.max(search.need.map(|need| need.since)).unwrap_or(search.started);
    let has_far_car = best.is_some_and(|best| best.drive > FAR_BETTER_BY_MIN);
    let trips = if path.has_relay && !has_far_car { 1 } else { CATCH_UP_TRIPS_MAX };
    let awaits_peers = !path.has_relay && best.is_none_or(|best| drive_of(best) > CLOSE_DRIVE_MAX);
    shared.now < since + CATCH_UP_MARGIN + shared.round_trips(trips)
        && (awaits_peers || asked.is_none() && has_far_car || shared.exchanges.awaits_cars())
}

/// When a search looks at the market again without an event: when a car's turn or a retry comes, within bounds.
fn next_look(survey: &Survey, retry: Option<Timestamp>, now: Timestamp) -> Timestamp {
    let next = survey.ranked.iter().map(|one| one.due).filter(|due| *due > now).chain(retry).min();
    let latest = now + DECISION_PERIOD.saturating_mul(IDLE_DECISION_PERIODS);
    next.unwrap_or(latest).clamp(now + DECISION_PERIOD, latest)
}

impl Search {
    /// Puts the search off while its node catches up. Returns whether it has.
    fn defer_if_catching_up(&mut self, shared: &mut Shared, survey: &Survey) -> bool {
        let is_new = self.asks.is_empty() && self.answers.is_empty() && !self.is_open_to_invites;
        let is_back = shared.presence.grace_until(shared.now).is_some();
        let is_early = (is_new || is_back) && is_catching_up(shared, survey, self, |best| best.least_drive);
        if is_early {
            self.informed = shared.now;
            if !survey.ranked.is_empty() {
                shared.timers.set(Timer::OpenAfter.of(self.ride), opens_at(shared));
            }
        }
        is_early
    }

    /// The time from one REQUEST to the next while the first has no answer (P5.8).
    fn hedge_step(&self, shared: &Shared) -> Duration {
        let least = shared.config.timers.hedge_step;
        // Rivals take the cars here, and on a slow link the rider hears of that late.
        if shared.link_snapshot().has_long_round_trip()
            && self.has_met_busy_car
            && shared.link.state(shared.now) == LinkState::Clear
        {
            return least;
        }
        self.asks.values().map(|asked| asked.answer_time).fold(least, Duration::max)
    }

    /// P12.4: whether the window has room for another REQUEST. A WAIT ends an exchange, but the driver's answer still
    /// has to cross a congested link.
    fn fits_window(&self, shared: &Shared) -> bool {
        let deferred = self.asks.values().filter(|asked| asked.human && asked.waits);
        shared.link.room(shared.now) > if shared.link.is_congested(shared.now) { deferred.count() } else { 0 }
    }

    /// The car to ask next. Until drivers have been silent, that is the best one, once the probes have their answers.
    fn pick<'s>(
        &self,
        shared: &mut Shared,
        survey: &'s Survey,
        escalation: u32,
        answers_due: Option<Timestamp>,
        salt: u64,
    ) -> Option<&'s Ranked> {
        let now = shared.now;
        if shared.presence.doubts_link(now) {
            return None;
        }
        let candidates = survey.ranked.iter().filter(|one| self.has_room_for(one, now));
        let awaits_node = self.awaits_node(now);
        let may_ask = |one: &&Ranked| !(awaits_node && one.is_human());
        if escalation > 0 {
            return self.draw(shared, candidates.filter(may_ask), escalation, salt);
        }
        if shared.link.is_congested(shared.now) {
            return spread(shared, candidates.filter(may_ask).filter(|one| one.due <= now), salt);
        }
        if let Some(due) = answers_due {
            shared.timers.set_by(Timer::Decide.of(self.ride), due);
            return None;
        }
        self.first_due(candidates, now).filter(may_ask)
    }

    /// The cheapest cars may all be fakes. With each escalation the rider looks farther, and at last leaves it to chance.
    fn draw<'s>(
        &self,
        shared: &Shared,
        candidates: impl Iterator<Item = &'s Ranked>,
        escalation: u32,
        salt: u64,
    ) -> Option<&'s Ranked> {
        let is_random = escalation >= RANDOM_ESCALATION_MIN && self.asks.len() % 2 == 1;
        candidates.take(CANDIDATE_COUNT << (2 * escalation)).min_by_key(|one| {
            let key = one.booked.key();
            let is_unknown = is_random && !shared.peers.contains_key(&key.to_peer_key());
            let far = u64::from(one.drive.max(NEARBY_DRIVE_MAX).as_millis());
            // A cell is drawn first, so hundreds of cars at one corner count as one.
            let cell = shuffled(one.booked.offer.body().cell.index(), salt).saturating_mul(far);
            let draw = is_random.then(|| (cell, shuffled_key(key, salt)));
            (is_unknown, self.silent_beside(&one.booked, shared.now), draw)
        })
    }

    /// Tells the user, once, that the chosen car costs far more than the others.
    fn warn_of_fare(&mut self, shared: &mut Shared, chosen: &Ranked, survey: &Survey) {
        let is_dear = survey.rate.is_some_and(|rate| rate.is_exceeded_tenfold(chosen.fare_ms));
        if let Some(fare) = chosen.fare.filter(|_| is_dear && !self.has_warned_of_fare) {
            self.has_warned_of_fare = true;
            shared.tell(Notice::FareHigh { sum: fare });
        }
    }
}

impl Rider {
    /// P7.1: the user wants a ride. It gets one at a time (P3.4), unless it orders for others.
    pub(crate) fn request_ride(
        &mut self,
        shared: &mut Shared,
        order: RideOrder,
    ) -> Result<Response, Refusal> {
        let ride_request = &order.request;
        let id = order.desk.as_ref().map(|desk| desk.ride).or(order.id);
        if let Some(ride) = id.filter(|id| shared.rides.contains_key(id)) {
            return Ok(Response::Ride(ride));
        }
        self.is_desk |= order.desk.is_some();
        if order.desk.is_none() && !order.is_parallel {
            self.check_is_free(shared)?;
        }
        if ride_request.patience.as_millis() < 1_000 {
            return Err(Refusal::PatienceTooShort { time_ms: ride_request.patience });
        }
        order.check()?;
        let (signer, until) = self.take_ride_key(shared);
        let key = PublicKey::from(signer.verifying_key());
        let ride = match id {
            Some(id) => shared.begin_ride(id, Role::Rider),
            None => shared.new_ride(Role::Rider),
        };
        let certificates = order.desk.as_ref().map(|desk| Certificates::issue(shared, &desk.issuer, key));
        let certificates = certificates.unwrap_or_default();
        self.has_parallel_rides |= order.is_parallel;
        let mut chain = Chain { signer, until, chain: RiderChain::default(), seq: 0, seq_limit: 0 };
        chain.chain.transition(RiderEvent::Want);
        shared.keys.add(key, &chain.signer);
        self.chains.insert(key, chain);
        self.here = Some(ride_request.from);
        let wait = Wait::after(self.experience.last_wait.take(), ride_request.from, shared.now);
        let mut search = Search::new(ride, key, order, certificates, wait, shared.now);
        // P5.20: a slow link leaves no time to probe the quoted cars again.
        if shared.link_snapshot().has_long_round_trip()
            && let Some(quoted) = self.experience.quoted_drives(&search.order.request, shared.now)
        {
            search.drives.take_answers_of(quoted);
        }
        let deadline = search.deadline;
        self.searches.insert(ride, Box::new(search));
        shared.timers.set(Timer::Patience.of(ride), deadline);
        shared.timers.set(Timer::OpenAfter.of(ride), opens_at(shared));
        self.listen(shared);
        self.continue_search(shared, ride);
        Ok(Response::Ride(ride))
    }

    /// Refuses a further ride while one is sought or under way.
    fn check_is_free(&self, shared: &Shared) -> Result<(), Refusal> {
        if let Some(search) = self.searches.values().next() {
            return Err(Refusal::Busy { ride: search.ride });
        }
        let Some(slot) = self.bound() else { return Ok(()) };
        let ride = shared.agreements.get(&slot).map(|one| one.bound.ride);
        Err(ride.map_or(Refusal::StoreUnavailable, |ride| Refusal::Busy { ride }))
    }

    /// Looks at the market again and asks the driver whose turn it is.
    pub(super) fn continue_search(&mut self, shared: &mut Shared, ride: RideId) {
        if let Some(search) = self.searches.get_mut(&ride) {
            search.is_link_slowed = shared.link.state(shared.now) != LinkState::Clear;
            search.other_riders = shared.book.live_count(Role::Rider, shared.now);
        }
        if !self.is_shopping(ride) {
            return self.look_for_nearer(shared, ride);
        }
        if self.settle_waiting(shared, ride) {
            return;
        }
        shared.check_link();
        let now = shared.now;
        let Some(search) = self.searches.get_mut(&ride) else { return };
        let mut survey = search.rank_drivers(shared, &self.experience);
        if search.note_need(shared, &survey) {
            self.ask_for_far_cars(shared);
        }
        let has_cars = !survey.ranked.is_empty();
        let ringing = self.ringing_for_others(ride);
        survey.ranked.retain(|one| !ringing.contains(one.booked.key()));
        let Some(search) = self.searches.get_mut(&ride) else { return };
        let salt = u64::from_le_bytes(shared.random());
        let open_before = search.asks.len();
        search.connect_ahead(shared, &survey);
        let is_early = search.defer_if_catching_up(shared, &survey);
        let probes_due = self.probe(shared, ride, &survey, !is_early);
        let answers_due = if is_early { Some(now + DECISION_PERIOD) } else { probes_due };

        let Some(search) = self.searches.get_mut(&ride) else { return };
        search.looked = Some(now);
        search.rate = survey.rate;
        self.experience.note_rate(now, survey.rate, survey.length);
        let escalation = search.escalation(now);
        let is_nobody_left = !has_cars && search.asks.is_empty();
        search.warn_of_silence(shared);
        search.warn_if_declined(shared, is_nobody_left);
        let retry = search.next_retry(now);

        if search.asks.len() > open_before {
            // A REQUEST has gone out with the probes.
            shared.timers.set(Timer::Hedge.of(ride), now + shared.config.timers.hedge_step);
        } else {
            let pick = search.pick(shared, &survey, escalation, answers_due, salt);
            self.ask_in_turn(shared, ride, &survey, pick, escalation);
        }
        if is_nobody_left && !is_early {
            // P5.13: there is no driver to ask, so the rider publishes its offer. Every car around would answer it.
            self.open_search(shared, ride);
        }
        shared.timers.set_by(Timer::Decide.of(ride), next_look(&survey, retry, now));
    }

    /// Asks the picked car if the open REQUESTs leave room and time for it (P5.14), and sets when to ask the next.
    fn ask_in_turn(
        &mut self,
        shared: &mut Shared,
        ride: RideId,
        survey: &Survey,
        pick: Option<&Ranked>,
        escalation: u32,
    ) {
        let now = shared.now;
        let timers = shared.config.timers;
        let Some(search) = self.searches.get_mut(&ride) else { return };
        let has_room = escalation > 0 || search.unanswered_count(now) < usize::from(timers.hedge_max);
        let Some(chosen) = pick.filter(|_| has_room) else {
            let silent = search.asks.values().filter_map(Asked::silent_at);
            let changes = silent.chain(search.widens_at(now).into_iter().flatten());
            if let Some(next) = changes.filter(|at| *at > now).min() {
                shared.timers.set(Timer::Hedge.of(ride), next);
            }
            return;
        };
        let pause = Duration::from_millis(search.hedge_step(shared).as_millis() >> escalation);
        // Drivers who decide have their own pauses (`has_room_for`).
        let is_manual = escalation == 0 && chosen.is_human();
        let pause = if is_manual { pause.min(DECISION_PERIOD) } else { pause };
        let step_over =
            search.last_request.filter(|_| !is_manual && !search.asks.is_empty()).map(|last| last + pause);
        if let Some(due) = step_over.filter(|due| *due > now) {
            return shared.timers.set(Timer::Hedge.of(ride), due);
        }
        if !search.fits_window(shared) {
            if shared.link.needs_measurement(now) {
                shared.send_link_checks();
            }
            return shared
                .timers
                .set(Timer::Hedge.of(ride), now + DECISION_PERIOD.max(shared.round_trips(1).half()));
        }
        let open = search.asks.len();
        search.warn_of_fare(shared, chosen, survey);
        search.note_choice(shared, chosen, survey);
        // A car that is asked early because it may be near is to agree only if it is near.
        let is_early = chosen.least_drive < chosen.drive
            && !shared.link.is_congested(shared.now)
            && is_catching_up(shared, survey, search, |best| best.drive);
        let limit =
            survey.limit_for(shared, chosen).into_iter().chain(is_early.then_some(FAR_BETTER_BY_MIN)).min();
        self.ask(shared, ride, (chosen.booked.clone(), chosen.preference()), limit, None);
        let is_sent = self.searches.get(&ride).is_some_and(|search| search.asks.len() > open);
        let is_awaited = !(is_sent && chosen.booked.is_background());
        shared.timers.set(Timer::Hedge.of(ride), if is_awaited { now + pause } else { now });
    }

    /// Ends a search if there is no other driver to ask, and only the user can agree to a proposed
    /// fare.
    pub(super) fn stop_if_alone(&mut self, shared: &mut Shared, ride: RideId) {
        let Some(search) = self.searches.get(&ride) else { return };
        if search.asks.is_empty()
            && search.waiting.is_none()
            && search.rank_drivers(shared, &self.experience).ranked.is_empty()
        {
            self.stop_search(shared, ride, RideState::Declined, Some(Reason::DriverCountered));
        }
    }

    /// P8.17: this node was cut off, so the drivers that have not answered it may never have been asked. It asks the
    /// best one again before it reads the late answers of the others.
    pub(crate) fn on_reconnected(&mut self, shared: &mut Shared) {
        self.experience.standings.forgive_silence();
        self.wide_search.begin_again();
        for ride in self.searching_rides().collect::<Vec<_>>() {
            let Some(search) = self.searches.get_mut(&ride) else { continue };
            search.forgive_silence(shared);
            self.continue_search(shared, ride);
        }
    }

    /// Whether a REQUEST for this ride waits for its answer.
    pub(crate) fn is_asking(&self, ride: RideId) -> bool {
        self.searches.get(&ride).is_some_and(|search| !search.asks.is_empty() || search.waiting.is_some())
    }

    /// What the user has asked for, while the search lasts.
    pub(crate) fn order_of(&self, ride: RideId) -> Option<&RideOrder> {
        self.searches.get(&ride).map(|search| &search.order)
    }

    /// Whether every driver that could be asked for this ride has declined or not answered.
    pub(crate) fn is_declined(&self, ride: RideId) -> bool {
        let search = self.searches.get(&ride).filter(|search| !search.paused);
        search.is_some_and(|search| search.declined == Declined::All) && !self.is_asking(ride)
    }

    /// P7.6: patience is over.
    pub(super) fn on_patience_over(&mut self, shared: &mut Shared, ride: RideId) {
        let was_left = self.searches.get(&ride).is_some_and(|search| search.agreed.is_some());
        self.stop_search(shared, ride, RideState::Expired, was_left.then_some(Reason::NoOtherCar));
    }

    /// Ends the search that is on, with the reasons why no driver was found.
    pub(crate) fn stop_search(
        &mut self,
        shared: &mut Shared,
        ride: RideId,
        shown: RideState,
        reason: Option<Reason>,
    ) {
        if !self.is_shopping(ride) {
            return;
        }
        let Some(search) = self.searches.get(&ride) else { return };
        let explain = search.rank_drivers(shared, &self.experience).explain;
        let peers = u32::try_from(shared.peers.len()).unwrap_or(u32::MAX);
        let key = search.key;
        let (answers, countered) = (search.answers.clone(), search.countered);
        let declined = shown == RideState::Expired && !answers.is_empty() && search.all_answered;
        if let Some(chain) = self.chains.get_mut(&key) {
            chain.chain.transition(RiderEvent::Stop);
        }
        if let Some(entry) = shared.rides.get_mut(&ride) {
            let asked = entry.asked;
            entry.no_match = Some(NoMatch { explain, asked, answers, countered, peers });
        }
        self.withdraw(shared, ride);
        self.drop_search(shared, ride);
        let shown = if declined { RideState::Declined } else { shown };
        shared.set_ride(ride, shown, reason);
    }

    /// Forgets a search whose ride is over.
    pub(super) fn drop_search(&mut self, shared: &mut Shared, ride: RideId) {
        if self.searches.contains_key(&ride) {
            self.end_asking(shared, ride);
            self.experience.last_wait = self.searches.remove(&ride).map(|search| (search.wait, shared.now));
        }
    }

    /// The rider needs no other car. Its ride request stays known until the ride is over.
    pub(super) fn end_asking(&mut self, shared: &mut Shared, ride: RideId) {
        self.withdraw(shared, ride);
        self.dismiss_deciding(shared, ride);
        let asks =
            self.searches.get_mut(&ride).map(|search| std::mem::take(&mut search.asks)).unwrap_or_default();
        for request in asks.keys() {
            shared.timers.clear(Timer::Ask(*request));
        }
        shared.timers.clear(Timer::Listen);
        for timer in [Timer::Hedge, Timer::Decide, Timer::OpenAfter, Timer::Patience] {
            shared.timers.clear(timer.of(ride));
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
        failed: PublicKey,
        is_silence: bool,
    ) -> bool {
        let now = shared.now;
        self.dismiss_deciding(shared, ride);
        let Some(search) = self.searches.get_mut(&ride) else { return false };
        if now >= search.deadline || shared.halted.is_some() {
            return false;
        }
        let Some(chain) = self.chains.get_mut(&search.key) else { return false };
        chain.chain.transition(RiderEvent::Want);
        (search.paused, search.is_open_to_invites) = (false, false);
        search.need = None;
        search.left_car = None;
        search.attempt = search.attempt.saturating_add(1);
        search.asks.clear();
        search.note_fell_through(now, failed, is_silence);
        if search.changes > 0 {
            // The nearer car has failed, and cars that do so may be many.
            search.changes = CHANGES_MAX;
        }
        shared.timers.set(Timer::Patience.of(ride), search.deadline);
        shared.timers.set(Timer::OpenAfter.of(ride), opens_at(shared));
        shared.timers.set(Timer::Decide.of(ride), now);
        self.listen(shared);
        true
    }
}

/// P12.4: one of the nearly best cars, a connected one if possible. A crowd that asked the best would take one at a time.
fn spread<'s>(shared: &Shared, cars: impl Iterator<Item = &'s Ranked>, salt: u64) -> Option<&'s Ranked> {
    let mut cars = cars.peekable();
    let worst = cars.peek()?.preference().saturating_add(SPREAD_MARGIN.as_millis().into());
    cars.filter(|one| one.preference() <= worst).min_by_key(|one| {
        let is_connected = shared.peers.contains_key(&one.booked.key().to_peer_key());
        (!one.is_first, !is_connected, shuffled_key(one.booked.key(), salt))
    })
}

/// The rank of a number in a random order that no stranger can foresee.
fn shuffled(number: u64, salt: u64) -> u64 {
    (number ^ salt).wrapping_mul(0x9e37_79b9_7f4a_7c15) >> 32
}

fn shuffled_key(key: &PublicKey, salt: u64) -> u64 {
    let [a, b, c, d, e, f, g, h, ..] = *key.as_bytes();
    shuffled(u64::from_le_bytes([a, b, c, d, e, f, g, h]), salt)
}
