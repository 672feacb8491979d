//! A car with a passenger agrees to its next ride (P34).

mod delay;
mod door;
mod open_bill;

use hailmesh_market::codes::Refusal;
use hailmesh_market::matching::free_at;
use hailmesh_market::route::{NewRoute, RouteCommand};
use hailmesh_market::{
    Action, Completion, Config, DriverProfile, Preferences, Quote, RideId, RideOrder, RideView,
};
use hailmesh_types::{Amount, Cell, Duration, Money, Resolution};
use hailmesh_wire::{Accept, AcceptMode, DriverOffer, Frame, FrameContent, Outcome, RideState, Signed};

use crate::matching::off;
use crate::scenarios::{HERE, NEAR, THERE, board, complete, receipt};
use crate::stops::named;
use crate::world::*;

/// Where the next rider waits, 600 m beyond [`THERE`].
const BEYOND: &str = "40.7430,-73.9857";

/// A rider's node with its ride, and that ride at the driver.
#[derive(Clone, Copy)]
struct Party {
    rider: Name,
    ride: RideId,
    job: RideId,
}

struct Taxi {
    world: World,
    driver: Name,
}

impl Taxi {
    fn new(takes: Option<bool>) -> Self {
        let mut world = World::of(930);
        world.join(None, Config::default());
        let driver = world.driver(HERE);
        world.go_online_at(driver, HERE, DriverProfile { precision: Resolution::DRIVER, ..profile() });
        let mut taxi = Self { world, driver };
        taxi.prefer(driver, takes);
        taxi.world.run(30_000);
        taxi
    }

    fn with_passenger() -> (Self, Party) {
        let mut taxi = Self::new(Some(true));
        let first = taxi.agree(NEAR, THERE, Some(true));
        taxi.board(first);
        (taxi, first)
    }

    fn with_two_rides() -> (Self, Party, Party) {
        let (mut taxi, first) = Self::with_passenger();
        let next = taxi.agree(BEYOND, HERE, Some(true));
        (taxi, first, next)
    }

    fn prefer(&mut self, node: Name, next_ride: Option<bool>) {
        let mut preferences = Preferences::default();
        preferences.next_ride = next_ride;
        self.world.execute(node, Action::Prefer(preferences)).unwrap();
    }

    fn agree(&mut self, from: &str, to: &str, allows: Option<bool>) -> Party {
        let rider = self.world.rider();
        self.prefer(rider, allows);
        let ride = self.world.request(rider, from, to);
        let is_coming = |world: &World| world.state(rider, ride) == Some(RideState::EnRoute);
        assert!(self.world.run_until(30_000, is_coming), "{}", self.world.transcript());
        self.world.run(10_000);
        Party { rider, ride, job: self.world.last_ride(self.driver).unwrap().ride }
    }

    fn board(&mut self, party: Party) {
        self.act(Action::Move(self.view(party).pickup.unwrap()), 15);
        board(&mut self.world, self.driver, party.rider, party.ride);
        self.world.run(15_000);
    }

    #[track_caller]
    fn act(&mut self, action: Action, then_s: u64) {
        self.world.execute(self.driver, action).unwrap();
        self.world.run(1_000 * then_s);
    }

    fn drive_to(&mut self, goal: &str, then_s: u64) {
        self.act(Action::Move(place(goal)), then_s);
    }

    fn bill(&mut self, party: Party) {
        self.act(Action::Complete(party.job, Completion::default()), 10);
    }

    fn view(&self, party: Party) -> RideView {
        self.world.view(party.rider, party.ride)
    }

    /// The car's last offer, unless it is withdrawn.
    fn offer(&self) -> Option<DriverOffer> {
        let offer = Signed::<DriverOffer>::decode(self.world.hosts[self.driver].offer.clone()?).unwrap();
        Some(offer.body().clone()).filter(|offer| offer.live.is_some())
    }

    fn quotes(&mut self) -> Vec<Quote> {
        let rider = self.world.rider();
        self.world.execute(rider, Action::Move(place(BEYOND))).unwrap();
        self.world.run(3_000);
        let now = self.world.time(rider);
        self.world.hosts[rider].market.as_mut().unwrap().quote_order(now, &ride_request(BEYOND, HERE)).0
    }

