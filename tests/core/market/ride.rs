//! After FIRM: which statements each side may make, how often, to whom, and which ones count (P8,
//! P9).

use std::assert_matches;
use std::sync::Arc;

use ed25519_dalek::SigningKey;
use hailmesh_market::codes::Refusal;
use hailmesh_market::{Action, Completion, Config, Input, Origin, Record, RideId, RideOrder, Update};
use hailmesh_types::{AgreementId, Amount, Cell, Duration, PeerKey, StatementId, Text};
use hailmesh_wire::{
    Arrived, Attachment, Boarded, Body, Complete, Cosign, Dispute, EnRoute, Frame, FrameContent, Rating,
    RejectReason, RideState, Signed, Verified,
};

use crate::scenarios::{HERE, NEAR, THERE, finish};
use crate::world::*;

/// A driver and a rider who are firm with each other.
pub(crate) struct Pair {
    pub(crate) world: World,
    pub(crate) driver: Name,
    pub(crate) rider: Name,
    /// The ride's id at the driver, and at the rider.
    pub(crate) at_driver: RideId,
    pub(crate) ride: RideId,
}

impl Pair {
    pub(crate) fn new(seed: u64, configure: impl Fn(&mut Config)) -> Self {
        Self::of(seed, configure, |_| {})
    }

    pub(crate) fn with_request(seed: u64, change: impl Fn(&mut RideOrder)) -> Self {
        Self::of(seed, |_| {}, change)
    }

    pub(crate) fn of(seed: u64, configure: impl Fn(&mut Config), change: impl Fn(&mut RideOrder)) -> Self {
        let mut world = World::of(seed);
        let driver = world.driver_with(HERE, &configure, with_early_fee);
        let mut config = Config::default();
        configure(&mut config);
        let rider = world.join(Some(hailmesh_market::Role::Rider), config);
        world.run(500);
        let mut wanted = ride_request(NEAR, THERE);
        change(&mut wanted);
        let ride = world.ask(rider, wanted);
        let is_firm = |world: &World, name| world.last_state(name) == Some(RideState::Firm);
        assert!(world.run_until(5_000, |world| is_firm(world, rider) && is_firm(world, driver)));
        let at_driver = world.last_ride(driver).unwrap().ride;
        Self { world, driver, rider, at_driver, ride }
    }

    pub(crate) fn state(&self) -> RideState {
        self.world.state(self.rider, self.ride).unwrap()
    }

    pub(crate) fn eta(&self) -> Option<Duration> {
        self.world.view(self.rider, self.ride).eta
    }

    /// The driver carries out a command for the ride.
    pub(crate) fn drive(&mut self, command: impl Fn(RideId) -> Action) -> Result<(), Refusal> {
        self.world.execute(self.driver, command(self.at_driver)).map(drop)
    }

    /// The rider carries out a command for the ride.
    pub(crate) fn ride(&mut self, command: impl Fn(RideId) -> Action) -> Result<(), Refusal> {
        self.world.execute(self.rider, command(self.ride)).map(drop)
    }

    /// The 26 characters of the QR code.
    pub(crate) fn secret(&self) -> String {
        self.world.view(self.rider, self.ride).boarding_secret.unwrap().0
    }

    /// Nothing that the driver says reaches the rider, until [`Pair::heal`].
    pub(crate) fn cut(&mut self) {
        self.world.network.cut.insert((self.driver, self.rider));
    }

    pub(crate) fn heal(&mut self) {
        self.world.network.cut.clear();
    }

    /// Moves driver and rider to different machines.
    pub(crate) fn part(&mut self) {
        let (peer, origin) = (self.world.peer(self.driver), Origin::Prefix([192, 0, 2, 7, 0, 0, 0, 0]));
        self.world.input(self.rider, Input::PeerConnected { peer, origin });
    }

    pub(crate) fn board(&mut self) {
        let secret = self.secret();
        self.drive(|ride| Action::Board(ride, secret.clone())).unwrap();
        self.world.run(100);
        assert_eq!(self.state(), RideState::InProgress);
    }

