//! One evaluation of the market by a search: it ranks the cars, lets the planner decide, and carries the plan out.

use hailmesh_types::{Duration, Role};

use super::Rider;
use super::choice::{Ranked, Survey};
use super::drives::{ANSWER_BATCH_TIME, CLOSE_DRIVE_MAX};
use super::keepalive::KEEPALIVE_INTERVAL;
use super::offer::opens_at;
use super::planner::{FAR_BETTER_BY_MIN, Question, plan};
use super::request::send_question;
use super::search::Search;
use crate::codes::Notice;
use crate::context::Context;
use crate::journal::RideId;
use crate::matching::tells_drive;
use crate::offers::Offers;
use crate::peers::link::LinkState;
use crate::peers::{Peers, Responder};
use crate::ride::{MarketMut, RidesMut};
use crate::shared::Shared;
use crate::timers::Timer;

/// The margin beyond the round trips in which a newcomer hears of the cars around it.
const CATCH_UP_MARGIN: Duration = Duration::from_secs(1);
/// Round trips in which a newcomer without a relay gets a list of peers, dials them and asks them. A rider that knows
/// only far cars waits as long for a relay's late answer.
const CATCH_UP_TRIPS_MAX: u32 = 8;

impl Rider {
    /// Evaluates the market again, and asks the cars whose turn it is.
    pub(super) fn continue_search(&mut self, shared: &mut Shared, ride: RideId) {
        self.evaluate(shared, ride, &mut Responder::none());
    }

    /// An evaluation whose CONFIRM, if there is one, answers `to`.
    pub(super) fn evaluate(&mut self, shared: &mut Shared, ride: RideId, to: &mut Responder) {
        let now = shared.context.now();
        if let Some(search) = self.searches.get_mut(&ride) {
            search.is_link_slowed = shared.peers.link().state(now) != LinkState::Clear;
            search.online_since = shared.peers.presence().online_since();
            search.other_riders = shared.offers.book().live_count(Role::Rider, now);
        }
        let Some(cars) = self.cars_to_ask(&mut shared.rides_mut(), ride) else { return };
        let salt = u64::from_le_bytes(shared.context.random());
        let link = shared.peers.link_snapshot(&shared.context);
        let Some(search) = self.searches.get_mut(&ride) else { return };
        let plan = plan(search, &cars, link, now, salt);
        search.waits_for = plan.waits_for;

        if plan.confirms {
            return self.confirm_waiting(&mut shared.market_mut(), ride, to);
        }
        let handover_end = search.handed_to(now).map(|_| search.handed_until);
        shared.context.set_or_clear_timer(
            Timer::Decide.of(ride),
            plan.next_evaluation_at.into_iter().chain(handover_end).min(),
        );
        if plan.lacks_room && shared.peers.link().needs_measurement(now) {
            shared.peers.send_link_checks(&mut shared.context);
        }
        self.put_questions(shared, ride, &cars, &plan.questions);
        if cars.is_exhausted && !cars.is_early {
            // P5.13: there is no driver to ask, so the rider publishes its offer. Every car around would answer it.
            self.open_search(shared, ride);
        }
    }

    /// The cars that a search may ask, in order. A desk's rides do not compete for a driver who decides.
    fn cars_to_ask(&mut self, shared: &mut RidesMut<'_>, ride: RideId) -> Option<Survey> {
        let search = self.searches.get(&ride)?;
        let mut cars = match (self.is_shopping(ride), search.stage.pending_accept()) {
            (true, None) => return self.survey_market(shared, ride),
            (true, Some(_)) => search.rank_drivers(shared.view(), &self.experience),
            (false, _) => {
                let cars = self.better_cars(shared.view(), ride);
                self.searches.get_mut(&ride)?.dearer_car =
                    cars.as_ref().and_then(|cars| cars.shortage.clone());
                cars?
            }
        };
        let ringing = self.ringing_for_others(ride);
        cars.ranked.retain(|car| !ringing.contains(car.booked.key()));
        Some(cars)
    }

    fn confirm_waiting(&mut self, shared: &mut MarketMut<'_>, ride: RideId, to: &mut Responder) {
        let Some(pending) =
            self.searches.get_mut(&ride).and_then(|search| search.stage.take_pending_accept())
        else {
            return;
        };
        self.take_accept(shared, to, Some(&pending.asked), &pending.accept);
        if self.is_shopping(ride) {
            shared.context.wake_search(ride, shared.context.now());
        }
    }

    /// Ranks the cars for a search without a car, asks for more if they are too few, and warns the user.
    fn survey_market(&mut self, shared: &mut RidesMut<'_>, ride: RideId) -> Option<Survey> {
        let now = shared.context.now();
        shared.peers.check_link(shared.context);
        let search = self.searches.get_mut(&ride)?;
        let mut cars = search.rank_drivers(shared.view(), &self.experience);
        if search.note_need(shared.context, &cars) {
            self.ask_for_far_cars(shared);
        }
        let ringing = self.ringing_for_others(ride);
        let search = self.searches.get_mut(&ride)?;
        cars.is_exhausted = cars.ranked.is_empty() && search.asks.is_empty();
        cars.ranked.retain(|car| !ringing.contains(car.booked.key()));
        search.note_catching_up(shared.context, shared.peers, shared.offers, &mut cars);

        search.evaluated_at = Some(now);
        search.rate = cars.current_rate;
        self.experience.tariffs.note(cars.sample.take());
        search.warn_of_silence(shared.context, shared.peers);
        search.warn_if_declined(shared.context, cars.is_exhausted);
        Some(cars)
    }

