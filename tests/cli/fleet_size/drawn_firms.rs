//! Random taxi companies, whose answers are compared with a minimum fleet that this test computes by itself.

use std::fmt::Write as _;
use std::ops::Range;

use rand::{RngExt as _, SeedableRng as _};
use rand_chacha::ChaCha8Rng;

use super::{Firm, PLACES};

/// A town of 6 by 6 junctions, and a road that leads 8 blocks on to its airport. A block of 1 km takes two minutes.
const SIDE: i64 = 6;
const AIRPORT: Corner = (SIDE + 7, 0);
const BLOCK_S: i64 = 120;
const BOARDING_S: i64 = 30;

type Corner = (i64, i64);

struct Trip {
    at_s: i64,
    from: Corner,
    to: Corner,
    hire_s: Option<i64>,
    party: u8,
    is_booked: bool,
}

fn drive_s(from: Corner, to: Corner) -> i64 {
    ((from.0 - to.0).abs() + (from.1 - to.1).abs()) * BLOCK_S
}

fn degrees((x, y): Corner) -> String {
    format!("{},{}", 1.0 + y as f64 * 0.009, 31.0 + x as f64 * 0.009)
}

fn write_town(firm: &Firm) {
    let town = (0..SIDE * SIDE).map(|index| (index % SIDE, index / SIDE));
    let corners: Vec<Corner> = town.chain((SIDE..=AIRPORT.0).map(|x| (x, 0))).collect();
    let mut nodes = "node,lat,lon\n".to_owned();
    let mut edges = "from,to,length_km,speed_kmh\n".to_owned();
    for (from, corner) in corners.iter().enumerate() {
        writeln!(nodes, "{from},{}", degrees(*corner)).unwrap();
        for to in (0..corners.len()).filter(|to| drive_s(*corner, corners[*to]) == BLOCK_S) {
            writeln!(edges, "{from},{to},1,30").unwrap();
        }
    }
    firm.write("nodes.csv", &nodes);
    firm.write("edges.csv", &edges);
}

fn draw_trips(seed: u64, booked_share: f64) -> Vec<Trip> {
    let mut rng = ChaCha8Rng::seed_from_u64(seed);
    let [airport_share, hire_share, large_share] = [0.5, 0.2, 0.2].map(|most| rng.random_range(0.0..most));
    let count = rng.random_range(15..80);
    let trip = |_| {
        let mut ends = [(); 2].map(|()| (rng.random_range(0..SIDE), rng.random_range(0..SIDE)));
        if rng.random_bool(airport_share) {
            ends[rng.random_range(0..2)] = AIRPORT;
        }
        Trip {
            at_s: 60 * rng.random_range(7 * 60..13 * 60),
            from: ends[0],
            to: ends[1],
            hire_s: rng.random_bool(hire_share).then(|| 60 * rng.random_range(90..240) + BOARDING_S),
            party: if rng.random_bool(large_share) { rng.random_range(5..=8) } else { 1 },
            is_booked: rng.random_bool(booked_share),
        }
    };
    (0..count).map(trip).collect()
}

fn write_trips(firm: &Firm, trips: &[Trip]) {
    let time = |s: i64| format!("2026-03-18 {:02}:{:02}:{:02}", s / 3_600, s / 60 % 60, s % 60);
    let mut text = format!("pickup_time,scheduled_time,dropoff_time,passengers,{PLACES}\n");
    for Trip { at_s, from, to, hire_s, party, is_booked } in trips {
        let [booked, end] =
            [is_booked.then_some(0), *hire_s].map(|after_s| after_s.map_or_default(|s| time(at_s + s)));
        writeln!(text, "{},{booked},{end},{party},{},{}", time(*at_s), degrees(*from), degrees(*to)).unwrap();
    }
    firm.write("made.csv", &text);
}