    /// The driver's last statement of a kind.
    pub(crate) fn said<T: Body>(&self) -> Signed<T> {
        self.world.statements::<T>(self.driver, Whose::Own).pop().unwrap()
    }

    /// The rider's statements that are not answers.
    pub(crate) fn replies<T: Body>(&self) -> usize {
        self.world.statements::<T>(self.rider, Whose::Own).len()
    }

    /// The statements that the rider has taken.
    pub(crate) fn heard<T: Body>(&self) -> usize {
        self.world.statements::<T>(self.rider, Whose::Theirs).len()
    }

    /// The driver sends this statement to the rider. Returns the answer.
    pub(crate) fn say<T: Body>(&mut self, statement: &Signed<T>) -> Frame {
        let peer = self.world.peer(self.driver);
        self.world.say(peer, self.rider, statement).expect("an answer")
    }

    /// The driver signs another statement.
    pub(crate) fn sign<T: Body + Clone>(&self, like: &Signed<T>, change: impl Fn(&mut T)) -> Verified<T> {
        let key = self.world.secret(self.driver, like.signer());
        changed(&key, like, change)
    }

    pub(crate) fn told(&self, event: impl Fn(&Update) -> bool) -> usize {
        self.world.hosts[self.rider].events.iter().filter(|told| event(told)).count()
    }

    pub(crate) fn disputed(&self) -> usize {
        self.told(|event| matches!(event, Update::FareDisputed { .. }))
    }

    /// How often the rider has recorded this state of its ride.
    pub(crate) fn came_to(&self, phase: RideState) -> usize {
        let journal = &self.world.hosts[self.rider].journal.records;
        let is_it = |record: &&Record| matches!(record, Record::Progress { phase: to, .. } if *to == phase);
        journal.iter().filter(is_it).count()
    }
}

#[test]
fn the_driver_learns_who_waits_when_it_is_there() {
    let mut pair = Pair::with_request(305, |request| request.name = Text::new("Ada").unwrap());
    let name = |pair: &Pair| {
        let contact = pair.world.view(pair.driver, pair.at_driver).contact;
        contact.map(|contact| contact.expose()[0].clone())
    };
    // Long after the agreement, and after many a STATUS.
    pair.world.run(120_000);
    assert_eq!((name(&pair), pair.state()), (None, RideState::EnRoute));
    pair.drive(Action::Arrive).unwrap();
    pair.world.run(100);
    assert_eq!(name(&pair).as_deref(), Some("Ada"));
    // At a rank they board at once.
    let mut pair = Pair::with_request(306, |request| request.name = Text::new("Ada").unwrap());
    pair.board();
    assert_eq!(name(&pair).as_deref(), Some("Ada"));
}

pub(crate) fn changed<T: Body + Clone>(
    key: &SigningKey,
    like: &Signed<T>,
    change: impl Fn(&mut T),
) -> Verified<T> {
    let mut body = like.body().clone();
    change(&mut body);
    Verified::sign(key, like.network(), body)
}

fn seconds(seconds: u32) -> Duration {
    Duration::from_secs(seconds)
}

fn nothing() -> FrameContent {
    FrameContent::None
}

fn refused(reason: RejectReason) -> FrameContent {
    FrameContent::Refused(reason)
}

/// A COMPLETE that needs the rider's consent.
fn with_toll(minor: u64) -> Completion {
    Completion { extra: Some(Amount::from_minor(minor).unwrap()), ..Completion::default() }
}

#[test]
fn without_a_time_a_driver_tells_its_own_estimate() {
    let mut pair = Pair::new(80, |_| {});
    pair.world.run(5_000);
    let told =
        |pair: &Pair| pair.world.statements::<EnRoute>(pair.driver, Whose::Own).pop().unwrap().body().eta;
    let estimate = told(&pair);
    for (said, expected) in [(Some(seconds(900)), seconds(900)), (None, estimate)] {
        pair.world.run(30_000);
        pair.drive(|ride| Action::EnRoute(ride, said)).unwrap();
        assert_eq!(told(&pair), expected);
    }
}

