//! When a driver stops listening to offers (P13.2). A busy one ignores them until shortly before its ride ends.
//! Where very many are free, a driver listens only to riders.

use hailmesh_types::{Duration, Money, Resolution, Role, Tariff, Timestamp};
use hailmesh_wire::DriverOffer;

use super::Driver;
use crate::codes::Notice;
use crate::context::Context;
use crate::journal::SlotRef;
use crate::matching::{COMPARED_CARS_MIN, GoingRate, fare_as_time};
use crate::offers::Offers;
use crate::peers::Peers;
use crate::ride::Rides;
use crate::timers::Timer;
use crate::topics::Width;

/// Shortest useful absence from topics: after a node has left a topic, its peers do not take it back
/// into the mesh for a minute (P13.2).
const ABSENCE_MIN: Duration = Duration::from_mins(1);
/// How long a free driver among many does not listen to the others, and by how much that
/// varies.
const CROWD_PAUSE: Duration = Duration::from_mins(3);
const CROWD_PAUSE_JITTER: Duration = Duration::from_mins(1);
/// How long a free driver listens before it counts the other cars.
const COUNT_DELAY: Duration = Duration::from_secs(15);
/// When it counts them again if they were few. Many new offers make it count sooner.
const RECOUNT_DELAY: Duration = Duration::from_mins(1);
/// Prices are compared for a ride of this length, in metres and time.
const SAMPLE_RIDE_M: u32 = 5_000;
const SAMPLE_RIDE_TIME: Duration = Duration::from_mins(15);

impl Driver {
    /// Joins and leaves topics by place and situation (P13.2).
    pub(crate) fn listen(&self, context: &mut Context, peers: &mut Peers, offers: &mut Offers) {
        if let Some(cell) = self.cell().filter(|_| !self.away) {
            // A free driver hears riders who wait far away: they may not hear it, so it invites them.
            let is_free = self.online && self.is_free();
            let width = if is_free { Width::Wide } else { offers.width(cell, context) };
            offers.hear_partners(cell, width, context, peers);
            offers.hear_own_side(
                (!self.ignores_other_cars(context)).then(|| cell.parent(Resolution::TOPIC)),
                context,
            );
        }
    }

    /// Whether this free driver has stopped listening to other cars, because many are free.
    pub(crate) fn ignores_other_cars(&self, context: &Context) -> bool {
        context.now() < self.crowded_until
    }

    /// The least number of free cars nearby. Their offers leave the book while the driver does not listen to them.
    pub(super) fn free_cars_min(&self, context: &Context) -> usize {
        if self.ignores_other_cars(context) { self.counted_cars } else { 0 }
    }

    /// More offers are known than before: perhaps enough to listen less.
    pub(crate) fn on_more_known(&mut self, context: &mut Context, peers: &mut Peers, offers: &mut Offers) {
        if offers.book().live_count(Role::Driver, context.now()) >= context.config().idle_crowd {
            self.leave_if_crowded(context, peers, offers);
        }
        // A driver that restarted in the middle of a ride knew no offers then.
        self.leave_if_busy(context, peers, offers);
        self.listen(context, peers, offers);
    }

    /// A car among many free cars leaves their topics for a while, and still hears riders. When
    /// [`Timer::Listen`] is due, it joins them again and counts.
    fn leave_if_crowded(&mut self, context: &mut Context, peers: &Peers, offers: &mut Offers) {
        let Some(cell) = self.cell().filter(|_| self.online && self.is_free()) else { return };
        // Without a relay, only the cars of a cell can tell a newcomer of each other.
        let is_needed = peers.link().path.is_some_and(|path| !path.has_relay);
        let stays = is_needed || context.config().timers.listen_ahead == Duration::ZERO;
        let cars = offers.count_near::<DriverOffer>(cell.centre(), context);
        let pause = if !self.offer.live {
            COUNT_DELAY
        } else if stays || cars < context.config().idle_crowd {
            RECOUNT_DELAY
        } else {
            let pause = CROWD_PAUSE.saturating_add(context.jitter(CROWD_PAUSE_JITTER));
            self.counted_cars = cars;
            self.crowded_until = context.now() + pause;
            offers.hear_own_side(None, context);
            pause
        };
        context.set_timer(Timer::Listen, context.now() + pause);
    }

