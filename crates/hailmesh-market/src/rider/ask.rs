//! REQUESTs and what comes back for them, short of an ACCEPT (P5.8 to P5.11, P7.4).

use hailmesh_types::{Duration, Money, PublicKey, StatementId};
use hailmesh_wire::{Attachment, Counter, Fault, Invite, Reject, RejectReason, Request, Verified, tariff_of};

use super::choice::longest_drive;
use super::conduct::REFUSAL_BACKOFF;
use super::planner::{QUEUED_MAX, SLOWEST_ANSWER_TIME};
use super::request::{draft_request, send_question};
use super::search::Search;
use super::{AskFailure, Asked, Rider};
use crate::book::BookedDriver;
use crate::codes::Notice;
use crate::context::Context;
use crate::journal::RideId;
use crate::matching::{DECISION_PERIOD, TimeExtension, tells_drive};
use crate::peers::frames::retry_of;
use crate::peers::{About, Peers, Responder};
use crate::ride::{MarketMut, RateRefusal, Rides};
use crate::shared::Shared;
use crate::signing::Signing;
use crate::timers::Timer;

/// How long a rider does not ask a driver that is busy for the moment.
const BUSY_BACKOFF: Duration = Duration::from_secs(3);
/// Least time between two REQUESTs to a driver, whatever times its answers name.
const ASK_INTERVAL_MIN: Duration = Duration::from_secs(1);
/// The first pause after a person has let a REQUEST expire. Among few cars, that driver may be the only one in time.
const UNANSWERED_BACKOFF: Duration = Duration::from_secs(5);
/// Longest pause that a driver can ask for: the life of an offer.
const AWAY_MAX: Duration = Duration::from_mins(2);
/// The longest time for which a driver's rule keeps a search away (P32.6).
const POLICY_BACKOFF_MAX: Duration = Duration::from_mins(10);
/// Longest pause that a driver with a full queue asks for: the longest life of a REQUEST (P5.9).
const QUEUE_RETRY_MAX: Duration = Duration::from_secs(30);
/// REQUESTs that the rider remembers after their search.
const LATELY_MAX: usize = 64;

impl Search {
    /// Takes out an open REQUEST of this key to this driver.
    pub(super) fn take_ask(
        &mut self,
        context: &mut Context,
        key: &PublicKey,
        request: &StatementId,
        driver: &PublicKey,
    ) -> Option<Asked> {
        self.asks.get(request).filter(|asked| self.key == *key && asked.is(request, driver))?;
        self.close_ask(context, request)
    }

    /// Takes out an open REQUEST and clears its timer.
    fn close_ask(&mut self, context: &mut Context, request: &StatementId) -> Option<Asked> {
        let asked = self.asks.remove(request)?;
        context.clear_timer(Timer::Ask(*request));
        Some(asked)
    }
}

impl Rider {
    /// Signs a REQUEST, unless its proof of work or its route is missing. A car that tells its drive (P5.20) is to
    /// ring only within the `limit`.
    pub(super) fn sign_request(
        &self,
        shared: &mut Shared,
        ride: RideId,
        driver: &BookedDriver,
        limit: Option<Duration>,
        counter_id: Option<StatementId>,
    ) -> Option<Verified<Request>> {
        let search = self.searches.get(&ride)?;
        let chain = self.chains.get(&search.key)?;
        let ride_request = &search.order;
        let longest = ride_request
            .pickup_within
            .map(|_| longest_drive(&shared.context, shared.context.now(), ride_request, Some(search)));
        let by_other_car =
            limit.filter(|limit| tells_drive(driver.offer.body()) && longest.is_none_or(|it| *limit < it));
        let mut draft = draft_request(shared, &search.key, &search.order, driver, by_other_car.or(longest))?;
        // Another car's drive is at this node's pace, whereas the user's limit is in minutes of the clock (P14.10).
        draft.ext = TimeExtension::Pace
            .append(draft.ext, by_other_car.and(shared.estimator.applied_pace(&shared.context)));
        let body = Request {
            rider_slot: chain.chain.next_slot(),
            attempt: search.attempt,
            counter_id,
            cert_id: search.certificates.leaf,
            certs: search.certificates.bytes.clone(),
            ext: TimeExtension::WeightedDrive
                .append(draft.ext, search.weighted_drive_to_tell(shared.view(), driver)),
            ..draft
        };
        Some(shared.signing.sign(&chain.signer, body))
    }

