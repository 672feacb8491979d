//! Stops, and rides for someone else (P30).

use hailmesh_market::codes::Refusal;
use hailmesh_market::route::{Itinerary, NewRoute, RouteCommand};
use hailmesh_market::{Action, Completion, NoteCommand, Record, RideOrder, Waypoint};
use hailmesh_types::Text;
use hailmesh_wire::route::RouteNote;
use hailmesh_wire::{
    Accept, AcceptMode, Confirm, Extensions, Kind, Note, NoteContent, Phrase, RideState, Verified,
};

use crate::ride::Pair;
use crate::scenarios::{HERE, NEAR, THERE};
use crate::world::*;

pub(crate) const PHARMACY: &str = "40.7700,-73.9650";
pub(crate) const AIRPORT: &str = "40.7769,-73.8740";

pub(crate) fn named(at: &str) -> Waypoint {
    Waypoint::new(place(at).0, Text::new(format!("Farmácia {at}")).unwrap())
}

pub(crate) fn order(via: &[&str], to: &str) -> RideOrder {
    let mut order = ride_request(NEAR, to);
    order.via = via.iter().copied().map(named).collect();
    order
}

impl Pair {
    /// The car is on its way to the pickup.
    pub(crate) fn ordered(order: RideOrder, mode: AcceptMode) -> Self {
        let mut world = World::of(3_000);
        let driver = world.driver_with(HERE, |_| {}, |profile| profile.accept_mode = mode);
        let (rider, stops) = (world.rider(), order.via.len());
        world.run(500);
        world.execute(rider, order).unwrap();
        assert!(world.run_until(60_000, |world| world.last_ride(driver).is_some()));
        let [at_driver, ride] = [driver, rider].map(|name| world.last_ride(name).unwrap().ride);
        let mut pair = Self { world, driver, rider, at_driver, ride };
        assert_eq!(pair.routes(|it| (it.stops, it.via.len())), [(stops, 0), (stops, stops)]);
        if mode == AcceptMode::Ask {
            pair.drive(Action::Accept).unwrap();
        }
        assert!(pair.world.run_until(60_000, |world| world.last_state(rider) == Some(RideState::EnRoute)));
        pair
    }

    /// Something of the itinerary of the driver, and of the rider.
    pub(crate) fn routes<T>(&self, part: impl Fn(Itinerary) -> T) -> [T; 2] {
        [(self.driver, self.at_driver), (self.rider, self.ride)].map(|(name, ride)| {
            let market = self.world.hosts[name].market.as_ref().unwrap();
            part(market.itinerary(ride, self.world.time(name)).unwrap())
        })
    }

    /// The car is there five minutes later, and its rider has heard that.
    pub(crate) fn travel_to(&mut self, at: &str) {
        self.world.run(300_000);
        self.drive(|_| Action::Move(place(at))).unwrap();
        self.world.run(1_000);
    }

    pub(crate) fn restart_both(&mut self) {
        for name in [self.driver, self.rider] {
            self.world.crash(name);
            self.world.start(name);
        }
        self.world.run(15_000);
    }

    pub(crate) fn send_plain_bill(&mut self) {
        self.drive(|ride| Action::Complete(ride, Completion::default())).unwrap();
        self.world.run(1_000);
    }

    /// The rider's key signs a note that its node knows nothing of.
    pub(crate) fn forge_riders(&mut self, counter: u8, content: RouteNote) -> Verified<Note> {
        let confirm = self.world.statements::<Confirm>(self.rider, Whose::Own).pop().unwrap();
        let Confirm { to, issued, agreement_id, .. } = *confirm.body();
        let note = Note::new(to, issued, agreement_id, counter, &NoteContent::Route(content));
        let note = Verified::sign(&self.world.secret(self.rider, confirm.signer()), confirm.network(), note);
        self.world.say(self.world.peer(self.rider), self.driver, &note);
        note
    }
}

#[test]
fn a_return_trip_outlasts_restarts_and_both_sides_know_which_stops_remain() {
    let order = order(&[PHARMACY, THERE], NEAR);
    let mut pair = Pair::ordered(order.clone(), AcceptMode::Ask);
    pair.restart_both();
    assert_eq!(pair.routes(|it| it.via), [vec![], order.via.clone()], "not before boarding");
    pair.board();
    pair.travel_to(PHARMACY);
    assert_eq!(pair.routes(|it| (it.via == order.via, it.passed, it.is_at_stop)), [(true, 0, true); 2]);
    pair.travel_to(HERE);
    pair.restart_both();
    assert_eq!(pair.routes(|it| it.ahead().next() == order.via.last()), [true; 2]);

    let (ride, at_driver) = (pair.ride, pair.at_driver);
    assert_eq!(pair.world.execute(pair.rider, RouteCommand::Passed(ride, 2)), Err(Refusal::DriversOnly));
    assert_eq!(pair.world.execute(pair.driver, RouteCommand::Passed(at_driver, 3)), Err(Refusal::NoSuchStop));
    for count in [0, 2] {
        pair.world.execute(pair.driver, RouteCommand::Passed(at_driver, count)).unwrap();
        pair.travel_to(NEAR);
        assert_eq!(pair.routes(|it| it.passed), [count; 2]);
    }
    pair.send_plain_bill();
    let view = pair.world.view(pair.rider, ride);
    assert_eq!((view.state, view.total), (RideState::Completed, view.fare.map(|(fare, _)| fare)));
    assert_eq!(pair.world.warned(pair.driver, "has stated"), 0);
}

