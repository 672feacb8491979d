//! No mistake is final: true stories of one rider and two cars, with wrong taps, wrong sums and dead phones.
//!
//! * `story`: what happens; `street`: how it is played; `phone`: what a person sees and presses.
//! * `settling`: what careful people do afterwards; `verdict`: what must hold.

mod phone;
mod settling;
mod story;
mod street;
mod verdict;

use hailmesh_market::PossibleAction::{self, *};
use rand::seq::IndexedRandom as _;
use rand::{RngExt as _, SeedableRng as _};
use rand_chacha::ChaCha8Rng;

use story::Person::{FirstDriver, Rider, SecondDriver};
use story::{Deed, Mistake, Person, Phase, Story, Typed};
use street::Street;

/// Maximum number of failed stories that a test prints in full.
const PRINTED_MAX: usize = 5;

/// Plays a story to its end. Returns its faults and its log, if it has a fault.
fn failure(story: &Story) -> Option<String> {
    let mut street = Street::new(story);
    street.play();
    street.settle();
    street.judge();
    street.faults.dedup();
    (!street.faults.is_empty())
        .then(|| format!("{story}\n{}\n{}", street.faults.join("\n"), street.log.join("\n")))
}

/// Every mistake that a person could make in a story.
fn choices(story: &Story) -> Vec<Mistake> {
    let mut street = Street::new(story);
    street.play();
    street.choices
}

fn assert_all_settle(stories: impl IntoIterator<Item = Story>) {
    let outcomes: Vec<Option<String>> = stories.into_iter().map(|story| failure(&story)).collect();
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
    Story::all_without_mistakes().into_iter().filter(is_chosen).flat_map(|story| {
        let mistaken: Vec<Story> =
            choices(&story).into_iter().map(|mistake| story.clone().with(mistake)).collect();
        mistaken.into_iter().chain([story])
    })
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

macro_rules! known_stories {
    ($($name:ident: $story:expr;)*) => {$(
        #[test]
        fn $name() {
            assert_all_settle([$story]);
        }
    )*};
}

known_stories! {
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
}