    /// Sends one REQUEST, and waits for its answer. `limit` is that of [`Rider::sign_request`].
    pub(super) fn ask(
        &mut self,
        shared: &mut Shared,
        ride: RideId,
        (driver, preference): (BookedDriver, u64),
        limit: Option<Duration>,
        counter: Option<Verified<Counter>>,
    ) -> Option<()> {
        let request = self.sign_request(shared, ride, &driver, limit, counter.as_ref().map(|it| it.id()))?;
        let search = self.searches.get_mut(&ride)?;
        let id = request.id();
        let now = shared.context.now();
        let human = driver.decides();
        let timeout = if human { request.body().ttl } else { shared.context.config().timers.ask_auto };
        send_question(&mut shared.context, &mut shared.peers, &driver, Some(&request))?;
        let answer_time = shared.peers.answer_time(&driver.key().to_peer_key(), &shared.context);
        let asked = Asked {
            offer: driver,
            request,
            counter,
            human,
            answer_time,
            waits: false,
            is_queued: false,
            preference,
        };
        if self.lately.len() >= LATELY_MAX {
            self.lately.pop_front();
        }
        self.lately.push_back(asked.clone());
        search.first_request.get_or_insert(now);
        if asked.is_awaited(now) {
            search.last_request = Some(now);
        }
        search.asks.insert(id, asked);
        if let Some(entry) = shared.rides.get_mut(&search.ride) {
            entry.asked += 1;
        }
        shared.context.set_timer(Timer::Ask(id), now + timeout.max(answer_time.saturating_mul(2)));
        Some(())
    }

    /// A REQUEST to this driver, open or not any more.
    pub(super) fn asked_lately(&self, request: &StatementId, driver: &PublicKey) -> Option<Asked> {
        self.lately.iter().find(|asked| asked.is(request, driver)).cloned()
    }

    /// Whether this key has asked this driver lately.
    pub(super) fn was_asked(&self, key: &PublicKey, driver: &PublicKey) -> bool {
        self.lately.iter().any(|asked| asked.request.signer() == key && asked.offer.key() == driver)
    }

    /// WAIT says that the REQUEST waits for its turn or for the driver's user; it never extends the time that the
    /// rider gave (P5.9).
    pub(crate) fn on_wait(
        &mut self,
        context: &mut Context,
        signing: &Signing,
        peers: &mut Peers,
        request: StatementId,
        ms: u32,
    ) {
        let open =
            self.searches.iter_mut().find_map(|(ride, search)| Some((*ride, search.asks.get_mut(&request)?)));
        if let Some((ride, asked)) = open {
            asked.waits = true;
            let body = asked.request.body();
            asked.is_queued = ms < body.ttl.as_millis();
            if asked.is_queued {
                context.wake_search(ride, context.now());
            }
            let own = body.issued + body.ttl;
            let due = own.min(context.now() + Duration::from_millis(ms));
            context.set_timer(Timer::Ask(request), due);
        } else if let Some(late) = self.lately.iter().find(|asked| asked.request.id() == request)
            && !self.still_wants(late, late.request.signer())
        {
            self.withdraw_request(context, signing, peers, late);
        }
    }

    pub(super) fn on_ask_overdue(&mut self, shared: &mut Shared, request: StatementId) {
        // With another car's ACCEPT pending, the rider can afford the time of a slow link.
        let mut with_pending_accept =
            self.searches.values().filter(|search| search.stage.pending_accept().is_some());
        let sent =
            with_pending_accept.find_map(|search| Some(search.asks.get(&request)?.request.body().issued));
        if let Some(due) =
            sent.map(|sent| sent + SLOWEST_ANSWER_TIME).filter(|due| shared.context.now() < *due)
        {
            return shared.context.set_timer(Timer::Ask(request), due);
        }
        let human = self
            .searches
            .values()
            .find_map(|search| search.asks.get(&request))
            .is_some_and(|asked| asked.human);
        self.drop_ask(
            shared,
            &request,
            AskFailure::NoAnswer,
            if human { UNANSWERED_BACKOFF } else { BUSY_BACKOFF },
            false,
        );
    }

