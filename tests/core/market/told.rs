//! What both users see of a ride that does not go as planned: silence, fees, disputes, wrong codes.

use std::assert_matches;

use ed25519_dalek::SigningKey;
use hailmesh_market::codes::Refusal;
use hailmesh_market::{Action, Completion, Input, Origin, RideView, Role, Update};
use hailmesh_types::{Amount, Duration, PeerKey, Text};
use hailmesh_wire::{
    Accept, AnyStatement, Arrived, Attachment, Complete, Dispute, DropPlace, Frame, FrameContent, Kind,
    NoShow, Receipt, RejectReason, RideState, Signed, Status,
};

use crate::ride::{Pair, changed};
use crate::scenarios::{NEAR, THERE, finish};
use crate::world::*;

impl Pair {
    /// The car is on its way.
    pub(crate) fn under_way(seed: u64) -> Self {
        let mut pair = Self::new(seed, |_| {});
        pair.world.run(2_000);
        pair
    }

    /// The rider sees the car at the pickup, and its driver says that it is there.
    pub(crate) fn arrive_at_pickup(&mut self) {
        self.world.execute(self.driver, Action::Move(place(NEAR))).unwrap();
        self.world.run(5_000);
        self.drive(Action::Arrive).unwrap();
    }

    /// What the driver and the rider see.
    pub(crate) fn both<T>(&self, part: impl Fn(RideView) -> T) -> [T; 2] {
        [self.world.view(self.driver, self.at_driver), self.world.view(self.rider, self.ride)].map(part)
    }

    fn notices(&self, name: Name) -> Vec<String> {
        let events = self.world.hosts[name].events.iter();
        events
            .filter_map(|event| if let Update::Notice(text) = event { Some(text.to_string()) } else { None })
            .collect()
    }

    fn last_status(&self, of: Name) -> Signed<Status> {
        let sent = self.world.sent.iter().rev().filter(|(from, ..)| *from == of);
        let mut all =
            sent.filter_map(|(.., frame)| Signed::<Status>::decode(statement(frame)?.bytes().clone()).ok());
        all.find(|status| status.body().reply_to.is_none()).unwrap()
    }
}

#[test]
fn a_long_silence_is_told_once_and_makes_cancelling_free() {
    let mut pair = Pair::under_way(600);
    pair.arrive_at_pickup();
    pair.world.run(200_000);
    for name in [pair.driver, pair.rider] {
        let said = pair.world.times_sent(name, Kind::Status);
        assert!((20..=44).contains(&said), "each asks and answers once in 10 s: {said}");
    }
    assert!(pair.both(|view| view.cancel_fee)[1] > Some(Amount::ZERO));
    pair.cut();
    pair.world.run(45_000);
    assert_eq!(pair.notices(pair.rider), [""; 0]);
    pair.world.run(90_000);
    let [_, name] = pair.both(|view| view.name.unwrap());
    let told = pair.notices(pair.rider);
    let begins = format!("{name}: the other side has been out of reach for 60 s");
    assert_matches!(&told[..], [text] if text.starts_with(&begins));
    assert_eq!(pair.both(|view| view.cancel_fee)[1], Some(Amount::ZERO));
}

#[test]
fn the_state_of_the_connection_shows_until_the_ride_is_over() {
    let mut pair = Pair::under_way(601);
    let peer = pair.world.peer(pair.driver);
    let origin = Origin::Relay(PeerKey::from_bytes([9; 32]));
    let after = |pair: &mut Pair, input| {
        pair.world.input(pair.rider, input);
        pair.both(|view| (view.silent, view.relayed))[1]
    };
    assert_eq!(after(&mut pair, Input::Timeout), (false, false));
    assert_eq!(after(&mut pair, Input::PeerGone { peer }), (true, false));
    assert_eq!(after(&mut pair, Input::PeerConnected { peer, origin }), (false, true));
    pair.ride(Action::Cancel).unwrap();
    assert_eq!(after(&mut pair, Input::Timeout), (false, false));
    assert_eq!(after(&mut pair, Input::PeerGone { peer }), (false, false));
}

