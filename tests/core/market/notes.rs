//! Messages, labels and the payment between the two people of a ride (P26).

use hailmesh_market::codes::Refusal;
use hailmesh_market::notes::{DriverCard, PlaceLabels};
use hailmesh_market::{Action, Completion, Input, NoteCommand, RideNotes, Role};
use hailmesh_types::{Amount, Private, Text};
use hailmesh_wire::site::{LiveLink, PushReason, SiteToken};
use hailmesh_wire::{
    FrameContent, Kind, Note, NoteContent, PaymentMethod, PhoneNumber, Phrase, Receipt, RejectReason,
    RideState, Verified,
};

use crate::ride::Pair;
use crate::world::*;

const DAY_MS: u64 = 24 * 3_600_000;

fn sum(minor: u64) -> Amount {
    Amount::from_minor(minor).unwrap()
}

fn card(code: &str) -> NoteCommand {
    let phone = PhoneNumber::from_text("+62 812-555-0100");
    NoteCommand::Card(DriverCard { payee: Some(Private(code.to_owned())), phone })
}

impl Pair {
    pub(crate) fn side(&self, role: Role) -> (Name, hailmesh_market::RideId) {
        if role == Role::Driver { (self.driver, self.at_driver) } else { (self.rider, self.ride) }
    }

    fn order(&mut self, role: Role, command: NoteCommand) -> Result<(), Refusal> {
        let (name, _) = self.side(role);
        let now = self.world.time(name);
        let result = self.world.hosts[name].market.as_mut().unwrap().execute(now, command);
        self.world.input(name, Input::Timeout);
        result.map(drop)
    }

    fn write(&mut self, role: Role, text: &str) -> Result<(), Refusal> {
        self.order(role, NoteCommand::Text(self.side(role).1, Private(Text::new(text).unwrap())))
    }

    fn notes(&self, role: Role) -> RideNotes {
        let (name, ride) = self.side(role);
        self.world.hosts[name].market.as_ref().unwrap().notes(ride, self.world.time(name)).unwrap()
    }

    fn chat(&self, role: Role) -> Vec<(String, bool)> {
        self.notes(role).messages.into_iter().map(|message| (message.text.0, message.is_delivered)).collect()
    }

    fn complete(&mut self) {
        self.board();
        self.drive(|ride| Action::Complete(ride, Completion::default())).unwrap();
        self.world.run(1_000);
        assert_eq!(self.state(), RideState::Completed);
    }

    /// The driver's key signs a note that its node knows nothing of. Returns the rider's answer.
    fn forge(&mut self, counter: u8, content: &NoteContent) -> FrameContent {
        let ack = self.said::<hailmesh_wire::Ack>();
        let agreement = self.world.view(self.rider, self.ride).agreement.unwrap();
        let note = Note::new(ack.body().to, self.world.time(self.driver), agreement, counter, content);
        let key = self.world.secret(self.driver, ack.signer());
        self.say(&Verified::sign(&key, ack.network(), note)).content
    }
}

#[test]
fn messages_wait_through_a_sleep_and_a_restart_and_arrive_once_in_order() {
    let mut pair = Pair::under_way(900);
    pair.world.freeze(pair.rider);
    let texts = ["one", "two", "three"];
    texts.iter().for_each(|text| pair.write(Role::Driver, text).unwrap());
    pair.world.run(20_000);
    pair.world.crash(pair.driver);
    pair.world.start(pair.driver);
    assert_eq!(pair.chat(Role::Driver), texts.map(|text| (text.to_owned(), false)));
    pair.world.thaw(pair.rider);
    pair.world.reconnect(pair.rider);
    pair.world.run(60_000);
    let arrived = texts.map(|text| (text.to_owned(), true));
    assert_eq!([pair.chat(Role::Driver), pair.chat(Role::Rider)], [arrived.clone(), arrived]);
    assert_eq!(pair.world.warned(pair.rider, "a new message from the driver"), 3);
    assert_eq!(pair.world.warned(pair.rider, "three"), 0, "a notice may reach a lock screen");
}

#[test]
fn a_message_does_not_wait_for_the_answer_to_the_one_before() {
    let mut pair = Pair::under_way(900);
    pair.cut();
    let texts = ["one", "two"];
    for text in texts {
        pair.write(Role::Rider, text).unwrap();
        pair.world.run(1_000);
    }
    let chat = |is_delivered| texts.map(|text| (text.to_owned(), is_delivered));
    assert_eq!([pair.chat(Role::Driver), pair.chat(Role::Rider)], [chat(true), chat(false)]);
    pair.heal();
    pair.world.run(60_000);
    assert_eq!([pair.chat(Role::Driver), pair.chat(Role::Rider)], [chat(true), chat(true)]);
}