    /// A REQUEST has got no answer.
    pub(crate) fn on_request_failed(&mut self, shared: &mut Shared, request: StatementId, why: AskFailure) {
        let search = self.searches.values_mut().find(|search| search.asks.contains_key(&request));
        // P8.17: an exchange also fails when this node replaces a connection of its own, so one is sent again.
        if let Some(search) =
            search.filter(|search| !search.has_resent && matches!(why, AskFailure::Unreachable))
        {
            search.has_resent = true;
            search.close_ask(&mut shared.context, &request);
            return shared.context.wake_search(search.ride, shared.context.now());
        }
        self.drop_ask(shared, &request, why, BUSY_BACKOFF, false);
    }

    /// `retry` is when the driver says that asking again may help; zero: it does not say.
    /// A driver that is busy says so where its offer is over (P6.5): a withdrawal does not
    /// reach every rider.
    pub(crate) fn on_request_refused(
        &mut self,
        shared: &mut Shared,
        request: StatementId,
        reason: RejectReason,
        retry: Duration,
    ) {
        let is_over = reason == RejectReason::Busy && retry > Duration::ZERO;
        let pause = match reason {
            RejectReason::Busy if is_over => retry.min(AWAY_MAX),
            RejectReason::Busy | RejectReason::SlotAhead | RejectReason::Expired => BUSY_BACKOFF,
            RejectReason::Rate if retry > Duration::ZERO => retry.clamp(BUSY_BACKOFF, REFUSAL_BACKOFF),
            RejectReason::Policy => retry.clamp(REFUSAL_BACKOFF, POLICY_BACKOFF_MAX),
            _ => REFUSAL_BACKOFF,
        };
        if reason == RejectReason::Rate {
            self.note_rate_refusal(&mut shared.context, &mut shared.rides, &request, retry);
        }
        self.drop_ask(shared, &request, AskFailure::Refused(reason), pause, is_over);
    }

    /// P20.2: the user learns that a driver refuses it. Of several refusals, the one that ends first counts.
    fn note_rate_refusal(
        &self,
        context: &mut Context,
        rides: &mut Rides,
        request: &StatementId,
        retry: Duration,
    ) {
        let search = self
            .searches
            .values()
            .find(|search| !search.stage.is_agreed() && search.asks.contains_key(request));
        let Some(entry) = search.and_then(|search| rides.get_mut(&search.ride)) else { return };
        let (now, is_told) = (context.now(), retry > Duration::ZERO);
        // Without a time the refusal counts until the driver has been asked again.
        let until = now + if is_told { retry } else { REFUSAL_BACKOFF.saturating_mul(2) };
        let before = entry.refusal.filter(|before| now < before.until);
        if before.is_none_or(|before| !before.is_told || is_told && until < before.until) {
            entry.refusal = Some(RateRefusal { until, is_told });
        }
        if is_told && before.is_none_or(|before| !before.is_told) {
            context.tell(Notice::RequestsRefused { time_ms: retry });
        }
    }