    /// All that the car has sent to other nodes than this party's, or only to that one.
    fn frames(&self, party: Party, is_to_party: bool) -> Vec<Frame> {
        let sent = self.world.sent.iter().filter(|(from, to, _)| {
            *from == self.driver && (*to == self.world.peer(party.rider)) == is_to_party
        });
        sent.filter_map(|(.., frame)| Frame::decode(frame).ok()).collect()
    }
}

#[test]
fn a_chain_of_rides_outlasts_a_crash_and_is_no_evidence() {
    let (mut taxi, first, next) = Taxi::with_two_rides();
    let accept = taxi.world.statements::<Accept>(next.rider, Whose::Theirs).remove(0);
    assert_eq!(accept.body().prev.outcome, Outcome::CompletedUnilateral);
    taxi.world.crash(taxi.driver);
    taxi.world.start(taxi.driver);
    taxi.prefer(taxi.driver, Some(true));
    taxi.world.go_online_at(taxi.driver, NEAR, profile());
    taxi.world.run(200_000);
    assert_eq!(taxi.quotes(), [], "one rider waits already");
    let secret = taxi.view(next).boarding_secret.unwrap().0;
    for early in
        [Action::Arrive(next.job), Action::Board(next.job, secret), Action::BoardUnconfirmed(next.job)]
    {
        assert_eq!(taxi.world.execute(taxi.driver, early), Err(Refusal::Busy { ride: first.job }));
    }
    taxi.drive_to(THERE, 30);
    taxi.bill(first);
    taxi.board(next);
    let last = taxi.agree(NEAR, THERE, None);
    taxi.world.run(300_000);
    taxi.bill(next);
    taxi.board(last);
    complete(&mut taxi.world, taxi.driver, last.rider, last.ride);
    for party in [first, next, last] {
        assert!(receipt(&taxi.world, party.rider, party.ride).verify(&[]).unwrap().cosigned);
    }
    assert_eq!(taxi.world.checker.violations, []);
    let now = taxi.world.clock();
    assert!(taxi.world.hosts.iter().all(|host| host.market.as_ref().unwrap().snapshot(now).evidence == 0));
}

#[test]
fn a_marked_offer_needs_both_consents_the_secret_and_a_near_end() {
    let far = off(-5_000.0, 0.0);
    for (takes, allows, to, is_proven) in [
        (None, Some(true), THERE, true),
        (Some(true), None, THERE, true),
        (Some(true), Some(false), THERE, true),
        (Some(true), Some(true), &far, true),
        (Some(true), Some(true), THERE, false),
    ] {
        let mut taxi = Taxi::new(takes);
        let first = taxi.agree(NEAR, to, allows);
        if is_proven {
            taxi.board(first)
        } else {
            taxi.act(Action::BoardUnconfirmed(first.job), 30)
        }
        assert_eq!(taxi.offer(), None);
        taxi.drive_to(to, 30);
        assert_eq!(taxi.offer().is_some(), to == far);
    }
}

#[test]
fn a_quote_has_the_whole_wait_until_the_driver_wants_no_more_rides() {
    let (mut taxi, _) = Taxi::with_passenger();
    let quote = taxi.quotes().remove(0);
    let offer = taxi.offer().unwrap();
    assert_eq!(offer.cell, Cell::at(place(THERE).0, Resolution::PICKUP));
    assert_eq!(free_at(&offer).unwrap().as_millis() % 60_000, 0);
    assert!(
        (450_000..630_000).contains(&quote.drive.as_millis())
            && quote.tariff.cancel_free.as_millis() > 450_000,
        "{quote:?}"
    );
    taxi.act(Action::GoOffline, 5);
    assert_eq!(taxi.quotes(), []);
}

#[test]
fn before_the_bill_the_relay_and_the_next_rider_cannot_tell_two_ways_apart() {
    // Both ways are equally far from the drop-off at each moment, and one passes the next pickup.
    let heard = |side: f64| {
        let (mut taxi, first) = Taxi::with_passenger();
        let on_the_way = |away_m: f64| off(-1_067.5 + side * away_m, -17.0);
        taxi.drive_to(&on_the_way(1_300.0), 60);
        let next = taxi.agree(BEYOND, HERE, None);
        let mut offers = Vec::new();
        for away_m in [1_000.0, 600.0, 600.0, 300.0, 50.0] {
            taxi.drive_to(&on_the_way(away_m), 60);
            offers.push(taxi.world.hosts[taxi.driver].offer.clone());
            assert_eq!(taxi.view(next).seen_at, None);
        }
        (offers, taxi.frames(first, false))
    };
    let north = heard(1.0);
    assert!(north.1.len() > 5 && north == heard(-1.0));
}