/// The trips without a successor in a maximum matching, by augmenting paths over all pairs.
fn minimum_fleet(trips: &[Trip]) -> u64 {
    fn augment(trips: &[Trip], first: usize, before: &mut [Option<usize>], seen: &mut [bool]) -> bool {
        let Trip { at_s, from, to, hire_s, .. } = trips[first];
        let end_s = at_s + hire_s.unwrap_or(BOARDING_S + drive_s(from, to));
        let found = (0..trips.len()).find(|&next| {
            end_s + drive_s(to, trips[next].from) <= trips[next].at_s
                && !std::mem::replace(&mut seen[next], true)
                && before[next].is_none_or(|other| augment(trips, other, before, seen))
        });
        found.map(|next| before[next] = Some(first)).is_some()
    }
    let mut before = vec![None; trips.len()];
    (0..trips.len())
        .filter(|first| !augment(trips, *first, &mut before, &mut vec![false; trips.len()]))
        .count() as u64
}

fn check_firms(seeds: Range<u64>, policy: &str) {
    let firm = Firm::new();
    write_town(&firm);
    for seed in seeds {
        let booked_share = [1.0, 0.5, 1.0, 0.0][seed as usize % 4];
        let trips = draw_trips(seed, booked_share);
        write_trips(&firm, &trips);
        let outcome = firm.run(&format!("made.csv --map . --uniform-speed 30 --seed 0 --policy {policy}"));
        let minimum = minimum_fleet(&trips);
        let cars = outcome.cars()[0];
        println!(
            "seed {seed}: {} trips, {booked_share} booked, minimum {minimum}, {policy} {cars}",
            trips.len()
        );
        assert_eq!(outcome.json["answer"]["minimum_fleet"], minimum);
        if booked_share == 1.0 {
            assert!(10 * (cars - 1) <= 13 * minimum, "{}", outcome.said);
            assert_eq!(outcome.json["answer"]["unservable"], serde_json::json!([]));
        }
    }
}

#[test]
fn a_dispatcher_needs_little_more_than_the_minimum_for_bookings() {
    check_firms(0..40, "batched:5");
}

#[test]
fn nodes_need_little_more_than_the_minimum_for_bookings() {
    check_firms(40..41, "p2p");
}

#[test]
#[cfg_attr(lacks = "time", ignore = "slow; set HAILMESH_TEST_ALL=1")]
fn nodes_need_little_more_than_the_minimum_in_further_firms() {
    check_firms(41..47, "p2p");
}

/// A car at each pickup would reach all trips, so every wait has its fleet.
fn check_waits(seeds: Range<u64>, policy: &str, trips_max: usize) {
    let firm = Firm::new();
    write_town(&firm);
    for seed in seeds {
        let mut trips = draw_trips(seed, [0.0, 0.3][seed as usize % 2]);
        trips.truncate(trips_max);
        write_trips(&firm, &trips);
        let mut fewest = u64::MAX;
        for minutes in [3, 5, 8, 15, 30] {
            let outcome =
                firm.run(&format!("made.csv --map . --seed 0 --policy {policy} --service 95%,{minutes}m"));
            let answer = &outcome.json["answer"];
            let cars = outcome.cars()[0];
            println!("seed {seed}, {minutes} minutes: {cars} cars");
            assert_eq!(answer["unservable"], serde_json::json!([]));
            let leeway: u64 =
                ["noise_cars", "fixed_stands_saving"].iter().map(|key| answer[key].as_u64().unwrap()).sum();
            assert!(cars <= fewest.saturating_add(leeway), "{}", outcome.said);
            fewest = fewest.min(cars);
        }
    }
}

#[test]
fn a_longer_wait_needs_no_more_cars_with_a_dispatcher() {
    check_waits(100..102, "batched:5", usize::MAX);
}

#[test]
#[cfg_attr(lacks = "time", ignore = "slow; set HAILMESH_TEST_ALL=1")]
fn a_longer_wait_needs_no_more_cars_in_further_firms() {
    check_waits(102..120, "batched:5", usize::MAX);
}

#[test]
fn a_longer_wait_needs_no_more_nodes() {
    check_waits(120..121, "p2p", 12);
}
