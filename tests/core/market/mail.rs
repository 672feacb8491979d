//! A ride ends properly although its two phones are never awake together (P33).

mod dark_phone;
mod late_cash;

use hailmesh_market::mail::{MAILBOXES_MAX, MAILBOXES_PER_ORIGIN_MAX, MailStore, StoredMessage};
use hailmesh_market::tables::HashKey;
use hailmesh_market::{Action, Completion, NoteCommand, Origin, RideId, RideOrder, Role};
use hailmesh_types::{Amount, Duration, PeerKey, Private, Text};
use hailmesh_wire::mail::{FETCHED_MAILBOXES_MAX, MailFrame, Mailbox, QueuedMessage};
use hailmesh_wire::{Kind, PaymentMethod, RideState};

use crate::scenarios::{HERE, NEAR, THERE};
use crate::world::*;

const HOUR_MS: u64 = 3_600_000;
const DAY_MS: u64 = 24 * HOUR_MS;
/// How long a person looks at the phone after a step.
const GLANCE_MS: u64 = 5_000;

/// What people do from the agreement to the rating.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Step {
    Arrive,
    Board,
    DriverWrites,
    Bill,
    Collect,
    RiderWrites,
    Rate,
}

const STORY: [Step; 7] =
    [Step::Arrive, Step::Board, Step::DriverWrites, Step::Bill, Step::Collect, Step::RiderWrites, Step::Rate];

/// How a phone is away.
#[derive(Debug, Clone, Copy)]
enum Absence {
    Locked,
    Closed,
}

struct Phones {
    world: World,
    relay: Name,
    driver: Name,
    rider: Name,
    at_driver: RideId,
    ride: RideId,
    long_code: String,
    absence: Absence,
    away: Vec<Name>,
    /// How long a phone stays on after a step.
    glance_ms: u64,
}

impl Phones {
    /// A ride that has reached a state at its rider.
    fn at(state: RideState, seed: u64, absence: Absence) -> Self {
        let mut world = World::of(seed);
        world.down_ms = None;
        world.has_addresses = true;
        let relay = world.add_mail_relay();
        let driver = world.driver(HERE);
        let rider = world.rider();
        let name = Text::new("Ana Sousa").unwrap();
        let ride = world.ask(rider, RideOrder { name, ..ride_request(NEAR, THERE) });
        assert!(world.run_until(20_000, |world| world.state(rider, ride) == Some(state)));
        let at_driver = world.last_ride(driver).unwrap().ride;
        let long_code = world.view(rider, ride).boarding_secret.unwrap().0;
        let away = Vec::new();
        let glance_ms = GLANCE_MS;
        Self { world, relay, driver, rider, at_driver, ride, long_code, absence, away, glance_ms }
    }

    fn new(seed: u64, absence: Absence) -> Self {
        Self::at(RideState::EnRoute, seed, absence)
    }

    fn leave(&mut self, name: Name) {
        if !self.away.contains(&name) {
            self.away.push(name);
            match self.absence {
                Absence::Locked => self.world.freeze(name),
                Absence::Closed => self.world.crash(name),
            }
        }
    }

    fn come_back(&mut self, name: Name) {
        if self.away.contains(&name) {
            self.away.retain(|other| *other != name);
            match self.absence {
                Absence::Locked => {
                    self.world.thaw(name);
                    self.world.reconnect(name);
                }
                Absence::Closed => self.world.start(name),
            }
        }
        self.world.run(self.glance_ms);
    }

    /// This phone is on, and the other one is not.
    fn switch_to(&mut self, name: Name) {
        self.leave(if name == self.driver { self.rider } else { self.driver });
        self.come_back(name);
    }

    fn take_turns(&mut self, first: Name) {
        let second = if first == self.driver { self.rider } else { self.driver };
        for name in [first, second, first, second] {
            self.switch_to(name);
        }
    }

    fn actor(&self, step: Step) -> Name {
        if matches!(step, Step::RiderWrites | Step::Rate) { self.rider } else { self.driver }
    }

    fn act(&mut self, name: Name, action: impl Into<Action>) {
        let done = self.world.execute(name, action);
        assert!(done.is_ok(), "{done:?}\n{}", self.world.transcript());
    }

    fn fare(&self) -> Amount {
        let view = self.world.view(self.driver, self.at_driver);
        view.total.or(view.claimed).or(view.conceded).unwrap()
    }

