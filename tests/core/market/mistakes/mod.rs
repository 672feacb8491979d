//! No mistake is final: true stories of one rider and two cars, with wrong taps, wrong sums and dead phones.
//!
//! The story states the true ride, its fare and its cash. The phones only show what people can press.
//!
//! * `story`: what happens; `street`: how it is played; `cash`: its money; `phone`: what a person sees and presses.
//! * `settling`: what careful people do afterwards; `verdict`: what must hold.

mod cash;
mod phone;
mod settling;
mod story;
mod street;
mod verdict;

use hailmesh_market::PossibleAction::{self, *};
use hailmesh_market::seeded_bug::ServiceBug;
use rand::seq::IndexedRandom as _;
use rand::{RngExt as _, SeedableRng as _};
use rand_chacha::ChaCha8Rng;

use story::Person::{FirstDriver, Rider, SecondDriver};
use story::{CASH, Cash, Deed, Mistake, Person, Phase, Story, Typed};
use street::Street;

/// Maximum number of failed stories that a test prints in full.
const PRINTED_MAX: usize = 5;
/// One story in so many has real signatures.
const REAL_SIGNATURES_EVERY: usize = 10;

/// Plays a story to its end. Returns its faults and its log, if it has a fault.
fn failure(story: &Story) -> Option<String> {
    let mut street = Street::new(story);
    street.play();
    let actions = street.settle();
    let plain = story.without_taken_back(&street.taken_back);
    if plain != *story && street.is_all_taken_back {
        let mut other = Street::new(&plain);
        other.play();
        let needed = other.settle();
        if actions > needed && other.purse == street.purse {
            street.faults.push(format!(
                "people need {actions} actions, and {needed} without the mistake that was taken back"
            ));
        }
    }
    street.judge();
    street.faults.dedup();
    (!street.faults.is_empty())
        .then(|| format!("{story}\n{}\n{}", street.faults.join("\n"), street.log.join("\n")))
}

/// Every mistake that a person could make in a story.
fn choices(story: &Story) -> Vec<Mistake> {
    let story = Story { has_real_signatures: false, ..story.clone() };
    let mut street = Street::new(&story);
    street.play();
    street.choices
}

fn assert_all_settle(stories: impl IntoIterator<Item = Story>) {
    let play = |(number, story): (usize, Story)| {
        failure(&Story { has_real_signatures: number.is_multiple_of(REAL_SIGNATURES_EVERY), ..story })
    };
    let outcomes: Vec<Option<String>> = stories.into_iter().enumerate().map(play).collect();
    let failures: Vec<&String> = outcomes.iter().flatten().collect();
    failures.iter().take(PRINTED_MAX).for_each(|failure| println!("{failure}\n"));
    failures.iter().skip(PRINTED_MAX).for_each(|failure| println!("{}", failure.lines().next().unwrap()));
    println!("{} of {} stories fail", failures.len(), outcomes.len());
    assert!(failures.is_empty());
}

/// Stories with so many mistakes each, drawn by a seed. A later mistake is one that the earlier ones leave possible.
fn drawn(seed: u64, count: usize, mistakes: usize) -> Vec<Story> {
    println!("seed {seed}");
    let mut random = ChaCha8Rng::seed_from_u64(seed);
    let plain = Story::all_without_mistakes();
    let draw = |_| {
        let mut story = plain.choose(&mut random).unwrap().clone();
        story = story.paying(*CASH.choose(&mut random).unwrap(), random.random());
        // Most stories have a silent phone, so one in four loses it.
        story.silence = story.silence.filter(|_| random.random_ratio(3, 4));
        for _ in 0..mistakes {
            let mistake = *choices(&story).choose(&mut random).unwrap();
            story = story.with(mistake);
        }
        story
    };
    (0..count).map(draw).collect()
}