#[test]
fn a_driver_limits_its_en_route_statements() {
    let mut pair = Pair::new(80, |config| config.limits.en_route = 3);
    let said = |pair: &Pair| pair.world.statements::<EnRoute>(pair.driver, Whose::Own).len();
    for (pause, expected) in
        [(0, 1), (0, 1), (29_999, 1), (1, 2), (29_999, 2), (1, 3), (30_000, 3), (90_000, 3)]
    {
        pair.world.run(pause);
        pair.drive(|ride| Action::EnRoute(ride, Some(seconds(600)))).unwrap();
        assert_eq!(said(&pair), expected, "after another {pause} ms");
    }
}

#[test]
fn a_rider_limits_en_route_statements_and_believes_the_latest() {
    let mut pair = Pair::new(81, |_| {});
    Arc::make_mut(&mut pair.world.hosts[pair.rider].config).limits.en_route = 3;
    pair.world.crash(pair.rider);
    pair.world.start(pair.rider);
    pair.drive(|ride| Action::EnRoute(ride, Some(seconds(600)))).unwrap();
    pair.world.run(20_000);
    let first = pair.said::<EnRoute>();
    assert_eq!(pair.eta(), Some(seconds(585)), "it counts down for 15 s");
    let after = |pair: &Pair, ms, eta| {
        pair.sign(&first, |body| {
            body.issued = body.issued + Duration::from_millis(ms);
            body.eta = seconds(eta);
        })
    };
    let (second, third, fourth) =
        (after(&pair, 1_000, 500), after(&pair, 2_000, 400), after(&pair, 3_000, 300));
    // They overtake each other.
    for (statement, answer) in [
        (&third, nothing()),
        (&second, nothing()),
        (&fourth, refused(RejectReason::Rate)),
        // Its answer was lost: that it is the last one that may be said does not matter.
        (&second, nothing()),
    ] {
        assert_eq!(pair.say(statement).content, answer);
        assert_eq!(pair.eta(), Some(seconds(400 - 15)));
    }
    assert_eq!(pair.heard::<EnRoute>(), 3);
    assert_eq!(pair.came_to(RideState::EnRoute), 3);
}

#[test]
fn only_the_parties_can_make_statements_about_a_ride() {
    let mut pair = Pair::new(82, |_| {});
    pair.cut();
    let secret = pair.secret();
    pair.drive(|ride| Action::EnRoute(ride, Some(seconds(600)))).unwrap();
    pair.drive(Action::Arrive).unwrap();
    pair.drive(|ride| Action::Board(ride, secret.clone())).unwrap();
    pair.drive(|ride| Action::Complete(ride, Completion::default())).unwrap();
    let stranger = SigningKey::from_bytes(&[7; 32]);
    let peer = pair.world.peer(pair.driver);
    let events = pair.world.hosts[pair.rider].events.len();
    let rider = pair.rider;
    let en_route = changed(&stranger, &pair.said::<EnRoute>(), |_| {});
    let arrived = changed(&stranger, &pair.said::<Arrived>(), |_| {});
    let boarded = changed(&stranger, &pair.said::<Boarded>(), |_| {});
    let complete = changed(&stranger, &pair.said::<Complete>(), |_| {});
    let answers = [
        pair.world.say(peer, rider, &en_route),
        pair.world.say(peer, rider, &arrived),
        pair.world.say(peer, rider, &boarded),
        pair.world.say(peer, rider, &complete),
    ];
    for answer in answers {
        assert_eq!(answer.unwrap(), Frame::new(refused(RejectReason::Unknown)));
    }
    assert_eq!(pair.state(), RideState::Firm);
    assert_eq!(pair.world.hosts[pair.rider].events.len(), events);
    // Nor does the rider about what its driver does.
    let statement = pair.said::<Arrived>();
    let key = {
        let confirm = pair.world.statements::<hailmesh_wire::Confirm>(rider, Whose::Own).remove(0);
        pair.world.secret(rider, confirm.signer())
    };
    let to = *statement.signer();
    let mine = changed(&key, &statement, |body| body.to = to);
    let (peer, driver) = (pair.world.peer(rider), pair.driver);
    let answer = pair.world.say(peer, driver, &mine);
    assert_eq!(answer.unwrap(), Frame::new(refused(RejectReason::Unknown)));
}