    fn take(&mut self, step: Step) {
        let driver = self.driver;
        let rider = self.rider;
        let at_driver = self.at_driver;
        let ride = self.ride;
        if self.away.contains(&self.actor(step)) {
            self.switch_to(self.actor(step));
        }
        let words = |text: &str| Private(Text::new(text).unwrap());
        match step {
            Step::Arrive => {
                self.act(driver, Action::Move(place(NEAR)));
                self.act(driver, Action::Arrive(at_driver));
            }
            Step::Board => self.act(driver, Action::Board(at_driver, self.long_code.clone())),
            Step::DriverWrites => self.act(driver, NoteCommand::Text(at_driver, words("mind the door"))),
            Step::Bill => self.act(driver, Action::Complete(at_driver, Completion::default())),
            Step::Collect => {
                if self.world.state(driver, at_driver) == Some(RideState::InProgress) {
                    self.act(driver, Action::EndAlone(at_driver));
                }
                self.act(driver, NoteCommand::Paid(at_driver, self.fare(), PaymentMethod::Cash));
            }
            Step::RiderWrites => self.act(rider, NoteCommand::Text(ride, words("I left my bag"))),
            Step::Rate => self.act(rider, Action::Rate(ride, 4, Text::default())),
        }
        self.world.run(self.glance_ms);
    }

    fn letters(&self) -> Vec<StoredMessage> {
        self.world.hosts[self.relay].mail.as_ref().unwrap().letters().cloned().collect()
    }

    /// Looks at each phone while the other one stays away, if one is.
    fn outcomes(&mut self) -> [Outcome; 2] {
        [(self.driver, self.at_driver), (self.rider, self.ride)].map(|(name, ride)| {
            if !self.away.is_empty() {
                self.switch_to(name);
            }
            let view = self.world.view(name, ride);
            let notes = self.world.notes(name, ride).unwrap();
            Outcome {
                state: view.state,
                cancelled_by: view.cancelled_by,
                claimed: view.claimed,
                total: notes.account.as_ref().and_then(|account| Some(account.owed?.total.amount)),
                paid: notes.account.as_ref().and_then(|account| Some(account.paid()?.amount)),
                messages: notes.messages.len(),
            }
        })
    }

    fn assert_ended_alike(&mut self, case: &str) {
        let [at_driver, at_rider] = self.outcomes();
        assert_eq!(at_driver, at_rider, "{case}\n{}", self.world.transcript());
        assert_eq!((at_rider.state, at_rider.messages), (RideState::Completed, 2), "{case}");
        assert!(at_rider.paid.is_some() && at_rider.total.or(at_rider.claimed) == at_rider.paid, "{case}");
        self.come_back(self.driver);
        assert_eq!(self.world.view(self.driver, self.at_driver).stars, Some(4), "{case}");
    }

    fn assert_ride_again(&mut self, case: &str) {
        self.come_back(self.driver);
        self.come_back(self.rider);
        self.world.go_online_at(self.driver, NEAR, profile());
        let rider = self.rider;
        let next = self.world.request(self.rider, NEAR, THERE);
        let is_agreed = |world: &World| world.state(rider, next) == Some(RideState::EnRoute);
        assert!(self.world.run_until(60_000, is_agreed), "{case}\n{}", self.world.transcript());
        assert_eq!(self.world.checker.violations, [], "{case}");
    }

    /// The rider is away from boarding on, and the driver has collected the fare and gone.
    fn after_payment(seed: u64, absence: Absence) -> Self {
        let mut phones = Self::new(seed, absence);
        phones.take(Step::Board);
        phones.leave(phones.rider);
        phones.take(Step::Bill);
        phones.take(Step::Collect);
        phones.leave(phones.driver);
        phones
    }

    fn is_paid_at_rider(&self) -> bool {
        self.world.notes(self.rider, self.ride).unwrap().payment.is_some()
    }
}

#[derive(Debug, PartialEq, Eq)]
struct Outcome {
    state: RideState,
    cancelled_by: Option<Role>,
    claimed: Option<Amount>,
    total: Option<Amount>,
    paid: Option<Amount>,
    messages: usize,
}