fn every_mistake(is_chosen: fn(&Story) -> bool) -> impl Iterator<Item = Story> {
    // The kinds of cash take turns.
    let mut payments = CASH
        .into_iter()
        .flat_map(|cash| [(cash, true), (cash, false)])
        .chain([(Cash::AsAsked, true)])
        .cycle();
    Story::all_without_mistakes().into_iter().filter(is_chosen).flat_map(move |story| {
        let paying = |(mistake, (cash, meets_again))| story.clone().paying(cash, meets_again).with(mistake);
        let mistaken: Vec<Story> = choices(&story).into_iter().zip(&mut payments).map(paying).collect();
        mistaken.into_iter().chain([story])
    })
}

#[test]
fn a_ride_without_a_mistake_ends_as_its_story_says_by_itself() {
    for story in [Story::fixed_fare(Some(FirstDriver)), Story::taximeter(Some(FirstDriver))] {
        let mut street = Street::new(&story);
        street.play();
        assert_eq!(street.settle(), 0, "{}", street.log.join("\n"));
    }
}

#[test]
fn a_share_of_single_mistakes_is_settled() {
    assert_all_settle(drawn(1, 300, 1));
}

#[test]
fn a_share_of_pairs_of_mistakes_is_settled() {
    assert_all_settle(drawn(2, 200, 2));
}

#[test]
#[ignore = "slow; run it with --ignored"]
fn every_mistake_with_every_silence_is_settled_in_the_first_car() {
    assert_all_settle(every_mistake(|story| story.carrier == Some(FirstDriver)));
}

#[test]
#[ignore = "slow; run it with --ignored"]
fn every_mistake_with_every_silence_is_settled_in_the_second_car_at_a_fixed_fare() {
    assert_all_settle(every_mistake(|story| story.carrier == Some(SecondDriver) && !story.is_by_taximeter));
}

#[test]
#[ignore = "slow; run it with --ignored"]
fn every_mistake_with_every_silence_is_settled_in_the_second_car_by_the_taximeter() {
    assert_all_settle(every_mistake(|story| story.carrier == Some(SecondDriver) && story.is_by_taximeter));
}

#[test]
#[ignore = "slow; run it with --ignored"]
fn every_mistake_with_every_silence_is_settled_without_a_ride() {
    assert_all_settle(every_mistake(|story| story.carrier.is_none()));
}

#[test]
#[ignore = "slow; run it with --ignored"]
fn many_pairs_of_mistakes_are_settled() {
    assert_all_settle(drawn(3, 5_000, 2));
}

const fn by_driver(driver: Person, phase: Phase, action: PossibleAction, typed: Typed) -> Mistake {
    Mistake { phase, person: driver, deed: Deed::Takes(action, typed, driver) }
}

const fn by_rider(driver: Person, phase: Phase, action: PossibleAction) -> Mistake {
    Mistake { phase, person: Rider, deed: Deed::Takes(action, Typed::Truth, driver) }
}

const fn takes_a_bill_back(phase: Phase, typed: Typed) -> Mistake {
    Mistake { phase, person: FirstDriver, deed: Deed::TakesBack(Complete, typed, FirstDriver) }
}

/// The rider confirms a silent car, takes that back, and leaves it for another.
fn a_confirmation_is_taken_back() -> Story {
    let deed = Deed::TakesBack(ConfirmBoarding, Typed::Truth, FirstDriver);
    Story::fixed_fare(Some(SecondDriver))
        .silent(FirstDriver, Phase::Approach, Phase::Arrival)
        .with(Mistake { phase: Phase::Approach, person: Rider, deed })
        .with(by_rider(FirstDriver, Phase::Approach, Leave))
}

/// The first car's phone is off from the start. The rider confirms that car in a phase, and takes that back.
fn a_slip_about_the_silent_car(truth: Story, silent_through: Phase, phase: Phase) -> Story {
    let deed = Deed::TakesBack(ConfirmBoarding, Typed::Truth, FirstDriver);
    truth.silent(FirstDriver, Phase::Approach, silent_through).with(Mistake { phase, person: Rider, deed })
}

/// The passenger pays a mistyped sum, and gets the surplus back.
fn a_surplus_is_given_back() -> Story {
    Story::taximeter(Some(FirstDriver)).with_limit().paying(Cash::AsAsked, true).with(by_driver(
        FirstDriver,
        Phase::Bill,
        Complete,
        Typed::HigherSum,
    ))
}

