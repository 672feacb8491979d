//! A driver checks a change, and answers it (P30.6).

use hailmesh_types::{Amount, Cell, Duration, Resolution};
use hailmesh_wire::route::{Progress, RouteNote};
use hailmesh_wire::{FareKind, NoteContent};

use super::state::{Path, Proposal};
use crate::codes::{Notice, Refusal};
use crate::context::Context;
use crate::estimator::is_understated;
use crate::journal::SlotRef;
use crate::ride::{Agreement, Rides, RidesMut, RidesView};

/// A total below so many tenths of the driver's own estimate is low. Maps differ by less.
const LOW_TOTAL_TENTHS: u64 = 9;

/// What a driver should know before it accepts a change.
pub(super) struct Review {
    /// The total by this node's map and position.
    pub(super) own_total: Amount,
    pub(super) is_low: bool,
    pub(super) runs_into_promise: bool,
}

impl Agreement {
    /// The whole ride, as a change has it.
    fn stated_path(&self, change: &Proposal) -> Option<Path> {
        let places = change.places.as_ref()?;
        Some(self.path_to(change.terms.after)?.then(places.from.0, places))
    }

    /// Whether an honest rider can have signed this change, by any map.
    fn is_sound(&self, change: &Proposal) -> bool {
        let terms = change.terms;
        self.is_in_progress()
            && self.accept.body().fare_kind == FareKind::Fixed
            && self.total_for(terms.dist, terms.ride_time) == Some(terms.total)
            && self.stated_path(change).is_some_and(|path| !is_understated(terms.dist, &path.points))
    }

    /// How many of the first stops of a change the car has passed since the rider's quote.
    fn passed_since(&self, change: &Proposal) -> u8 {
        let (then, now) = (change.terms.after, self.progress());
        let since =
            self.stops().get(then.passed.into()..now.passed.into()).filter(|_| then.route == now.route);
        let pairs = since.into_iter().flatten().zip(change.places.iter().flat_map(|places| &places.via));
        pairs.take_while(|(passed, planned)| passed.point == planned.point).map(|_| 1).sum()
    }
}

impl Rides {
    /// Tells the user the fare in force after an answer.
    pub(crate) fn tell_answer(&self, slot: SlotRef, is_accepted: bool, context: &mut Context) {
        let Some(agreement) = self.agreements.get(&slot) else { return };
        let (ride, sum) = (self.name_of(agreement.bound.ride), agreement.money(agreement.fare()));
        context.tell(match (is_accepted, agreement.is_by_taximeter()) {
            (true, false) => Notice::ChangeAccepted { ride, sum },
            (true, true) => Notice::EstimateChanged { ride, sum },
            (false, false) => Notice::ChangeDeclined { ride, sum },
            (false, true) => Notice::EstimateKept { ride, sum },
        });
    }
}

impl RidesView<'_> {
    /// What the figures of the change in force have beyond its places. Without it a rider could leave out the way so
    /// far in one change, and take it off the total in the next.
    fn unexplained(&self, agreement: &Agreement) -> Option<(u32, Duration)> {
        let change = agreement.change_in_force()?;
        let path = agreement.stated_path(change)?;
        let (dist, ride_time) = self.estimator.estimate_path(
            &path.points,
            path.stop_count(),
            agreement.request.body().class,
            agreement.request.body().issued,
        );
        Some((change.terms.dist.saturating_sub(dist), change.terms.ride_time.saturating_sub(ride_time)))
    }

    pub(super) fn review(&self, agreement: &Agreement, change: &Proposal) -> Option<Review> {
        let (mut places, class) = (change.places.clone()?, agreement.request.body().class);
        places.via.drain(..usize::from(agreement.passed_since(change)));
        let here = self.whereabouts.here().filter(|here| agreement.boarded_at.is_some_and(|at| here.at > at));
        let here = here.map_or(places.from.0, |here| here.point.0);
        let path = agreement.path_to(agreement.progress())?.then(here, &places);
        let (dist, ride_time) = self.estimator.estimate_path(
            &path.points,
            path.stop_count(),
            class,
            agreement.request.body().issued,
        );
        let (more_m, more_time) = self.unexplained(agreement).unwrap_or_default();
        let own_total = agreement.total_for(dist + more_m, ride_time.saturating_add(more_time))?;
        let ahead = path.points.get(path.points.len().checked_sub(places.via.len() + 2)?..)?;
        let end = self.context.now() + self.estimator.estimate_route(ahead, class, self.context.now()).1;
        let end_cell = Cell::at(places.to.point.0, Resolution::PICKUP);
        Some(Review {
            own_total,
            is_low: change.terms.total.minor() * 10 < own_total.minor() * LOW_TOTAL_TENTHS,
            runs_into_promise: self.coop.runs_into_promise(end, end_cell, self.context, self.estimator)
                || self.delays_next_ride(agreement, end, end_cell),
        })
    }
}