#[test]
fn either_side_goes_away_at_any_step_and_they_return_in_any_order() {
    let returns = [(true, true), (true, false), (false, true), (false, false)];
    for absence in [Absence::Locked, Absence::Closed] {
        for (leaves_at, is_rider) in (0..STORY.len()).flat_map(|at| [(at, true), (at, false)]) {
            for (is_rider_first, meet) in returns {
                let case = format!("{absence:?} {leaves_at} {is_rider} {is_rider_first} {meet}");
                let mut phones = Phones::new(7400, absence);
                let driver = phones.driver;
                let rider = phones.rider;
                STORY[..leaves_at].iter().for_each(|step| phones.take(*step));
                phones.leave(if is_rider { rider } else { driver });
                STORY[leaves_at..].iter().for_each(|step| phones.take(*step));
                let order = if is_rider_first { [rider, driver] } else { [driver, rider] };
                order.into_iter().for_each(|name| phones.leave(name));
                phones.world.run(HOUR_MS);
                if meet {
                    order.into_iter().for_each(|name| phones.come_back(name));
                    phones.world.run(120_000);
                } else {
                    phones.take_turns(order[0]);
                }
                phones.assert_ended_alike(&case);
                phones.assert_ride_again(&case);
            }
        }
    }
}

#[test]
fn a_side_that_goes_away_right_after_the_agreement_binds_nobody_for_long() {
    for (events, is_rider) in (0..12).flat_map(|events| [(events, true), (events, false)]) {
        let case = format!("{events} {is_rider}");
        let mut phones = Phones::at(RideState::Firm, 7401, Absence::Locked);
        (0..events).for_each(|_| assert!(phones.world.step(u64::MAX)));
        let (awake, ride) =
            if is_rider { (phones.driver, phones.at_driver) } else { (phones.rider, phones.ride) };
        phones.switch_to(awake);
        phones.world.run(HOUR_MS);
        if !phones.world.view(awake, ride).state.is_over() {
            phones.act(awake, Action::Cancel(ride));
        }
        phones.glance_ms = 300_000;
        phones.take_turns(awake);
        for outcome in phones.outcomes() {
            assert!(outcome.state.is_over(), "{case}: {outcome:?}");
            assert_eq!(outcome.total.or(outcome.claimed).unwrap_or_default(), Amount::ZERO, "{case}");
        }
        phones.assert_ride_again(&case);
    }
}

#[test]
fn a_cancellation_reaches_the_other_side_by_mail() {
    for by in [Role::Driver, Role::Rider] {
        let mut phones = Phones::new(7402, Absence::Closed);
        let (name, ride) =
            if by == Role::Driver { (phones.driver, phones.at_driver) } else { (phones.rider, phones.ride) };
        phones.switch_to(name);
        phones.act(name, Action::Cancel(ride));
        phones.world.run(GLANCE_MS);
        phones.leave(name);
        phones.world.run(HOUR_MS);
        phones.take_turns(if by == Role::Driver { phones.rider } else { phones.driver });
        for outcome in phones.outcomes() {
            assert!(outcome.state.is_over() && outcome.cancelled_by == Some(by), "{by:?}: {outcome:?}");
        }
        phones.assert_ride_again("");
    }
}

#[test]
fn lost_and_repeated_mail_and_crashes_of_the_relay_change_no_ending() {
    for seed in 7410..7440 {
        let mut phones = Phones::new(seed, if seed % 2 == 0 { Absence::Locked } else { Absence::Closed });
        (phones.world.network.loss, phones.world.network.duplication) = (0.2, 0.3);
        phones.world.network.latency_ms = (5, 900);
        phones.glance_ms = 240_000;
        phones.leave(phones.rider);
        for (step, at) in STORY.into_iter().zip(0..) {
            phones.take(step);
            if seed % 7 == at {
                phones.world.crash(phones.relay);
                phones.world.run(20_000);
                phones.world.start(phones.relay);
            }
        }
        phones.take_turns(phones.driver);
        phones.assert_ended_alike(&seed.to_string());
        (phones.world.network.loss, phones.world.network.latency_ms) = (0.0, (5, 20));
        phones.assert_ride_again(&seed.to_string());
    }
}

#[test]
fn a_node_that_crashes_while_it_takes_its_mail_takes_it_again() {
    for events in 0..16 {
        let mut phones = Phones::after_payment(7403, Absence::Closed);
        phones.world.start(phones.rider);
        (0..events).for_each(|_| assert!(phones.world.step(u64::MAX)));
        phones.world.crash(phones.rider);
        phones.take_turns(phones.rider);
        let [at_driver, at_rider] = phones.outcomes();
        assert!(at_rider.paid.is_some() && at_driver == at_rider, "{events}: {at_driver:?} {at_rider:?}");
        assert_eq!(phones.world.checker.violations, []);
    }
}