/// The driver reports the arrival from afar, and comes an hour later.
fn an_arrival_is_early() -> Story {
    Story::fixed_fare(Some(FirstDriver))
        .with(by_driver(FirstDriver, Phase::Approach, Arrive, Typed::Truth))
        .with(Mistake { phase: Phase::Arrival, person: Rider, deed: Deed::IdlesForAnHour })
}

fn the_car_leaves_after_its_arrival() -> Story {
    let mistake = Mistake { phase: Phase::Arrival, person: FirstDriver, deed: Deed::LeavesAfterArriving };
    Story::fixed_fare(Some(FirstDriver)).with(mistake)
}

fn the_code_is_typed_late() -> Story {
    let mistake = Mistake { phase: Phase::Boarding, person: FirstDriver, deed: Deed::TypesTheCodeLate };
    Story::fixed_fare(Some(FirstDriver)).with(mistake)
}

#[test]
fn the_check_finds_seeded_bugs() {
    for (bug, story, fault) in [
        (ServiceBug::ClaimsOnTakenBackWord, a_confirmation_is_taken_back(), "taken back"),
        (ServiceBug::ErasesPayments, a_surplus_is_given_back(), "the truth is"),
        (ServiceBug::WaitsAnywhere, an_arrival_is_early(), "away from the pickup"),
        (ServiceBug::WaitsAnywhere, the_car_leaves_after_its_arrival(), "has not waited at the pickup"),
        (ServiceBug::WaitsAnywhere, the_code_is_typed_late(), "away from the pickup"),
    ] {
        assert_eq!(failure(&story), None);
        let found = bug.during(|| failure(&story)).unwrap_or_default();
        assert!(found.contains(fault), "{bug:?}: {found}");
    }
}

macro_rules! known_stories {
    ($($name:ident: $story:expr;)*) => {$(
        #[test]
        fn $name() {
            assert_all_settle([$story]);
        }
    )*};
}

