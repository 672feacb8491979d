//! The desk's rules for orders and promises, also against members and riders who cheat (P31.1 to P31.4).

use hailmesh_coop::Sealed;
use hailmesh_coop::booking::{
    Board, BoardQuestion, BookedCar, BookingId, BookingQuestion, BookingRefusal, BookingState, Conditions,
    Desk, Member, Promise, PromiseState, Quote, RETENTION_TIME, Schedule, Source, Write,
};
use hailmesh_market::journal::SecretSeed;
use hailmesh_sim::cluster::people::profile;
use hailmesh_types::{CashStep, Class, Duration, Hash, Timestamp};
use hailmesh_wire::AcceptMode;

use super::bookings::trip;
use super::town::{ROOT_KEY, key, public};

const NOW: Timestamp = Timestamp::MIN;

fn secret(number: u32) -> Hash {
    Hash::from_bytes(blake3::hash(&number.to_le_bytes()).into())
}

fn id(number: u32) -> BookingId {
    BookingId::of(&secret(number))
}

/// Books a ride of 20 minutes. The error is the code of the refusal.
fn book(desk: &mut Desk, number: u32, minutes: u32, source: Source) -> Result<(), String> {
    let mut order = trip().in_minutes(minutes).order(NOW);
    (order.name, order.from.label) = ("Passenger".to_owned(), "1 Main Street".to_owned());
    let quote = Quote::new(
        &(&hailmesh_sim_tools::day::profile()).into(),
        &order,
        NOW,
        (8_000, Duration::from_mins(20)),
    )
    .unwrap();
    desk.book(NOW, &BookingQuestion::new(secret(number), order), quote, source)
        .map_err(|refusal| refusal.code.to_string())
}

fn question(member: u8, schedule: &Schedule) -> BoardQuestion {
    schedule.question(NOW, public(ROOT_KEY), &key(member), None)
}

fn ask(desk: &mut Desk, member: u8, question: &BoardQuestion) -> Board {
    desk.answer(NOW, &with_papers_until(member, Timestamp::MAX), question)
}

fn with_papers_until(member: u8, papers_end: Timestamp) -> Member {
    Member { identity: public(member), class: Class::STANDARD, car: BookedCar::default(), papers_end }
}

fn verdicts(desk: &mut Desk, member: u8, question: &BoardQuestion) -> Vec<PromiseState> {
    ask(desk, member, question).verdicts.iter().map(|verdict| verdict.state).collect()
}

fn promise(desk: &mut Desk, mut schedule: Schedule, number: u32) -> Result<Schedule, BookingRefusal> {
    let open = ask(desk, 9, &question(9, &Schedule::default())).open;
    let booking = open.iter().find(|booking| booking.id == id(number)).unwrap();
    schedule.promise(NOW, booking, &profile(AcceptMode::Ask), CashStep::ONE).map(|()| schedule)
}

/// Bookings 0 and 1 overlap, and 2 is later. The schedule has a promise of 0 that is not sent yet.
fn desk() -> (Desk, Schedule) {
    let mut desk = Desk::default();
    for (number, minutes) in [(0, 120), (1, 150), (2, 240)] {
        book(&mut desk, number, minutes, Source::Clerk).unwrap();
    }
    let schedule = promise(&mut desk, Schedule::default(), 0).unwrap();
    (desk, schedule)
}

#[test]
fn the_first_promise_wins_and_no_replay_revives_one() {
    let (mut desk, mut schedule) = desk();
    let [first, second] = [10, 11].map(|member| question(member, &schedule));
    for _ in 0..2 {
        assert_eq!(verdicts(&mut desk, 10, &first), [PromiseState::Promised]);
        assert_eq!(verdicts(&mut desk, 11, &second), [PromiseState::Taken]);
    }
    schedule.withdraw(NOW, id(0)).unwrap();
    assert_eq!(verdicts(&mut desk, 11, &question(10, &schedule)), []);
    assert_eq!(verdicts(&mut desk, 10, &question(10, &schedule)), [PromiseState::Withdrawn]);
    assert_eq!(verdicts(&mut desk, 10, &first), [PromiseState::Refused]);
    assert_eq!(verdicts(&mut desk, 11, &second), [PromiseState::Taken]);
    let booking = desk.get(id(0)).unwrap();
    assert!(booking.status.state == BookingState::Noted && booking.needs_clerk);
}

#[test]
fn neither_the_node_nor_the_desk_takes_promises_that_overlap() {
    let (mut desk, schedule) = desk();
    assert_eq!(promise(&mut desk, schedule.clone(), 1).err(), Some(BookingRefusal::Overlap));
    let both = promise(&mut desk, schedule, 2).unwrap();
    assert_eq!(verdicts(&mut desk, 10, &question(10, &both)), [PromiseState::Promised; 2]);
    let cheating = promise(&mut desk, Schedule::default(), 1).unwrap();
    assert_eq!(verdicts(&mut desk, 10, &question(10, &cheating)), [PromiseState::Refused]);
    let (members, erased, clock) = Default::default();
    desk.review(
        NOW,
        &Conditions {
            prices: (&hailmesh_sim_tools::day::profile()).into(),
            profile: hailmesh_sim_tools::day::profile(),
            members,
            erased,
            clock,
        },
    );
    assert_eq!(ask(&mut desk, 11, &question(11, &Schedule::default())).open.len(), 3);
}