#[test]
fn a_rider_limits_arrived_statements() {
    let mut pair = Pair::new(83, |config| config.limits.arrived = 2);
    pair.drive(Action::Arrive).unwrap();
    pair.world.run(1_000);
    let first = pair.said::<Arrived>();
    let after =
        |pair: &Pair, ms| pair.sign(&first, |body| body.issued = body.issued + Duration::from_millis(ms));
    let (second, third) = (after(&pair, 1_000), after(&pair, 2_000));
    assert_eq!(pair.say(&second).content, nothing());
    assert_eq!(pair.say(&third).content, refused(RejectReason::Rate));
    assert_eq!(pair.say(&second).content, nothing());
    assert_eq!(pair.heard::<Arrived>(), 2);
}

#[test]
fn a_late_arrived_changes_nothing() {
    for is_over in [true, false] {
        let mut pair = Pair::new(84, |_| {});
        pair.cut();
        pair.drive(Action::Arrive).unwrap();
        let arrived = pair.said::<Arrived>();
        if is_over {
            pair.ride(Action::Cancel).unwrap();
        } else {
            let secret = pair.secret();
            pair.drive(|ride| Action::Board(ride, secret.clone())).unwrap();
            let boarded = pair.said::<Boarded>();
            pair.say(&boarded);
        }
        let state = pair.state();
        assert_eq!(state, if is_over { RideState::Cancelled } else { RideState::InProgress });
        assert_eq!(pair.say(&arrived).content, nothing());
        assert_eq!(pair.state(), state);
        assert_eq!(pair.came_to(RideState::Arrived), 0);
    }
}

#[test]
fn the_destination_goes_to_the_driver_alone_and_at_once() {
    let mut pair = Pair::new(85, |_| {});
    let secret = pair.secret();
    pair.cut();
    pair.drive(|ride| Action::Board(ride, secret.clone())).unwrap();
    let boarded = pair.said::<Boarded>();
    let wrong = pair.sign(&boarded, |body| body.board_secret[0] ^= 1);
    assert_eq!(pair.say(&wrong), Frame::new(refused(RejectReason::Bad)));
    assert_eq!(pair.state(), RideState::Firm);
    // A stranger that repeats the driver's statement gets no answer with content.
    let (stranger, rider) = (PeerKey::from_bytes([9; 32]), pair.rider);
    let answer = pair.world.say(stranger, rider, &boarded).unwrap();
    assert_eq!(answer, Frame::new(nothing()));
    assert_eq!(pair.state(), RideState::InProgress, "the driver has signed it all the same");
    let answer = pair.say(&boarded);
    use Attachment::{ContactOpening, DropOpening, PickupOpening};
    let is_all = matches!(answer.attachments[..], [PickupOpening(_), ContactOpening(_), DropOpening(_)]);
    assert!(is_all, "{answer:?}");
    // It was said before: the ride does not begin a second time.
    assert_eq!(pair.came_to(RideState::InProgress), 1);
    assert_eq!(pair.world.view(pair.driver, pair.at_driver).drop, None);
    // And without a cut it is known when the answer is.
    let mut pair = Pair::new(86, |_| {});
    let error = pair.drive(|ride| Action::Board(ride, secret.clone())).unwrap_err();
    assert!(error.to_string().contains("not the secret of this ride"), "{error}");
    pair.board();
    assert_eq!(pair.world.view(pair.driver, pair.at_driver).drop.unwrap().0, THERE.parse().unwrap());
}

#[test]
fn a_boarding_code_is_read_with_spaces_and_dashes() {
    let mut pair = Pair::new(87, |_| {});
    let code = pair.world.view(pair.rider, pair.ride).boarding_code.unwrap().0;
    let spaced = format!(" {}-{} {}", &code[..2], &code[2..4], &code[4..]);
    pair.drive(|ride| Action::Board(ride, spaced.clone())).unwrap();
    pair.world.run(100);
    assert_eq!(pair.state(), RideState::InProgress);
}