    fn drop_ask(
        &mut self,
        shared: &mut Shared,
        request: &StatementId,
        why: AskFailure,
        pause: Duration,
        is_over: bool,
    ) {
        let Some(ride) = self.ride_of_request(request) else { return };
        let Some(search) = self.searches.get_mut(&ride) else { return };
        let Some(asked) = search.close_ask(&mut shared.context, request) else { return };
        let (driver, now) = (*asked.offer.key(), shared.context.now());
        if matches!(why, AskFailure::Refused(RejectReason::Busy)) && !asked.waits {
            shared.peers.measure_rival(asked.request.body().issued, &mut shared.context);
        }
        let standings = &mut self.experience.standings;
        let is_own_fault =
            why.is_silence() && !asked.waits && shared.peers.link().is_congested(shared.context.now());
        let why = if is_own_fault { AskFailure::SlowLink } else { why };
        let pause = if is_own_fault {
            pause
        } else if why.is_silence() && !asked.waits && search.stage.is_agreed() {
            // The time in which the rider can change cars is too short for a growing backoff.
            REFUSAL_BACKOFF.half()
        } else if why.is_silence() && !asked.waits {
            search.note_silent(&asked.offer, false);
            // Without another car, the rider goes on trying one that may be in a tunnel.
            standings.stayed_silent(now, driver, pause).min(shared.context.config().timers.ask_human)
        } else if why.is_silence() && asked.is_queued {
            // The driver's user may never have seen the REQUEST.
            search.note_answer();
            Duration::ZERO
        } else if why.is_silence() {
            // The driver's user does not look, so the phone rings ever more seldom.
            search.note_declined();
            standings.stayed_silent(now, driver, pause)
        } else if asked.human && matches!(why, AskFailure::Refused(RejectReason::Policy)) {
            search.note_declined();
            standings.answered(&driver);
            Duration::between(now, search.deadline).max(pause)
        } else {
            search.note_answer();
            standings.answered(&driver);
            pause
        };
        let pause = pause.max(Duration::between(now, asked.request.body().issued + ASK_INTERVAL_MIN));
        let over = is_over.then(|| asked.offer.offer.body().seq);
        search.refuse(now, driver, why, pause, over);
        // In a shortage most queued REQUESTs end so. They have held back no other car, so no new evaluation is needed.
        if asked.is_queued
            && is_over
            && !search.stage.is_agreed()
            && (1..QUEUED_MAX).contains(&search.asks.len())
        {
            return shared.context.wake_search(ride, now + pause);
        }
        self.continue_search(shared, ride);
    }

    /// A refusal (P7.4).
    pub(crate) fn on_reject(&mut self, shared: &mut Shared, from: &mut Responder, reject: &Verified<Reject>) {
        let body = reject.body();
        // P6.5: the offer is over. In the book, it would reach every newcomer who asks this node (P15.4).
        let is_over = body.reason == RejectReason::Busy && retry_of(body) > QUEUE_RETRY_MAX;
        if is_over
            && shared
                .offers
                .book()
                .driver(reject.signer())
                .is_some_and(|car| car.offer.body().issued < body.issued)
        {
            shared.offers.remove(reject.signer());
        }
        if self.note_drive(&mut shared.context, reject)
            || self.ask_by_new_offer(shared, from, reject).is_some()
        {
            return from.nothing();
        }
        match from.about {
            Some(About::Request(request)) if body.about == request => {}
            _ => {
                // The driver's user has declined, later and in an exchange of the driver's own.
                let asked = self.searches.values().find_map(|search| search.asks.get(&body.about));
                from.nothing();
                if asked.is_none_or(|asked| asked.offer.key() != reject.signer()) {
                    return;
                }
            }
        }
        self.on_request_refused(shared, body.about, body.reason, retry_of(body));
    }

    /// P31.8: a member answers a desk with an offer for the time of the pickup, and is asked again at once.
    fn ask_by_new_offer(
        &mut self,
        shared: &mut Shared,
        from: &Responder,
        reject: &Verified<Reject>,
    ) -> Option<()> {
        let Reject { to, about, .. } = reject.body();
        let ride = self.ride_of_key(to)?;
        let search = self.searches.get(&ride).filter(|search| search.order.desk.is_some())?;
        let named = search.asks.get(about).filter(|asked| asked.is(about, reject.signer()))?.offer.offer.id();
        self.admit_attached_offer(&mut shared.market_mut(), from)?;
        let car = shared.offers.book().driver(reject.signer()).filter(|car| car.offer.id() != named)?.clone();
        let asked = self.searches.get_mut(&ride)?.close_ask(&mut shared.context, about)?;
        if self.ask(shared, ride, (car, asked.preference), None, None).is_none() {
            self.continue_search(shared, ride);
        }
        Some(())
    }