#[test]
fn neither_the_node_nor_the_desk_takes_a_promise_after_the_end_of_the_papers() {
    let (mut desk, _) = desk();
    let member = with_papers_until(10, NOW + Duration::from_mins(200));
    let open = desk.answer(NOW, &member, &question(10, &Schedule::default())).open;
    let car = profile(AcceptMode::Ask);
    let refusals =
        open.iter().map(|booking| Schedule::default().draft(NOW, booking, &car, CashStep::ONE).err());
    assert!(refusals.eq([None, None, Some(BookingRefusal::PapersEnd)]));
    let cheating = promise(&mut desk, Schedule::default(), 2).unwrap();
    assert_eq!(desk.answer(NOW, &member, &question(10, &cheating)).verdicts[0].state, PromiseState::Refused);
}

#[test]
fn a_promise_on_other_terms_or_in_another_name_counts_for_nothing() {
    let honest = desk().1.promises()[0].promise;
    let mut forged = Sealed::new(&key(11), &honest);
    forged.signer = public(10);
    let altered = [
        Promise { fare: honest.fare * 2, ..honest },
        Promise { fare: 1, ..honest },
        Promise { until: honest.from, ..honest },
    ];
    for sealed in altered.iter().map(|promise| Sealed::new(&key(10), promise)).chain([forged]) {
        let (mut desk, schedule) = desk();
        ask(&mut desk, 10, &BoardQuestion { promises: vec![sealed], ..question(10, &schedule) });
        assert_eq!(desk.get(id(0)).unwrap().member(), None);
    }
}

#[test]
fn members_see_no_name_address_or_code() {
    let (mut desk, schedule) = desk();
    let board = serde_json::to_string(&ask(&mut desk, 10, &question(10, &schedule))).unwrap();
    let code = format!("{:?}", desk.get(id(0)).unwrap().status.boarding_code);
    for private in ["Passenger", "Main Street", &code, &format!("{},", trip().order(NOW).from.lat)] {
        assert!(board.contains("usual_fare") && !board.contains(private), "{board}");
    }
}

#[test]
fn a_riders_booking_is_30_minutes_to_30_days_ahead() {
    let answers = [29, 30, 43_200, 43_201]
        .map(|minutes| book(&mut Desk::default(), 0, minutes, Source::Rider(String::new())).err());
    assert_eq!(
        answers.each_ref().map(Option::as_deref),
        [Some("booking_too_soon"), None, None, Some("booking_too_far_ahead")]
    );
}

#[test]
fn a_flood_of_bookings_is_bounded_and_leaves_room_for_callers() {
    let mut desk = Desk::default();
    let from = |address: u32| Source::Rider(address.to_string());
    assert_eq!((0..30).filter(|number| book(&mut desk, *number, 60, from(0)).is_ok()).count(), 5);
    assert_eq!((0..30).filter(|number| book(&mut desk, *number, 60 * number, from(0)).is_ok()).count(), 20);
    assert_eq!((20..5_010).filter(|number| book(&mut desk, *number, 60, from(*number)).is_err()).count(), 10);
    book(&mut desk, 9_000, 60, Source::Clerk).unwrap();
    for number in 0..5_100 {
        book(&mut desk, number, 60, from(number)).unwrap();
        desk.cancel(NOW, id(number)).unwrap();
    }
    assert_eq!(desk.bookings().count(), 5_001);
}

#[test]
fn phones_at_one_address_book_until_cars_are_scarce() {
    let mut desk = Desk::default();
    desk.set_cars(50);
    let carrier = || Source::Rider("carrier".to_owned());
    assert_eq!((0..200).filter(|number| book(&mut desk, *number, 60, carrier()).is_ok()).count(), 25);
    assert_eq!(
        (0..200).filter(|number| book(&mut desk, *number, 10 * number, carrier()).is_ok()).count(),
        100
    );
    book(&mut desk, 200, 60, Source::Rider("another".to_owned())).unwrap();
}

#[test]
fn a_booking_is_erased_30_days_after_its_end() {
    let (mut desk, _) = desk();
    desk.cancel(NOW, id(0)).unwrap();
    let erased = [NOW + RETENTION_TIME - Duration::from_secs(1), NOW + RETENTION_TIME].map(|now| {
        desk.advance(now, &SecretSeed([0; 32]), |_| None);
        desk.take_writes().iter().filter(|write| matches!(write, Write::Erase(_))).count()
    });
    assert_eq!(erased, [0, 1]);
    assert!(desk.get(id(0)).is_none());
}

#[test]
fn a_restored_desk_learns_of_a_withdrawal_and_does_not_call_a_lost_booking_cancelled() {
    let (mut desk, mut schedule) = desk();
    let settle = |desk: &mut Desk, schedule: &mut Schedule| {
        let board = ask(desk, 10, &question(10, schedule));
        schedule.update(NOW, Some(&board.verdicts));
        schedule.promises()[0].state
    };
    assert_eq!(settle(&mut desk, &mut schedule), PromiseState::Promised);
    assert_eq!(settle(&mut Desk::default(), &mut schedule), PromiseState::Unknown);
    let mut restored = Desk::restore(NOW, desk.bookings().cloned());
    schedule.withdraw(NOW, id(0)).unwrap();
    for desk in [&mut desk, &mut restored] {
        assert_eq!(settle(desk, &mut schedule), PromiseState::Withdrawn);
        assert!(desk.get(id(0)).unwrap().status.car.is_none());
    }
}