#[test]
fn messages_end_at_their_bound_and_leave_room_for_the_payment() {
    let mut pair = Pair::under_way(901);
    pair.order(Role::Driver, card("first")).unwrap();
    while pair.notes(Role::Driver).messages_left > 0 {
        pair.order(Role::Driver, NoteCommand::Phrase(pair.at_driver, Phrase::Okay)).unwrap();
    }
    assert!(pair.write(Role::Driver, "one more").unwrap_err().to_string().contains("no more messages"));
    pair.complete();
    pair.order(Role::Driver, NoteCommand::Paid(pair.at_driver, sum(500), PaymentMethod::Cash)).unwrap();
    pair.world.run(60_000);
    assert_eq!(pair.chat(Role::Rider).len(), 22);
    assert_eq!(pair.notes(Role::Rider).account.unwrap().paid().unwrap().amount, sum(500));
}

#[test]
fn messages_pass_for_a_day_after_the_end_and_are_given_up_a_day_later() {
    let mut pair = Pair::under_way(902);
    pair.complete();
    pair.write(Role::Rider, "my umbrella").unwrap();
    pair.world.run(1_000);
    assert_eq!(pair.chat(Role::Driver), [("my umbrella".to_owned(), true)]);
    pair.world.crash(pair.driver);
    pair.write(Role::Rider, "hello?").unwrap();
    pair.world.run(DAY_MS + 600_000);
    assert_eq!(pair.chat(Role::Rider)[1], ("hello?".to_owned(), false));
    assert_eq!(pair.notes(Role::Rider).messages_left, 0);
    assert!(pair.write(Role::Rider, "late").is_err());
    pair.world.run(DAY_MS);
    let sent = pair.world.times_sent(pair.rider, Kind::Note);
    pair.world.start(pair.driver);
    pair.world.run(600_000);
    assert_eq!(pair.world.times_sent(pair.rider, Kind::Note), sent);
}

#[test]
fn the_driver_gets_the_name_of_the_destination_only_at_boarding() {
    let mut pair = Pair::under_way(903);
    let label = |text| Private(Text::new(text).unwrap());
    let labels = PlaceLabels { pickup: label("Mannerheimintie 5"), drop: label("Hotel Kämp") };
    pair.order(Role::Rider, NoteCommand::Places(pair.ride, labels)).unwrap();
    pair.world.run(60_000);
    let known = |pair: &Pair| {
        let notes = pair.notes(Role::Driver);
        [notes.pickup, notes.drop].map(|label| label.map_or_default(|label| label.0))
    };
    assert_eq!(known(&pair), ["Mannerheimintie 5", ""]);
    pair.board();
    pair.world.run(1_000);
    assert_eq!(known(&pair), ["Mannerheimintie 5", "Hotel Kämp"]);
}

#[test]
fn a_ride_keeps_its_first_payee_and_its_payment_verifies_with_its_receipt() {
    let mut pair = Pair::under_way(904);
    pair.order(Role::Driver, card("first")).unwrap();
    let paid = NoteCommand::Paid(pair.at_driver, sum(1_200), PaymentMethod::Transfer);
    assert!(pair.order(Role::Driver, paid.clone()).is_err(), "before the end");
    pair.complete();
    pair.order(Role::Driver, card("second")).unwrap();
    pair.order(Role::Rider, NoteCommand::Tip(pair.ride, sum(200))).unwrap();
    pair.world.run(1_000);
    assert_eq!(pair.notes(Role::Driver).account.unwrap().tip.amount, sum(200));
    pair.order(Role::Driver, paid.clone()).unwrap();
    pair.world.run(1_000);
    assert!(pair.order(Role::Driver, paid).is_err(), "twice");

    let notes = pair.notes(Role::Rider);
    assert_eq!(notes.phone.unwrap().as_str(), "+628125550100");
    let receipt = pair.world.hosts[pair.rider].market.as_ref().unwrap().receipt(pair.ride).unwrap();
    let receipt = Receipt::decode(&receipt).unwrap().verify(&[]).unwrap();
    let facts = notes.payment.unwrap().verify(&receipt).unwrap();
    assert_eq!((facts.amount.amount, facts.payee), (sum(1_200), Some(Private("first".to_owned()))));
    assert_eq!(notes.account.unwrap().owed.map(|owed| owed.total.amount), receipt.total);
}