#[test]
fn deadline_fee_and_signature_show_when_they_matter() {
    let mut pair = Pair::under_way(602);
    let pickup_by = pair.said::<Accept>().body().pickup_by;
    assert_eq!(pair.both(|view| view.late_at), [None, Some(pickup_by)]);
    assert_eq!(pair.both(|view| view.cancel_fee), [Some(Amount::ZERO); 2]);
    pair.arrive_at_pickup();
    pair.world.run(1_000);
    assert_eq!(pair.both(|view| view.late_at), [None; 2]);
    pair.board();
    assert_eq!(pair.both(|view| (view.cancel_fee, view.signed)), [(None, false); 2]);
    pair.drive(|ride| Action::Complete(ride, Completion::default())).unwrap();
    pair.world.run(1_000);
    assert_eq!(pair.both(|view| (view.signed, view.claimed, view.conceded)), [(true, None, None); 2]);
}

#[test]
fn a_ride_has_a_name_once_it_has_a_car() {
    let mut pair = Pair::under_way(603);
    let [at_driver, name] = pair.both(|view| view.name);
    assert!(name.is_some() && name == at_driver);
    pair.drive(Action::Cancel).unwrap();
    pair.world.run(500);
    assert_eq!(pair.both(|view| (view.state, view.name))[1], (RideState::Requested, name));
    assert_eq!(pair.both(|view| view.claimed), [None; 2]);

    let mut pair = Pair::under_way(604);
    finish(&mut pair.world, pair.driver, pair.rider, pair.ride);
    pair.world.run(15_000);
    pair.cut();
    let next = pair.world.request(pair.rider, THERE, NEAR);
    pair.world.run(1_000);
    let view = pair.world.view(pair.rider, next);
    assert!(view.asked > 0 && view.name.is_none(), "{view:?}");
}

#[test]
fn both_see_the_fee_that_the_rider_saw_before_it_cancelled() {
    for (after_ms, is_free) in [(0, true), (125_000, false)] {
        let mut pair = Pair::under_way(605);
        pair.world.run(after_ms);
        let fee = pair.both(|view| view.cancel_fee)[1].filter(|fee| *fee > Amount::ZERO);
        assert_eq!(fee.is_none(), is_free);
        pair.ride(Action::Cancel).unwrap();
        pair.world.run(1_000);
        assert_eq!(pair.both(|view| (view.conceded, view.cancel_fee, view.late_at)), [(fee, None, None); 2]);
    }
}

#[test]
fn a_no_show_counts_from_the_arrival_and_reaches_a_rider_who_was_away() {
    let mut pair = Pair::under_way(606);
    pair.arrive_at_pickup();
    pair.world.run(30_000);
    pair.world.crash(pair.driver);
    pair.world.start(pair.driver);
    let Err(Refusal::TooEarly { time_ms }) = pair.drive(Action::NoShow) else { panic!("it has not waited") };
    let left_s = u64::from(time_ms.as_millis().div_ceil(1_000));
    pair.world.run(left_s * 1_000);
    pair.cut();
    pair.drive(Action::NoShow).unwrap();
    assert_matches!(pair.drive(Action::NoShow), Err(Refusal::WrongState { .. }));
    pair.world.run(1_000);
    pair.heal();
    pair.world.run(60_000);
    let claim = pair.said::<NoShow>();
    assert_eq!(pair.heard::<NoShow>(), 1);
    assert_eq!(pair.both(|view| view.claimed), [Some(claim.body().fee); 2]);
    // P9.7: the rider's own statement shows that it knew of the car.
    let knew = Signed::<Status>::decode(claim.body().heard.clone().unwrap()).unwrap();
    assert_eq!(knew.body().entries[0].heard_last, Some(pair.said::<Arrived>().id()));
    assert_eq!(pair.world.statements::<Status>(pair.driver, Whose::Theirs).len(), 1);
}