#[test]
fn after_the_bill_only_the_next_rider_sees_the_car_and_not_at_the_drop_off() {
    let (mut taxi, first, next) = Taxi::with_two_rides();
    taxi.world.run(300_000);
    taxi.drive_to(THERE, 10);
    // A toll keeps the bill open.
    taxi.act(
        Action::Complete(first.job, Completion { extra: Some(usd(900).amount), ..Completion::default() })
            .confirmed(),
        10,
    );
    taxi.drive_to(THERE, 10);
    assert_eq!(taxi.view(next).seen_at, None);
    taxi.drive_to(BEYOND, 10);
    assert_eq!([first, next].map(|party| taxi.view(party).seen_at.unwrap().0), [THERE, BEYOND].map(place));

    taxi.board(next);
    assert_eq!(taxi.world.state(taxi.driver, first.job), Some(RideState::Completed));
    let next_key = taxi.world.view(taxi.driver, next.job).counterparty.unwrap();
    for frame in taxi.frames(first, true) {
        assert!(!frame.encode().windows(32).any(|bytes| bytes == next_key.as_bytes()));
        assert!(
            !matches!(frame.content, FrameContent::Position(position) if position.point == place(BEYOND).0)
        );
    }
}

#[test]
fn a_passenger_who_ends_alone_may_still_be_in_the_car() {
    let (mut taxi, first, next) = Taxi::with_two_rides();
    taxi.world.execute(first.rider, Action::EndAlone(first.ride)).unwrap();
    taxi.world.run(5_000);
    taxi.drive_to(HERE, 30);
    assert_eq!((taxi.view(next).state, taxi.view(next).seen_at), (RideState::EnRoute, None));
    taxi.world.run(400_000);
    taxi.drive_to(THERE, 30);
    taxi.drive_to(BEYOND, 10);
    assert!(taxi.view(next).seen_at.is_some());
}

#[test]
fn a_delayed_rider_is_told_once_and_leaves_for_free() {
    let (mut taxi, first, next) = Taxi::with_two_rides();
    (0..44).for_each(|_| taxi.drive_to(NEAR, 15));
    let view = taxi.view(next);
    assert!(view.state == RideState::EnRoute && view.eta.unwrap().as_millis() > 400_000, "{view:?}");
    assert_eq!(view.cancel_fee, Some(Amount::ZERO));
    assert_eq!(taxi.world.notes(next.rider, next.ride).unwrap().messages.len(), 1);
    taxi.world.execute(next.rider, Action::Cancel(next.ride)).unwrap();
    taxi.agree(BEYOND, HERE, None);
    assert_eq!(taxi.view(first).state, RideState::InProgress);
}

#[test]
fn a_busy_car_is_asked_once_a_delay_would_still_be_in_time() {
    let (mut taxi, _) = Taxi::with_passenger();
    let rider = taxi.world.rider();
    let limit = Duration::from_mins(11);
    let ride = taxi
        .world
        .ask(rider, RideOrder { patience: limit, pickup_within: Some(limit), ..ride_request(BEYOND, HERE) });
    taxi.world.run(30_000);
    assert_eq!(taxi.world.view(rider, ride).asked, 0);
    taxi.drive_to(THERE, 30);
    assert_eq!(taxi.world.state(rider, ride), Some(RideState::EnRoute));
}

#[test]
fn a_rise_of_all_prices_does_not_defer_a_busy_car() {
    let (mut taxi, _) = Taxi::with_passenger();
    let cheap = taxi.world.driver_with(
        BEYOND,
        |_| {},
        |car| {
            car.accept_mode = AcceptMode::Ask;
            car.tariff.base /= 2;
            car.tariff.per_km /= 2;
            car.tariff.per_min /= 2;
        },
    );
    let rider = taxi.world.rider();
    let max_fare =
        Some(Money { amount: Amount::from_minor(10_000).unwrap(), currency: profile().tariff.currency });
    let patience = Duration::from_mins(30);
    let ride =
        taxi.world.ask(rider, RideOrder { patience, max_fare, ..ride_request(BEYOND, &off(15_000.0, 0.0)) });
    taxi.world.run(3_000);
    assert_eq!(taxi.world.view(rider, ride).asked, 1, "the cheap car rings");
    taxi.world.execute(cheap, Action::GoOffline).unwrap();
    taxi.world.run(60_000);
    assert_eq!(taxi.world.state(rider, ride), Some(RideState::EnRoute));
}

