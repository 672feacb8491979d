//! A change on the way: its total, the driver's answer, and the bill (P30).

use std::assert_matches;

use hailmesh_market::codes::Refusal;
use hailmesh_market::coop::{CoopCommand, PromisedTime};
use hailmesh_market::route::{ChangeQuote, ChangeState, NewRoute, RouteCommand};
use hailmesh_market::{Action, Completion, RideId, StoredRide};
use hailmesh_types::{Cell, Duration, Money, Private, Resolution, Tariff};
use hailmesh_wire::route::{Change, ChangePlaces, Progress, RouteNote};
use hailmesh_wire::{AcceptMode, Ed25519, Kind, Receipt, Request};

use crate::ride::Pair;
use crate::scenarios::{HERE, NEAR, THERE};
use crate::stops::{AIRPORT, PHARMACY, named, order};
use crate::world::*;

fn to(at: &str) -> NewRoute {
    NewRoute::new(Vec::new(), Some(named(at)))
}

fn on_board(via: &[&str], to: &str, mode: AcceptMode) -> Pair {
    let mut pair = Pair::ordered(order(via, to), mode);
    pair.board();
    pair
}

impl Pair {
    pub(crate) fn quote(&mut self, route: &NewRoute) -> Result<ChangeQuote, Refusal> {
        let now = self.world.time(self.rider);
        self.world.hosts[self.rider].market.as_mut().unwrap().quote_change(now, self.ride, route)
    }

    fn change(&mut self, route: NewRoute) -> ChangeQuote {
        let quote = self.quote(&route).unwrap();
        self.world.execute(self.rider, RouteCommand::Change(self.ride, route, quote.total.amount)).unwrap();
        self.world.run(1_000);
        quote
    }

    fn answer_change(&mut self, answer: fn(RideId, u8) -> RouteCommand, number: u8) -> Result<(), Refusal> {
        self.world.execute(self.driver, answer(self.at_driver, number))?;
        self.world.run(1_000);
        Ok(())
    }

    fn change_states(&self) -> [ChangeState; 2] {
        self.routes(|it| it.change.unwrap().state)
    }

    #[track_caller]
    fn assert_signed(&self, total: Money) {
        for (name, ride) in [(self.driver, self.at_driver), (self.rider, self.ride)] {
            let view = self.world.view(name, ride);
            assert_eq!((view.signed, view.total), (true, Some(total.amount)), "{:?}", view.doubt);
        }
    }
}

#[test]
fn a_longer_or_shorter_ride_is_billed_as_signed_and_proven_without_its_places() {
    for (first, then) in [(THERE, AIRPORT), (AIRPORT, PHARMACY)] {
        let mut pair = on_board(&[], first, AcceptMode::Ask);
        pair.travel_to(PHARMACY);
        let quote = pair.change(to(then));
        assert_eq!(quote.total.amount > quote.before.amount, then == AIRPORT);
        assert_eq!(pair.world.warned(pair.driver, &format!("for {} in all", quote.total)), 1);
        pair.restart_both();
        assert_eq!(pair.routes(|it| it.total), [Some(quote.before); 2]);
        pair.answer_change(RouteCommand::Accept, 1).unwrap();
        assert_eq!(pair.answer_change(RouteCommand::Decline, 1), Err(Refusal::ChangeNotPending));
        assert_eq!(pair.routes(|it| it.to == Some(named(then))), [true; 2]);
        pair.world.run(600_000);
        pair.send_plain_bill();
        pair.assert_signed(quote.total);

        let host = &mut pair.world.hosts[pair.driver];
        let stored = StoredRide::read(host.journal.records.clone(), &Ed25519).unwrap().unwrap();
        let parts = stored.view().details.bill.unwrap();
        assert_eq!((parts.ride, parts.extra, parts.discount), (quote.total, usd(0), usd(0)));
        let market = host.market.as_mut().unwrap();
        let receipt = Receipt::decode(&market.receipt(pair.at_driver).unwrap()).unwrap();
        market.forget_contacts(&[pair.at_driver]);
        let [erased, at_rider] = pair.routes(|it| it);
        assert_eq!(stored.itinerary(), at_rider);
        assert_eq!((erased.to, erased.change.unwrap().to), (None, None));
        let facts = erased.proof.unwrap().verify(&receipt).unwrap();
        assert_eq!((facts.total, facts.before), (quote.total, quote.before));
    }
}