    /// Sends the questions of a plan. If a route or a proof of work is missing, the search evaluates the market again soon.
    fn put_questions(
        &mut self,
        shared: &mut Shared,
        ride: RideId,
        cars: &Survey,
        questions: &[(Question, &Ranked)],
    ) {
        let Some(search) = self.searches.get(&ride) else { return };
        let probed = questions.iter().filter(|(question, _)| *question == Question::Probe);
        let best = cars.cars().take(1).filter(|car| tells_drive(car.offer.body()));
        let awaits_routes = search.drives.awaits_routes(
            &shared.context,
            &shared.estimator,
            probed.map(|(_, car)| &car.booked).chain(best),
        );
        let retry_delay =
            if awaits_routes { ANSWER_BATCH_TIME } else { search.hedge_step.max(ANSWER_BATCH_TIME) };
        for &(question, car) in questions {
            let is_ready = question == Question::Dial || !awaits_routes;
            if !is_ready || self.put_question(shared, ride, cars, question, car).is_none() {
                return shared.context.set_timer(Timer::Decide.of(ride), shared.context.now() + retry_delay);
            }
        }
    }

    fn put_question(
        &mut self,
        shared: &mut Shared,
        ride: RideId,
        cars: &Survey,
        question: Question,
        car: &Ranked,
    ) -> Option<()> {
        match question {
            Question::Dial => {
                send_question(&mut shared.context, &mut shared.peers, &car.booked, None)?;
                self.searches
                    .get_mut(&ride)?
                    .conducts
                    .note_dial(*car.booked.key(), shared.context.now() + KEEPALIVE_INTERVAL);
            }
            Question::Probe => {
                let request = self.sign_request(shared, ride, &car.booked, Some(Duration::ZERO), None)?;
                send_question(&mut shared.context, &mut shared.peers, &car.booked, Some(&request))?;
                self.searches.get_mut(&ride)?.drives.note_probe(
                    &car.booked,
                    request.id(),
                    &shared.context,
                    &shared.peers,
                );
            }
            Question::Request { limit } => {
                let search = self.searches.get_mut(&ride)?;
                if search.is_without_car() {
                    search.warn_of_fare(&mut shared.context, car, cars);
                    search.note_choice(&mut shared.rides, car, cars);
                }
                self.ask(shared, ride, (car.booked.clone(), car.preference()), limit, None)?;
            }
        }
        Some(())
    }
}

impl Search {
    /// Notes whether the node is still hearing of the cars around it.
    fn note_catching_up(&mut self, context: &mut Context, peers: &Peers, offers: &Offers, cars: &mut Survey) {
        let is_new = self.asks.is_empty() && self.answers.is_empty() && !self.is_open_to_invites;
        let is_back = peers.presence().grace_until(context.now()).is_some();
        cars.is_early =
            (is_new || is_back) && self.is_catching_up(context, peers, offers, cars, |best| best.least_drive);
        cars.may_lack_better = self.is_catching_up(context, peers, offers, cars, |best| best.drive);
        if cars.is_early {
            self.informed = context.now();
            if !cars.ranked.is_empty() {
                context.set_timer(Timer::OpenAfter.of(self.ride), opens_at(context, peers));
            }
        }
    }

    /// Whether a node that has only just come (P15.4), or begun a wide search, is about to hear of a better car than the
    /// best one, whose drive `drive_of` gives.
    fn is_catching_up(
        &self,
        context: &Context,
        peers: &Peers,
        offers: &Offers,
        cars: &Survey,
        drive_of: fn(&Ranked) -> Duration,
    ) -> bool {
        let best = cars.ranked.first();
        let Some(path) = peers.link().path.filter(|_| best.is_none_or(|best| !best.is_first)) else {
            return false;
        };
        let asked = offers.listening().catch_up.since;
        if asked.is_none() && best.is_none() {
            return true;
        }
        // Gossip can bring a first car before the node has a peer to ask.
        let since = asked.max(self.need.map(|need| need.since)).unwrap_or(self.started);
        let has_far_car = best.is_some_and(|best| best.drive > FAR_BETTER_BY_MIN);
        let trips = if path.has_relay && !has_far_car { 1 } else { CATCH_UP_TRIPS_MAX };
        let awaits_peers = !path.has_relay && best.is_none_or(|best| drive_of(best) > CLOSE_DRIVE_MAX);
        context.now() < since + CATCH_UP_MARGIN + peers.round_trips(trips, context)
            && (awaits_peers || asked.is_none() && has_far_car || peers.exchanges().awaits_cars())
    }

    /// Tells the user, once, that the chosen car costs far more than the others.
    fn warn_of_fare(&mut self, context: &mut Context, chosen: &Ranked, cars: &Survey) {
        let is_dear = cars.rate.is_some_and(|rate| rate.is_exceeded_tenfold(chosen.fare_ms));
        if let Some(fare) = chosen.fare.filter(|_| is_dear && !self.warnings.fare) {
            self.warnings.fare = true;
            context.tell(Notice::FareHigh { sum: fare });
        }
    }
}