#[test]
fn a_dispute_names_the_bill_and_is_told_once() {
    let mut pair = Pair::under_way(607);
    pair.board();
    let toll = Completion { extra: Some(usd(900).amount), ..Completion::default() };
    pair.drive(|ride| Action::Complete(ride, toll).confirmed()).unwrap();
    pair.world.run(1_000);
    pair.drive(|ride| Action::Dispute(ride, Text::new("unpaid").unwrap())).unwrap();
    pair.world.run(1_000);
    pair.say(&pair.said::<Dispute>());
    pair.ride(|ride| Action::Dispute(ride, Text::new("no bridge").unwrap())).unwrap();
    pair.world.run(1_000);
    let of_rider = pair.world.statements::<Dispute>(pair.rider, Whose::Own).remove(0);
    assert_eq!(of_rider.body().about, pair.said::<Complete>().id());
    let (unpaid, no_bridge) = ((Role::Driver, "unpaid".to_owned()), (Role::Rider, "no bridge".to_owned()));
    let said = |view: hailmesh_market::RideView| {
        Vec::from_iter(view.disputes.into_iter().map(|said| (said.by, said.text)))
    };
    assert_eq!(pair.both(said), [[unpaid.clone(), no_bridge.clone()], [no_bridge, unpaid]]);
    let [name, _] = pair.both(|view| view.name.unwrap());
    assert_eq!(pair.notices(pair.rider), [format!("{name}: the driver disputes this ride")]);
    assert_eq!(pair.notices(pair.driver), [format!("{name}: the rider disputes this ride")]);
}

#[test]
fn a_driver_hears_how_many_tries_are_left() {
    let mut pair = Pair::under_way(608);
    for told in ["2 tries are left", "1 try is left", "no more codes"] {
        assert!(pair.both(|view| view.boarding_code)[1].is_some());
        assert_eq!(pair.notices(pair.rider), [""; 0]);
        pair.drive(|ride| Action::Board(ride, "000000".to_owned())).unwrap();
        pair.world.run(3_000);
        let mut events = pair.world.hosts[pair.driver].events.iter();
        let last = events.rfind(|event| matches!(event, Update::BoardingRefused { .. }));
        assert!(
            last.and_then(Update::message).is_some_and(|message| message.text.contains(told)),
            "{last:?}"
        );
    }
    assert!(pair.both(|view| view.boarding_code)[1].is_none(), "the code is of no use any more");
    assert!(pair.notices(pair.rider)[0].contains("show the driver the 26 characters"));
}

#[test]
fn a_metered_ride_is_billed_for_the_time_on_board() {
    let mut pair = Pair::with_request(609, |request| request.to = None);
    pair.board();
    pair.world.run(59_900);
    pair.drive(|ride| Action::Complete(ride, Completion { dist_m: Some(400), ..Completion::default() }))
        .unwrap();
    assert_eq!(pair.said::<Complete>().body().ride_time, Duration::from_mins(1));
}

#[test]
fn a_car_that_says_at_once_that_it_is_there_gets_no_name_for_ten_seconds() {
    let mut pair = Pair::under_way(610);
    pair.arrive_at_pickup();
    pair.world.run(2_000);
    assert!(pair.both(|view| view.contact)[0].is_none());
    pair.world.run(15_000);
    assert!(pair.both(|view| view.contact)[0].is_some());
}

#[test]
fn a_status_brings_openings_to_the_other_side_and_not_to_a_stranger_who_repeats_it() {
    let mut pair = Pair::under_way(611);
    pair.board();
    pair.world.run(12_000);
    let (driver, rider) = (pair.driver, pair.rider);
    let (of_driver, of_rider) = (pair.last_status(driver), pair.last_status(rider));
    let openings = |pair: &mut Pair, from, to, status: &Signed<Status>| {
        pair.world.run(10_000);
        let answer = pair.world.say(from, to, status).unwrap();
        answer.attachments.iter().filter(|one| !matches!(one, Attachment::Statement(_))).count()
    };
    let (at_driver, at_rider) = (pair.world.peer(driver), pair.world.peer(rider));
    assert_eq!(openings(&mut pair, at_driver, rider, &of_driver), 3, "pickup, name and destination");
    assert_eq!(openings(&mut pair, PeerKey::from_bytes([9; 32]), rider, &of_driver), 0);
    assert_eq!(openings(&mut pair, at_rider, driver, &of_rider), 1, "the car");
}