#[test]
fn a_ride_lasts_twelve_hours_at_most() {
    let mut pair = Pair::new(88, |_| {});
    pair.board();
    for (stated, said) in [(43_199, 43_199), (43_200, 43_200), (43_201, 43_200), (360_000, 43_200)] {
        let figures = Completion { ride_time: Some(seconds(stated)), ..with_toll(100) };
        pair.world.run(1_000);
        pair.drive(|ride| Action::Complete(ride, figures)).unwrap();
        assert_eq!(pair.said::<Complete>().body().ride_time, seconds(said));
    }
}

#[test]
fn both_sides_limit_fare_proposals() {
    let mut pair = Pair::new(89, |config| config.limits.complete = 2);
    pair.board();
    for toll in [100, 200] {
        pair.drive(|ride| Action::Complete(ride, with_toll(toll))).unwrap();
        pair.world.run(1_000);
    }
    let error = pair.drive(|ride| Action::Complete(ride, with_toll(300))).unwrap_err();
    assert!(error.to_string().contains("no more final fares"), "{error}");
    let second = pair.said::<Complete>();
    let third = pair.sign(&second, |body| body.issued = body.issued + Duration::from_millis(1));
    assert_eq!(pair.say(&third).content, refused(RejectReason::Rate));
    assert_eq!(pair.disputed(), 2, "each of the two is shown");
    assert_eq!(pair.say(&second).content, nothing());
    assert_eq!((pair.heard::<Complete>(), pair.disputed()), (2, 2), "once");
    assert_eq!(pair.replies::<Dispute>(), 0, "the user decides");
    pair.ride(|ride| Action::AcceptFare(ride, second.body().total)).unwrap();
    pair.world.run(100);
    assert_eq!(pair.state(), RideState::Completed);
    assert_eq!(pair.world.view(pair.rider, pair.ride).total, Some(second.body().total));
}

/// The driver's COMPLETE of a ride whose BOARDED the rider has not heard.
fn unheard_boarding(seed: u64) -> (Pair, Signed<Complete>) {
    let mut pair = Pair::new(seed, |_| {});
    pair.cut();
    let secret = pair.secret();
    pair.drive(|ride| Action::Board(ride, secret.clone())).unwrap();
    pair.drive(|ride| Action::Complete(ride, Completion::default())).unwrap();
    let complete = pair.said();
    assert_eq!(pair.state(), RideState::Firm);
    (pair, complete)
}

#[test]
fn the_secret_in_a_complete_shows_that_the_rider_was_there() {
    let (mut pair, complete) = unheard_boarding(90);
    pair.heal();
    pair.say(&complete);
    assert_eq!(pair.state(), RideState::Completed);
    assert_eq!(pair.came_to(RideState::InProgress), 1);
    assert_eq!(pair.replies::<Cosign>(), 1);
}

#[test]
fn without_the_secret_a_complete_ends_nothing() {
    let wrong: [fn(&mut Complete); 2] =
        [|body| body.board_secret = None, |body| body.board_secret = Some([3; 16])];
    for change in wrong {
        let (mut pair, complete) = unheard_boarding(91);
        let complete = pair.sign(&complete, change);
        assert_eq!(pair.say(&complete).content, nothing());
        assert_eq!(pair.state(), RideState::Firm);
        assert_eq!((pair.replies::<Cosign>(), pair.disputed()), (0, 1), "the user is asked");
    }
}

#[test]
fn a_complete_must_name_the_confirm_and_add_up() {
    let (mut pair, complete) = unheard_boarding(92);
    let of_another = pair.sign(&complete, |body| body.confirm_id = StatementId::from_bytes([1; 32]));
    assert_eq!(pair.say(&of_another), Frame::new(refused(RejectReason::Bad)));
    assert_eq!((pair.state(), pair.heard::<Complete>()), (RideState::Firm, 0));
    // The node itself disputes a bill to which no user could agree, three times at most.
    for (ms, disputes) in [(1, 1), (2, 2), (3, 3), (4, 3)] {
        let wrong = pair.sign(&complete, |body| {
            body.issued = body.issued + Duration::from_millis(ms);
            body.total = Amount::from_minor(body.total.minor() + 1).unwrap();
        });
        assert_eq!(pair.say(&wrong).content, nothing());
        pair.world.run(100);
        assert_eq!((pair.replies::<Dispute>(), pair.disputed()), (disputes, disputes));
        let total = wrong.body().total;
        let error = pair.ride(|ride| Action::AcceptFare(ride, total)).unwrap_err();
        assert!(error.to_string().contains("do not make its total"), "{error}");
    }
    assert_eq!(pair.replies::<Cosign>(), 0);
}