#[test]
fn mail_waits_for_seven_days_through_a_restart_of_the_relay() {
    for (away_ms, arrives) in [(7 * DAY_MS - HOUR_MS, true), (7 * DAY_MS + HOUR_MS, false)] {
        let mut phones = Phones::after_payment(7404, Absence::Closed);
        phones.world.crash(phones.relay);
        phones.world.run(away_ms);
        phones.world.start(phones.relay);
        phones.switch_to(phones.rider);
        assert_eq!(phones.is_paid_at_rider(), arrives);
        // The driver's journal still has all, and posts it again.
        phones.take_turns(phones.driver);
        phones.take_turns(phones.driver);
        assert!(phones.is_paid_at_rider());
    }
}

#[test]
fn phones_that_reach_each_other_leave_no_mail() {
    let mut phones = Phones::new(7405, Absence::Locked);
    STORY.into_iter().for_each(|step| phones.take(step));
    let is_post = |frame: &[u8]| matches!(MailFrame::decode(frame), Ok(MailFrame::Post { .. }));
    assert!(!phones.world.sent.iter().any(|(_, _, frame)| is_post(frame)));
    phones.assert_ended_alike("");
}

#[test]
fn stored_mail_names_no_key_and_links_no_two_rides() {
    let mut phones = Phones::after_payment(7406, Absence::Locked);
    let [first] = phones.letters().try_into().unwrap();
    let view = phones.world.view(phones.driver, phones.at_driver);
    let drivers_key = phones.world.view(phones.rider, phones.ride).counterparty.unwrap();
    let names = [
        *view.counterparty.unwrap().as_bytes(),
        *drivers_key.as_bytes(),
        *view.agreement.unwrap().as_bytes(),
    ];
    let stored = |letter: &StoredMessage| [&letter.address[..], &letter.sealed].concat();
    let shares =
        |one: &[u8], other: &[u8]| one.windows(8).any(|part| other.windows(8).any(|same| same == part));
    assert!(!names.iter().any(|name| shares(name, &stored(&first))));

    phones.take_turns(phones.rider);
    phones.assert_ride_again("");
    assert_eq!(phones.letters(), [], "what is acknowledged is deleted");
    phones.leave(phones.rider);
    let next = phones.world.last_ride(phones.driver).unwrap().ride;
    phones.act(phones.driver, Action::Cancel(next));
    phones.world.run(GLANCE_MS);
    let [second] = phones.letters().try_into().unwrap();
    assert!(!shares(&stored(&first), &stored(&second)));
    assert!([first, second].iter().all(|letter| letter.sealed.len() % 1_024 == 0));
}

/// Replaces what the relay keeps, as its operator can.
fn tamper(phones: &mut Phones, letters: Vec<StoredMessage>) {
    phones.world.hosts[phones.relay].mail = Some(MailStore::new(letters, HashKey::new([1, 2])));
}

#[test]
fn a_letter_that_the_relay_has_changed_counts_for_nothing() {
    for at in [0, 12, 100, 1_023] {
        let mut phones = Phones::after_payment(7407, Absence::Locked);
        let mut letters = phones.letters();
        letters[0].sealed[at] ^= 1;
        tamper(&mut phones, letters);
        phones.switch_to(phones.rider);
        assert_eq!(phones.world.state(phones.rider, phones.ride), Some(RideState::InProgress));
        phones.take_turns(phones.driver);
        assert!(phones.is_paid_at_rider());
    }
}

#[test]
fn an_old_letter_that_the_relay_gives_again_changes_nothing() {
    let mut phones = Phones::new(7408, Absence::Closed);
    phones.leave(phones.rider);
    let mut kept = Vec::new();
    for step in STORY {
        phones.take(step);
        kept.push(phones.letters());
    }
    phones.take_turns(phones.driver);
    let before = phones.outcomes();
    for letters in kept {
        tamper(&mut phones, letters);
        assert_eq!(phones.outcomes(), before);
    }
    phones.assert_ride_again("");
}

