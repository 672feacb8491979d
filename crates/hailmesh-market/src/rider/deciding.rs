//! Drivers who decide by hand (P5.8, P5.15): how many phones ring at once, which yes counts, and when the others
//! stop ringing.
//!
//! Most people answer within seconds, and most say yes. So the rider begins with the best driver and asks more only as
//! time passes. A yes binds its driver, so the rider keeps it waiting only briefly, and only for a better car.

use std::collections::BTreeSet;

use hailmesh_types::{Duration, PublicKey, Timestamp};
use hailmesh_wire::{Accept, Extensions, Frame, Reject, RejectReason, Verified};

use super::asked::WaitingAccept;
use super::choice::Ranked;
use super::search::Search;
use super::{Asked, Rider};
use crate::exchange::{About, Responder};
use crate::journal::RideId;
use crate::shared::Shared;
use crate::timers::Timer;

/// The time in which a driver who looks at the phone answers. After it the rider asks [`DECIDING_MAX`] drivers.
pub(super) const ANSWER_TIME: Duration = Duration::from_secs(8);
/// How long the first driver has the rider alone. Then a second one is asked.
const EXCLUSIVE_TIME: Duration = Duration::from_secs(7);
/// How long after [`ANSWER_TIME`] the rider still waits for a better car. Then it takes the next yes.
const WIDENED_CHOICE_TIME: Duration = Duration::from_secs(3);
/// The maximum number of drivers who decide at once, until several have declined.
const DECIDING_MAX: usize = 4;
/// How many REQUESTs can wait behind those of other riders, before they count against K.
pub(super) const QUEUED_MAX: usize = 12;
/// A car that is better by this much is asked at once, and is worth keeping a yes waiting. Closer cars are equal.
const BETTER_BY_MIN: Duration = Duration::from_secs(15);
/// A car that is better by this much is still asked after another one has said yes.
pub(super) const FAR_BETTER_BY_MIN: Duration = Duration::from_secs(120);
/// Such a car's link may be the slowest, whatever the rider's is: three round trips of a second, and a margin.
pub(super) const SLOWEST_ANSWER_TIME: Duration = Duration::from_millis(3_500);

fn is_clearly_better(cost: u64, than: u64) -> bool {
    cost.saturating_add(BETTER_BY_MIN.as_millis().into()) <= than
}

fn is_far_better(cost: u64, than: u64) -> bool {
    cost.saturating_add(FAR_BETTER_BY_MIN.as_millis().into()) <= than
}

impl Search {
    /// The open REQUESTs that are, or will soon be, on a driver's screen or first in a car's queue.
    pub(super) fn deciding(&self, now: Timestamp) -> impl Iterator<Item = &Asked> + Clone {
        self.asks
            .values()
            .filter(move |asked| asked.takes_time() && !asked.is_queued && asked.is_awaited(now))
    }

    /// How many open REQUESTs count against K: not those that wait for a person.
    pub(super) fn unanswered_count(&self, now: Timestamp) -> usize {
        let queued = self.asks.values().filter(|asked| asked.is_queued).count();
        self.asks.len() - self.deciding(now).count() - queued.min(QUEUED_MAX)
    }

    /// When the rider asks a second driver, and when all.
    pub(super) fn widens_at(&self, now: Timestamp) -> Option<[Timestamp; 2]> {
        let first = self.deciding(now).map(|asked| asked.request.body().issued).min()?;
        // The answers of a gap in the signal are lost, so its time counts against no driver.
        let first = first.max(self.informed);
        Some([first + EXCLUSIVE_TIME, first + ANSWER_TIME])
    }

    /// Whether a node is about to answer. That takes a moment, so no phone rings meanwhile.
    pub(super) fn awaits_node(&self, now: Timestamp) -> bool {
        self.asks.values().any(|asked| !asked.takes_time() && asked.is_awaited(now))
    }