    fn admit_attached_offer(&mut self, shared: &mut MarketMut<'_>, from: &Responder) -> Option<()> {
        let heard = from.attachments.iter().find_map(|attachment| match attachment {
            Attachment::DriverOffer(bytes) => Some(shared.offers.read_offer(bytes)),
            _ => None,
        })?;
        let judged = shared.offers.admit_direct(from.peer?, &heard, shared.context);
        self.on_news(shared, judged.news);
        Some(())
    }

    /// Another fare (P5.10): the rider takes it if it is within the signed tariff and its own limit.
    pub(crate) fn on_counter(
        &mut self,
        shared: &mut Shared,
        from: &mut Responder,
        counter: Verified<Counter>,
    ) {
        let driver = *counter.signer();
        from.nothing();
        let Some(ride) = self.ride_of_key(&counter.body().to) else { return };
        let Some(search) = self.searches.get_mut(&ride) else { return };
        let asked =
            search.take_ask(&mut shared.context, &counter.body().to, &counter.body().request_id, &driver);
        let Some(asked) = asked else { return };
        let limit = search.order.max_fare;
        let (fare, request) = (counter.body().fare, asked.request.body());
        let tariff = tariff_of(asked.offer.offer.body());
        // Never above the signed tariff: the REQUEST shows the driver how far the limit goes.
        let by_tariff =
            tariff.and_then(|tariff| tariff.fare(request.dist, request.ride_time, Duration::ZERO).ok());
        let agreeable = limit.is_none_or(|limit| fare <= limit.amount)
            && by_tariff.is_some_and(|by_tariff| fare <= by_tariff.total);
        if agreeable && asked.counter.is_none() {
            self.ask(shared, ride, (asked.offer, asked.preference), None, Some(counter));
            return;
        }
        if let Some(tariff) = tariff {
            search.note_countered(Money { amount: fare, currency: tariff.currency });
        }
        search.note_misfit(shared.context.now(), driver, "another fare");
        self.continue_search(shared, ride);
        self.stop_if_alone(shared, ride);
    }

    /// P5.11, P7.5: a driver invites this rider to ask it.
    pub(crate) fn on_invite(
        &mut self,
        shared: &mut MarketMut<'_>,
        from: &mut Responder,
        invite: &Verified<Invite>,
    ) {
        let (body, driver, now) = (invite.body(), *invite.signer(), shared.context.now());
        let Some(ride) = self.ride_of_key(&body.to) else {
            return from.refuse(RejectReason::Unknown, Fault::new("P5.6", "to"));
        };
        let is_shopping = self.is_shopping(ride);
        let current = self.searches.get_mut(&ride).filter(|search| {
            let offer = search.offer.as_ref();
            is_shopping && offer.is_some_and(|own| own.id() == body.rider_offer_id)
        });
        let Some(search) = current else {
            return from.refuse(RejectReason::Unknown, Fault::new("P7.5", "rider_offer_id"));
        };
        let is_known =
            shared.offers.book().driver(&driver).is_some_and(|car| car.offer.id() == body.offer_id);
        // All cars of a town may share an address, so only a peer's own INVITEs count against its offer.
        if !is_known && !self.invites.take(&from.peer, now) {
            return from.refuse(RejectReason::Rate, Fault::new("P20", "rate of INVITE"));
        }
        from.nothing();
        if search.conducts.has_backoff(&driver)
            && self.ended_backoffs.take(&shared.peers.origin(from.peer), now)
        {
            // The driver can be reached, and wants a REQUEST.
            search.conducts.end_backoff(&driver);
        } else if is_known {
            return;
        }
        self.admit_attached_offer(shared, from);
        let Some(search) = self.searches.get(&ride) else { return };
        // An inviting driver is ranked like any other, so a street of them costs one evaluation of the book.
        let soonest = search.evaluated_at.map_or(now, |evaluated_at| evaluated_at + DECISION_PERIOD);
        shared.context.wake_search(ride, soonest.max(now));
    }
}