#[test]
fn a_letter_carries_nothing_of_a_handshake() {
    // The driver has accepted the rider's second request, and puts all it signed into the first ride's mailbox.
    let mut phones = Phones::after_payment(7409, Absence::Locked);
    phones.take_turns(phones.rider);
    phones.come_back(phones.driver);
    phones.come_back(phones.rider);
    let driver = phones.driver;
    let rider = phones.rider;
    phones.world.go_online_at(driver, NEAR, profile());
    phones.world.network.drops = Some(|kind, _| kind == Kind::Ack);
    let next = phones.world.request(rider, NEAR, THERE);
    assert!(phones.world.run_until(20_000, |world| world.last_state(driver) == Some(RideState::Firm)));
    let mut letter = QueuedMessage::default();
    let ack = phones.world.statements::<hailmesh_wire::Ack>(driver, Whose::Own).pop().unwrap();
    assert!(letter.add(ack.bytes()));
    let mailbox = drivers_mailbox(&phones);
    let expires = phones.world.time(phones.relay) + Duration::from_hours(1);
    tamper(&mut phones, vec![StoredMessage::new(mailbox.address(), expires, mailbox.seal(&letter))]);
    let sent = phones.world.sent.len();
    phones.switch_to(rider);
    phones.leave(rider);
    phones.come_back(rider);
    let is_fetch = |frame: &[u8]| matches!(MailFrame::decode(frame), Ok(MailFrame::Fetch(_)));
    assert!(phones.world.sent[sent..].iter().any(|(from, _, frame)| *from == rider && is_fetch(frame)));
    assert!(!hailmesh_sim::cluster::people::was_firm(&phones.world.view(rider, next)));
}

/// The mailbox of the first ride's driver, from the opening that the rider has sent.
fn drivers_mailbox(phones: &Phones) -> Mailbox {
    let attachments =
        phones.world.sent.iter().filter_map(|(_, _, frame)| hailmesh_wire::Frame::decode(frame).ok());
    let pickup = attachments.flat_map(|frame| frame.attachments).find_map(|attachment| match attachment {
        hailmesh_wire::Attachment::PickupOpening(opening) => Some(opening),
        _ => None,
    });
    let agreement = phones.world.view(phones.rider, phones.ride).agreement.unwrap();
    let mailbox = Mailbox::of(&agreement, &pickup.unwrap(), Role::Driver);
    let posts_there =
        |frame: &[u8]| MailFrame::decode(frame).is_ok_and(|post| post == mailbox.post(Vec::new()));
    assert!(phones.world.sent.iter().any(|(_, _, frame)| posts_there(frame)), "the driver has used it");
    mailbox
}

#[test]
fn strangers_fill_their_share_of_a_relay_and_push_out_no_letter() {
    let mut phones = Phones::after_payment(7440, Absence::Locked);
    let mut now = phones.world.time(phones.relay);
    let stranger = phones.world.peer(phones.relay);
    let store = phones.world.hosts[phones.relay].mail.as_mut().unwrap();
    let mut flood = |store: &mut MailStore, address: u8, count: usize, pause: Duration| {
        for number in 0..count {
            now = now + pause;
            let mut secret = [address; 16];
            secret[..8].copy_from_slice(&u64::try_from(number).unwrap().to_be_bytes());
            let origin = Origin::Prefix([0x20, 0x01, 0x0d, 0xb8, 0, address, secret[7], 0]);
            store.answer(now, stranger, origin, MailFrame::Post { secret, sealed: vec![1; 32] });
        }
    };
    flood(store, 1, 1_000, Duration::ZERO);
    assert_eq!(store.letters().len(), 1 + 64, "a burst");
    flood(store, 1, 1_000, Duration::from_secs(1));
    assert_eq!(store.letters().len(), 1 + 1_000, "no share while there is room");
    flood(store, 1, MAILBOXES_MAX, Duration::from_secs(1));
    assert_eq!(store.letters().len(), MAILBOXES_MAX / 2);
    flood(store, 2, 1_000, Duration::from_secs(1));
    assert_eq!(store.letters().len(), MAILBOXES_MAX / 2 + MAILBOXES_PER_ORIGIN_MAX);
    (3..40).for_each(|address| flood(store, address, MAILBOXES_PER_ORIGIN_MAX, Duration::from_secs(1)));
    assert_eq!(store.letters().len(), MAILBOXES_MAX);
    phones.switch_to(phones.rider);
    assert!(phones.is_paid_at_rider());
}