impl RidesMut<'_> {
    /// Answers a new change if that needs no person, and else asks the user. Returns whether it has answered.
    pub(crate) fn consider_change(&mut self, slot: SlotRef, auto_accepts: bool) -> bool {
        let Some(agreement) = self.rides.agreements.get(&slot) else { return false };
        let Some(change) =
            agreement.pending_change().filter(|it| it.terms.number > agreement.route.announced)
        else {
            return false;
        };
        let (number, total) = (change.terms.number, change.terms.total);
        if !agreement.is_sound(change) {
            return self.answer_change(slot, number, false).is_ok();
        }
        let review = if auto_accepts {
            // It is considered again when the route has come.
            let Some(review) = self.estimator.unless_guessed(|| self.view().review(agreement, change)) else {
                return false;
            };
            review
        } else {
            self.view().review(agreement, change)
        };
        // Without the last condition a rider could take a tenth off any fare.
        let is_fair = |review: &Review| {
            !review.runs_into_promise && !review.is_low && total >= agreement.fare().min(review.own_total)
        };
        let ends = agreement.destination().zip(change.places.as_ref().map(|places| places.to.point.0));
        let is_off_course = self.whereabouts.heading().zip(ends).is_some_and(|(heading, (old, new))| {
            new.distance_m(heading.goal()) > old.distance_m(heading.goal())
        });
        if auto_accepts && !is_off_course && review.as_ref().is_some_and(is_fair) {
            return self.answer_change(slot, number, true).is_ok();
        }
        let (ride, sum) = (self.rides.name_of(agreement.bound.ride), agreement.money(total));
        let question = if agreement.is_by_taximeter() {
            Notice::EstimateAsked { ride: ride.clone(), sum }
        } else {
            Notice::ChangeAsked { ride: ride.clone(), sum }
        };
        self.rides
            .agreements
            .get_mut(&slot)
            .into_iter()
            .for_each(|agreement| agreement.route.announced = number);
        self.context.tell(question);
        if review.is_some_and(|review| review.runs_into_promise) {
            self.context.tell(Notice::ChangeRunsIntoPromise { ride });
        }
        false
    }

    pub(super) fn answer_change(&mut self, slot: SlotRef, number: u8, accepts: bool) -> Result<(), Refusal> {
        let agreement = self.rides.agreements.get(&slot).ok_or(Refusal::ChangeNotPending)?;
        let given = agreement.route.change(number).and_then(|change| change.answer.as_ref());
        if given.is_some_and(|(is_accepted, _)| *is_accepted == accepts) {
            return Ok(());
        }
        let change = agreement
            .pending_change()
            .filter(|it| it.terms.number == number && (!accepts || agreement.is_sound(it)));
        let change = change.ok_or(Refusal::ChangeNotPending)?;
        let (mut book, passed) = (agreement.notebook(), agreement.passed_since(change));
        let answer = RouteNote::Answer(change.note.id(), accepts);
        self.view().sign_note(slot, &mut book, NoteContent::Route(answer))?;
        if accepts && passed > 0 {
            let progress = Progress { route: number, passed };
            book.progress = progress;
            // Without room for it the answer still counts.
            let _ = self.view().sign_note(slot, &mut book, NoteContent::Route(RouteNote::Progress(progress)));
        }
        self.keep_notes(slot, &book);
        if accepts {
            self.rides.tell_answer(slot, true, self.context);
        }
        Ok(())
    }
}