#[test]
fn an_opening_counts_only_if_it_was_committed_to() {
    let mut pair = Pair::under_way(612);
    pair.world.run(16_000);
    let other = DropPlace { point: *place(NEAR).expose(), note: Text::default() };
    let other = Attachment::DropOpening(other.to_opening([1; 32]));
    let frame = Frame::statement(pair.last_status(pair.rider).bytes()).with(other);
    pair.world.say_frame(pair.world.peer(pair.rider), pair.driver, frame.encode());
    assert_eq!(pair.both(|view| view.drop)[0], None);
    pair.board();
    assert_eq!(pair.both(|view| view.drop)[0], Some(place(THERE)));
}

#[test]
fn the_answer_to_a_status_brings_what_the_asker_lacks_and_no_more() {
    let mut pair = Pair::under_way(613);
    pair.world.run(12_000);
    let before = pair.last_status(pair.rider);
    pair.arrive_at_pickup();
    pair.world.run(5_000);
    let peer = pair.world.peer(pair.rider);
    let mut brought = pair.world.say(peer, pair.driver, &before).unwrap().attachments;
    brought.retain(|one| matches!(one, Attachment::Statement(_)));
    assert_eq!(brought, [Attachment::Statement(pair.said::<Arrived>().bytes().to_vec())]);
    let of_stranger = changed(&SigningKey::from_bytes(&[7; 32]), &before, |_| {});
    let answer = pair.world.say(peer, pair.driver, &of_stranger).unwrap();
    assert_eq!(answer, Frame::new(FrameContent::Refused(RejectReason::Unknown)));
}

#[test]
fn a_dispute_is_delivered_after_the_ride_has_ended() {
    let mut pair = Pair::under_way(614);
    pair.world.network.drops = Some(|kind, _| kind == Kind::Dispute);
    pair.drive(|ride| Action::Dispute(ride, Text::new("rude").unwrap())).unwrap();
    pair.drive(Action::Cancel).unwrap();
    pair.world.run(1_000);
    assert_eq!(pair.heard::<Dispute>(), 0);
    pair.world.network.drops = None;
    pair.world.run(60_000);
    assert_eq!(pair.heard::<Dispute>(), 1);
}

#[test]
fn a_driver_whose_statements_are_answered_does_not_take_its_rider_for_gone() {
    let mut pair = Pair::under_way(615);
    pair.world.network.drops = Some(|kind, _| kind == Kind::Status);
    pair.world.run(50_000);
    pair.drive(|_| Action::Move(place(NEAR))).unwrap();
    pair.drive(Action::Arrive).unwrap();
    pair.world.run(50_000);
    assert_eq!(pair.notices(pair.driver), [""; 0]);
    pair.world.run(30_000);
    assert_eq!(pair.notices(pair.driver).len(), 1);
}

#[test]
fn a_receipt_holds_the_last_word_of_each_side_and_nothing_of_the_way() {
    let mut pair = Pair::under_way(616);
    pair.arrive_at_pickup();
    pair.world.run(20_000);
    for text in ["first", "second"] {
        pair.drive(|ride| Action::Dispute(ride, Text::new(text).unwrap())).unwrap();
        pair.world.run(1_000);
    }
    pair.ride(Action::Cancel).unwrap();
    pair.world.run(1_000);
    let receipt = pair.world.hosts[pair.driver].market.as_ref().unwrap().receipt(pair.at_driver).unwrap();
    let statements = Receipt::decode(&receipt).unwrap().statements;
    let of = |kind| {
        let all = statements.iter().map(|bytes| AnyStatement::decode(bytes.to_vec()).unwrap());
        all.filter(|one| one.kind() == kind).map(|one| one.id()).collect::<Vec<_>>()
    };
    assert_eq!(of(Kind::Dispute), [pair.said::<Dispute>().id()]);
    assert_eq!([Kind::Status, Kind::EnRoute, Kind::Release].map(|kind| of(kind).len()), [0, 0, 1]);
}

#[test]
fn a_node_remembers_its_last_1024_rides() {
    let mut world = World::of(617);
    let rider = world.rider();
    let give_up = |_| {
        let ride = world.request(rider, NEAR, THERE);
        world.execute(rider, Action::Cancel(ride)).unwrap();
        world.run(1);
        ride
    };
    let rides: Vec<_> = (0..1_025).map(give_up).collect();
    assert_eq!([0, 1].map(|number| world.state(rider, rides[number])), [None, Some(RideState::Cancelled)]);
}