    /// Whether the drivers who are deciding leave room for this one.
    pub(super) fn has_room_for(&self, one: &Ranked, now: Timestamp) -> bool {
        let Some([second, all]) = self.widens_at(now) else { return true };
        let count = self.deciding(now).count();
        // A decline restarts the time of the first driver. So from the first one on, two more phones ring for each
        // further decline, and for each answer time that the rider has waited.
        let waited = now.millis_since(self.started) / u64::from(ANSWER_TIME.as_millis());
        let steps = self.decline_count.saturating_add(waited as usize).min(DECIDING_MAX);
        if one.is_human() && self.decline_count > 0 && count + 1 < 2 * steps {
            return true;
        }
        if now >= all || self.deciding(now).all(|asked| is_clearly_better(one.preference(), asked.preference))
        {
            return count < DECIDING_MAX || !one.is_human();
        }
        // Two equal cars ring together: whichever driver is quicker, the rider loses nothing.
        let is_equal =
            |asked: &Asked| one.is_human() && !is_clearly_better(asked.preference, one.preference());
        (now >= second || self.deciding(now).all(is_equal)) && count < 2
    }

    /// Until when a better car than this one may still say yes.
    fn awaits_better(&self, than: &Asked, now: Timestamp) -> Option<Timestamp> {
        // Where cars stay silent, one that has said nothing yet is unlikely to exist. But lost messages look the
        // same, so a far better car keeps its usual time.
        let are_answering = self.escalation(now) == 0;
        let answer_due = |asked: &Asked| {
            let sent = asked.request.body().issued;
            let usual = asked.is_awaited(now).then(|| asked.silent_at().unwrap_or(sent + ANSWER_TIME));
            usual.max(
                (is_far_better(asked.preference, than.preference)
                    && are_answering
                    && !asked.offer.is_background())
                .then(|| sent + SLOWEST_ANSWER_TIME),
            )
        };
        let is_worth_waiting = |asked: &Asked| {
            are_answering || asked.takes_time() || is_far_better(asked.preference, than.preference)
        };
        let awaited = self.asks.values().filter(|asked| !asked.is_queued && is_worth_waiting(asked));
        let better = awaited.filter(|asked| is_clearly_better(asked.preference, than.preference));
        let answered = better.filter_map(answer_due).max()?;
        let latest = self.widens_at(now).map_or(answered, |[_, widened]| {
            if than.human { widened + WIDENED_CHOICE_TIME } else { widened }
        });
        Some(answered.min(latest)).filter(|until| now < *until)
    }
}

impl Rider {
    /// The drivers who decide on, or have just said yes to, another ride of this node. A desk's rides do not compete.
    pub(super) fn ringing_for_others(&self, ride: RideId) -> BTreeSet<PublicKey> {
        let others = self.searches.values().filter(|search| search.ride != ride);
        let asked =
            others.flat_map(|search| search.asks.values().chain(search.waiting.iter().map(|yes| &yes.asked)));
        asked.filter(|asked| asked.human).map(|asked| *asked.offer.key()).collect()
    }

    /// Asks a far better car than the one that has said yes. After a gap in the signal, that yes may answer a REQUEST
    /// of last resort.
    pub(super) fn ask_far_better(&mut self, shared: &mut Shared, ride: RideId, than: &Asked) {
        let now = shared.now;
        let Some(to_beat) = than.preference.checked_sub(FAR_BETTER_BY_MIN.as_millis().into()) else { return };
        let search = self.searches.get(&ride);
        let Some(search) = search.filter(|search| {
            search.waiting.is_none()
                && search.escalation(now) == 0
                && search.unanswered_count(now) < DECIDING_MAX
        }) else {
            return;
        };
        let survey = search.rank_drivers(shared, &self.experience);
        let ringing = self.ringing_for_others(ride);
        let mut others = survey.ranked.iter().filter(|one| one.booked.key() != than.offer.key());
        let best = others.find(|one| !ringing.contains(one.booked.key()));
        if let Some(best) = best
            .filter(|_| !(shared.link.is_congested(shared.now) && search.has_met_busy_car))
            .filter(|best| best.preference() <= to_beat && best.due <= now && search.has_room_for(best, now))
        {
            self.ask(shared, ride, (best.booked.clone(), best.preference()), None, None);
        }
    }