known_stories! {
    the_car_leaves_while_the_riders_phone_is_off:
        the_car_leaves_after_its_arrival().silent(Rider, Phase::Arrival, Phase::Arrival);
    the_code_is_typed_late_into_a_phone_that_stays_off:
        the_code_is_typed_late().silent(Rider, Phase::Boarding, Phase::Payment);
    a_driver_cancels_after_withdrawing_a_bill: Story::taximeter(Some(SecondDriver)).paying(Cash::Part, false)
        .silent(SecondDriver, Phase::Approach, Phase::Bill)
        .with(by_driver(FirstDriver, Phase::Approach, BoardUnconfirmed, Typed::Truth))
        .with(takes_a_bill_back(Phase::Arrival, Typed::LowerSum));
    a_second_bill_is_taken_back: Story::fixed_fare(Some(FirstDriver)).paying(Cash::Part, true)
        .silent(Rider, Phase::Drive, Phase::Bill)
        .with(by_driver(FirstDriver, Phase::Bill, Complete, Typed::HigherSum))
        .with(takes_a_bill_back(Phase::Bill, Typed::Truth));
    a_payment_that_has_stated_the_sum_is_taken_back: Story::fixed_fare(Some(FirstDriver))
        .with(by_rider(FirstDriver, Phase::Arrival, Leave))
        .with(Mistake { phase: Phase::Bill, person: FirstDriver, deed: Deed::TakesBack(Paid, Typed::LowerSum, FirstDriver) });
    a_part_stays_unpaid: Story::fixed_fare(Some(FirstDriver)).paying(Cash::Part, false);
    a_rest_is_paid_later: Story::fixed_fare(Some(FirstDriver)).paying(Cash::Part, true);
    a_surplus_stays_with_the_driver: a_surplus_is_given_back().paying(Cash::AsAsked, false);
    a_tip_outlasts_a_correction: Story::taximeter(Some(FirstDriver)).with_limit().paying(Cash::FareAndTip, true)
        .with(by_driver(FirstDriver, Phase::Bill, Complete, Typed::LowerSum));
    a_mistyped_sum_has_become_a_claim: Story::taximeter(Some(FirstDriver))
        .with(by_driver(FirstDriver, Phase::Bill, Complete, Typed::HigherSum));
    a_higher_sum_was_signed_within_the_limit: Story::taximeter(Some(FirstDriver)).with_limit()
        .with(by_driver(FirstDriver, Phase::Bill, Complete, Typed::HigherSum));
    a_lower_sum_was_signed_within_the_limit: Story::taximeter(Some(FirstDriver)).with_limit()
        .with(by_driver(FirstDriver, Phase::Bill, Complete, Typed::LowerSum));
    the_rider_has_ended_the_ride_before_the_taximeter_was_read: Story::taximeter(Some(FirstDriver))
        .silent(FirstDriver, Phase::Drive, Phase::Bill)
        .with(by_rider(FirstDriver, Phase::Bill, EndAsAgreed));
    a_bill_with_a_discount_stays_unanswered: Story::fixed_fare(Some(FirstDriver))
        .silent(Rider, Phase::Bill, Phase::Bill)
        .with(by_driver(FirstDriver, Phase::Bill, Complete, Typed::LowerSum));
    the_drivers_phone_is_off_from_the_pickup_to_the_destination: Story::fixed_fare(Some(FirstDriver))
        .silent(FirstDriver, Phase::Boarding, Phase::Drive);
    the_rider_ends_a_ride_that_the_drivers_phone_has_missed: Story::taximeter(Some(FirstDriver))
        .silent(FirstDriver, Phase::Boarding, Phase::Bill)
        .with(by_rider(FirstDriver, Phase::Bill, EndAsAgreed));
    the_rider_confirms_a_car_that_is_far_away: Story::fixed_fare(None)
        .silent(FirstDriver, Phase::Approach, Phase::Approach)
        .with(by_rider(FirstDriver, Phase::Approach, ConfirmBoarding));
    the_second_driver_gets_the_code_of_the_first: Story::fixed_fare(Some(SecondDriver))
        .silent(FirstDriver, Phase::Approach, Phase::Payment)
        .with(by_rider(FirstDriver, Phase::Approach, Leave))
        .with(by_driver(SecondDriver, Phase::Boarding, Board, Typed::EarlierCode));
    the_rider_cancels_a_ride_that_took_place: Story::fixed_fare(Some(FirstDriver))
        .silent(FirstDriver, Phase::Boarding, Phase::Bill)
        .with(Mistake { phase: Phase::Boarding, person: Rider, deed: Deed::IdlesForAnHour })
        .with(by_rider(FirstDriver, Phase::Drive, Cancel));
    the_driver_claims_a_no_show_of_a_rider_who_has_confirmed: Story::fixed_fare(Some(FirstDriver))
        .silent(FirstDriver, Phase::Boarding, Phase::Boarding)
        .with(by_driver(FirstDriver, Phase::Drive, NoShow, Typed::Truth));
    the_node_replaces_the_silent_car_that_has_the_passenger: Story::fixed_fare(Some(FirstDriver))
        .silent(FirstDriver, Phase::Approach, Phase::Payment)
        .with(Mistake { phase: Phase::Boarding, person: Rider, deed: Deed::IdlesForAnHour });
    a_slip_about_the_first_car_keeps_the_second:
        a_slip_about_the_silent_car(Story::fixed_fare(Some(SecondDriver)), Phase::Arrival, Phase::Arrival)
            .paying(Cash::Part, false);
    a_slip_about_the_first_car_keeps_the_taximeter_of_the_second:
        a_slip_about_the_silent_car(Story::taximeter(Some(SecondDriver)), Phase::Payment, Phase::Arrival)
            .paying(Cash::FareAndTip, true);
    the_seconds_of_a_slip_let_the_node_replace_a_late_car:
        a_slip_about_the_silent_car(Story::fixed_fare(None), Phase::Drive, Phase::Drive);
}