#[test]
fn disputes_are_limited() {
    let mut pair = Pair::new(93, |config| config.limits.disputes = 2);
    pair.board();
    let error = pair.ride(Action::Decline).unwrap_err();
    assert!(error.to_string().contains("not proposed a final fare yet"), "{error}");
    let bill = |pair: &mut Pair, toll| {
        pair.drive(|ride| Action::Complete(ride, with_toll(toll))).unwrap();
        pair.world.run(1_000);
    };
    for (said, toll) in [(1, 100), (2, 200)] {
        bill(&mut pair, toll);
        // Pressed twice, it is said once.
        for _ in 0..2 {
            pair.ride(Action::Decline).unwrap();
            pair.world.run(1_000);
        }
        assert_eq!(pair.replies::<Dispute>(), said);
    }
    bill(&mut pair, 300);
    let error = pair.ride(Action::Decline).unwrap_err();
    assert!(error.to_string().contains("limit of disputes"), "{error}");
    assert_eq!(pair.replies::<Dispute>(), 2);
    let heard = pair.world.statements::<Dispute>(pair.driver, Whose::Theirs);
    assert_eq!(heard.len(), 2);
    // The driver takes no more than that, either.
    let (rider, driver) = (pair.rider, pair.driver);
    let key = pair.world.secret(rider, heard[1].signer());
    let third = changed(&key, &heard[1], |body| body.issued = body.issued + Duration::from_millis(1));
    let peer = pair.world.peer(rider);
    assert_eq!(pair.world.say(peer, driver, &third).unwrap().content, refused(RejectReason::Rate));
    assert_eq!(pair.world.say(peer, driver, &heard[1]).unwrap().content, nothing());
}

#[test]
fn a_ride_is_rated_once_by_each() {
    let mut pair = Pair::new(94, |_| {});
    let error = pair.ride(|ride| Action::Rate(ride, 5, Text::default())).unwrap_err();
    assert_matches!(error, Refusal::WrongState { .. });
    finish(&mut pair.world, pair.driver, pair.rider, pair.ride);
    for stars in [0, 6] {
        let error = pair.ride(|ride| Action::Rate(ride, stars, Text::default())).unwrap_err();
        assert!(error.to_string().contains("expected 1 to 5"), "{error}");
    }
    pair.drive(|ride| Action::Rate(ride, 1, Text::default())).unwrap();
    let error = pair.drive(|ride| Action::Rate(ride, 5, Text::default())).unwrap_err();
    assert!(error.to_string().contains("rated already"), "{error}");
    pair.world.run(40_000);
    let rating = pair.said::<Rating>();
    assert_eq!(pair.heard::<Rating>(), 1);
    assert_eq!(pair.say(&rating).content, nothing());
    let other = pair.sign(&rating, |body| body.stars = 5);
    assert_eq!(pair.say(&other).content, refused(RejectReason::Rate));
    // A rating by a stranger, or of another ride, is unknown.
    let stranger = changed(&SigningKey::from_bytes(&[7; 32]), &rating, |_| {});
    assert_eq!(pair.say(&stranger).content, refused(RejectReason::Unknown));
    let another = AgreementId::from_bytes([5; 32]);
    let elsewhere = pair.sign(&rating, |body| body.agreement_id = another);
    assert_eq!(pair.say(&elsewhere).content, refused(RejectReason::Unknown));
    assert_eq!(pair.heard::<Rating>(), 1);
    pair.ride(|ride| Action::Rate(ride, 5, Text::default())).unwrap();
}