#[test]
fn the_total_counts_what_was_driven_and_keeps_an_agreed_discount() {
    let mut order = order(&[AIRPORT], NEAR);
    let full = Pair::ordered(order.clone(), AcceptMode::Ask).routes(|it| it.total.unwrap())[0];
    let offered = usd(full.amount.minor() * 9 / 10);
    order.max_fare = Some(offered);
    let mut pair = Pair::ordered(order, AcceptMode::Ask);
    pair.board();
    pair.travel_to(AIRPORT);
    pair.world.execute(pair.driver, RouteCommand::Passed(pair.at_driver, 1)).unwrap();
    pair.world.run(1_000);
    for number in 1..=4 {
        let quote = pair.change(to([THERE, NEAR][usize::from(number % 2)]));
        assert_eq!(quote.total == offered, number % 2 == 1, "{quote:?}");
        pair.answer_change(RouteCommand::Accept, number).unwrap();
    }
    assert_eq!(pair.quote(&to(HERE)), Err(Refusal::TooManyChanges));
}

#[test]
fn only_the_total_shown_is_signed_though_the_car_moves_on_and_passes_a_stop() {
    let mut pair = on_board(&[PHARMACY], THERE, AcceptMode::Ask);
    pair.travel_to(PHARMACY);
    let route = NewRoute::new(vec![named(PHARMACY), named(AIRPORT)], None);
    let sum = pair.quote(&route).unwrap().total;
    pair.drive(|_| Action::Move(place("40.7730,-73.9650"))).unwrap();
    pair.world.run(30_000);
    for other in [sum.amount.minor() - 1, sum.amount.minor() + 1] {
        let change = RouteCommand::Change(pair.ride, route.clone(), usd(other).amount);
        assert_eq!(pair.world.execute(pair.rider, change), Err(Refusal::ChangeTotalDiffers { sum }));
    }
    for _ in 0..2 {
        pair.world.execute(pair.rider, RouteCommand::Change(pair.ride, route.clone(), sum.amount)).unwrap();
    }
    pair.world.run(1_000);
    pair.answer_change(RouteCommand::Accept, 1).unwrap();
    assert_eq!(pair.routes(|it| (it.total, it.stops, it.passed)), [(Some(sum), 2, 1); 2]);
}

#[test]
fn a_ride_changes_only_on_board_for_a_fixed_fare_and_within_its_bounds() {
    let mut pair = Pair::ordered(order(&[], THERE), AcceptMode::Ask);
    assert_matches!(pair.quote(&to(AIRPORT)), Err(Refusal::WrongState { .. }));
    pair.board();
    assert_eq!(pair.quote(&to("48.85,2.35")), Err(Refusal::RideTooLong));
    assert_eq!(pair.quote(&NewRoute::new(vec![named(HERE); 4], None)), Err(Refusal::BadStops { count: 4 }));
    let mut metered = Pair::with_request(3_001, |request| request.to = None);
    metered.board();
    assert_eq!(metered.quote(&to(AIRPORT)), Err(Refusal::ChangeMetered));
}

#[test]
fn a_second_change_that_crosses_the_answer_to_the_first_leaves_one_total() {
    for accepts_second in [false, true] {
        let mut pair = on_board(&[], THERE, AcceptMode::Ask);
        let first = pair.change(to(AIRPORT));
        pair.cut();
        pair.answer_change(RouteCommand::Accept, 1).unwrap();
        let second = pair.change(to(PHARMACY));
        pair.heal();
        pair.world.run(900_000);
        pair.answer_change(if accepts_second { RouteCommand::Accept } else { RouteCommand::Decline }, 2)
            .unwrap();
        assert_eq!(pair.world.warned(pair.rider, "declined the change"), usize::from(!accepts_second));
        pair.send_plain_bill();
        pair.assert_signed(if accepts_second { second.total } else { first.total });
    }
}