    /// A valid ACCEPT has come while the rider searches. The better of it and the one that waits is confirmed, or
    /// waits; the other is released.
    pub(super) fn weigh_accept(
        &mut self,
        shared: &mut Shared,
        ride: RideId,
        to: &mut Responder,
        asked: Asked,
        accept: &Verified<Accept>,
    ) {
        let Some(search) = self.searches.get_mut(&ride) else { return };
        match &search.waiting {
            Some(first) if first.accept.id() == accept.id() => return to.nothing(),
            Some(first) if first.asked.preference <= asked.preference => {
                return self.take_accept(shared, to, None, accept);
            }
            _ => {}
        }
        let worse = search.waiting.take();
        if search.awaits_better(&asked, shared.now).is_some() {
            let hold = accept.body().hold;
            let until = shared.now + hold.half().min(hold.saturating_sub(shared.round_trips(2)));
            search.waiting = Some(WaitingAccept { asked, accept: accept.clone(), until });
            to.nothing();
        } else {
            self.take_accept(shared, to, Some(&asked), accept);
        }
        if let Some(worse) = worse {
            self.take_accept(shared, &mut Responder::none(), None, &worse.accept);
        }
    }

    /// Confirms the yes that waits, if its time has come. Returns whether the rider can stop asking.
    pub(super) fn settle_waiting(&mut self, shared: &mut Shared, ride: RideId) -> bool {
        let Some(waiting) = self.searches.get_mut(&ride).and_then(|search| search.waiting.take()) else {
            return false;
        };
        if shared.now < waiting.until {
            self.ask_far_better(shared, ride, &waiting.asked);
        }
        let Some(search) = self.searches.get_mut(&ride) else { return false };
        let until = search.awaits_better(&waiting.asked, shared.now).map(|until| until.min(waiting.until));
        if let Some(until) = until.filter(|until| shared.now < *until) {
            shared.timers.set(Timer::Decide.of(ride), until);
            search.waiting = Some(waiting);
            return true;
        }
        self.take_accept(shared, &mut Responder::none(), Some(&waiting.asked), &waiting.accept);
        !self.is_shopping(ride)
    }

    /// P5.15: the rider no longer needs the drivers who decide, or have said yes.
    pub(super) fn dismiss_deciding(&mut self, shared: &mut Shared, ride: RideId) {
        let Some(search) = self.searches.get_mut(&ride) else { return };
        let waiting = search.waiting.take();
        let deciding: Vec<_> = search.asks.extract_if(.., |_, asked| asked.takes_time()).collect();
        for (request, asked) in deciding {
            shared.timers.clear(Timer::Ask(request));
            // Without a WAIT the REQUEST may be on its way still: it is withdrawn when the WAIT comes.
            if asked.waits {
                self.withdraw_request(shared, &asked);
            }
        }
        if let Some(waiting) = waiting {
            self.take_accept(shared, &mut Responder::none(), None, &waiting.accept);
        }
    }

    /// P5.15: takes a REQUEST off its driver's screen.
    pub(super) fn withdraw_request(&self, shared: &mut Shared, asked: &Asked) {
        let Some(chain) = self.chains.get(asked.request.signer()).filter(|_| shared.halted.is_none()) else {
            return;
        };
        let driver = *asked.offer.key();
        let body = Reject {
            to: driver,
            issued: shared.now,
            about: asked.request.id(),
            reason: RejectReason::Ended,
            slot: None,
            retry: Duration::ZERO,
            ext: Extensions::NONE,
        };
        let frame = Frame::statement(shared.sign(&chain.signer, body).bytes());
        let addrs = asked.offer.offer.body().addrs.clone();
        shared.send(&mut Responder::none(), driver.to_peer_key(), addrs, frame, About::Once);
    }
}