#[test]
fn a_rider_takes_only_the_next_note_and_only_what_a_driver_may_say() {
    let mut pair = Pair::under_way(905);
    let payee = |code: &str| NoteContent::Payee(code.to_owned());
    assert_eq!(pair.forge(1, &payee("early")), FrameContent::Refused(RejectReason::Busy));
    let notes =
        [(0, payee("first")), (0, payee("again")), (1, payee("swapped")), (2, NoteContent::Tip(sum(900)))];
    for (counter, content) in notes {
        assert_eq!(pair.forge(counter, &content), FrameContent::None);
    }
    let notes = pair.notes(Role::Rider);
    assert_eq!(
        (notes.payee, notes.account.unwrap().tip.amount),
        (Some(Private("first".to_owned())), Amount::ZERO)
    );
}

#[test]
fn a_number_that_forwards_calls_is_never_offered() {
    for (given, offered) in [("**21*5550100%23", None), ("112", None), ("(021) 555-0100", Some("0215550100"))]
    {
        let mut pair = Pair::with_request(906, |request| request.phone = Text::new(given).unwrap());
        pair.board();
        assert_eq!(pair.notes(Role::Driver).phone.as_ref().map(PhoneNumber::as_str), offered);
    }
}

#[test]
fn erasing_contacts_forgets_messages_and_keeps_the_payment() {
    let mut pair = Pair::under_way(907);
    pair.order(Role::Driver, card("first")).unwrap();
    pair.write(Role::Driver, "gate 4").unwrap();
    pair.complete();
    pair.order(Role::Driver, NoteCommand::Paid(pair.at_driver, sum(500), PaymentMethod::Cash)).unwrap();
    pair.world.run(1_000);
    pair.world.hosts[pair.rider].market.as_mut().unwrap().forget_contacts(&[pair.ride]);
    let notes = pair.notes(Role::Rider);
    assert_eq!((notes.messages.len(), notes.phone, notes.payee), (0, None, None));
    assert_eq!(notes.account.unwrap().paid().unwrap().amount, sum(500));
}

fn site_token() -> SiteToken {
    SiteToken::new("https://ride.example.org".to_owned(), [1; 16])
}

#[test]
fn only_what_a_rider_does_not_answer_is_due_for_a_push_also_after_a_restart() {
    let mut pair = Pair::under_way(920);
    let due = |pair: &mut Pair| {
        pair.world.run(3_000);
        Vec::from_iter(
            pair.notes(Role::Driver).push.unwrap().unanswered.into_iter().map(|(reason, _)| reason),
        )
    };
    pair.order(Role::Rider, NoteCommand::PushToken(pair.ride, site_token())).unwrap();
    pair.write(Role::Driver, "heard").unwrap();
    pair.drive(Action::Arrive).unwrap();
    assert_eq!(due(&mut pair), []);
    pair.world.freeze(pair.rider);
    pair.write(Role::Driver, "not heard").unwrap();
    pair.world.run(1_000);
    pair.world.crash(pair.driver);
    pair.world.start(pair.driver);
    assert!(due(&mut pair).contains(&PushReason::Message));
    pair.drive(Action::Cancel).unwrap();
    assert_eq!(due(&mut pair), [PushReason::Cancelled, PushReason::Message]);
}

#[test]
fn a_live_link_can_be_stopped_when_no_message_has_room() {
    let mut pair = Pair::under_way(921);
    let start = NoteCommand::LiveLink(pair.ride, Some(LiveLink::new([2; 16], site_token())));
    pair.order(Role::Rider, start.clone()).unwrap();
    assert_eq!((0..30).filter(|_| pair.write(Role::Rider, "hello").is_ok()).count(), 20);
    pair.world.run(10_000);
    assert!(!pair.notes(Role::Driver).live.unwrap().is_ended);
    pair.order(Role::Rider, NoteCommand::LiveLink(pair.ride, None)).unwrap();
    pair.world.run(1_000);
    let live = pair.notes(Role::Driver).live.unwrap();
    assert!(live.is_ended && live.car.is_none());
    assert!(pair.order(Role::Rider, start).is_err());
}