#[test]
fn the_bill_decides_a_change_or_an_answer_that_it_overtakes() {
    for state in [ChangeState::Accepted, ChangeState::Lapsed] {
        let mut pair = on_board(&[], THERE, AcceptMode::Ask);
        pair.world.run(900_000);
        let accepted = (state == ChangeState::Accepted).then(|| pair.change(to(AIRPORT)).total);
        pair.world.network.drops = Some(|kind, _| kind == Kind::Note);
        let total = accepted.unwrap_or_else(|| pair.change(to(AIRPORT)).before);
        assert_eq!(pair.answer_change(RouteCommand::Accept, 1).is_ok(), accepted.is_some());
        pair.send_plain_bill();
        pair.assert_signed(total);
        pair.world.network.drops = None;
        pair.restart_both();
        assert_eq!(pair.change_states(), [state; 2]);
        assert_eq!(pair.routes(|it| it.proof.is_some()), [accepted.is_some(); 2]);
    }
}

#[test]
fn an_extra_on_a_change_needs_the_user_and_a_claim_has_the_new_total() {
    let mut pair = on_board(&[], AIRPORT, AcceptMode::Ask);
    let total = pair.change(to(PHARMACY)).total;
    pair.answer_change(RouteCommand::Accept, 1).unwrap();
    pair.travel_to(PHARMACY);
    let toll = Completion { extra: Some(usd(100).amount), ..Completion::default() };
    pair.drive(|ride| Action::Complete(ride, toll)).unwrap();
    pair.world.run(1_000);
    assert_eq!((pair.disputed(), pair.quote(&to(HERE))), (1, Err(Refusal::ChangeAfterBill)));
    pair.drive(Action::EndAlone).unwrap();
    pair.world.run(1_000);
    assert_eq!(pair.world.view(pair.rider, pair.ride).claimed, Some(total.amount));
}

#[test]
fn a_node_that_accepts_by_itself_asks_its_user_when_a_promise_is_in_the_way() {
    let mut pair = on_board(&[], THERE, AcceptMode::Auto);
    let at = pair.world.time(pair.driver) + Duration::from_mins(25);
    let pickup = Private(Cell::at(place(HERE).0, Resolution::PICKUP));
    let promise = PromisedTime { from: at, pickup_at: at, until: at, pickup, fare: usd(900).amount };
    pair.world.tell_coop(pair.driver, CoopCommand::PromisedTimes(vec![promise])).unwrap();
    pair.change(to(PHARMACY));
    assert_eq!(pair.change_states(), [ChangeState::Accepted; 2]);
    pair.change(to(AIRPORT));
    assert_eq!(pair.routes(|it| it.change.unwrap().runs_into_promise), [true, false]);
    assert_eq!(pair.world.warned(pair.driver, "late for a booking"), 1);
}

#[test]
fn a_rider_cannot_make_the_driver_forget_what_was_driven_by_two_changes() {
    let mut pair = on_board(&[AIRPORT], NEAR, AcceptMode::Auto);
    pair.travel_to(AIRPORT);
    pair.travel_to(NEAR);
    let request = pair.world.statements::<Request>(pair.rider, Whose::Own).pop().unwrap().body().clone();
    for (number, dist, ride_time) in [(1, request.dist, request.ride_time), (2, 10, Duration::from_secs(5))] {
        let places =
            ChangePlaces { salt: Private([0; 16]), from: place(NEAR), via: Vec::new(), to: named(NEAR) };
        let places = pair.forge_riders(2 * number - 1, RouteNote::Places(places)).id();
        let total = Tariff::default().fare(dist, ride_time, Duration::ZERO).unwrap().total;
        let change = Change { number, after: Progress::default(), dist, ride_time, total, places };
        pair.forge_riders(2 * number, RouteNote::Change(change));
    }
    let [change, _] = pair.routes(|it| it.change);
    assert_eq!(change.map(|it| (it.state, it.own_total.is_some())), Some((ChangeState::Pending, true)));
}

#[test]
fn the_stops_before_each_change_stay_in_the_itinerary() {
    let mut pair = on_board(&[PHARMACY, AIRPORT], THERE, AcceptMode::Ask);
    for (number, route) in [(1, NewRoute::new(vec![named(HERE)], None)), (2, to(NEAR))] {
        pair.world.execute(pair.driver, RouteCommand::Passed(pair.at_driver, 1)).unwrap();
        pair.world.run(1_000);
        pair.change(route);
        pair.answer_change(RouteCommand::Accept, number).unwrap();
    }
    pair.send_plain_bill();
    pair.restart_both();
    for stops in pair.routes(|route| (route.earlier_stops, route.via)) {
        assert_eq!(stops, (vec![named(PHARMACY), named(HERE)], Vec::new()));
    }
}