#[test]
fn a_far_rider_does_not_defer_an_empty_car_whose_bill_is_unsigned() {
    let (mut taxi, first) = Taxi::with_passenger();
    // Each node that a rider hears defers a far car further.
    for number in 0..30 {
        taxi.world.driver_with(
            &off(500.0, f64::from(number)),
            |_| {},
            |car| car.class = "large".parse().unwrap(),
        );
    }
    taxi.world.run(300_000);
    taxi.drive_to(THERE, 10);
    let toll = Completion { extra: Some(usd(900).amount), ..Completion::default() };
    taxi.act(Action::Complete(first.job, toll).confirmed(), 15);
    taxi.agree(&off(500.0, 0.0), THERE, None);
    assert_eq!(taxi.view(first).state, RideState::InProgress);
}

#[test]
fn a_rider_changes_to_a_sooner_free_car_after_the_usual_free_time() {
    let (mut taxi, _, next) = Taxi::with_two_rides();
    taxi.world.run(180_000);
    let free = taxi.world.driver(BEYOND);
    taxi.world.run(30_000);
    assert_eq!(taxi.world.last_ride(free).unwrap().agreement, taxi.view(next).agreement);
    assert!(taxi.offer().is_some_and(|offer| free_at(&offer).is_some()));
}

#[test]
fn a_new_destination_moves_the_offer_or_waits_for_a_driver_with_a_next_ride() {
    let to = off(2_000.0, 700.0);
    let change = |taxi: &mut Taxi, first: Party| {
        let route = NewRoute::new(Vec::new(), Some(named(&to)));
        let now = taxi.world.time(first.rider);
        let quote = taxi.world.hosts[first.rider]
            .market
            .as_mut()
            .unwrap()
            .quote_change(now, first.ride, &route)
            .unwrap();
        taxi.world.execute(first.rider, RouteCommand::Change(first.ride, route, quote.total.amount)).unwrap();
        taxi.world.run(20_000);
    };
    let (mut taxi, first) = Taxi::with_passenger();
    change(&mut taxi, first);
    assert_eq!(taxi.offer().unwrap().cell, Cell::at(place(&to).0, Resolution::PICKUP));

    let (mut taxi, first, next) = Taxi::with_two_rides();
    change(&mut taxi, first);
    assert_eq!(taxi.world.warned(taxi.driver, "you would be late"), 1);
    taxi.act(RouteCommand::Accept(first.job, 1).into(), 60);
    assert!(taxi.view(next).eta.unwrap().as_millis() > 1_000_000);
}

#[test]
fn a_car_whose_key_is_due_offers_no_next_ride_until_it_has_another() {
    let mut taxi = Taxi::new(Some(true));
    taxi.world.run((11 * 60 + 26) * 60_000);
    let first = taxi.agree(NEAR, THERE, Some(true));
    taxi.board(first);
    taxi.world.run(400_000);
    assert_eq!(taxi.offer(), None);
    taxi.bill(first);
    taxi.world.run(90_000);
    let next = taxi.agree(BEYOND, HERE, Some(true));
    taxi.board(next);
    assert!(taxi.view(next).counterparty != taxi.view(first).counterparty && taxi.offer().is_some());
}

#[test]
fn a_heading_counts_a_next_ride_from_the_drop_off() {
    use crate::heading::{GOAL, head_for};
    let (mut taxi, first) = Taxi::with_passenger();
    head_for(&mut taxi.world, taxi.driver, place(GOAL).0, false);
    let rider = taxi.world.rider();
    taxi.world.request(rider, BEYOND, "40.70,-73.9857");
    taxi.world.run(20_000);
    assert_eq!(taxi.world.times_sent(taxi.driver, hailmesh_wire::Kind::Reject), 1);
    // This ride ends where the car is now.
    assert_ne!(taxi.agree(BEYOND, NEAR, None).job, first.job);
}