#[test]
fn without_mail_a_rider_ends_an_overdue_ride_and_learns_of_its_payment_later() {
    for has_seen_boarding in [true, false] {
        let mut phones = Phones::new(7441, Absence::Closed);
        let rider = phones.rider;
        let ride = phones.ride;
        phones.world.crash(phones.relay);
        phones.take(Step::Arrive);
        if !has_seen_boarding {
            phones.leave(rider);
        }
        phones.take(Step::Board);
        phones.leave(rider);
        phones.take(Step::Bill);
        phones.take(Step::Collect);
        phones.world.run(HOUR_MS);
        phones.switch_to(rider);
        phones.world.run(30_000);
        let now = phones.world.time(rider);
        let view = phones.world.view(rider, ride);
        let details = phones.world.hosts[rider].market.as_ref().unwrap().ride(ride, now).unwrap().details;
        assert!(view.silent && details.overdue_at.is_some_and(|at| at < now), "{view:?}");
        assert_eq!(view.cancel_fee.unwrap_or_default(), Amount::ZERO);
        phones.act(rider, if has_seen_boarding { Action::EndAlone(ride) } else { Action::Cancel(ride) });
        phones.world.request(rider, THERE, NEAR);

        phones.come_back(phones.driver);
        phones.world.run(600_000);
        let [at_driver, at_rider] = phones.outcomes();
        assert_eq!(at_rider.paid, at_driver.paid, "{has_seen_boarding}\n{}", phones.world.transcript());
        assert_eq!(phones.world.checker.violations, []);
    }
}

#[test]
fn a_letter_that_a_full_relay_has_refused_is_posted_again() {
    let mut phones = Phones::new(8201, Absence::Closed);
    let expires = phones.world.clock() + Duration::from_secs(100);
    let others = (0..MAILBOXES_MAX as u128)
        .map(|number| StoredMessage::new(number.to_be_bytes(), expires, vec![1; 32]));
    tamper(&mut phones, others.collect());
    phones.leave(phones.rider);
    STORY[..5].iter().for_each(|step| phones.take(*step));
    let is_posted =
        |phones: &Phones| phones.world.notes(phones.driver, phones.at_driver).unwrap().messages[0].is_posted;
    assert!(!is_posted(&phones));
    phones.world.run(150_000);
    assert!(is_posted(&phones));
    phones.switch_to(phones.rider);
    assert!(phones.is_paid_at_rider());
}

#[test]
fn a_driver_rarely_dials_a_rider_whose_letter_is_stored() {
    let mut phones = Phones::after_payment(8202, Absence::Closed);
    phones.switch_to(phones.driver);
    let before = phones.world.times_sent(phones.driver, Kind::Note);
    phones.world.run(HOUR_MS);
    assert!((1..=4).contains(&(phones.world.times_sent(phones.driver, Kind::Note) - before)));
}

#[test]
fn two_hundred_phones_at_one_address_post_in_the_same_moment() {
    let mut store = MailStore::new([], HashKey::new([1, 2]));
    let now = World::of(8203).clock();
    for phone in 0..200 {
        let post = MailFrame::Post { secret: [phone; 16], sealed: vec![1; 32] };
        store.answer(now, PeerKey::from_bytes([phone; 32]), Origin::Prefix([192, 0, 2, 1, 0, 0, 0, 0]), post);
    }
    assert_eq!(store.letters().len(), 200);
}

#[test]
fn a_ride_keeps_its_mail_behind_more_rides_than_one_fetch_names() {
    let mut phones = Phones::after_payment(8204, Absence::Closed);
    phones.switch_to(phones.driver);
    phones.world.go_online_at(phones.driver, HERE, profile());
    let other = phones.world.rider();
    for _ in 0..FETCHED_MAILBOXES_MAX {
        let ride = phones.world.request(other, NEAR, THERE);
        assert!(phones.world.run_until(60_000, |world| world.state(other, ride) == Some(RideState::EnRoute)));
        phones.act(other, Action::Cancel(ride));
        phones.world.run(100);
    }
    phones.world.network.cut.extend([(phones.driver, phones.rider), (phones.rider, phones.driver)]);
    phones.come_back(phones.rider);
    phones.take(Step::Rate);
    phones.world.run(120_000);
    assert_eq!(phones.world.view(phones.driver, phones.at_driver).stars, Some(4));
}