#[test]
fn the_ride_brings_the_car_to_its_destination() {
    const ELSEWHERE: &str = "40.7300,-73.9900";
    let cell = |pair: &Pair| {
        let market = pair.world.hosts[pair.driver].market.as_ref().unwrap();
        market.snapshot(pair.world.time(pair.driver)).cell.unwrap().0
    };
    let at = |text: &str| Cell::at(text.parse().unwrap(), profile().precision);
    for (seed, moves, restarts, expected) in [
        (95, None, false, THERE),
        (96, Some(ELSEWHERE), false, ELSEWHERE),
        // A restart says again where the last shift began.
        (97, None, true, THERE),
        (98, Some(ELSEWHERE), true, ELSEWHERE),
    ] {
        let mut pair = Pair::new(seed, |_| {});
        pair.world.run(2_000);
        assert_eq!(cell(&pair), at(HERE));
        pair.drive(Action::Arrive).unwrap();
        assert_eq!(cell(&pair), at(HERE), "a report from afar moves no car");
        pair.board();
        pair.world.run(60_000);
        if restarts {
            pair.world.crash(pair.driver);
            pair.world.start(pair.driver);
            pair.world.execute(pair.driver, Action::Move(place(HERE))).unwrap();
            pair.world.execute(pair.driver, Action::GoOnline(profile())).unwrap();
            pair.world.run(1_000);
        }
        if let Some(elsewhere) = moves {
            pair.world.execute(pair.driver, Action::Move(place(elsewhere))).unwrap();
        }
        pair.drive(|ride| Action::Complete(ride, Completion::default())).unwrap();
        assert!(
            pair.world.run_until(5_000, |world| world.last_state(pair.driver) == Some(RideState::Completed))
        );
        assert_eq!(cell(&pair), at(expected), "moves: {moves:?}, restarts: {restarts}");
    }
}

#[test]
fn a_bill_that_arrives_late_does_not_replace_its_correction() {
    let mut pair = Pair::new(98, |_| {});
    pair.board();
    pair.drive(|ride| Action::Complete(ride, with_toll(2_000)).confirmed()).unwrap();
    let dear = pair.said::<Complete>();
    pair.drive(|ride| Action::Complete(ride, with_toll(1_500)).confirmed()).unwrap();
    pair.world.run(1_000);
    let driver = pair.world.peer(pair.driver);
    pair.world.say(driver, pair.rider, &dear);
    assert_eq!(pair.world.view(pair.rider, pair.ride).total, Some(pair.said::<Complete>().body().total));
}

#[test]
fn a_finished_ride_keeps_its_fare_and_few_statements_of_the_other_side() {
    let mut pair = Pair::new(98, |_| {});
    pair.board();
    pair.drive(|ride| Action::Complete(ride, with_toll(2_000)).confirmed()).unwrap();
    let dear = pair.said::<Complete>();
    pair.drive(|ride| Action::Complete(ride, with_toll(1_500)).confirmed()).unwrap();
    pair.world.run(1_000);
    let total = pair.said::<Complete>().body().total;
    pair.ride(|ride| Action::AcceptFare(ride, total)).unwrap();
    pair.world.run(1_000);
    assert_eq!(pair.state(), RideState::Completed);

    let settled = pair.world.statements::<Cosign>(pair.rider, Whose::Own).remove(0);
    let key = pair.world.secret(pair.rider, settled.signer());
    let rider = pair.world.peer(pair.rider);
    for n in 1..20 {
        let late = changed(&key, &settled, |body| {
            body.issued = body.issued + seconds(n);
            (body.complete_id, body.total) = (dear.id(), dear.body().total);
        });
        pair.world.say(rider, pair.driver, &late);
    }
    assert_eq!(pair.world.view(pair.driver, pair.at_driver).total, Some(total));
    let kept = pair.world.statements::<Cosign>(pair.driver, Whose::Theirs).len();
    assert!((1..=3).contains(&kept), "{kept} of 20");
    pair.world.crash(pair.driver);
    pair.world.start(pair.driver);
    assert_eq!(pair.world.view(pair.driver, pair.at_driver).total, Some(total), "after a restart");
}