    /// The ride of this slot is firm, or its rider has boarded. Sets when it should end, by the
    /// estimates of the ACCEPT and the REQUEST.
    pub(crate) fn expect_end(
        &mut self,
        context: &mut Context,
        peers: &Peers,
        offers: &mut Offers,
        rides: &Rides,
        slot: SlotRef,
    ) {
        let Some(agreement) = rides.agreement(&slot) else { return };
        let Some(firm) = agreement.firm_at else { return };
        let boarded = agreement.is_in_progress();
        let starts = agreement.boarded_at.unwrap_or_else(|| firm + agreement.accept.body().eta);
        let ends = starts + agreement.ride_time();
        self.ride_ends = Some(ends);
        if self.away {
            let ahead = context.config().timers.listen_ahead;
            context.set_timer(Timer::Listen, (ends - ahead).max(context.now()));
        } else if boarded {
            self.leave_if_busy(context, peers, offers);
        }
    }

    /// Leaves the offer topics if the ride lasts long enough and other nodes can pass gossip on.
    /// The driver still hears evidence.
    pub(super) fn leave_if_busy(&mut self, context: &mut Context, peers: &Peers, offers: &mut Offers) {
        let ahead = context.config().timers.listen_ahead;
        if !Offers::may_leave_topics(offers.book().len(), context, peers) {
            return;
        }
        // An offer that is still out is withdrawn first.
        let Some(until) = self.ride_ends.map(|ends| ends - ahead) else { return };
        if self.can_accept() || self.offer.live || self.away || until < context.now() + ABSENCE_MIN {
            return;
        }
        self.away = true;
        offers.leave_topics(context);
        context.set_timer(Timer::Listen, until);
    }

    /// Joins the topics around again: the ride is about to end, or has ended early.
    pub(super) fn listen_again(&mut self, context: &mut Context, peers: &mut Peers, offers: &mut Offers) {
        context.clear_timer(Timer::Listen);
        if std::mem::take(&mut self.away) {
            self.crowded_until = Timestamp::MIN;
            self.listen(context, peers, offers);
        }
        self.judge_crowd_later(context);
    }

    /// Sets when a free driver checks whether it has to listen to other cars.
    pub(super) fn judge_crowd_later(&self, context: &mut Context) {
        if self.is_free() {
            context.set_timer(Timer::Listen, context.now() + COUNT_DELAY);
        }
    }

    /// The driver listens again, or checks whether it has to.
    pub(super) fn on_listen_due(&mut self, context: &mut Context, peers: &mut Peers, offers: &mut Offers) {
        if self.away {
            self.listen_again(context, peers, offers);
        } else {
            self.compare_price(context, offers);
            self.leave_if_crowded(context, peers, offers);
            self.listen(context, peers, offers);
        }
    }

    /// Tells the user if the tariff is far from that of the cars around: a digit may be missing.
    fn compare_price(&mut self, context: &mut Context, offers: &Offers) {
        let Some(tariff) = self.profile.as_ref().map(|profile| profile.tariff) else { return };
        if self.compared == Some(tariff) {
            return;
        }
        let price = |tariff: &Tariff| {
            let fare = tariff.fare(SAMPLE_RIDE_M, SAMPLE_RIDE_TIME, Duration::ZERO).ok()?;
            fare_as_time(None, Money { amount: fare.total, currency: tariff.currency })
        };
        let others = offers.book().drivers().filter_map(|other| other.offer.body().live.as_ref());
        let others: Vec<u64> = others.filter_map(|terms| price(&terms.tariff)).collect();
        let Some(own) = price(&tariff).filter(|_| others.len() >= COMPARED_CARS_MIN) else { return };
        self.compared = Some(tariff);
        let rate = GoingRate::of(others);
        // A price of zero is no typing error.
        let notice = match own {
            _ if rate.is_exceeded_tenfold(own) => Notice::PricesHigh,
            1.. if rate.is_undercut_tenfold(own) => Notice::PricesLow,
            _ => return,
        };
        context.tell(notice);
    }
}