#[test]
fn three_stops_with_the_longest_labels_find_room_after_all_messages() {
    let mut order = order(&[], THERE);
    order.via = vec![Waypoint::new(place(PHARMACY).0, Text::of_characters("東".repeat(200)).unwrap()); 3];
    let mut pair = Pair::ordered(order, AcceptMode::Ask);
    for (name, ride) in [(pair.rider, pair.ride), (pair.driver, pair.at_driver)] {
        while pair.world.execute(name, NoteCommand::Phrase(ride, Phrase::Okay)).is_ok() {}
    }
    pair.board();
    pair.world.run(60_000);
    let [at_driver, at_rider] = pair.routes(|it| it.via);
    assert_eq!((at_driver.len(), at_driver), (3, at_rider));
    pair.world.execute(pair.driver, RouteCommand::Passed(pair.at_driver, 1)).unwrap();
    assert_eq!(pair.routes(|it| it.passed)[0], 1, "the guidance goes on");
}

#[test]
fn a_stop_that_the_stated_distance_does_not_cover_ends_the_ride_or_raises_the_bill() {
    for (held_back_ms, warning) in [(0, "do not drive"), (60_000, "your bill will ask")] {
        let mut pair = Pair::ordered(order(&[PHARMACY], THERE), AcceptMode::Ask);
        pair.world.network.drops = Some(|kind, _| kind == Kind::Note);
        pair.board();
        pair.world.run(held_back_ms);
        pair.forge_riders(0, RouteNote::Stops(vec![named(PHARMACY); 2]));
        assert_eq!(pair.routes(|it| it.via.len())[0], 0, "more stops than were announced");
        pair.forge_riders(1, RouteNote::Stops(vec![named(AIRPORT)]));
        assert_eq!(pair.world.warned(pair.driver, warning), 1);
        if held_back_ms > 0 {
            pair.send_plain_bill();
        }
        let view = pair.world.view(pair.driver, pair.at_driver);
        assert_eq!(view.total > view.fare.map(|(fare, _)| fare), held_back_ms > 0);
    }
}

#[test]
fn a_driver_that_knows_no_routes_gets_stops_and_a_change_as_texts() {
    let mut pair = Pair::ordered(order(&[PHARMACY], THERE), AcceptMode::Ask);
    let earlier = pair.sign(&pair.said::<Accept>(), |accept| accept.ext = Extensions::NONE);
    for record in &mut pair.world.hosts[pair.rider].journal.records {
        if let Record::Statement { kind: Kind::Accept, id, bytes, .. } = record {
            (*id, *bytes) = (earlier.id(), earlier.bytes().clone());
        }
    }
    pair.restart_both();
    pair.board();
    pair.travel_to(PHARMACY);
    pair.travel_to("40.7700,-73.9550");
    assert_eq!(pair.routes(|it| (it.is_supported, it.can_change, it.passed))[1], (false, false, 1));

    let route = NewRoute::new(Vec::new(), Some(named(AIRPORT)));
    let total = pair.quote(&route).unwrap().total;
    let change = RouteCommand::Change(pair.ride, route.clone(), total.amount);
    assert_eq!(pair.world.execute(pair.rider, change), Err(Refusal::ChangeUnsupported));
    pair.world.execute(pair.rider, RouteCommand::SendAsText(pair.ride, route)).unwrap();
    pair.restart_both();
    let messages = pair.world.notes(pair.driver, pair.at_driver).unwrap().messages;
    let [stops, change] = messages.as_slice() else { panic!("{} messages", messages.len()) };
    assert!(stops.text.0.starts_with(&format!("→ Farmácia {PHARMACY} (40.77000,-73.96500) → (")));
    assert_eq!(change.text.0, format!("→ Farmácia {AIRPORT} (40.77690,-73.87400) = {total}"));
}

#[test]
fn the_driver_can_call_and_carry_a_passenger_whose_booker_sleeps() {
    let mut order = order(&[], THERE);
    (order.phone, order.is_for_passenger) = (Text::new("+12125550100").unwrap(), true);
    let mut pair = Pair::ordered(order, AcceptMode::Ask);
    pair.ride(|_| Action::SharePosition(true)).unwrap();
    pair.ride(|_| Action::Move(place(AIRPORT))).unwrap();
    pair.world.run(6_000);
    assert_eq!(pair.world.view(pair.driver, pair.at_driver).seen_at, None, "the booker is elsewhere");
    let secret = pair.secret();
    pair.world.freeze(pair.rider);
    assert_eq!(
        pair.world.notes(pair.driver, pair.at_driver).unwrap().phone.unwrap().as_str(),
        "+12125550100"
    );

    pair.travel_to(NEAR);
    pair.drive(Action::Arrive).unwrap();
    pair.drive(|ride| Action::Board(ride, secret.clone())).unwrap();
    pair.travel_to(THERE);
    pair.send_plain_bill();
    pair.world.run(900_000);
    let view = pair.world.view(pair.driver, pair.at_driver);
    assert_eq!(view.claimed, view.fare.map(|(fare, _)| fare));
}
